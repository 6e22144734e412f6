#include "src/run/reaper.h"

#include <errno.h>
#include <string.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "src/base/proc.h"
#include "src/run/command.h"
#include "src/run/descendants.h"
#include "src/run/job.h"
#include "src/run/message.h"
#include "src/run/signals.h"
#include "src/run/task.h"

enum { YOUNG_MS = 100 }; /* a signal needs less time to get here through the front */

struct reaper {
	const struct run_options *options;
	struct job job;
	struct command command;
	struct descendants descendants;
	int front_fd; /* -1: the front is gone */
	int signal_fd;
	int task_fds[2];       /* this thread's end, and the task's */
	int lock_fd;           /* -1: there is no lease yet */
	msec_t start_ms;       /* of the last command */
	int command_status;    /* of the last command that has ended */
	struct message reason; /* the task's last MESSAGE_STOP or MESSAGE_LOST */
	bool has_named_killed;
};

static msec_t feed(struct reaper *reaper, const struct job_event *event);

static void feed_number(struct reaper *reaper, enum job_event_kind kind, int number)
{
	feed(reaper, &(struct job_event){.kind = kind, .number = number});
}

/* ---- messages for the user ---- */

static void say(const struct reaper *reaper, const char *text)
{
	message_send_text(reaper->front_fd, MESSAGE_NOTE, "%s: %s", reaper->options->path, text);
}

static void say_stopping(const struct reaper *reaper, const char *why)
{
	const struct run_options *options = reaper->options;

	if (reaper->descendants.command)
		message_send_text(reaper->front_fd, MESSAGE_NOTE, "%s: %s; stopping %s",
				  options->path, why, options->command[0]);
	else
		say(reaper, why);
}

static void say_notice(const struct reaper *reaper, enum job_notice notice)
{
	switch (notice) {
	case JOB_NO_NOTICE:
		break;
	case JOB_NOTICE_STOPPING:
		say_stopping(reaper, reaper->reason.text);
		break;
	case JOB_NOTICE_UNCONFIRMED:
		say_stopping(reaper, "the lock was not confirmed in time");
		break;
	case JOB_NOTICE_NO_ANSWER:
		say(reaper, "the mount or its servers did not answer");
		break;
	case JOB_NOTICE_SURVIVOR:
		message_send_text(reaper->front_fd, MESSAGE_NOTE,
				  "%s: a process has survived SIGKILL; " REAPER_NAME
				  " %d waits for it",
				  reaper->options->path, (int)getpid());
		break;
	case JOB_NOTICE_KEY_NOT_STORED:
		say(reaper, "the key is not stored, because the job was interrupted");
		break;
	case JOB_NOTICE_KEY_UNKNOWN:
		say(reaper, "the command has succeeded, but the key may not be stored");
		break;
	}
}

static void say_roster(const struct reaper *reaper, const struct roster *roster)
{
	const struct job *job = &reaper->job;
	bool is_kill = reaper->descendants.sweep.number == SIGKILL;
	struct buf text;

	if (roster->count == 0)
		return;
	buf_init(&text, SIZE_MAX); /* the roster bounds it */
	buf_printf(&text, "sent %s to ", is_kill ? "SIGKILL" : "SIGTERM");
	roster_format(roster, &text);
	if (!is_kill && job->phase > JOB_RUNNING)
		buf_append_text(&text, ", which the command has left running");
	if (!job->is_in_danger && is_kill)
		buf_append_text(&text, "; see --grace");
	else if (!job->is_in_danger && !job->was_told_to_stop && job->status == 0)
		buf_append_text(&text, "; see --keep and --grace");
	buf_append(&text, "", 1);
	say(reaper, (const char *)text.data);
	buf_release(&text);
}

/* ---- orders ---- */

static void fail(struct reaper *reaper, int error)
{
	message_send_text(reaper->front_fd, MESSAGE_NOTE, "cannot start: %s", strerror(-error));
	feed_number(reaper, JOB_MUST_EXIT, RUN_EXIT_SYSTEM);
}

/* Returns 0 or a negative errno. */
static int start_command(struct reaper *reaper)
{
	pid_t child = command_start(&reaper->command);

	if (child < 0)
		return child;
	reaper->descendants.command = reaper->descendants.sessions[1] = child;
	reaper->start_ms = msec_monotonic();
	/* A watch ends if its command is mistyped, but not if that is missing for a while. */
	reaper->command.failure_fd = -1;
	return 0;
}

