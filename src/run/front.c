#include "src/run/front.h"

#include <err.h>
#include <errno.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "src/run/descendants.h"
#include "src/run/message.h"
#include "src/run/reaper.h"
#include "src/run/signals.h"
#include "src/run/witness.h"

enum {
	/* The reaper gets this long to release the lock after it has reported the exit status. */
	RELEASE_MS = 500,
	SWEEP_STEP_MS = 10,
	/* timeout(1) and systemd signal the front first, and the other processes a moment later. */
	GROUP_DELAY_MS = 20,
	QUEUED_SIGNALS_MAX = 4096, /* copies of a real-time signal in one message */
};

struct front {
	pid_t reaper; /* 0: it has ended */
	int reaper_fd;
	int signal_fd; /* it only wakes the front: a signal stays pending until it is forwarded */
	struct witness witnesses[WITNESS_COUNT];
	int question_count; /* unanswered MESSAGE_SIGNALS_END */
	int status;         /* -1: not reported yet */
	msec_t end_ms;
	sigset_t received;
};

/* ---- signals ---- */

/* The kernel queues a blocked signal even if the caller ignores it, as nohup(1) does. */
static int open_signals(void)
{
	sigset_t all;

	(void)signal(SIGCHLD, SIG_DFL); /* the number is valid */
	sigfillset(&all);
	sigprocmask(SIG_BLOCK, &all, NULL);
	return signalfd(-1, &all, SFD_CLOEXEC | SFD_NONBLOCK);
}

static sigset_t set_of(int number)
{
	sigset_t set;

	sigemptyset(&set);
	sigaddset(&set, number);
	return set;
}

/* If the signal is pending, it has its usual effect on this process. */
static void deliver(int number)
{
	sigset_t set = set_of(number);

	sigprocmask(SIG_UNBLOCK, &set, NULL);
	sigprocmask(SIG_BLOCK, &set, NULL);
}

/* The front causes SIGPIPE by its own write, and its children cause SIGCHLD. */
static bool is_for_command(const siginfo_t *info)
{
	if (info->si_signo == SIGCHLD)
		return info->si_code <= SI_USER;
	return info->si_code != SI_USER || info->si_pid != getpid();
}

static void forward_signal(struct front *front, int number, enum message_kind kind)
{
	struct message message = {.kind = kind, .number = number};
	sigset_t set = set_of(number);
	siginfo_t info;

	/* A shell sees a suspended job only if the front stops. A later SIGCONT cancels this. */
	if (kind == MESSAGE_GROUP_SIGNAL && signal_suspends(number)) {
		deliver(number);
		return;
	}
	while (message.count < QUEUED_SIGNALS_MAX &&
	       sigtimedwait(&set, &info, &(struct timespec){0}) == number)
		message.count += is_for_command(&info);
	if (message.count == 0)
		return;
	sigaddset(&front->received, number);
	message_send(front->reaper_fd, &message);
}

static void forward_signals(struct front *front)
{
	sigset_t own, group, service;

	sigemptyset(&own);
	sigpending(&own);
	if (!sigisemptyset(&own))
		message_poll(NULL, 0, msec_monotonic() + GROUP_DELAY_MS);
	/* A later signal of another number waits for the next call, and so for its own delay. */
	witnesses_ask(front->witnesses, &group, &service);
	for (int number = 1; number < NSIG; number++) {
		if (sigismember(&group, number) == 1)
			forward_signal(front, number, MESSAGE_GROUP_SIGNAL);
		else if (sigismember(&service, number) == 1)
			forward_signal(front, number, MESSAGE_SERVICE_SIGNAL);
		else if (sigismember(&own, number) == 1)
			forward_signal(front, number, MESSAGE_SIGNAL);
	}
	for (; front->question_count > 0; front->question_count--)
		message_send_number(front->reaper_fd, MESSAGE_SIGNALS_END, 0);
}

/* A shell leaves its loop, and systemd sees a clean stop, only if the signal kills zkrun too. */
static void repeat_fatal_signal(const struct front *front)
{
	int number = front->status - RUN_EXIT_SIGNAL;

	if (number <= 0 || number >= NSIG || !signal_is_fatal(number) || signal_dumps_core(number))
		return;
	if (sigismember(&front->received, number) == 1)
		(void)raise(number); /* it stays pending, like one that was not forwarded yet */
	deliver(number);             /* process 1 survives it, and returns the status */
}

