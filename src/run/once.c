#include "src/run/once.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "src/base/lock_ioctl.h"
#include "src/base/mem.h"

enum { STORE_TRIES_MAX = 100 };

static size_t trimmed_size(const char *key)
{
	size_t size = strlen(key);

	while (size > 0 && isspace((unsigned char)key[size - 1]))
		size--;
	return size;
}

static int compare_key(int fd, const char *key, bool *ret_is_stored)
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

static int write_key(int fd, const char *key)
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

/* The read makes the write a compare-and-set, with a version from before the lock was confirmed. */
static int try_store(int fd, const char *key, int lock_fd)
{
	struct zkfs_lease lease = {0};
	char byte;

	if (pread(fd, &byte, 1, 0) < 0)
		return -errno;
	/* A stopping mount refuses the lease of a lock that is held. A lost one gives EIO. */
	if (ioctl(lock_fd, ZKFS_IOC_LEASE, &lease) < 0 && errno != ESHUTDOWN)
		return -errno;
	return write_key(fd, key);
}

int once_check(int dir_fd, const char *name, const char *key, bool *ret_is_stored)
{
	int fd = openat(dir_fd, name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	int error;

	if (fd < 0)
		return errno == ENOENT ? -ESTALE : -errno;
	error = compare_key(fd, key, ret_is_stored);
	close(fd);
	return error;
}

/* The job may have made the file read-only, or a directory. Only lock_fd can write it then. */
int once_store(int dir_fd, const char *name, const char *key, int lock_fd)
{
	int error = -ESTALE;

	for (int i = 0; i < STORE_TRIES_MAX && error == -ESTALE; i++) {
		int fd = openat(dir_fd, name, O_RDWR | O_NOFOLLOW | O_CLOEXEC);

		error = try_store(fd < 0 ? lock_fd : fd, key, lock_fd);
		if (fd >= 0)
			close(fd);
	}
	return error;
}
