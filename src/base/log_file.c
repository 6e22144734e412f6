#include "src/base/log_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "src/base/disk.h"
#include "src/base/mem.h"

static char *file_name;
static int file_fd = STDERR_FILENO;

/* A file that continues the log is no more readable than the one before. */
static int open_file(const char *name)
{
	struct stat before;
	mode_t mode = file_name && fstat(file_fd, &before) == 0 ? before.st_mode & 0644 : 0644;

	return disk_open_to_write(name, O_APPEND, mode);
}

/* The file takes the place of the one before, or of stderr, at the same descriptor. */
static int put_in_place(const char *name, int place)
{
	int fd = open_file(name);
	int error = 0;

	if (fd < 0)
		return fd;
	if (dup3(fd, place, place == STDERR_FILENO ? 0 : O_CLOEXEC) < 0)
		error = -errno;
	(void)close(fd); /* the other one has it */
	return error;
}

int log_file_open(const char *name, bool takes_stderr)
{
	int result = takes_stderr ? put_in_place(name, STDERR_FILENO) : open_file(name);

	if (result < 0)
		return result;
	file_fd = takes_stderr ? STDERR_FILENO : result;
	free(file_name);
	file_name = mem_strdup(name);
	return 0;
}

int log_file_fd(void)
{
	return file_fd;
}

static bool is_same_file(const struct stat *a, const struct stat *b)
{
	return a->st_dev == b->st_dev && a->st_ino == b->st_ino;
}

void log_file_look(void)
{
	struct stat opened, named;
	bool is_named;

	if (!file_name || fstat(file_fd, &opened) < 0)
		return;
	is_named = stat(file_name, &named) == 0 && is_same_file(&opened, &named);
	if (is_named && opened.st_size < LOG_FILE_SIZE_MAX)
		return;
	if (is_named)
		(void)disk_add_suffix(file_name, ".1"); /* if it fails, the file grows on */
	(void)put_in_place(file_name, file_fd); /* if it fails, the old file is still there */
}
