/* zkrun watch and zkrun wait. */
#include <errno.h>
#include <string.h>

#include "src/run/task.h"

static bool must_run(const struct task *task, uint64_t fingerprint)
{
	if (!task->last_run.is_valid || fingerprint != task->last_run.fingerprint)
		return true;
	/* Without a quorum, the command could not write, and could not read everything. */
	if (task->last_run.was_stale && !target_is_stale(&task->target))
		return true;
	/* The command may have seen a file that has come and gone. */
	return fingerprint == 0 && task->changes.removal_count != task->last_run.removal_count;
}

static void note_state(struct task *task, uint64_t fingerprint)
{
	task->last_run.fingerprint = fingerprint;
	task->last_run.removal_count = task->changes.removal_count;
}

static int run_command(struct task *task, uint64_t fingerprint)
{
	const char *program = task->options->command[0];
	struct target after;
	int status, error;

	note_state(task, fingerprint);
	task->last_run.was_stale = target_is_stale(&task->target);
	task_report(task, "running %s", program);
	task_start_command(task);
	status = task_await_message(task);
	task_report(task, "%s has ended with status %d", program, status);
	pace_note_run(&task->pace, task->options, status, msec_monotonic());
	task->next_round_ms = pace_next_run_ms(&task->pace, task->options);
	/* If the connection has ended meanwhile, the command's calls may have failed. */
	error = target_find(task->options->path, TARGET_STALE, NULL, &after);
	task->last_run.is_valid = !error && strcmp(after.connection, task->target.connection) == 0;
	target_release(&after);
	return task->last_run.is_valid ? TASK_AWAITS_CHANGE : -ESTALE;
}

static int skip_first_run(struct task *task, uint64_t fingerprint)
{
	note_state(task, fingerprint);
	task->last_run.is_valid = task->has_started = true;
	task_report(task, "waiting for a change");
	return TASK_AWAITS_CHANGE;
}

int task_watch(struct task *task)
{
	uint64_t fingerprint = 0;
	int error = task_find(task, TARGET_STALE);

	if (!error)
		error = fingerprint_update(&task->fingerprint, &task->target, &task->changes,
					   &fingerprint);
	if (error)
		return error;
	if (!task->has_started)
		return task->options->skips_first_run ? skip_first_run(task, fingerprint)
						      : run_command(task, fingerprint);
	if (task->pace.has_change || must_run(task, fingerprint))
		pace_note_change(&task->pace, fingerprint + task->changes.removal_count,
				 msec_monotonic());
	task->next_round_ms = pace_next_run_ms(&task->pace, task->options);
	return msec_monotonic() < task->next_round_ms ? TASK_AWAITS_CHANGE
						      : run_command(task, fingerprint);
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
	if (is_awaited(task))
		return task_exit(task, 0);
	if (task->has_begun_wait || task->options->wait_ms == 0)
		return task_conflict(task);
	task_report(task, "waiting until it %s",
		    task->options->awaits_removal ? "is removed" : "exists");
	task->has_begun_wait = true;
	return TASK_REPEATS;
}
