/*
 * zkrun lock. The task keeps asking the mount how long the lock is certainly held, and passes each
 * answer on to the reaper. If the answers stop, the deadlines of the last one apply.
 */
#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "src/base/lock_ioctl.h"
#include "src/base/proc.h"
#include "src/run/once.h"
#include "src/run/slots.h"
#include "src/run/task.h"

enum {
	POLL_SHARE = 50, /* of the session timeout */
	POLL_MAX_MS = 200,
	/* A stopping mount waits this much longer than --grace, for SIGKILL and the release. */
	STOP_MARGIN_MS = 2000,
};

struct holder {
	int fd;
	int dir_fd;                 /* of the file, for --once */
	struct lease_answer answer; /* the last one */
	int64_t token;
	msec_t stop_end_ms; /* until when a stopping mount waits, or RUN_NEVER */
	bool has_announced_stop;
};

/* ---- holding the lock ---- */

static int ask_for_lease(const struct task *task, struct holder *holder)
{
	msec_t grace_ms = task->options->grace_ms;
	struct zkfs_hold hold = {.wait_ms = grace_ms < 0 ? 0 : grace_ms + STOP_MARGIN_MS,
				 .stop_ms = -1};
	msec_t asked_ms = msec_monotonic();

	if (ioctl(holder->fd, ZKFS_IOC_HOLD, &hold) < 0)
		return -errno;
	holder->answer = (struct lease_answer){asked_ms, msec_monotonic(), hold.lease.remaining_ms,
					       hold.lease.timeout_ms};
	holder->token = hold.lease.token;
	holder->stop_end_ms = hold.stop_ms < 0 ? RUN_NEVER : asked_ms + hold.stop_ms;
	return 0;
}

static void send_lease(const struct task *task, const struct holder *holder)
{
	const struct message message = {.kind = MESSAGE_LEASE,
					.number = holder->fd,
					.token = holder->token,
					.lease = holder->answer};

	message_send(task->reaper_fd, &message);
}

static msec_t poll_ms(const struct holder *holder)
{
	return msec_min(holder->answer.timeout_ms / POLL_SHARE, POLL_MAX_MS);
}

/* Returns true if the lock's mount has been detached meanwhile. */
static bool pause_for(struct task *task, const struct holder *holder, msec_t pause_ms)
{
	return changes_await_mounts(&task->changes, msec_monotonic() + pause_ms) &&
	       proc_is_unmounted(proc_mount_of(holder->fd));
}

/* Returns 0 once the lease is long enough for the command to start, or a negative errno. */
static int await_lease(struct task *task, struct holder *holder)
{
	msec_t begun_ms = msec_monotonic();

	for (;;) {
		int error = ask_for_lease(task, holder);

		if (error || holder->stop_end_ms != RUN_NEVER)
			return error ? error : -ESHUTDOWN;
		if (lease_allows_start(&holder->answer))
			return 0;
		if (pause_for(task, holder,
			      msec_min(poll_ms(holder), 1 + (msec_monotonic() - begun_ms) / 4)))
			return -ENOTCONN;
	}
}

static void announce_stop(const struct task *task, msec_t end_ms)
{
	task_stop_command(task, RUN_EXIT_LOST, "the mount is stopping", end_ms);
}

/* Returns 0 when the reaper wants the key stored, or a negative errno. */
static int renew_lease(struct task *task, struct holder *holder)
{
	struct message store;

	for (;;) {
		int error;

		/* A detached mount serves its open files, so the lock is still safe. */
		if (pause_for(task, holder, poll_ms(holder)))
			announce_stop(task, RUN_NEVER);
		if (message_receive(task->reaper_fd, &store) == 0)
			return 0;
		error = ask_for_lease(task, holder);
		if (error)
			return error;
		send_lease(task, holder);
		if (holder->stop_end_ms != RUN_NEVER && !holder->has_announced_stop)
			announce_stop(task, holder->stop_end_ms);
		holder->has_announced_stop = holder->stop_end_ms != RUN_NEVER;
	}
}

static const char *explain_loss(int error)
{
	if (error == -ENOTCONN || error == -ECONNABORTED || error == -ESHUTDOWN)
		return "the mount has ended";
	return "the lock is lost";
}

static void store_key(const struct task *task, const struct holder *holder)
{
	int error =
		once_store(holder->dir_fd, task->target.name, task->options->once_key, holder->fd);

	if (error)
		task_note(task, "the command has succeeded, but the key may not be stored: %s",
			  strerror(-error));
	else
		task_report(task, "stored the key");
	message_send_number(task->reaper_fd, MESSAGE_STORED, error ? RUN_EXIT_NO_ANSWER : 0);
}

static void hold(struct task *task, struct holder *holder)
{
	int error = renew_lease(task, holder);

	if (error)
		message_send_text(task->reaper_fd, MESSAGE_LOST, "%s", explain_loss(error));
	else
		store_key(task, holder);
}

/* ---- taking it ---- */

static void report_holder(const char *holder, void *data)
{
	task_report(data, "held by %s", holder);
}

static int take(struct task *task)
{
	const struct run_options *options = task->options;
	bool may_wait = options->wait_ms != 0;
	int error = task_find(task, TARGET_CACHED);
	int fd = -EBUSY;

	/* Another machine may have just created the directory. */
	if (!error && task->target.dir_fd < 0)
		error = task_find(task, TARGET_SYNCED);
	if (error)
		return error;
	if (task->target.dir_fd < 0)
		return -ENOENT;
	/* A wait for several free slots would briefly take them all. */
	if (!may_wait || options->holder_count > 1 || options->is_verbose)
		fd = slots_try(options, &task->target);
	if (fd == -EBUSY && options->is_verbose)
		slots_list_holders(options, &task->target, report_holder, task);
	if (fd != -EBUSY || !may_wait)
		return fd;
	task_report(task, "waiting for the lock");
	return slots_await(options, &task->target, task->changes.mounts_fd);
}

/* The command must find the locked file at the path, and all that the last holder has done. */
static int check_path(struct task *task)
{
	const struct target before = task->target;
	struct stat old_dir, new_dir;
	int error = fstat(before.dir_fd, &old_dir) < 0 ? -ESTALE : task_find(task, TARGET_SYNCED);

	if (error)
		return error;
	if (task->target.mount_id != before.mount_id || fstat(task->target.dir_fd, &new_dir) < 0 ||
	    new_dir.st_ino != old_dir.st_ino || strcmp(task->target.name, before.name) != 0)
		return -ESTALE;
	return 0;
}

int task_lock(struct task *task)
{
	struct holder holder = {.fd = take(task)};
	bool is_done = false;
	int error;

	if (holder.fd < 0)
		return holder.fd == -EBUSY ? task_conflict(task) : holder.fd;
	error = check_path(task);
	if (!error && task->options->once_key)
		error = once_check(task->target.dir_fd, task->target.name, task->options->once_key,
				   &is_done);
	if (!error && !is_done)
		error = await_lease(task, &holder);
	if (error || is_done)
		close(holder.fd);
	if (error)
		return error;
	if (is_done) {
		task_report(task, "the key is stored already; skipping the command");
		return task_exit(task, 0);
	}
	task_report(task, "got the lock, with token %" PRId64, holder.token);
	holder.dir_fd = task->target.dir_fd;
	task->target.dir_fd = -1;
	send_lease(task, &holder);
	task_start_command(task);
	hold(task, &holder);
	close(holder.dir_fd);
	return TASK_DONE;
}
