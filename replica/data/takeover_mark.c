#include "replica/data/takeover_mark.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "replica/store/data_dir.h"
#include "replica/store/store.h"
#include "src/base/mem.h"

#define FILE_NAME "served-by-zkfs"
#define PENDING   "takeover=pending\n"
#define REPLACING "takeover=replacing\n"
#define IMPORTING "takeover=importing\n"
#define EXPORTING "export=pending\n"

static const char text[] =
	"# zkfsd serves from this directory. What Apache's server left in version-2 is "
	"older, and\n"
	"# is not taken over again; see zkfsd-migrate(7). Don't remove this file.\n";

static char *file_of(const char *data_dir)
{
	return mem_printf("%s/" FILE_NAME, data_dir);
}

static bool parse(FILE *file, struct takeover_mark *mark)
{
	struct stat stat;
	char line[256];
	uint64_t zxid;
	int found = 0;

	if (fstat(fileno(file), &stat) < 0)
		return false;
	mark->time = stat.st_mtim;
	while (fgets(line, sizeof(line), file)) {
		if (sscanf(line, "currentEpoch=%" SCNd64, &mark->current_epoch) == 1)
			found++;
		if (strcmp(line, PENDING) == 0)
			mark->is_pending = true;
		if (strcmp(line, REPLACING) == 0)
			mark->is_pending = mark->is_replacing = true;
		if (strcmp(line, IMPORTING) == 0)
			mark->is_pending = mark->is_import = true;
		if (strcmp(line, EXPORTING) == 0)
			mark->is_exporting = true;
		if (strcmp(line, "zxid=none\n") == 0) {
			mark->zxid = TAKEOVER_MARK_NOTHING;
			found++;
		} else if (sscanf(line, "zxid=0x%" SCNx64, &zxid) == 1) {
			mark->zxid = (zxid_t)zxid;
			found++;
		}
	}
	return found == 2;
}

int takeover_mark_read(const char *data_dir, struct takeover_mark *ret_mark,
		       struct error *ret_error)
{
	char *path = file_of(data_dir);
	FILE *file = fopen(path, "re");
	struct takeover_mark mark = {.exists = true};
	int error = file ? 0 : -errno;

	if (file && !parse(file, &mark))
		error = error_set(ret_error, -EBADMSG,
				  "%s does not record where version-2 ended: the file was modified",
				  path);
	else if (error && error != -ENOENT)
		error = error_set(ret_error, error, "%s can't be read: %s", path, strerror(-error));
	if (file)
		(void)fclose(file); /* it was only read */
	free(path);
	if (!error)
		*ret_mark = mark;
	else if (error == -ENOENT)
		*ret_mark = (struct takeover_mark){0};
	return error == -ENOENT ? 0 : error;
}

static const char *pending_text(const struct takeover_mark *mark)
{
	if (mark->is_import)
		return IMPORTING;
	if (mark->is_exporting)
		return EXPORTING;
	return mark->is_pending ? PENDING : "";
}

static char *text_of(const struct takeover_mark *mark)
{
	const char *pending = pending_text(mark);

	if (mark->zxid == TAKEOVER_MARK_NOTHING)
		return mem_printf("%s%scurrentEpoch=0\nzxid=none\n", text, pending);
	return mem_printf("%s%scurrentEpoch=%" PRId64 "\nzxid=0x%" PRIx64 "\n", text, pending,
			  mark->current_epoch, (uint64_t)mark->zxid);
}

int takeover_mark_write(const char *data_dir, const struct takeover_mark *mark,
			struct error *ret_error)
{
	char *path = file_of(data_dir);
	char *content = mark->exists ? text_of(mark) : NULL;
	int error = data_dir_write_file(path, content);

	if (error)
		(void)error_set(ret_error, error, "%s can't be written: %s", path,
				strerror(-error));
	free(content);
	free(path);
	return error;
}
