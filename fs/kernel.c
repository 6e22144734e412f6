#include "fs/kernel.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fuse.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "fs/describe.h"
#include "fs/host/mountpoint.h"
#include "fs/mount_flags.h"
#include "fs/ops.h"
#include "fs/request/request.h"
#include "fs/request/trace.h"
#include "src/base/log.h"

/* Largest write(2) that the kernel passes on in one piece. */
enum { WRITE_SIZE_MAX = 1 << 20 };

/* libfuse 3.17 has functions for the capabilities. */
#define HAS_FEATURE_FLAGS (FUSE_VERSION >= FUSE_MAKE_VERSION(3, 17))

/* Turns one capability on, if the kernel has it, or off. */
static void want(struct fuse_conn_info *connection, unsigned capability, bool is_wanted)
{
#if HAS_FEATURE_FLAGS
	if (is_wanted)
		(void)fuse_set_feature_flag(connection,
					    capability); /* false: the kernel lacks it */
	else
		fuse_unset_feature_flag(connection, capability);
#else
	if (is_wanted)
		connection->want |= connection->capable & capability;
	else
		connection->want &= ~capability;
#endif
}

static void on_init(void *data, struct fuse_conn_info *connection)
{
	connection->max_write = WRITE_SIZE_MAX;
	connection->time_gran = 1;
	want(connection, FUSE_CAP_ASYNC_READ, true);
	want(connection, FUSE_CAP_ATOMIC_O_TRUNC, true);
	want(connection, FUSE_CAP_DONT_MASK, true); /* see fs/modes/birth.h */
	want(connection, FUSE_CAP_FLOCK_LOCKS, true);
	want(connection, FUSE_CAP_POSIX_LOCKS, true);
	/* Without it, a second LOOKUP in a directory waits for the first one, uninterruptibly. */
	want(connection, FUSE_CAP_PARALLEL_DIROPS, true);
	want(connection, FUSE_CAP_HANDLE_KILLPRIV, false); /* chown clears setuid bits */
	want(connection, FUSE_CAP_READDIRPLUS, true);
	want(connection, FUSE_CAP_READDIRPLUS_AUTO, true);
	want(connection, FUSE_CAP_SPLICE_MOVE, false);
	want(connection, FUSE_CAP_SPLICE_READ, false);
	want(connection, FUSE_CAP_SPLICE_WRITE, false);
	want(connection, FUSE_CAP_WRITEBACK_CACHE, false);
}

struct fuse_session *kernel_new_session(struct fs *fs)
{
	struct fuse_args args = FUSE_ARGS_INIT(0, NULL);
	struct fuse_lowlevel_ops ops = fs_ops;
	char *text = mount_flags_text(fs->options);
	struct fuse_session *fuse = NULL;

	ops.init = on_init;
	past_ops_install(&ops);
	if (fuse_opt_add_arg(&args, "zkfs") == 0 && fuse_opt_add_arg(&args, "-o") == 0 &&
	    fuse_opt_add_arg(&args, text) == 0)
		fuse = fuse_session_new(&args, &ops, sizeof(ops), fs);
	fuse_opt_free_args(&args);
	free(text);
	return fuse;
}

/* Returns the size of libfuse's reply, which goes to a pipe instead of the kernel; or -1. */
static ssize_t capture_reply(struct fuse_session *fuse, const struct fuse_buf *request, void *reply,
			     size_t size_max)
{
	int fd = fuse_session_fd(fuse), pipe_fds[2];
	int device = fcntl(fd, F_DUPFD_CLOEXEC, 0);
	ssize_t size = -1;

	if (device < 0)
		return -1;
	if (pipe2(pipe_fds, O_CLOEXEC | O_NONBLOCK) == 0) {
		if (dup3(pipe_fds[1], fd, O_CLOEXEC) == fd) {
			fuse_session_process_buf(fuse, request);
			if (dup3(device, fd, O_CLOEXEC) == fd)
				size = read(pipe_fds[0], reply, size_max);
		}
		close(pipe_fds[0]);
		close(pipe_fds[1]);
	}
	close(device);
	return size;
}

/* The reply to INIT, with the fields that linux/fuse.h has only from Linux 6.15 on. */
struct init_reply {
	struct fuse_out_header header;
	uint32_t major, minor, max_readahead, flags;
	uint32_t sizes[4];
	uint32_t flags2, max_stack_depth;
	uint16_t request_timeout_s;
	uint16_t unused[11];
};
static_assert(sizeof(struct init_reply) ==
	      sizeof(struct fuse_out_header) + sizeof(struct fuse_init_out));

