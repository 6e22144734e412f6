#include "replica/store/store_birth.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/base/number.h"

#define BIRTH_FILE     "birth-time"
#define NEW_BIRTH_FILE BIRTH_FILE ".new"

enum { LINE_SIZE_MAX = 32 };

/* All are 0 if there is no birth time. */
struct file_times {
	int64_t birth_ns;
	int64_t modified_ns;
	int64_t changed_ns;
};

#ifdef STATX_BTIME
static int64_t ns_of(struct statx_timestamp time)
{
	return (int64_t)((uint64_t)time.tv_sec * 1000000000 + time.tv_nsec);
}
#endif

static struct file_times times_of(int fd)
{
#ifdef STATX_BTIME
	const unsigned wanted = STATX_BTIME | STATX_MTIME | STATX_CTIME;
	struct statx status;

	if (statx(fd, "", AT_EMPTY_PATH, wanted, &status) == 0 &&
	    (status.stx_mask & wanted) == wanted)
		return (struct file_times){ns_of(status.stx_btime), ns_of(status.stx_mtime),
					   ns_of(status.stx_ctime)};
#endif
	return (struct file_times){0};
}

int64_t store_birth_ns(int fd)
{
	return times_of(fd).birth_ns;
}

/* A write after the clock was set back lowers the time of the last change too. */
bool store_birth_is_after_last_write(int fd)
{
	struct file_times times = times_of(fd);

	return times.birth_ns != 0 && times.modified_ns < times.birth_ns &&
	       times.changed_ns >= times.birth_ns;
}

static bool names_another_birth(int fd)
{
	char line[LINE_SIZE_MAX] = "";
	ssize_t size = read(fd, line, sizeof(line) - 1);
	int64_t birth_ns = store_birth_ns(fd), stored_ns;

	if (size <= 0 || line[size - 1] != '\n')
		return false;
	line[size - 1] = '\0';
	return birth_ns != 0 && number_parse(line, NUMBER_DIGITS, 1, INT64_MAX, &stored_ns) &&
	       stored_ns != birth_ns;
}

static bool test_file(const struct store_dir *dir, const char *name, int flags,
		      bool (*test)(int fd))
{
	char *path = mem_printf("%s/%s", dir->data, name);
	int fd = open(path, flags | O_CLOEXEC);
	bool is_so = fd >= 0 && test(fd);

	if (fd >= 0)
		(void)close(fd); /* It was only read. */
	free(path);
	return is_so;
}

/*
 * The lower layer of an overlay is a frozen copy, but shows the original's birth times until a file
 * is opened for writing. The test of state.db finds copies that were made without birth-time.
 */
bool store_birth_shows_copy(const struct store_dir *dir)
{
	return test_file(dir, BIRTH_FILE, O_RDONLY, names_another_birth) ||
	       (dir->data_fd >= 0 && test_file(dir, BIRTH_FILE, O_RDWR, names_another_birth)) ||
	       test_file(dir, "state.db", O_RDONLY, store_birth_is_after_last_write);
}

void store_birth_renew(const struct store_dir *dir)
{
	int fd;

	(void)utimensat(dir->data_fd, "state.db", NULL, 0); /* So does the next checkpoint. */
	(void)unlinkat(dir->data_fd, NEW_BIRTH_FILE, 0);    /* Only a crash leaves one. */
	fd = openat(dir->data_fd, NEW_BIRTH_FILE, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
	if (fd < 0 || dprintf(fd, "%" PRId64 "\n", store_birth_ns(fd)) < 0 || fsync(fd) != 0 ||
	    renameat(dir->data_fd, NEW_BIRTH_FILE, dir->data_fd, BIRTH_FILE) != 0 ||
	    fsync(dir->data_fd) != 0)
		log_warn("store", "%s/" BIRTH_FILE " can't be written: %s", dir->data,
			 strerror(errno));
	if (fd >= 0)
		(void)close(fd); /* It was synced, or has failed. */
}
