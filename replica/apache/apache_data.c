/* What there is: the files by their names, the epochs, and where the history ends. */
#include "replica/apache/apache_data.h"

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "replica/apache/apache_log_file.h"
#include "replica/store/store.h"
#include "src/base/log.h"
#include "src/base/mem.h"

/* ---- names ---- */

/* "snapshot.1f", and with may_be_compressed "snapshot.1f.gz"; Util.getZxidFromName. */
static bool parse_name(const char *name, const char *prefix, bool may_be_compressed,
		       zxid_t *ret_zxid)
{
	const char *digits = name + strlen(prefix);
	size_t size;

	if (strncmp(name, prefix, strlen(prefix)) != 0)
		return false;
	size = strspn(digits, "0123456789abcdef");
	if (size == 0 || size > 16)
		return false;
	*ret_zxid = (zxid_t)strtoull(digits, NULL, 16);
	if (*ret_zxid < 0)
		return false;
	if (may_be_compressed &&
	    (strcmp(digits + size, ".gz") == 0 || strcmp(digits + size, ".snappy") == 0))
		return true;
	return digits[size] == '\0';
}

zxid_t apache_data_snapshot_zxid(const char *path)
{
	const char *slash = strrchr(path, '/');
	zxid_t zxid;

	return parse_name(slash ? slash + 1 : path, "snapshot.", true, &zxid) ? zxid : 0;
}

static void add_file(struct apache_file_name **files, size_t *count, const char *dir,
		     const char *name, zxid_t zxid)
{
	*files = mem_realloc(*files, (*count + 1) * sizeof(**files));
	(*files)[(*count)++] =
		(struct apache_file_name){.zxid = zxid, .path = mem_printf("%s/%s", dir, name)};
}

static int compare_files(const void *a, const void *b)
{
	const struct apache_file_name *first = a;
	const struct apache_file_name *second = b;

	if (first->zxid != second->zxid)
		return first->zxid < second->zxid ? -1 : 1;
	return strcmp(first->path, second->path);
}

/* A link that leads nowhere is no missing folder: the disk behind it is not there. */
static int refuse_folder(const char *dir, int error, struct error *ret_error)
{
	struct stat link;

	if (error == -ENOENT && lstat(dir, &link) < 0 && errno == ENOENT)
		return 0;
	return error_set(ret_error, error, "%s can't be read: %s", dir, strerror(-error));
}

static int list(const char *dir, const char *prefix, bool may_be_compressed,
		struct apache_file_name **ret_files, size_t *ret_count, struct error *ret_error)
{
	DIR *stream = opendir(dir);
	struct dirent *entry;
	zxid_t zxid;
	int error;

	if (!stream)
		return refuse_folder(dir, -errno, ret_error);
	for (errno = 0; (entry = readdir(stream)); errno = 0)
		if (parse_name(entry->d_name, prefix, may_be_compressed, &zxid))
			add_file(ret_files, ret_count, dir, entry->d_name, zxid);
	error = -errno;
	(void)closedir(stream); /* it was only read */
	if (error)
		return error_set(ret_error, error, "%s can't be read: %s", dir, strerror(-error));
	if (*ret_count > 0)
		qsort(*ret_files, *ret_count, sizeof(**ret_files), compare_files);
	return 0;
}

static void free_files(struct apache_file_name *files, size_t count)
{
	for (size_t i = 0; i < count; i++)
		free(files[i].path);
	free(files);
}

static int look_for_log(struct apache_data *data, struct error *ret_error)
{
	struct apache_file_name *beside = NULL;
	size_t beside_count = 0;
	int error;

	if (data->log_count > 0 || strcmp(data->snapshot_dir, data->log_dir) == 0)
		return 0;
	error = list(data->snapshot_dir, "log.", false, &beside, &beside_count, ret_error);
	free_files(beside, beside_count);
	data->lacks_log =
		beside_count > 0 ||
		(data->snapshot_count > 0 && (data->snapshots[data->snapshot_count - 1].zxid > 0 ||
					      access(data->log_dir, F_OK) < 0));
	return error;
}

static int list_all(struct apache_data *data, struct error *ret_error)
{
	int error = list(data->snapshot_dir, "snapshot.", true, &data->snapshots,
			 &data->snapshot_count, ret_error);

	if (!error)
		error = list(data->log_dir, "log.", false, &data->logs, &data->log_count,
			     ret_error);
	return error ? error : look_for_log(data, ret_error);
}

int apache_data_open(struct apache_data *data, const char *data_dir, const char *log_dir,
		     struct error *ret_error)
{
	*data = (struct apache_data){
		.snapshot_dir = mem_printf("%s/version-2", data_dir),
		.log_dir = mem_printf("%s/version-2", log_dir),
	};
	return list_all(data, ret_error);
}

int apache_data_open_folder(struct apache_data *data, const char *dir, const char *log_dir,
			    struct error *ret_error)
{
	*data = (struct apache_data){.snapshot_dir = mem_strdup(dir),
				     .log_dir = mem_strdup(log_dir)};
	return list_all(data, ret_error);
}

void apache_data_release(struct apache_data *data)
{
	free_files(data->snapshots, data->snapshot_count);
	free_files(data->logs, data->log_count);
	free(data->snapshot_dir);
	free(data->log_dir);
	*data = (struct apache_data){0};
}