enum { INIT_HAS_FLAGS2 = 1 << 30, INIT_FLAGS2_REQUEST_TIMEOUT = 1 << 10 };

/* libfuse has PARALLEL_DIROPS only from 3.17 on, and timeouts from 3.18. Both are added here. */
static bool answer_init(const struct fs *fs, const struct fuse_buf *request)
{
	struct init_reply reply = {0};
	ssize_t size = capture_reply(fs->fuse, request, &reply, sizeof(reply));

	reply.flags |= FUSE_PARALLEL_DIROPS;
	if (fs->kernel.wait_max_ms) {
		reply.flags |= INIT_HAS_FLAGS2;
		reply.flags2 |= INIT_FLAGS2_REQUEST_TIMEOUT;
		reply.request_timeout_s = MOUNTPOINT_REQUEST_TIMEOUT_S;
	}
	return size > 0 && write(fuse_session_fd(fs->fuse), &reply, (size_t)size) == size;
}

bool kernel_handshake(struct fs *fs)
{
	struct fuse_buf request = {0};
	int fd = fuse_session_fd(fs->fuse), size;
	bool is_answered;

	/* mount(2) has queued INIT, so this does not wait. */
	do
		size = fuse_session_receive_buf(fs->fuse, &request);
	while (size == -EINTR);
	is_answered = size > 0 && answer_init(fs, &request) && !fuse_session_exited(fs->fuse);
	free(request.mem);
	return is_answered && fcntl(fd, F_SETFL, fcntl(fd, F_GETFL) | O_NONBLOCK) == 0;
}

/*
 * libfuse 3.18.0 to 3.18.2 never answers STATX if it was built for a libc without statx(2), and
 * stat(1) then hangs. The mount has no such operation, so it is refused here. The kernel remembers
 * that, and sends GETATTR instead.
 */
static void dispatch(struct fs *fs, const struct fuse_buf *request)
{
	enum { OPCODE_STATX = 52 }; /* linux/fuse.h has it from Linux 6.6 on */
	struct fuse_out_header refusal = {.len = sizeof(refusal), .error = -ENOSYS};
	struct fuse_in_header header;

	memcpy(&header, request->mem, sizeof(header)); /* libfuse has checked the size */
	if (header.opcode != OPCODE_STATX) {
		fuse_session_process_buf(fs->fuse, request);
		return;
	}
	refusal.unique = header.unique;
	if (write(fuse_session_fd(fs->fuse), &refusal, sizeof(refusal)) < 0)
		log_debug("mount", "the caller of statx is gone: %s", strerror(errno));
}

/*
 * The result of a request whose trace no handler has taken or ended. libfuse refuses some itself.
 */
static int result_without_request(const struct fs *fs, const struct fuse_in_header *header)
{
	if (fs->options->allow_root && header->uid != 0 && header->uid != getuid())
		return EACCES;
	return describe_knows(header->opcode) ? 0 : ENOSYS;
}

static void dispatch_traced(struct fs *fs, const struct fuse_buf *request)
{
	struct fuse_in_header header;
	struct buf text;

	memcpy(&header, request->mem, sizeof(header));
	buf_init(&text, SIZE_MAX); /* two paths bound it */
	describe_request(fs, bytes_of(request->mem, request->size), &text);
	fs->handoff.trace = trace_new(buf_bytes(&text));
	buf_release(&text);
	dispatch(fs, request);
	trace_end(&fs->handoff.trace, result_without_request(fs, &header));
	if (!list_is_empty(&fs->requests.all))
		trace_waits(list_item(fs->requests.all.prev, struct request, link)->trace);
}

void kernel_dispatch(struct fs *fs, const struct fuse_buf *request)
{
	if (log_level() == LOG_LEVEL_DEBUG)
		dispatch_traced(fs, request);
	else
		dispatch(fs, request);
}

/*
 * Only fuse_session_unmount frees libfuse's copy of the path, but it also unmounts that path unless
 * its descriptor reports POLLERR. So a broken pipe, which reports that, replaces the FUSE device.
 */
static void disconnect(struct fuse_session *fuse)
{
	int ends[2];

	if (pipe2(ends, O_CLOEXEC) < 0)
		return;
	(void)dup3(ends[1], fuse_session_fd(fuse), O_CLOEXEC); /* both descriptors are open */
	close(ends[0]);
	close(ends[1]);
}

void kernel_unmount(struct fs *fs, dev_t device)
{
	dev_t top = mountpoint_device(fs->options->dir);

	if (device && top && top != device) {
		log_debug("mount", "another file system is mounted at %s, and stays there",
			  fs->options->dir);
		disconnect(fs->fuse);
	}
	fuse_session_unmount(fs->fuse);
}
