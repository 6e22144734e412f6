#include "fs/kernel.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>
#include <unistd.h>

#include "fs/mount_flags.h"
#include "fs/ops.h"
#include "src/base/mem.h"

/* Largest write(2) that the kernel passes on in one piece, and st_blksize. */
enum { WRITE_SIZE_MAX = 1 << 20 };

/*
 * libfuse 3.14.0 forgets to pass FUSE_PARALLEL_DIROPS on to the kernel, and
 * without it a second LOOKUP in a directory waits for the first one,
 * uninterruptibly. So the flag is added to the INIT reply, the first thing
 * that is ever written:
 *
 *	len:4 error:4 unique:8 | major:4 minor:4 max_readahead:4 flags:4 ...
 */
enum { INIT_FLAGS_OFFSET = 12, INIT_REPLY_SIZE_MIN = 16, INIT_PARALLEL_DIROPS = 0x40000 };

static ssize_t write_init(struct fs *fs, int fd, const struct iovec *iov)
{
	uint8_t *body = mem_dup(iov[1].iov_base, iov[1].iov_len);
	struct iovec patched[2] = {iov[0], {.iov_base = body, .iov_len = iov[1].iov_len}};
	uint32_t flags;
	ssize_t written;

	memcpy(&flags, body + INIT_FLAGS_OFFSET, sizeof(flags));
	flags |= INIT_PARALLEL_DIROPS;
	memcpy(body + INIT_FLAGS_OFFSET, &flags, sizeof(flags));
	written = writev(fd, patched, 2);
	free(body);
	fs->init_answered = true;
	return written;
}

static ssize_t write_to_kernel(int fd, struct iovec *iov, int count, void *data)
{
	struct fs *fs = data;

	if (!fs->init_answered && count == 2 && iov[1].iov_len >= INIT_REPLY_SIZE_MIN)
		return write_init(fs, fd, iov);
	return writev(fd, iov, count);
}

static ssize_t read_from_kernel(int fd, void *buf, size_t size, void *data)
{
	return read(fd, buf, size);
}

static void on_init(void *data, struct fuse_conn_info *connection)
{
	connection->max_write = WRITE_SIZE_MAX;
	/* ZooKeeper's times are milliseconds; stored ones are nanoseconds. */
	connection->time_gran = ((struct fs *)data)->options->posix ? 1 : 1000000;
	connection->want &= ~(unsigned)FUSE_CAP_HANDLE_KILLPRIV; /* chown clears setuid bits */
	connection->want &= ~(unsigned)(FUSE_CAP_SPLICE_READ | FUSE_CAP_SPLICE_WRITE |
					FUSE_CAP_SPLICE_MOVE | FUSE_CAP_READDIRPLUS |
					FUSE_CAP_READDIRPLUS_AUTO | FUSE_CAP_WRITEBACK_CACHE);
	connection->want |= connection->capable & (FUSE_CAP_ATOMIC_O_TRUNC | FUSE_CAP_ASYNC_READ |
						   FUSE_CAP_FLOCK_LOCKS | FUSE_CAP_POSIX_LOCKS);
}

struct fuse_session *kernel_new_session(struct fs *fs)
{
	struct fuse_args args = FUSE_ARGS_INIT(0, NULL);
	struct fuse_lowlevel_ops ops = fs_ops;
	char *text = mount_flags_text(fs->options);
	struct fuse_session *fuse = NULL;

	ops.init = on_init;
	if (fuse_opt_add_arg(&args, "zkfs") == 0 && fuse_opt_add_arg(&args, "-o") == 0 &&
	    fuse_opt_add_arg(&args, text) == 0)
		fuse = fuse_session_new(&args, &ops, sizeof(ops), fs);
	fuse_opt_free_args(&args);
	free(text);
	return fuse;
}

bool kernel_prepare_io(struct fs *fs)
{
	static const struct fuse_custom_io io = {
		.writev = write_to_kernel,
		.read = read_from_kernel,
	};
	int fd = fuse_session_fd(fs->fuse);

	return fuse_session_custom_io(fs->fuse, &io, fd) == 0 &&
	       fcntl(fd, F_SETFL, fcntl(fd, F_GETFL) | O_NONBLOCK) == 0;
}
