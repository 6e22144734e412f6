/* zkrun watch and zkrun wait. */
#include <errno.h>
#include <string.h>

#include "src/run/fingerprint.h"
#include "src/run/task.h"

static bool is_stale(const struct target *target)
{
	return strcmp(target->connection, "stale") == 0;
}

static bool must_run(const struct task *task, uint64_t fingerprint)
{
	if (!task->last_run.is_valid || fingerprint != task->last_run.fingerprint)
		return true;
	/* Without a quorum, the command could not write, and could not read everything. */
	if (task->last_run.was_stale && !is_stale(&task->target))
		return true;
	/* The command may have seen a file that has come and gone. */
	return fingerprint == 0 && task->changes.removal_count != task->last_run.removal_count;
}

static void run_command(struct task *task)
{
	struct message ended;

	task_start_command(task);
	while (message_receive(task->reaper_fd, &ended) < 0)
		message_poll(&(struct pollfd){task->reaper_fd, POLLIN, 0}, 1, RUN_NEVER);
}

int task_watch(struct task *task)
{
	struct target after;
	uint64_t fingerprint = 0;
	int error = task_find(task, TARGET_STALE);

	if (!error)
		error = fingerprint_of(&task->target, &task->changes, &fingerprint);
	if (error || !must_run(task, fingerprint))
		return error ? error : TASK_AWAITS_CHANGE;
	task->last_run.fingerprint = fingerprint;
	task->last_run.removal_count = task->changes.removal_count;
	task->last_run.was_stale = is_stale(&task->target);
	run_command(task);
	/* If the connection has ended meanwhile, the command's calls may have failed. */
	error = target_find(task->options->path, TARGET_STALE, NULL, &after);
	task->last_run.is_valid = !error && strcmp(after.connection, task->target.connection) == 0;
	target_release(&after);
	return task->last_run.is_valid ? TASK_AWAITS_CHANGE : -ESTALE;
}

static bool is_awaited(const struct task *task)
{
	return (task->target.fd < 0) == task->options->awaits_removal;
}

/*
 * Only a quorum can end a wait. The second lookup also guards against a directory that was replaced
 * during the first one, which makes all its names look missing.
 */
int task_wait(struct task *task)
{
	int error = task_find(task, task->options->wait_ms == 0 ? TARGET_SYNCED : TARGET_CACHED);

	if (!error && is_awaited(task))
		error = task_find(task, TARGET_SYNCED);
	if (error)
		return error;
	return is_awaited(task) ? task_exit(task, 0) : task_conflict(task);
}
