/*
 * zkrun lock. The task keeps asking the mount how long the lock is certainly held, and passes each
 * answer on to the reaper as two deadlines. If the answers stop, the last deadlines apply.
 */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "src/base/lock_ioctl.h"
#include "src/run/proc.h"
#include "src/run/slots.h"
#include "src/run/task.h"

/* Each share is a divisor of the session timeout. */
enum {
	START_SHARE = 3, /* the command starts only if this much of the lease remains */
	TERM_SHARE = 5,  /* it gets SIGTERM when this much remains */
	KILL_SHARE = 20, /* and SIGKILL then */
	POLL_SHARE = 50,
	POLL_MAX_MS = 200,
};

static int ask_for_lease(int fd, struct zkfs_lease *ret_lease, msec_t *ret_end_ms)
{
	msec_t asked_ms = msec_monotonic();

	if (ioctl(fd, ZKFS_IOC_LEASE, ret_lease) < 0)
		return -errno;
	*ret_end_ms = asked_ms + ret_lease->remaining_ms;
	return 0;
}

static void send_lease(const struct task *task, int fd, const struct zkfs_lease *lease,
		       msec_t end_ms)
{
	const struct message message = {
		.kind = MESSAGE_LEASE,
		.number = fd,
		.token = lease->token,
		.term_ms = end_ms - lease->timeout_ms / TERM_SHARE,
		.kill_ms = end_ms - lease->timeout_ms / KILL_SHARE,
	};

	message_send(task->reaper_fd, &message);
}

/* Start the command once the lease is long enough, and renew that until an error occurs. */
static int hold(struct task *task, int fd)
{
	struct zkfs_lease lease = {0};
	msec_t begun_ms = msec_monotonic();
	msec_t end_ms = 0;
	int error;

	while (!(error = ask_for_lease(fd, &lease, &end_ms))) {
		msec_t now_ms = msec_monotonic();
		msec_t pause_ms = msec_min(lease.timeout_ms / POLL_SHARE, POLL_MAX_MS);

		if (task->has_started) {
			send_lease(task, fd, &lease, end_ms);
		} else if (end_ms - now_ms > lease.timeout_ms / START_SHARE) {
			send_lease(task, fd, &lease, end_ms);
			task_start_command(task);
		} else {
			pause_ms = msec_min(pause_ms, 1 + (now_ms - begun_ms) / 4);
		}
		if (changes_await_mounts(&task->changes, now_ms + pause_ms) &&
		    proc_is_unmounted(proc_mount_of(fd)))
			return -ENOTCONN;
	}
	return error;
}

static const char *explain_loss(int error)
{
	if (error == -ESHUTDOWN)
		return "the mount is stopping";
	if (error == -ENOTCONN || error == -ECONNABORTED)
		return "the mount has ended";
	return "the lock is lost";
}

static int take(struct task *task)
{
	int error = task_find(task, TARGET_CACHED);

	/* Another machine may have just created the directory. */
	if (!error && task->target.dir_fd < 0)
		error = task_find(task, TARGET_SYNCED);
	if (error)
		return error;
	if (task->target.dir_fd < 0)
		return -ENOENT;
	return slots_lock(task->options, &task->target, task->changes.mounts_fd);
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
	int fd = take(task);
	int error;

	if (fd < 0)
		return fd == -EBUSY ? task_conflict(task) : fd;
	error = check_path(task);
	if (!error)
		error = hold(task, fd);
	if (!task->has_started) {
		close(fd);
		return error;
	}
	message_send_text(task->reaper_fd, MESSAGE_LOST, "%s", explain_loss(error));
	return TASK_DONE;
}
