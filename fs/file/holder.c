#include "fs/file/holder.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* The lines that are needed come first: pos, flags, mnt_id, and since Linux 5.14 ino. */
enum { TEXT_SIZE = 256, OCTAL = 8, DECIMAL = 10 };

/* The flags that tell two opens of one file apart. */
enum { TELLING_FLAGS = O_ACCMODE | O_APPEND };

struct search {
	const struct held_file *file;
	int flags_mask;
	unsigned descriptor_count;
	bool lacks_inodes; /* an fdinfo was readable, but had no inode number */
};

/* Read the beginning of a file of /proc as a string. 0 or a negative errno. */
static int read_text(int fd, char ret_text[TEXT_SIZE])
{
	ssize_t size = pread(fd, ret_text, TEXT_SIZE - 1, 0);

	if (size < 0)
		return -errno;
	ret_text[size] = '\0';
	return 0;
}

static int read_text_at(int dir, const char *path, char ret_text[TEXT_SIZE])
{
	int fd = openat(dir, path, O_RDONLY | O_CLOEXEC);
	int error;

	if (fd < 0)
		return -errno;
	error = read_text(fd, ret_text);
	(void)close(fd); /* nothing was written */
	return error;
}

pid_t holder_last_pid(const struct holders *holders)
{
	char text[TEXT_SIZE] = "";
	const char *last;

	if (read_text(holders->loadavg, text) != 0)
		return 0;
	last = strrchr(text, ' ');
	return last ? (pid_t)strtol(last, NULL, DECIMAL) : 0;
}

/* A 32-bit kernel folds the two halves of an inode number into one. */
static bool is_ino(uint64_t shown, uint64_t ino)
{
	return shown == ino || shown == (uint32_t)(ino ^ ino >> 32);
}

static enum finding look_at_fdinfo(struct search *search, const char *text)
{
	const char *flags = strstr(text, "\nflags:");
	const char *ino = strstr(text, "\nino:");
	long differences;

	search->lacks_inodes = flags && !ino;
	if (!flags || !ino)
		return FOUND_HIDDEN;
	if (!is_ino(strtoull(ino + strlen("\nino:"), NULL, DECIMAL), search->file->ino))
		return FOUND_NONE;
	differences = strtol(flags + strlen("\nflags:"), NULL, OCTAL) ^
		      (search->file->flags & TELLING_FLAGS);
	return differences & search->flags_mask ? FOUND_NONE : FOUND_HOLDER;
}

static enum finding look_at_descriptor(struct search *search, int dir, const char *name)
{
	char text[TEXT_SIZE] = "";

	if (++search->descriptor_count > HOLDER_DESCRIPTORS_MAX)
		return FOUND_HOLDER; /* there may be one */
	if (read_text_at(dir, name, text) == -ENOENT)
		return FOUND_NONE; /* it was closed meanwhile */
	return look_at_fdinfo(search, text);
}

static enum finding look_at_process(struct search *search, pid_t process)
{
	enum finding finding = FOUND_NONE;
	const struct dirent *entry;
	char path[64];
	DIR *dir;

	(void)snprintf(path, sizeof(path), "/proc/%d/fdinfo", (int)process);
	dir = opendir(path);
	if (!dir)
		return FOUND_HIDDEN;
	while (finding == FOUND_NONE && (entry = readdir(dir))) {
		if (entry->d_name[0] != '.')
			finding = look_at_descriptor(search, dirfd(dir), entry->d_name);
	}
	(void)closedir(dir); /* nothing was written */
	return finding;
}

static void close_output(struct holders *holders)
{
	if (holders->output >= 0)
		(void)close(holders->output); /* nothing was written */
	holders->output = -1;
}

/*
 * Each shell redirection leaves the file there, so that is worth a look before the whole list. The
 * fdinfo stays open for the script's next redirection. It can't be read after its process has
 * ended, even if another process has the same id by then.
 */
static bool is_output_of(struct holders *holders, struct search *search, pid_t process)
{
	char text[TEXT_SIZE] = "";
	char path[64];

	if (holders->output_of != process || read_text(holders->output, text) != 0) {
		close_output(holders);
		(void)snprintf(path, sizeof(path), "/proc/%d/fdinfo/%d", (int)process,
			       STDOUT_FILENO);
		holders->output = open(path, O_RDONLY | O_CLOEXEC);
		holders->output_of = process;
		if (read_text(holders->output, text) != 0)
			return false;
	}
	return look_at_fdinfo(search, text) == FOUND_HOLDER;
}

void holders_init(struct holders *holders)
{
	static const struct held_file no_file;
	struct search search = {.file = &no_file};

	holders->can_tell = look_at_process(&search, getpid()) != FOUND_HIDDEN;
	holders->lacks_inodes = search.lacks_inodes;
	holders->output = -1;
	holders->output_of = 0;
	holders->loadavg = open("/proc/loadavg", O_RDONLY | O_CLOEXEC);
}

void holders_release(struct holders *holders)
{
	close_output(holders);
	if (holders->loadavg >= 0)
		(void)close(holders->loadavg); /* nothing was written */
}

/* Process ids are given out in a cycle. */
static bool is_between(pid_t pid, pid_t after, pid_t last)
{
	return after <= last ? pid > after && pid <= last : pid > after || pid <= last;
}

/* A younger process that can't be looked at has ended, or belongs to another user. */
static bool a_younger_may_hold(const struct holders *holders, struct search *search)
{
	pid_t after = search->file->last_pid;
	pid_t last = holder_last_pid(holders);
	const struct dirent *entry;
	bool holds = false;
	DIR *proc;

	if (last == after)
		return last == 0;
	proc = opendir("/proc");
	if (!proc)
		return true;
	while (!holds && (entry = readdir(proc))) {
		pid_t pid = (pid_t)strtol(entry->d_name, NULL, DECIMAL);

		if (pid > 0 && is_between(pid, after, last))
			holds = look_at_process(search, pid) == FOUND_HOLDER;
	}
	(void)closedir(proc); /* nothing was written */
	return holds;
}

enum finding holder_find(struct holders *holders, const struct held_file *file, pid_t closer,
			 pid_t opener)
{
	struct search search = {.file = file, .flags_mask = TELLING_FLAGS};
	enum finding finding = FOUND_NONE;

	if (is_output_of(holders, &search, closer))
		return FOUND_HOLDER;
	if (opener != 0 && opener != closer)
		finding = look_at_process(&search, opener);
	if (finding == FOUND_NONE)
		finding = look_at_process(&search, closer);
	if (finding != FOUND_NONE)
		return finding;
	/* A child that is about to run another program has such descriptors for a moment only. */
	search.flags_mask |= O_CLOEXEC;
	return a_younger_may_hold(holders, &search) ? FOUND_HOLDER : FOUND_NONE;
}
