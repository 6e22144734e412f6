#include "src/run/slots.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/limits.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/file.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "src/base/mem.h"
#include "src/base/proc.h"
#include "src/base/thread.h"
#include "src/run/message.h"

/* This signal interrupts a waiting flock(2). It is ignored by default. */
enum { WITHDRAW_SIGNAL = SIGURG, WITHDRAW_STEP_MS = 10 };
enum { UNDECIDED = INT_MIN, LISTED_HOLDERS_MAX = 16 };

/* A thread waits for each slot. It closes the descriptor unless that has won. */
struct slot {
	struct race *race;
	pthread_t thread;
	int fd;
	atomic_bool is_waiting;
};

struct race {
	int operation;     /* LOCK_EX or LOCK_SH */
	atomic_int result; /* UNDECIDED, the locked descriptor, or a negative errno */
	int decided_fd;    /* an eventfd(2) */
	int thread_count;
	struct slot slots[RUN_HOLDERS_MAX];
};

static char *name_of_slot(const struct target *target, int index)
{
	return index ? mem_printf("%s.%d", target->name, index + 1) : mem_strdup(target->name);
}

static int operation_of(const struct run_options *options)
{
	return options->is_shared ? LOCK_SH : LOCK_EX;
}

/* O_CREAT refuses another user's file in a sticky directory, so the first try is without it. */
static int open_slot(const struct run_options *options, const struct target *target, int index)
{
	char *name = name_of_slot(target, index);
	int flags = (options->once_key ? O_RDWR : O_RDONLY) | O_NOFOLLOW | O_CLOEXEC;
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

static bool has_server(int fd)
{
	char connection[TARGET_CONNECTION_SIZE] = "";

	return fgetxattr(fd, "user.zk.connection", connection, sizeof(connection) - 1) > 0 &&
	       strcmp(connection, "none") != 0 && strcmp(connection, "stale") != 0;
}

/* The kernel's limit for a request can end a wait. The mount keeps its place for the next call. */
static int flock_patiently(int fd, int operation)
{
	while (flock(fd, operation) < 0) {
		int error = errno;

		if (error != ETIMEDOUT || (operation & LOCK_NB) || !has_server(fd))
			return error;
	}
	return 0;
}

/* Returns fd, or a negative errno. The last holder may have removed the file. */
static int lock_slot(int fd, int operation)
{
	int error = flock_patiently(fd, operation);

	if (!error)
		return fd;
	if (error == ENOENT || error == EINTR)
		return -ESTALE;
	return error == EWOULDBLOCK ? -EBUSY : -error;
}

/* The first result ends the race. */
static void decide(struct race *race, int result)
{
	int expected = UNDECIDED;

	if (atomic_compare_exchange_strong(&race->result, &expected, result))
		(void)eventfd_write(race->decided_fd, 1); /* the counter cannot overflow */
}

static void on_withdraw_signal(int number)
{
}

static void *await_slot(void *data)
{
	struct slot *slot = data;
	struct race *race = slot->race;
	sigset_t set;

	sigemptyset(&set);
	sigaddset(&set, WITHDRAW_SIGNAL);
	pthread_sigmask(SIG_UNBLOCK, &set, NULL);
	decide(race, lock_slot(slot->fd, race->operation));
	slot->is_waiting = false;
	if (race->result != slot->fd)
		close(slot->fd);
	return NULL;
}

static void start_waiting(struct race *race, int fd)
{
	struct slot *slot = &race->slots[race->thread_count];
	int error;

	slot->race = race;
	slot->fd = fd;
	slot->is_waiting = true;
	error = thread_start(&slot->thread, await_slot, slot);
	if (error) {
		decide(race, error);
		close(fd);
	} else {
		race->thread_count++;
	}
}

/* Returns whether a thread was still waiting. */
static bool interrupt_waits(const struct race *race)
{
	bool has_waiter = false;

	for (int i = 0; i < race->thread_count; i++)
		if (race->slots[i].is_waiting)
			has_waiter |= pthread_kill(race->slots[i].thread, WITHDRAW_SIGNAL) == 0;
	return has_waiter;
}

/* A signal that arrives before the thread has called flock(2) has no effect, so it is repeated. */
static void *end_race(void *data)
{
	struct race *race = data;

	while (interrupt_waits(race))
		message_poll(NULL, 0, msec_monotonic() + WITHDRAW_STEP_MS);
	for (int i = 0; i < race->thread_count; i++)
		pthread_join(race->slots[i].thread, NULL);
	close(race->decided_fd);
	free(race);
	return NULL;
}

static int await_winner(struct race *race, long mount_id, int mounts_fd)
{
	struct pollfd fds[] = {{race->decided_fd, POLLIN, 0}, {mounts_fd, POLLPRI, 0}};
	pthread_t cleaner;
	int result;

	while (race->result == UNDECIDED && !proc_is_unmounted(mount_id))
		message_poll(fds, 2, RUN_NEVER);
	decide(race, -ENOTCONN);
	result = race->result;
	/*
	 * The mount takes 0.1 s to end an interrupted wait, which must not delay the command. But
	 * after an error the mount may hang, and its descriptors would block a later exec.
	 */
	if (result >= 0 && thread_start(&cleaner, end_race, race) == 0)
		pthread_detach(cleaner);
	else
		end_race(race);
	return result;
}

int slots_await(const struct run_options *options, const struct target *target, int mounts_fd)
{
	int decided_fd = eventfd(0, EFD_CLOEXEC);
	struct race *race;

	if (decided_fd < 0)
		return -errno;
	race = mem_zalloc(sizeof(*race));
	race->operation = operation_of(options);
	race->result = UNDECIDED;
	race->decided_fd = decided_fd;
	sigaction(WITHDRAW_SIGNAL, &(struct sigaction){.sa_handler = on_withdraw_signal}, NULL);
	for (int i = 0; i < options->holder_count && race->result == UNDECIDED; i++) {
		int fd = open_slot(options, target, i);

		if (fd < 0)
			decide(race, fd);
		else
			start_waiting(race, fd);
	}
	return await_winner(race, target->mount_id, mounts_fd);
}

int slots_try(const struct run_options *options, const struct target *target)
{
	int result = -EBUSY;

	for (int i = 0; i < options->holder_count && result == -EBUSY; i++) {
		int fd = open_slot(options, target, i);

		result = fd < 0 ? fd : lock_slot(fd, operation_of(options) | LOCK_NB);
		if (result != fd)
			close(fd);
	}
	return result;
}

/* A line of the attribute has the type, the token and the znode before the holder's own text. */
static const char *holder_of(char *line)
{
	for (int i = 0; i < 3; i++)
		strsep(&line, " ");
	return line && *line ? line : "an unnamed client";
}

void slots_list_holders(const struct run_options *options, const struct target *target,
			slots_holder_fn visit, void *data)
{
	char *lines = mem_alloc(XATTR_SIZE_MAX + 1);
	int count = 0;

	for (int i = 0; i < options->holder_count && count < LISTED_HOLDERS_MAX; i++) {
		char *name = name_of_slot(target, i);
		char *path = mem_printf("%s/%s", proc_path_of(target->dir_fd).text, name);
		ssize_t size = getxattr(path, "user.zk.holders", lines, XATTR_SIZE_MAX);

		lines[size > 0 ? size : 0] = '\0';
		for (char *rest = lines; rest && *rest && count < LISTED_HOLDERS_MAX; count++)
			visit(holder_of(strsep(&rest, "\n")), data);
		free(path);
		free(name);
	}
	free(lines);
}