/* Only the first round of SIGKILL is reported. */
static void sweep(struct reaper *reaper, const struct job_sweep *sweep)
{
	struct roster roster = {0};

	descendants_signal(&reaper->descendants, sweep, reaper->has_named_killed ? NULL : &roster);
	reaper->has_named_killed = sweep->number == SIGKILL;
	say_roster(reaper, &roster);
}

/* The reaper may run longer than its parent, so it must close the caller's pipes. */
static void report_status(const struct reaper *reaper)
{
	message_send_number(reaper->front_fd, MESSAGE_EXIT, reaper->job.status);
	for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
		close(fd);
}

/* The exit releases the lock too, but does not wait until other machines see that. */
[[noreturn]] static void release_and_exit(const struct reaper *reaper)
{
	if (reaper->lock_fd >= 0 && flock(reaper->lock_fd, LOCK_UN) == 0 &&
	    reaper->options->is_verbose && !reaper->job.is_in_danger)
		say(reaper, "released the lock");
	_exit(reaper->job.status);
}

/* Returns 0, or a negative errno if the command could not be started. */
static int follow(struct reaper *reaper, const struct job_orders *orders)
{
	say_notice(reaper, orders->notice);
	if (orders->forwarded_signal) /* a setuid command may refuse it */
		(void)kill(reaper->descendants.command, orders->forwarded_signal);
	if (orders->sweep.number)
		sweep(reaper, &orders->sweep);
	if (orders->tells_end)
		message_send_number(reaper->task_fds[0], MESSAGE_ENDED, reaper->command_status);
	if (orders->asks_for_signals)
		message_send_number(reaper->front_fd, MESSAGE_SIGNALS_END, 0);
	if (orders->stores_key)
		message_send_number(reaper->task_fds[0], MESSAGE_STORE, 0);
	if (orders->reports_status)
		report_status(reaper);
	if (orders->releases)
		release_and_exit(reaper);
	return orders->starts_command ? start_command(reaper) : 0;
}

/* Returns the time of the next turn. */
static msec_t feed(struct reaper *reaper, const struct job_event *event)
{
	struct job_orders orders = job_step(&reaper->job, event, msec_monotonic());
	int error;

	/* A watch adopts only the orphans of its last run. Those of earlier runs are daemons. */
	if (reaper->options->verb == RUN_WATCH && reaper->job.status >= 0)
		(void)prctl(PR_SET_CHILD_SUBREAPER, 1); /* without it, they are left running */
	error = follow(reaper, &orders);
	if (!error)
		return orders.wake_ms;
	fail(reaper, error);
	feed_number(reaper, JOB_COMMAND_EXITED, RUN_EXIT_SYSTEM);
	return 0;
}

/* ---- events ---- */

/* A service's processes are signalled one by one, so a command that has just started is missed. */
static bool has_reached_command(const struct reaper *reaper, enum message_kind kind)
{
	pid_t command = reaper->descendants.command;

	if (!command || kind == MESSAGE_SIGNAL)
		return false;
	if (kind == MESSAGE_GROUP_SIGNAL)
		return getpgid(command) == reaper->descendants.group;
	return msec_monotonic() - reaper->start_ms > YOUNG_MS && proc_shares_cgroup(command);
}

static void feed_signal(struct reaper *reaper, struct job_signal signal)
{
	struct sigaction action;

	signal.is_ignored =
		sigaction(signal.number, NULL, &action) == 0 && action.sa_handler == SIG_IGN;
	feed(reaper, &(struct job_event){.kind = JOB_SIGNAL, .signal = signal});
}

static enum job_signal_target target_of(enum message_kind kind)
{
	if (kind == MESSAGE_SIGNAL)
		return JOB_TO_FRONT;
	return kind == MESSAGE_GROUP_SIGNAL ? JOB_TO_GROUP : JOB_TO_SERVICE;
}

static void take_front_signal(struct reaper *reaper, const struct message *message)
{
	const struct job_signal signal = {
		.number = message->number,
		.target = target_of(message->kind),
		.has_reached_command = has_reached_command(reaper, message->kind),
	};

	for (int i = 0; i < message->count; i++)
		feed_signal(reaper, signal);
}

static void take_front_messages(struct reaper *reaper)
{
	struct message message;
	int error;

	if (reaper->front_fd < 0)
		return;
	while (!(error = message_receive(reaper->front_fd, &message))) {
		if (message.kind == MESSAGE_SIGNALS_END)
			feed_number(reaper, JOB_SIGNALS_END, 0);
		else
			take_front_signal(reaper, &message);
	}
	if (error == -EAGAIN)
		return;
	reaper->front_fd = -1;
	feed_number(reaper, JOB_FRONT_GONE, 0);
}

