#include "fs/host/invalidator.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fuse.h>
#include <poll.h>
#include <pthread.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "src/base/assert.h"

/* The kernel refuses a read whose buffer can't take the largest write of 1 MiB, with its header. */
enum { REQUEST_SIZE_MAX = (1 << 20) + 4096 };

union control {
	struct cmsghdr aligned;
	char space[CMSG_SPACE(sizeof(int))];
};

/* ---- the child ---- */

struct child {
	int socket;
	pthread_mutex_t lock; /* keeps the device open from a request to its reply */
	int device;           /* of the current batch, non-blocking; -1: none */
};

static void set_device(struct child *child, int device)
{
	ASSERT(pthread_mutex_lock(&child->lock) == 0);
	child->device = device;
	ASSERT(pthread_mutex_unlock(&child->lock) == 0);
}

/* False if no request was waiting. */
static bool fail_request(int device)
{
	static uint8_t request[REQUEST_SIZE_MAX];
	struct fuse_out_header reply = {.len = sizeof(reply), .error = -ENOTCONN};
	struct fuse_in_header header;

	if (read(device, request, sizeof(request)) < (ssize_t)sizeof(header))
		return false;
	memcpy(&header, request, sizeof(header));
	reply.unique = header.unique;
	/* The kernel ignores a reply to a request that takes none. */
	return write(device, &reply, sizeof(reply)) > 0 || errno == ENOENT;
}

/* This thread ends with the process, when the other one has written the last batch. */
static void *outlive_mount(void *data)
{
	struct child *child = data;
	struct pollfd hangup = {.fd = child->socket};

	while (poll(&hangup, 1, -1) <= 0)
		continue;
	for (;;) {
		bool had_request;

		ASSERT(pthread_mutex_lock(&child->lock) == 0);
		had_request = fail_request(child->device);
		ASSERT(pthread_mutex_unlock(&child->lock) == 0);
		if (!had_request)
			(void)poll(NULL, 0, 1); /* The next batch has another descriptor. */
	}
	return NULL;
}

/* False at the end of the socket. The device is -1 if this process had no free descriptor. */
static bool receive_batch(int socket, struct invalidator_batch *batch, int *ret_device)
{
	union control control;
	struct iovec part = {batch->data, sizeof(batch->data)};
	struct msghdr message = {.msg_iov = &part,
				 .msg_iovlen = 1,
				 .msg_control = &control,
				 .msg_controllen = sizeof(control)};
	ssize_t size;

	do
		size = recvmsg(socket, &message, 0);
	while (size < 0 && errno == EINTR);
	if (size <= 0)
		return false;
	batch->size = (size_t)size;
	*ret_device = -1;
	if (CMSG_FIRSTHDR(&message))
		memcpy(ret_device, CMSG_DATA(&control.aligned), sizeof(*ret_device));
	return true;
}

/* Returns the number of names. */
static int32_t write_batch(int device, const struct invalidator_batch *batch)
{
	struct fuse_out_header header;
	int32_t count = 0;

	for (size_t at = 0; at < batch->size; at += header.len, count++) {
		memcpy(&header, batch->data + at, sizeof(header));
		if (write(device, batch->data + at, header.len) < 0)
			continue; /* The kernel has not cached that name. */
	}
	return count;
}

static void serve(int socket)
{
	static struct invalidator_batch batch;
	static struct child child = {.lock = PTHREAD_MUTEX_INITIALIZER, .device = -1};
	pthread_t thread;
	int32_t count;
	int device;

	(void)setsid(); /* signals for the group of whoever has mounted must not end it */
	child.socket = socket;
	/* Without the thread, only rule 2 is lost. */
	(void)pthread_create(&thread, NULL, outlive_mount, &child);
	do {
		if (!receive_batch(socket, &batch, &device))
			return;
		set_device(&child, device);
		count = write_batch(device, &batch);
		set_device(&child, -1);
		close(device);
	} while (send(socket, &count, sizeof(count), MSG_NOSIGNAL) == sizeof(count));
}

/* ---- the mount's side ---- */

int invalidator_start(struct helper *invalidator)
{
	return helper_start(invalidator, "zkfs-inval", serve);
}

bool invalidator_batch_add(struct invalidator_batch *batch, uint64_t parent_nodeid,
			   const char *name)
{
	size_t name_size = strlen(name) + 1;
	struct {
		struct fuse_out_header header;
		struct fuse_notify_inval_entry_out entry;
	} head = {
		.header = {.len = (uint32_t)(sizeof(head) + name_size),
			   .error = FUSE_NOTIFY_INVAL_ENTRY},
		.entry = {.parent = parent_nodeid, .namelen = (uint32_t)name_size - 1},
	};

	if (head.header.len > sizeof(batch->data) - batch->size)
		return false;
	memcpy(batch->data + batch->size, &head, sizeof(head));
	memcpy(batch->data + batch->size + sizeof(head), name, name_size);
	batch->size += head.header.len;
	return true;
}

/* Returns a descriptor, or -1. */
static int clone_device(int device)
{
	uint32_t original = (uint32_t)device;
	int fd = open("/dev/fuse", O_RDWR | O_CLOEXEC | O_NONBLOCK);

	if (fd < 0 || ioctl(fd, FUSE_DEV_IOC_CLONE, &original) == 0)
		return fd;
	close(fd);
	return -1;
}

static int send_with_fd(int socket, const struct invalidator_batch *batch, int fd)
{
	union control control = {0};
	struct iovec part = {(void *)batch->data, batch->size};
	const struct msghdr message = {.msg_iov = &part,
				       .msg_iovlen = 1,
				       .msg_control = &control,
				       .msg_controllen = sizeof(control)};

	control.aligned.cmsg_len = CMSG_LEN(sizeof(fd));
	control.aligned.cmsg_level = SOL_SOCKET;
	control.aligned.cmsg_type = SCM_RIGHTS;
	memcpy(CMSG_DATA(&control.aligned), &fd, sizeof(fd));
	return sendmsg(socket, &message, MSG_NOSIGNAL) < 0 ? -errno : 0;
}

/* Without a clone, as at the limit of open files, the names are invalidated and rule 1 is lost. */
int invalidator_send(const struct helper *invalidator, int device,
		     const struct invalidator_batch *batch)
{
	int clone = clone_device(device);
	int error = send_with_fd(invalidator->fd, batch, clone < 0 ? device : clone);

	if (clone >= 0)
		close(clone);
	return error;
}

int invalidator_receive(const struct helper *invalidator)
{
	int32_t count;
	ssize_t size = recv(invalidator->fd, &count, sizeof(count), 0);

	if (size == sizeof(count))
		return count;
	return size < 0 && (errno == EAGAIN || errno == EINTR) ? -EAGAIN : -EPIPE;
}