bool apache_data_is_there(const struct apache_data *data)
{
	return data->snapshot_count > 0 || data->log_count > 0 || data->lacks_log;
}

bool apache_data_lacks_log(const struct apache_data *data)
{
	return data->lacks_log;
}

int apache_data_require_log(const struct apache_data *data, struct error *ret_error)
{
	if (data->snapshot_count == 0 || data->log_count > 0)
		return 0;
	return error_set(
		ret_error, -EBADMSG,
		"%s has no transaction log, so the writes after its last snapshot would be "
		"lost. If Apache's dataLogDir is LOGDIR, run \"mkdir -p all/version-2 && cp -pRL "
		"%s/. "
		"LOGDIR/version-2/. all/version-2\", and use the directory all. If "
		"there is no log, name the snapshot: zkfsd --restore %s zoo.cfg",
		data->log_dir, data->snapshot_dir, data->snapshots[data->snapshot_count - 1].path);
}

static bool is_newer(const char *path, const struct timespec *time)
{
	struct stat file;

	if (stat(path, &file) < 0)
		return false; /* it is gone */
	if (file.st_mtim.tv_sec != time->tv_sec)
		return file.st_mtim.tv_sec > time->tv_sec;
	return file.st_mtim.tv_nsec > time->tv_nsec;
}

bool apache_data_has_changed(const struct apache_data *data, const struct timespec *time)
{
	for (size_t i = 0; i < data->snapshot_count; i++)
		if (is_newer(data->snapshots[i].path, time))
			return true;
	for (size_t i = 0; i < data->log_count; i++)
		if (is_newer(data->logs[i].path, time))
			return true;
	return false;
}

/* ---- the end ---- */

struct epoch {
	bool exists;
	bool is_damaged;
	int64_t number;
};

/* A decimal number (QuorumPeer.readLongFromFile). */
static int read_epoch(const struct apache_data *data, const char *name, struct epoch *ret_epoch,
		      struct error *ret_error)
{
	char *path = mem_printf("%s/%s", data->snapshot_dir, name);
	FILE *file = fopen(path, "re");
	struct epoch epoch = {.exists = file != NULL};
	int error = file ? 0 : -errno;

	if (file && (fscanf(file, "%" SCNd64, &epoch.number) != 1 || epoch.number < 0 ||
		     epoch.number > APACHE_EPOCH_MAX)) {
		epoch.is_damaged = true;
		log_warn("takeover", "%s contains no valid epoch", path);
	}
	if (error && error != -ENOENT)
		error = error_set(ret_error, error, "%s can't be read: %s", path, strerror(-error));
	else
		error = 0;
	if (file)
		(void)fclose(file); /* it was only read */
	free(path);
	*ret_epoch = epoch;
	return error;
}

static int note_last(zxid_t zxid, struct bytes txn, void *data, struct error *ret_error)
{
	zxid_t *last = data;

	if (zxid > *last && zxid_epoch(zxid) <= APACHE_EPOCH_MAX)
		*last = zxid;
	return 0;
}

/* A file can have no entry: the server ended before it wrote the first. */
static int find_last_zxid(const struct apache_data *data, struct apache_end *end,
			  struct error *ret_error)
{
	zxid_t last = 0;
	int error = 0;

	for (size_t i = data->log_count; !error && last == 0 && i-- > 0;) {
		enum apache_log_end kind = APACHE_LOG_WHOLE;

		error = apache_log_file_read(data->logs[i].path, note_last, &last, &kind,
					     ret_error);
		end->is_damaged |= error == -EBADMSG || kind == APACHE_LOG_DAMAGED;
		/* The takeover reads this file again, and decides what its damage means. */
		if (error == -EBADMSG)
			error = 0;
	}
	if (data->snapshot_count > 0 && data->snapshots[data->snapshot_count - 1].zxid > last)
		last = data->snapshots[data->snapshot_count - 1].zxid;
	end->zxid = last;
	return error;
}

/*
 * What is missing is of a standalone, or of a server before 3.4.6. A server whose last transaction
 * is of a later epoch than its own was interrupted when it got that (QuorumPeer.loadDataBase).
 * Without its epochs an ensemble's data comes from a backup, and others may have more.
 */
int apache_data_find_end(const struct apache_data *data, struct apache_end *ret_end,
			 struct error *ret_error)
{
	struct epoch current, accepted;
	struct apache_end end = {0};
	int error = find_last_zxid(data, &end, ret_error);

	if (!error)
		error = read_epoch(data, "currentEpoch", &current, ret_error);
	if (!error)
		error = read_epoch(data, "acceptedEpoch", &accepted, ret_error);
	if (error)
		return error;
	end.has_epochs = current.exists;
	end.current_epoch =
		current.exists && !current.is_damaged ? current.number : zxid_epoch(end.zxid);
	end.accepted_epoch = accepted.exists && !accepted.is_damaged ? accepted.number : 0;
	if (end.accepted_epoch < end.current_epoch)
		end.accepted_epoch = end.current_epoch;
	end.is_part = current.is_damaged || accepted.is_damaged || apache_data_lacks_log(data) ||
		      end.current_epoch < zxid_epoch(end.zxid) ||
		      (!current.exists && zxid_epoch(end.zxid) > 0);
	*ret_end = end;
	return 0;
}
