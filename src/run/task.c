#include "src/run/task.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "src/base/thread.h"

enum { RETRY_MIN_MS = 10, RETRY_MAX_MS = 250, QUIET_MS = 1000 };

int task_find(struct task *task, enum target_age age)
{
	/* A user has few inotify instances, and the kernel takes milliseconds to close one. */
	bool may_sleep = task->options->verb == RUN_WAIT ? task->has_begun_wait
							 : task->options->verb != RUN_LOCK;
	struct changes *changes = may_sleep ? &task->changes : NULL;
	int error;

	target_release(&task->target);
	error = target_find(task->options->path, age, changes, &task->target);
	task->has_seen_zkfs |= task->target.is_on_zkfs;
	origin_note(&task->origin, &task->target);
	return error;
}

void task_start_command(struct task *task)
{
	target_release(&task->target);
	task->has_started = true;
	message_send_number(task->reaper_fd, MESSAGE_START, (int)task->target.mount_id);
}

void task_stop_command(const struct task *task, int status, const char *why, msec_t end_ms)
{
	struct message message = {.kind = MESSAGE_STOP, .number = status, .end_ms = end_ms};

	(void)snprintf(message.text, sizeof(message.text), "%s", why); /* it fits */
	message_send(task->reaper_fd, &message);
}

int task_await_message(const struct task *task)
{
	struct message message;

	while (message_receive(task->reaper_fd, &message) < 0)
		message_poll(&(struct pollfd){task->reaper_fd, POLLIN, 0}, 1, RUN_NEVER);
	return message.number;
}

__attribute__((format(printf, 2, 0))) static void send_note(const struct task *task,
							    const char *format, va_list arguments)
{
	struct message note;

	(void)vsnprintf(note.text, sizeof(note.text), format, arguments); /* it may be cut */
	message_send_text(task->reaper_fd, MESSAGE_NOTE, "%s: %s", task->options->path, note.text);
}

void task_note(const struct task *task, const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	send_note(task, format, arguments);
	va_end(arguments);
}

void task_report(const struct task *task, const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	if (task->options->is_verbose)
		send_note(task, format, arguments);
	va_end(arguments);
}

int task_exit(const struct task *task, int status)
{
	message_send_number(task->reaper_fd, MESSAGE_EXIT, status);
	return TASK_DONE;
}

int task_conflict(const struct task *task)
{
	if (task->options->wait_ms == 0 && !task->has_started)
		return task_exit(task, task->options->conflict_status);
	return TASK_AWAITS_CHANGE;
}

/* ---- errors ---- */

static const char *explain(int error)
{
	switch (-error) {
	case ENODEV:
		return "not on a zkfs mount";
	case ENOTCONN:
	case ESHUTDOWN:
		return "the mount has stopped";
	case ETIMEDOUT:
		return "the mount has no server";
	case ENODATA:
	case ENOTTY:
		return "the mount is older than 1.3.0; restart it";
	case EISDIR:
		return "a directory cannot be locked across machines; name a file in it";
	default:
		return strerror(-error);
	}
}

static bool is_outage(int error)
{
	return error == -ENOTCONN || error == -ECONNABORTED || error == -ESHUTDOWN ||
	       error == -ETIMEDOUT || error == -EIO || error == -ESTALE || error == -EAGAIN;
}

/*
 * Other errors can be temporary too: a mount that has just lost its quorum gives EROFS. So an error
 * is final only if it repeats on one connection.
 */
static bool is_final(const struct task *task, int error)
{
	if (!task->has_seen_zkfs)
		return true;
	return !task->has_started && task->target.is_on_zkfs && !is_outage(error) &&
	       error == task->failure.error &&
	       strcmp(task->failure.connection, task->target.connection) == 0;
}

static bool is_dead_for_good(const struct task *task, int error)
{
	return error == -ENOTCONN && task->failure.error == error && task->target.is_on_zkfs &&
	       origin_is_cut_off(&task->origin, task->target.mount_id,
				 msec_monotonic() - task->failure.same_since_ms);
}

static void await_retry(struct task *task, int error)
{
	msec_t now_ms = msec_monotonic();
	msec_t failed_ms;

	if (!task->failure.error)
		task->failure.since_ms = now_ms;
	if (task->failure.error != error)
		task->failure.same_since_ms = now_ms;
	task->failure.error = error;
	memcpy(task->failure.connection, task->target.connection, TARGET_CONNECTION_SIZE);
	failed_ms = now_ms - task->failure.since_ms;
	if (failed_ms >= QUIET_MS && !task->failure.is_reported) {
		task_note(task, "%s; waiting", explain(error));
		task->failure.is_reported = true;
	}
	changes_await_mounts(&task->changes,
			     now_ms + msec_min(RETRY_MIN_MS + failed_ms, RETRY_MAX_MS));
}

static void await_change(struct task *task)
{
	if (task->failure.is_reported)
		task_note(task, "available again");
	task->failure.error = 0;
	task->failure.is_reported = false;
	changes_await(&task->changes, task->options->verb != RUN_WAIT, task->next_round_ms);
}

/* ---- the thread ---- */

static void *run(void *data)
{
	static int (*const rounds[])(struct task *) = {
		[RUN_LOCK] = task_lock,
		[RUN_REGISTER] = task_register,
		[RUN_WATCH] = task_watch,
		[RUN_WAIT] = task_wait,
	};
	struct task *task = data;
	int result;

	do {
		bool had_inotify = !task->changes.lacks_watches;

		result = rounds[task->options->verb](task);
		target_release(&task->target);
		if (had_inotify && task->changes.lacks_watches)
			task_note(task,
				  "a limit in /proc/sys/fs/inotify is reached; polling instead");
		if (result == TASK_AWAITS_CHANGE) {
			await_change(task);
		} else if (result < 0 && is_final(task, result)) {
			task_note(task, "%s", explain(result));
			result = task_exit(task, RUN_EXIT_PATH);
		} else if (is_dead_for_good(task, result)) {
			task_stop_command(task, RUN_EXIT_PATH,
					  "the mount has stopped, and no new one reaches this "
					  "mount namespace",
					  RUN_NEVER);
			result = TASK_DONE;
		} else if (result < 0) {
			await_retry(task, result);
		}
	} while (result != TASK_DONE);
	return NULL;
}

int task_start(const struct run_options *options, int reaper_fd)
{
	static struct task task = {
		.target = {.fd = -1, .dir_fd = -1}, .next_round_ms = RUN_NEVER, .entry.fd = -1};
	pthread_t thread;
	int error = changes_init(&task.changes, reaper_fd);

	task.options = options;
	task.reaper_fd = reaper_fd;
	if (error)
		return error;
	error = thread_start(&thread, run, &task);
	return error ? error : -pthread_detach(thread); /* It may be blocked until the exit. */
}
