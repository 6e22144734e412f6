#include "src/run/slots.h"

#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/file.h>
#include <unistd.h>

#include "src/base/mem.h"
#include "src/base/thread.h"
#include "src/run/message.h"
#include "src/run/proc.h"

/* This signal interrupts a waiting flock(2). It is ignored by default, and nobody else sends it. */
enum { WITHDRAW_SIGNAL = SIGURG, WITHDRAW_STEP_MS = 10 };
enum { WAITING = 1 };

struct slot {
	pthread_t thread;
	int fd;
	int operation; /* LOCK_EX or LOCK_SH */
	int done_fd;   /* an eventfd(2) for the end of its wait */
	atomic_int result; /* WAITING, 0 if it is locked, or a negative errno */
};

/* O_CREAT refuses another user's file in a sticky directory, so the first try is without it. */
static int open_slot(const struct target *target, int index)
{
	char *name =
		index ? mem_printf("%s.%d", target->name, index + 1) : mem_strdup(target->name);
	int flags = O_RDONLY | O_NOFOLLOW | O_CLOEXEC;
	int fd = openat(target->dir_fd, name, flags);
	struct stat stat;

	if (fd < 0 && errno == ENOENT)
		fd = openat(target->dir_fd, name, flags | O_CREAT, 0666);
	if (fd < 0) {
		fd = -errno;
	} else if (fstat(fd, &stat) == 0 && S_ISDIR(stat.st_mode)) {
		close(fd);
		fd = -EISDIR;
	}
	free(name);
	return fd;
}

/* The last holder may have removed the file, which the next round creates again. */
static int lock_slot(const struct slot *slot, int flags)
{
	if (flock(slot->fd, slot->operation | flags) == 0)
		return 0;
	if (errno == ENOENT || errno == EINTR)
		return -ESTALE;
	return errno == EWOULDBLOCK ? -EBUSY : -errno;
}

static void on_withdraw_signal(int number)
{
}

static void *await_slot(void *data)
{
	struct slot *slot = data;
	sigset_t set;

	sigemptyset(&set);
	sigaddset(&set, WITHDRAW_SIGNAL);
	pthread_sigmask(SIG_UNBLOCK, &set, NULL);
	slot->result = lock_slot(slot, 0);
	(void)eventfd_write(slot->done_fd, 1); /* the counter cannot overflow */
	return NULL;
}

/* Returns the index of the first slot that is granted, or a negative errno. */
static int await_first(const struct slot *slots, int count, int mounts_fd)
{
	struct pollfd fds[] = {{slots->done_fd, POLLIN, 0}, {mounts_fd, POLLPRI, 0}};

	while (proc_is_zkfs(proc_mount_of(slots->fd))) {
		message_poll(fds, 2, RUN_NEVER);
		for (int i = 0; i < count; i++)
			if (slots[i].result != WAITING)
				return slots[i].result == 0 ? i : slots[i].result;
	}
	return -ENOTCONN;
}

/* A signal that arrives before the thread has called flock(2) has no effect, so it is repeated. */
static void withdraw(struct slot *slot)
{
	struct pollfd done = {slot->done_fd, POLLIN, 0};
	eventfd_t count;

	while (slot->result == WAITING) {
		pthread_kill(slot->thread, WITHDRAW_SIGNAL);
		if (message_poll(&done, 1, msec_monotonic() + WITHDRAW_STEP_MS))
			(void)eventfd_read(done.fd, &count); /* it is ready */
	}
	pthread_join(slot->thread, NULL);
}

static int await_any(struct slot *slots, int count, int mounts_fd)
{
	int done_fd = eventfd(0, EFD_CLOEXEC);
	int started_count = 0;
	int result = 0;

	if (done_fd < 0)
		return -errno;
	sigaction(WITHDRAW_SIGNAL, &(struct sigaction){.sa_handler = on_withdraw_signal}, NULL);
	while (result == 0 && started_count < count) {
		struct slot *slot = &slots[started_count];

		slot->done_fd = done_fd;
		slot->result = WAITING;
		result = thread_start(&slot->thread, await_slot, slot);
		started_count += result == 0;
	}
	if (result == 0)
		result = await_first(slots, count, mounts_fd);
	for (int i = 0; i < started_count; i++)
		withdraw(&slots[i]);
	close(done_fd);
	return result;
}

int slots_lock(const struct run_options *options, const struct target *target, int mounts_fd)
{
	struct slot slots[RUN_HOLDERS_MAX] = {0};
	bool may_wait = options->wait_ms != 0;
	int index = -EBUSY; /* of the locked slot, or a negative errno */
	int count = 0;

	for (; index == -EBUSY && count < options->holder_count; count++) {
		struct slot *slot = &slots[count];

		slot->fd = open_slot(target, count);
		slot->operation = options->is_shared ? LOCK_SH : LOCK_EX;
		if (slot->fd < 0)
			index = slot->fd;
		else if (!may_wait || options->holder_count > 1)
			index = lock_slot(slot, LOCK_NB);
		if (index == 0)
			index = count;
	}
	if (index == -EBUSY && may_wait)
		index = await_any(slots, count, mounts_fd);
	for (int i = 0; i < count; i++)
		if (i != index && slots[i].fd >= 0)
			close(slots[i].fd);
	return index < 0 ? index : slots[index].fd;
}
