/* /dev/fuse: requests go out, and each must get exactly one answer. */
#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

#include "src/base/assert.h"
#include "t/sim/mount/kernel.h"

enum {
	INIT_UNIQUE = 2,
	UNIQUE_STEP = 2, /* The odd number after that of a request belongs to its interrupt. */
	NOTIFY_PRUNE = 9,
	PRUNE_HEAD_SIZE = 16,
	ANSWER_SIZE_MAX = 16 << 10,
	/* A caller takes its answer when it runs again, which is usually soon. */
	RESUME_US_MAX = 100,
	LATE_US_MAX = 5000,
	LATE_ONE_IN = 16,
	SIGNAL_ONE_IN = 8,
	SIGNAL_US_MAX = 300 * 1000,
};

static const char *opcode_name(uint32_t opcode)
{
	static const char *const names[] = {
		[FUSE_LOOKUP] = "LOOKUP",   [FUSE_GETATTR] = "GETATTR",
		[FUSE_SETATTR] = "SETATTR", [FUSE_MKNOD] = "MKNOD",
		[FUSE_MKDIR] = "MKDIR",     [FUSE_UNLINK] = "UNLINK",
		[FUSE_RMDIR] = "RMDIR",     [FUSE_OPEN] = "OPEN",
		[FUSE_READ] = "READ",       [FUSE_WRITE] = "WRITE",
		[FUSE_RELEASE] = "RELEASE", [FUSE_FLUSH] = "FLUSH",
		[FUSE_OPENDIR] = "OPENDIR", [FUSE_RELEASEDIR] = "RELEASEDIR",
		[FUSE_CREATE] = "CREATE",   [FUSE_READDIRPLUS] = "READDIRPLUS",
		[FUSE_READDIR] = "READDIR",
	};

	return names[opcode];
}

/* ---- requests ---- */

static void send_request(struct sim_kernel *kernel, struct fuse_in_header header, struct bytes head,
			 struct bytes tail)
{
	const struct iovec parts[] = {{&header, sizeof(header)},
				      {(void *)head.data, bytes_size(head)},
				      {(void *)tail.data, bytes_size(tail)}};

	if (kernel->is_aborted)
		return;
	header.len = (uint32_t)(sizeof(header) + bytes_size(head) + bytes_size(tail));
	ASSERT(writev(kernel->fd, parts, 3) == header.len);
	sim_task_wake(kernel->daemon);
}

void sim_device_forget(struct sim_kernel *kernel, uint64_t nodeid, uint64_t count)
{
	const struct fuse_forget_in forget = {.nlookup = count};

	kernel->counts.forgets++;
	kernel->unique += UNIQUE_STEP;
	sim_say(kernel->world, "kernel", "FORGET %" PRIu64 " x%" PRIu64, nodeid, count);
	send_request(kernel,
		     (struct fuse_in_header){
			     .opcode = FUSE_FORGET, .unique = kernel->unique, .nodeid = nodeid},
		     bytes_of(&forget, sizeof(forget)), BYTES_NULL);
}

static void interrupt(struct sim_thread *thread)
{
	const struct fuse_interrupt_in target = {.unique = thread->unique};

	thread->kernel->counts.interrupts++;
	sim_say(thread->task.world, thread->task.name, "INTERRUPT");
	send_request(
		thread->kernel,
		(struct fuse_in_header){.opcode = FUSE_INTERRUPT, .unique = thread->unique + 1},
		bytes_of(&target, sizeof(target)), BYTES_NULL);
}

static void await_answer(struct sim_thread *thread)
{
	struct sim_task *task = &thread->task;
	int64_t signal_us = SIM_NEVER;

	if (thread->gets_signals && sim_one_in(&task->chance, SIGNAL_ONE_IN))
		signal_us = task->world->now_us + sim_between(&task->chance, 0, SIGNAL_US_MAX);
	while (list_is_linked(&thread->link)) {
		if (task->world->now_us >= signal_us) {
			interrupt(thread);
			signal_us = SIM_NEVER;
		}
		sim_task_block(signal_us);
	}
	sim_task_sleep(
		sim_between(&task->chance, 0,
			    sim_one_in(&task->chance, LATE_ONE_IN) ? LATE_US_MAX : RESUME_US_MAX));
}

int sim_device_ask(struct sim_thread *thread, uint32_t opcode, const struct sim_inode *inode,
		   struct bytes head, struct bytes tail)
{
	struct sim_kernel *kernel = thread->kernel;
	bool has_name = opcode != FUSE_WRITE && !bytes_is_null(tail);

	if (kernel->is_aborted || inode->is_bad)
		return kernel->is_aborted ? -ENOTCONN : -EIO;
	kernel->counts.requests++;
	kernel->unique += UNIQUE_STEP;
	thread->unique = kernel->unique;
	thread->opcode = opcode;
	thread->version = kernel->version;
	list_append(&kernel->callers, &thread->link);
	sim_say(kernel->world, thread->task.name, "%s %" PRIu64 " %s", opcode_name(opcode),
		inode->nodeid, has_name ? (const char *)tail.data : "");
	send_request(kernel,
		     (struct fuse_in_header){.opcode = opcode,
					     .unique = thread->unique,
					     .nodeid = inode->nodeid,
					     .pid = (uint32_t)thread->pid},
		     head, tail);
	await_answer(thread);
	return thread->error;
}

