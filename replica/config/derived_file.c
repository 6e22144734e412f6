#include "replica/config/derived_file.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "replica/store/data_dir.h"
#include "src/base/disk.h"
#include "src/base/mem.h"

#define ACL_NAME "system.posix_acl_access"

/* In a file with an ACL, the group bits of the mode apply to the ACL's entries. */
static bool copy_acl(int fd, const char *source)
{
	void *acl = mem_alloc(XATTR_SIZE_MAX);
	ssize_t size = getxattr(source, ACL_NAME, acl, XATTR_SIZE_MAX);
	bool is_same;

	if (size > 0)
		is_same = fsetxattr(fd, ACL_NAME, acl, (size_t)size, 0) == 0;
	else /* The directory may have given it one. */
		is_same = fremovexattr(fd, ACL_NAME) == 0 || errno == ENODATA || errno == ENOTSUP;
	free(acl);
	return is_same;
}

static int copy_access(int fd, const char *source)
{
	struct stat status;
	bool has_group;
	mode_t mode;

	if (stat(source, &status) < 0)
		return -errno;
	mode = status.st_mode & 0777;
	has_group = fchown(fd, status.st_uid, status.st_gid) == 0 ||
		    fchown(fd, (uid_t)-1, status.st_gid) == 0;
	if (!has_group || !copy_acl(fd, source))
		mode &= ~(mode_t)S_IRWXG | (mode & S_IRWXO) << 3;
	return fchmod(fd, mode) < 0 ? -errno : 0;
}

static int write_new(const char *path, const char *text, const char *source)
{
	int fd, error;

	(void)unlink(path); /* a crash may have left it; if it stays, open fails */
	fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd < 0)
		return -errno;
	error = disk_write(fd, text, strlen(text));
	if (error == 0)
		error = copy_access(fd, source);
	if (error == 0 && fsync(fd) < 0)
		error = -errno;
	if (close(fd) < 0 && error == 0)
		error = -errno;
	return error;
}

int derived_file_write(const char *path, const char *text, const char *source)
{
	char *temporary = mem_printf("%s.new", path);
	int error = write_new(temporary, text, source);

	if (error == 0)
		error = data_dir_rename(temporary, path);
	if (error < 0)
		(void)unlink(temporary); /* it may not exist */
	free(temporary);
	return error;
}
