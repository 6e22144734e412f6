#include "fs/file/rescue.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <uv.h>

#include "src/base/assert.h"
#include "src/base/disk.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/zk/when.h"

static const struct rescue_limit {
	const char *suffix; /* of the directory's name, after the user ID */
	int count_max;
	off_t size_max;
} limits[] = {
	[RESCUE_LOST] = {"", 1000, 64 << 20},
	[RESCUE_REFUSED] = {"-refused", 100, 16 << 20},
};

/* So much of a znode's path fits into the name of a file. */
enum { PATH_SIZE_MAX = 200 };

struct rescued {
	struct list link;
	const struct rescue_limit *limit;
	char *path; /* of the znode */
	uid_t user;
	char *directory;
	char *name;
	struct buf bytes;
	int error; /* a negative errno */
};

struct rescue {
	struct fs *fs;
	char *top;
	unsigned count;
	size_t size;        /* of all drafts that are not saved yet */
	struct list queued; /* struct rescued */
	struct list saving; /* the thread owns these */
	uv_work_t work;
	bool is_freed;
};

/* ---- the thread ---- */

/* Other users may pass through a new directory, but can't list it. */
static void make_directories(const char *path)
{
	char *parent = disk_parent(path);

	if (!disk_exists(parent) && strcmp(parent, path) != 0)
		make_directories(parent);
	free(parent);
	if (mkdir(path, 0700) == 0 && geteuid() == 0)
		(void)chmod(path, 0711); /* the drafts are safe without it */
}

/* Only root can give a file away. Any other mount keeps what its user has seen anyway. */
static int give(int fd, uid_t user)
{
	return geteuid() == 0 && fchown(fd, user, (gid_t)-1) != 0 ? -errno : 0;
}

static int write_file(int directory, const struct rescued *draft)
{
	int fd = openat(directory, draft->name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	int error;

	if (fd < 0)
		return -errno;
	error = disk_write(fd, draft->bytes.data, draft->bytes.size);
	if (!error)
		error = give(fd, draft->user);
	if (close(fd) != 0 && !error)
		error = -errno;
	if (error)
		(void)unlinkat(directory, draft->name, 0); /* the first error is reported */
	return error;
}

static int is_draft(const struct dirent *entry)
{
	return entry->d_name[0] >= '0' && entry->d_name[0] <= '9';
}

/* The names begin with a time. The new draft stays, whatever its size and the clock are. */
static void remove_oldest(int directory, const struct rescued *draft)
{
	struct dirent **entries = NULL;
	int count = scandirat(directory, ".", &entries, is_draft, versionsort);
	off_t size = (off_t)draft->bytes.size;
	int kept_count = 1;

	for (int i = count - 1; i >= 0; i--) {
		const char *name = entries[i]->d_name;
		struct stat stat;

		if (strcmp(name, draft->name) != 0 &&
		    fstatat(directory, name, &stat, AT_SYMLINK_NOFOLLOW) == 0) {
			size += stat.st_size;
			if (++kept_count > draft->limit->count_max || size > draft->limit->size_max)
				(void)unlinkat(directory, name,
					       0); /* another mount may be faster */
		}
		free(entries[i]);
	}
	free(entries);
}

static int save(const struct rescued *draft)
{
	int directory, error;

	if (mkdir(draft->directory, 0700) != 0 && errno != EEXIST)
		return -errno;
	directory = open(draft->directory, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	if (directory < 0)
		return -errno;
	error = give(directory, draft->user);
	if (!error)
		error = write_file(directory, draft);
	if (!error)
		remove_oldest(directory, draft);
	(void)close(directory); /* nothing was written to it */
	return error;
}

static void save_all(uv_work_t *work)
{
	struct rescue *rescue = work->data;

	make_directories(rescue->top);
	list_for_each_item (&rescue->saving, struct rescued, draft)
		draft->error = save(draft);
}

/* ---- the loop ---- */

static void report(struct rescue *rescue, struct rescued *draft)
{
	struct incidents *incidents = &rescue->fs->incidents;

	incident_count(draft->error ? &incidents->draft_lost : &incidents->draft_saved);
	if (draft->error)
		log_error("file", "%s: its draft can't be saved in %s: %s", draft->path,
			  draft->directory, strerror(-draft->error));
	else
		log_warn("file", "%s: its draft is saved as %s/%s", draft->path, draft->directory,
			 draft->name);
	rescue->size -= draft->bytes.size;
	list_remove(&draft->link);
	buf_release(&draft->bytes);
	free(draft->path);
	free(draft->directory);
	free(draft->name);
	free(draft);
}

static void proceed(struct rescue *rescue);

static void on_saved(uv_work_t *work, int status)
{
	struct rescue *rescue = work->data;

	list_for_each_safe (&rescue->saving, at)
		report(rescue, list_item(at, struct rescued, link));
	proceed(rescue);
}

static void proceed(struct rescue *rescue)
{
	if (!list_is_empty(&rescue->saving))
		return;
	list_splice(&rescue->saving, &rescue->queued);
	if (!list_is_empty(&rescue->saving)) {
		/* libuv refuses only a missing function. */
		ASSERT(uv_queue_work(&rescue->fs->loop->uv, &rescue->work, save_all, on_saved) ==
		       0);
	} else if (rescue->is_freed) {
		free(rescue->top);
		free(rescue);
	}
}

/* Such as 2026-12-24T18:00:00.250Z-4711-1%app%config */
static char *choose_name(struct rescue *rescue, const char *path)
{
	struct buf text;
	char *name;

	buf_init(&text, SIZE_MAX);
	zk_when_format_time(&text, msec_wall());
	buf_printf(&text, "-%d-%u%.*s", (int)getpid(), ++rescue->count, PATH_SIZE_MAX, path);
	name = bytes_dup(buf_bytes(&text));
	buf_release(&text);
	for (char *at = name; (at = strchr(at, '/'));)
		*at = '%';
	return name;
}

void rescue_save(struct rescue *rescue, enum rescue_kind kind, const char *path, uid_t user,
		 struct buf *bytes)
{
	struct rescued *draft = mem_alloc(sizeof(*draft));
	bool is_full = rescue->size >= rescue->fs->budget.dirty_size_max;

	*draft = (struct rescued){
		.limit = &limits[kind],
		.path = mem_strdup(path),
		.user = user,
		.directory =
			mem_printf("%s/%u%s", rescue->top, (unsigned)user, limits[kind].suffix),
		.name = choose_name(rescue, path),
		.bytes = *bytes,
		.error = is_full ? -ENOBUFS : 0,
	};
	rescue->size += bytes->size;
	buf_init(bytes, SIZE_MAX);
	list_append(&rescue->queued, &draft->link);
	if (is_full)
		report(rescue, draft);
	else
		proceed(rescue);
}

static char *find_top(void)
{
	const char *state = getenv("XDG_STATE_HOME");
	char home[PATH_MAX];
	size_t size = sizeof(home);

	if (state && *state == '/')
		return mem_printf("%s/zkfs-drafts", state);
	if (geteuid() != 0 && uv_os_homedir(home, &size) == 0)
		return mem_printf("%s/.local/state/zkfs-drafts", home);
	return mem_strdup("/var/lib/zkfs-drafts");
}

struct rescue *rescue_new(struct fs *fs)
{
	struct rescue *rescue = mem_alloc(sizeof(*rescue));

	*rescue = (struct rescue){.fs = fs, .top = find_top(), .work.data = rescue};
	list_init(&rescue->queued);
	list_init(&rescue->saving);
	return rescue;
}

void rescue_free(struct rescue *rescue)
{
	rescue->is_freed = true;
	proceed(rescue);
}