const struct sim_thread *sim_device_caller(const struct sim_kernel *kernel, pid_t pid)
{
	list_for_each (&kernel->callers, at)
		if (list_item(at, struct sim_thread, link)->pid == pid)
			return list_item(at, struct sim_thread, link);
	return NULL;
}

/* ---- answers ---- */

static void trace_attr(const struct sim_thread *thread, uint64_t nodeid,
		       const struct fuse_attr *attr, int64_t name_us, int64_t attr_us)
{
	sim_say(thread->task.world, "mount",
		"answers %s: inode %" PRIu64 ", mode %o, size %" PRIu64 ", name for %" PRId64
		" ms, attributes for %" PRId64 " ms",
		thread->task.name, nodeid, attr->mode, attr->size, name_us / 1000, attr_us / 1000);
	sim_trace_bytes(thread->task.world, bytes_of(attr, sizeof(*attr)));
}

/* Handles are addresses, so they stay out of the trace. The callers add what they have read. */
static void trace_answer(const struct sim_thread *thread)
{
	const struct fuse_entry_out *entry = (const void *)thread->reply.data;
	const struct fuse_attr_out *attr = (const void *)thread->reply.data;

	switch (thread->error ? 0 : thread->opcode) {
	case FUSE_LOOKUP:
	case FUSE_MKNOD:
	case FUSE_MKDIR:
	case FUSE_CREATE:
		trace_attr(thread, entry->nodeid, &entry->attr,
			   timeout_us_of(entry->entry_valid, entry->entry_valid_nsec),
			   timeout_us_of(entry->attr_valid, entry->attr_valid_nsec));
		break;
	case FUSE_GETATTR:
	case FUSE_SETATTR:
		trace_attr(thread, 0, &attr->attr, 0,
			   timeout_us_of(attr->attr_valid, attr->attr_valid_nsec));
		break;
	default:
		sim_say(thread->task.world, "mount", "answers %s: %s", thread->task.name,
			thread->error ? strerrorname_np(-thread->error) : "ok");
	}
}

static void answer(struct sim_thread *thread, int error, struct bytes body)
{
	list_remove(&thread->link);
	thread->error = error;
	buf_reset(&thread->reply);
	buf_append(&thread->reply, body.data, bytes_size(body));
	trace_answer(thread);
	sim_task_wake(&thread->task);
}

static void take_answer(struct sim_kernel *kernel, const struct fuse_out_header *header,
			struct bytes body)
{
	/* libfuse answers an interrupt that has come too late. */
	if (header->unique == INIT_UNIQUE || header->unique % UNIQUE_STEP != 0)
		return;
	list_for_each (&kernel->callers, at) {
		struct sim_thread *thread = list_item(at, struct sim_thread, link);

		if (thread->unique == header->unique) {
			answer(thread, header->error, body);
			return;
		}
	}
	sim_fail(kernel->world, "request %" PRIu64 " gets a second answer", header->unique);
}

static void take_prune(struct sim_kernel *kernel, struct bytes body)
{
	for (size_t at = PRUNE_HEAD_SIZE; at < bytes_size(body); at += sizeof(uint64_t)) {
		uint64_t nodeid;

		memcpy(&nodeid, (const uint8_t *)body.data + at, sizeof(nodeid));
		sim_dcache_prune(kernel, nodeid);
	}
}

void sim_device_take_answers(struct sim_kernel *kernel)
{
	struct {
		struct fuse_out_header header;
		uint8_t body[ANSWER_SIZE_MAX];
	} message;
	ssize_t size;

	while ((size = recv(kernel->fd, &message, sizeof(message), MSG_DONTWAIT)) > 0) {
		struct bytes body = bytes_of(message.body, (size_t)size - sizeof(message.header));

		ASSERT(size == message.header.len);
		if (message.header.unique != 0)
			take_answer(kernel, &message.header, body);
		else if (message.header.error == NOTIFY_PRUNE)
			take_prune(kernel, body);
	}
}

/* ---- life ---- */

void sim_device_open(struct sim_kernel *kernel, struct sim_task *daemon)
{
	const struct fuse_init_in init = {
		.major = FUSE_KERNEL_VERSION,
		.minor = FUSE_KERNEL_MINOR_VERSION,
		.flags = FUSE_ASYNC_READ | FUSE_POSIX_LOCKS | FUSE_ATOMIC_O_TRUNC | FUSE_DONT_MASK |
			 FUSE_FLOCK_LOCKS | FUSE_DO_READDIRPLUS | FUSE_READDIRPLUS_AUTO |
			 FUSE_PARALLEL_DIROPS,
	};
	int fds[2];

	ASSERT(socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK, 0, fds) == 0);
	kernel->fd = fds[0];
	kernel->daemon_fd = fds[1];
	kernel->daemon = daemon;
	kernel->unique = INIT_UNIQUE;
	list_init(&kernel->callers);
	send_request(kernel, (struct fuse_in_header){.opcode = FUSE_INIT, .unique = INIT_UNIQUE},
		     bytes_of(&init, sizeof(init)), BYTES_NULL);
}

void sim_device_abort(struct sim_kernel *kernel)
{
	kernel->is_aborted = true;
	sim_device_take_answers(kernel);
	for (struct list *first; (first = list_first(&kernel->callers));)
		answer(list_item(first, struct sim_thread, link), -ENOTCONN, BYTES_NULL);
}

/* libfuse has closed the other end. */
void sim_device_close(struct sim_kernel *kernel)
{
	ASSERT(close(kernel->fd) == 0);
}
