/* A library for LD_PRELOAD. It refuses FUSE_NOTIFY_PRUNE, as Linux before 6.18 does. */
#include <errno.h>
#include <linux/fuse.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

enum { NOTIFY_PRUNE = 9 };

ssize_t writev(int fd, const struct iovec *iovec, int count)
{
	struct fuse_out_header header = {0};

	if (count > 0 && iovec->iov_len >= sizeof(header))
		memcpy(&header, iovec->iov_base, sizeof(header));
	if (header.error != NOTIFY_PRUNE || header.unique != 0)
		return syscall(SYS_writev, fd, iovec, count);
	errno = EINVAL;
	return -1;
}
