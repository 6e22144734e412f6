#include "src/run/once.h"

#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "src/base/mem.h"

static size_t trimmed_size(const char *key)
{
	size_t size = strlen(key);

	while (size > 0 && isspace((unsigned char)key[size - 1]))
		size--;
	return size;
}

int once_check(int fd, const char *key, bool *ret_is_stored)
{
	size_t key_size = trimmed_size(key);
	size_t offset = 0;
	bool is_equal = true;
	ssize_t size = 0;
	char part[4096];

	while (is_equal && (size = pread(fd, part, sizeof(part), (off_t)offset)) > 0)
		for (ssize_t i = 0; i < size && is_equal; i++, offset++)
			is_equal = offset < key_size ? part[i] == key[offset]
						     : isspace((unsigned char)part[i]);
	if (size < 0)
		return -errno;
	*ret_is_stored = is_equal && offset >= key_size;
	return 0;
}

int once_store(int fd, const char *key)
{
	char *value = mem_printf("%.*s\n", (int)trimmed_size(key), key);
	size_t size = strlen(value);
	int error = 0;

	errno = ENOSPC; /* for a short write */
	if (pwrite(fd, value, size, 0) != (ssize_t)size || ftruncate(fd, (off_t)size) < 0 ||
	    fsync(fd) < 0)
		error = -errno;
	free(value);
	return error;
}
