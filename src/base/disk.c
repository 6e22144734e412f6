#include "src/base/disk.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "src/base/mem.h"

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

char *disk_absolute_path(const char *path)
{
	char here[PATH_MAX];

	if (*path == '/' || !getcwd(here, sizeof(here)))
		return mem_strdup(path);
	return mem_printf("%s/%s", here, path);
}
