#include "src/base/disk.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "src/base/mem.h"
#include "src/base/text.h"

int disk_read_rest(int fd, size_t size_max, char **ret_text, size_t *ret_size)
{
	char *text = mem_alloc(size_max + 1);
	size_t size = 0;
	ssize_t got = 1;

	while (got > 0 && size <= size_max) {
		got = read(fd, text + size, size_max + 1 - size);
		if (got > 0)
			size += (size_t)got;
	}
	if (got != 0) {
		int error = got < 0 ? -errno : -EFBIG;

		free(text);
		return error;
	}
	text[size] = '\0';
	*ret_text = text;
	*ret_size = size;
	return 0;
}

int disk_read_file(const char *path, size_t size_max, char **ret_text, size_t *ret_size)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	int error;

	if (fd < 0)
		return -errno;
	error = disk_read_rest(fd, size_max, ret_text, ret_size);
	(void)close(fd); /* nothing was written */
	return error;
}

char *disk_read_text(const char *path, size_t size_max)
{
	char *file = NULL, *text = NULL;
	struct buf decoded;
	size_t size = 0;

	buf_init(&decoded, SIZE_MAX);
	if (disk_read_file(path, size_max, &file, &size) == 0 &&
	    !text_decode(&decoded, file, size).phrase)
		text = mem_dup(decoded.data, decoded.size);
	buf_release(&decoded);
	free(file);
	return text;
}

int disk_write(int fd, const void *data, size_t size)
{
	for (size_t at = 0; at < size;) {
		ssize_t count = write(fd, (const char *)data + at, size - at);

		if (count < 0 && errno != EINTR)
			return -errno;
		at += count > 0 ? (size_t)count : 0;
	}
	return 0;
}

char *disk_parent(const char *path)
{
	char *copy = mem_strdup(path), *parent = mem_strdup(dirname(copy));

	free(copy);
	return parent;
}

int disk_sync_parent(const char *path)
{
	char *copy = mem_strdup(path);
	int fd = open(dirname(copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	int error = fd < 0 || fsync(fd) < 0 ? -errno : 0;

	if (fd >= 0)
		(void)close(fd); /* nothing was written through it */
	free(copy);
	return error;
}

int disk_drop_cache(const char *path, off_t offset, off_t size)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return -errno;
	/* The call fails only where the kernel or a sandbox lacks it, and nothing replaces it. */
	(void)posix_fadvise(fd, offset, size, POSIX_FADV_DONTNEED);
	(void)close(fd); /* nothing was written */
	return 0;
}

static bool distrusts_links;

void disk_distrust_links(void)
{
	distrusts_links = true;
}

/* The owner of a directory if root must beware of that user, and otherwise 0. */
static uid_t foreign_owner(int directory)
{
	struct stat file;

	return distrusts_links && geteuid() == 0 && fstat(directory, &file) == 0 ? file.st_uid : 0;
}

/* Closes the parent. */
static int descend(int parent, const char *name)
{
	const int flags = O_PATH | O_DIRECTORY | O_CLOEXEC;
	int fd = openat(parent, name, flags | O_NOFOLLOW);
	uid_t owner = fd < 0 ? foreign_owner(parent) : 0;

	if (fd < 0)
		fd = openat(parent, name, flags);
	if (fd < 0) {
		fd = -errno;
	} else if (owner && foreign_owner(fd) != owner) {
		(void)close(fd); /* it is only a path, as is the parent */
		fd = -EPERM;
	}
	(void)close(parent);
	return fd;
}

static int open_parent(const char *path, const char **ret_name)
{
	int fd = open(*path == '/' ? "/" : ".", O_PATH | O_CLOEXEC);

	if (fd < 0)
		fd = -errno;
	for (const char *slash; fd >= 0 && (slash = strchr(path, '/')); path = slash + 1) {
		char *name = mem_printf("%.*s", (int)(slash - path), path);

		if (*name)
			fd = descend(fd, name);
		free(name);
	}
	*ret_name = path;
	return fd;
}

int disk_open_to_write(const char *path, int flags, mode_t mode)
{
	const char *name;
	int parent = open_parent(path, &name);
	struct stat file;
	int fd, guard;

	if (parent < 0)
		return parent;
	guard = foreign_owner(parent) ? O_NOFOLLOW | O_NONBLOCK : 0;
	fd = openat(parent, name, O_WRONLY | O_CREAT | O_CLOEXEC | flags | guard, mode);
	if (fd < 0) {
		fd = -errno;
	} else if (guard &&
		   (fstat(fd, &file) < 0 || !S_ISREG(file.st_mode) || file.st_nlink != 1)) {
		(void)close(fd); /* nothing was written */
		fd = -EPERM;
	}
	(void)close(parent); /* it is only a path */
	return fd;
}

int disk_add_suffix(const char *path, const char *suffix)
{
	const char *name;
	int parent = open_parent(path, &name);
	char *longer;
	int error;

	if (parent < 0)
		return parent;
	longer = mem_printf("%s%s", name, suffix);
	error = renameat(parent, name, parent, longer) < 0 ? -errno : 0;
	free(longer);
	(void)close(parent); /* it is only a path */
	return error;
}

int disk_remove(const char *path)
{
	const char *name;
	int parent = open_parent(path, &name);
	int error;

	if (parent < 0)
		return parent;
	error = unlinkat(parent, name, 0) < 0 ? -errno : 0;
	(void)close(parent); /* it is only a path */
	return error;
}

bool disk_exists(const char *path)
{
	return access(path, F_OK) == 0;
}

bool disk_exists_in(const char *directory, const char *name)
{
	char *path = mem_printf("%s/%s", directory, name);
	bool exists = disk_exists(path);

	free(path);
	return exists;
}

size_t disk_file_size(const char *path)
{
	struct stat file;

	return stat(path, &file) == 0 ? (size_t)file.st_size : 0;
}

DIR *disk_open_dir(const char *path)
{
	int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	DIR *stream = fd < 0 ? NULL : fdopendir(fd);

	if (fd >= 0 && !stream)
		(void)close(fd); /* It succeeds, so errno is that of fdopendir. */
	return stream;
}