static void take_task_message(struct reaper *reaper, const struct message *message)
{
	struct job_event event = {
		.number = message->number, .end_ms = message->end_ms, .lease = message->lease};

	switch (message->kind) {
	case MESSAGE_LEASE:
		reaper->lock_fd = message->number;
		reaper->command.token = message->token;
		event.kind = JOB_LEASE;
		break;
	case MESSAGE_START:
		reaper->command.mount_id = message->number;
		event.kind = JOB_READY;
		break;
	case MESSAGE_STOP:
	case MESSAGE_LOST:
		reaper->reason = *message;
		event.kind = message->kind == MESSAGE_STOP ? JOB_MUST_STOP : JOB_LOCK_LOST;
		break;
	case MESSAGE_STORED:
		event.kind = JOB_KEY_STORED;
		break;
	case MESSAGE_EXIT:
		event.kind = JOB_MUST_EXIT;
		break;
	default:
		message_send(reaper->front_fd, message);
		return;
	}
	feed(reaper, &event);
}

static void take_own_signals(struct reaper *reaper)
{
	struct signalfd_siginfo info;

	while (read(reaper->signal_fd, &info, sizeof(info)) > 0)
		feed_signal(reaper, (struct job_signal){.number = (int)info.ssi_signo,
							.target = JOB_TO_REAPER});
}

static void take_exits(struct reaper *reaper)
{
	int status;

	for (pid_t pid; (pid = waitpid(-1, &status, WNOHANG)) > 0;) {
		bool was_killed = WIFSIGNALED(status);
		int number = was_killed ? WTERMSIG(status) : WEXITSTATUS(status);

		if (pid != reaper->descendants.command)
			continue;
		reaper->descendants.command = 0;
		reaper->command_status = number + (was_killed ? RUN_EXIT_SIGNAL : 0);
		feed_number(reaper, was_killed ? JOB_COMMAND_KILLED : JOB_COMMAND_EXITED, number);
	}
}

/* Returns the time of the next turn. */
static msec_t take_turn(struct reaper *reaper)
{
	struct job_event event = {.kind = JOB_TURN};
	struct roster roster = {0};
	struct message message;
	msec_t wake_ms;

	take_front_messages(reaper);
	while (message_receive(reaper->task_fds[0], &message) == 0)
		take_task_message(reaper, &message);
	take_own_signals(reaper);
	take_exits(reaper);
	event.has_processes = descendants_exist(&reaper->descendants);
	event.has_stopped_worker = reaper->descendants.has_stopped_worker;
	wake_ms = feed(reaper, &event);
	if (descendants_pursue(&reaper->descendants, &roster))
		wake_ms = 0;
	say_roster(reaper, &roster);
	return wake_ms;
}

/* ---- the process ---- */

/* Ctrl-Z suspends a wait or a watch, during which the reaper is in the caller's process group. */
static void allow_suspension(void)
{
	sigset_t set;

	sigemptyset(&set);
	for (int number = 1; number < NSIG; number++)
		if (signal_suspends(number))
			sigaddset(&set, number);
	sigprocmask(SIG_UNBLOCK, &set, NULL);
}

static int prepare(struct reaper *reaper)
{
	const struct run_options *options = reaper->options;
	bool adopts = options->verb == RUN_LOCK || options->verb == RUN_REGISTER;
	int error = message_open(reaper->task_fds);

	if (error)
		return error;
	reaper->command.failure_fd = reaper->task_fds[1];
	if (proc_set_name(options->argv, REAPER_NAME) < 0 ||
	    (adopts && prctl(PR_SET_CHILD_SUBREAPER, 1) < 0))
		return -errno;
	allow_suspension();
	return task_start(options, reaper->task_fds[1]);
}

void reaper_run(const struct run_options *options, int front_fd, int signal_fd)
{
	struct reaper reaper = {
		.options = options,
		.command.options = options,
		.descendants = {.group = getpgrp(),
				.sessions = {getsid(0)},
				.spares_daemons = options->verb == RUN_WATCH},
		.front_fd = front_fd,
		.signal_fd = signal_fd,
		.task_fds = {-1, -1},
		.lock_fd = -1,
	};
	int error;

	job_init(&reaper.job, options, msec_monotonic());
	error = prepare(&reaper);
	if (error)
		fail(&reaper, error);
	for (;;) {
		msec_t wake_ms = take_turn(&reaper);
		struct pollfd fds[] = {
			{reaper.signal_fd, POLLIN, 0},
			{reaper.front_fd, POLLIN, 0},
			{reaper.task_fds[0], POLLIN, 0},
		};

		message_poll(fds, 3, wake_ms);
	}
}