/* ---- the reaper ---- */

static void reap(struct front *front)
{
	int status;

	for (pid_t pid; (pid = waitpid(-1, &status, WNOHANG)) > 0;) {
		if (pid != front->reaper)
			continue;
		front->reaper = 0;
		if (WIFEXITED(status))
			front->status = WEXITSTATUS(status);
	}
}

/* Returns false if the reaper has closed its socket. */
static bool take_messages(struct front *front)
{
	struct message message;
	int error;

	while (!(error = message_receive(front->reaper_fd, &message))) {
		if (message.kind == MESSAGE_NOTE) {
			warnx("%s", message.text);
		} else if (message.kind == MESSAGE_SIGNALS_END) {
			front->question_count++;
		} else {
			front->status = message.number;
			front->end_ms = msec_monotonic() + RELEASE_MS;
		}
	}
	return error == -EAGAIN;
}

/* Returns whether a signal has arrived, here or at a witness. */
static bool await_event(const struct front *front, bool hears_reaper)
{
	struct pollfd fds[] = {
		{front->signal_fd, POLLIN, 0},
		{front->witnesses[WITNESS_INSIDE].fd, POLLIN, 0},
		{front->witnesses[WITNESS_OUTSIDE].fd, POLLIN, 0},
		{hears_reaper ? front->reaper_fd : -1, POLLIN, 0},
	};

	message_poll(fds, 4, front->end_ms);
	return fds[0].revents || fds[1].revents || fds[2].revents;
}

static void await_reaper(struct front *front)
{
	bool has_signal = false;

	for (;;) {
		bool hears_reaper;

		reap(front);
		hears_reaper = take_messages(front);
		if (!front->reaper || msec_monotonic() >= front->end_ms)
			return;
		if (has_signal || front->question_count > 0) {
			forward_signals(front);
			has_signal = false;
		} else {
			has_signal = await_event(front, hears_reaper);
		}
	}
}

/* The lock has ended with the reaper, so its orphans get no grace. */
static void kill_orphans(struct front *front)
{
	msec_t end_ms = msec_monotonic() + RELEASE_MS;
	struct descendants orphans = {0};

	while (descendants_exist(&orphans) && msec_monotonic() < end_ms) {
		descendants_signal(&orphans, &(struct job_sweep){.number = SIGKILL}, NULL);
		if (!descendants_pursue(&orphans, NULL))
			message_poll(NULL, 0, msec_monotonic() + SWEEP_STEP_MS);
		reap(front);
	}
	descendants_release(&orphans);
}

static void start_reaper(struct front *front, const struct run_options *options)
{
	int fds[2];

	if (message_open(fds) < 0)
		err(RUN_EXIT_SYSTEM, "cannot start");
	front->reaper = fork();
	if (front->reaper < 0)
		err(RUN_EXIT_SYSTEM, "cannot start");
	if (front->reaper == 0) {
		close(fds[0]);
		for (int place = 0; place < WITNESS_COUNT; place++)
			close(front->witnesses[place].fd);
		reaper_run(options, fds[1], front->signal_fd);
	}
	close(fds[1]);
	front->reaper_fd = fds[0];
}

int front_run(const struct run_options *options)
{
	struct front front = {.signal_fd = open_signals(), .status = -1, .end_ms = RUN_NEVER};
	/* Children from before an exec of zkrun could not be told from the command's orphans. */
	bool adopts = options->verb != RUN_WATCH && !descendants_exist(&(struct descendants){0}) &&
		      prctl(PR_SET_CHILD_SUBREAPER, 1) == 0;

	sigemptyset(&front.received);
	if (front.signal_fd < 0 ||
	    witnesses_start(front.witnesses, front.signal_fd, options->argv) < 0)
		err(RUN_EXIT_SYSTEM, "cannot start");
	start_reaper(&front, options);
	await_reaper(&front);
	witnesses_stop(front.witnesses);
	if (front.status < 0) {
		if (adopts)
			kill_orphans(&front);
		warnx("%s: the process " REAPER_NAME " was killed", options->path);
		return options->verb == RUN_LOCK ? RUN_EXIT_LOST : RUN_EXIT_SYSTEM;
	}
	repeat_fatal_signal(&front);
	return front.status;
}
