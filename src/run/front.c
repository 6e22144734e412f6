#include "src/run/front.h"

#include <err.h>
#include <errno.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "src/run/descendants.h"
#include "src/run/message.h"
#include "src/run/reaper.h"

/* The reaper gets this long to release the lock after it has reported the exit status. */
enum { RELEASE_MS = 500, SWEEP_STEP_MS = 10 };

struct front {
	pid_t reaper; /* 0: it has ended */
	int reaper_fd;
	int signal_fd;
	int status; /* -1: not reported yet */
	msec_t end_ms;
	sigset_t received;
};

/* A signal that the caller ignores, as nohup(1) does, stays ignored. */
static int open_signals(void)
{
	static const int numbers[] = {SIGHUP,  SIGINT,  SIGQUIT, SIGTERM, SIGUSR1,
				      SIGUSR2, SIGALRM, SIGPIPE, SIGCHLD};
	struct sigaction action;
	sigset_t set;

	(void)signal(SIGCHLD, SIG_DFL); /* the number is valid */
	sigemptyset(&set);
	for (size_t i = 0; i < sizeof(numbers) / sizeof(*numbers); i++)
		if (sigaction(numbers[i], NULL, &action) == 0 && action.sa_handler != SIG_IGN)
			sigaddset(&set, numbers[i]);
	sigprocmask(SIG_BLOCK, &set, NULL);
	return signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
}

/* A terminal signals the whole process group, but reports a hangup only to the session leader. */
static bool has_reached_group(const struct signalfd_siginfo *info)
{
	if (info->ssi_code != SI_KERNEL || info->ssi_signo == SIGALRM)
		return false;
	return info->ssi_signo != SIGHUP || getsid(0) != getpid();
}

static void forward_signals(struct front *front)
{
	struct signalfd_siginfo info;

	while (read(front->signal_fd, &info, sizeof(info)) > 0) {
		int number = (int)info.ssi_signo;

		if (number == SIGCHLD || number == SIGPIPE)
			continue;
		sigaddset(&front->received, number);
		message_send_number(front->reaper_fd,
				    has_reached_group(&info) ? MESSAGE_TERMINAL_SIGNAL
							     : MESSAGE_SIGNAL,
				    number);
	}
}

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
		} else {
			front->status = message.number;
			front->end_ms = msec_monotonic() + RELEASE_MS;
		}
	}
	return error == -EAGAIN;
}

static void await_reaper(struct front *front)
{
	struct pollfd fds[] = {{front->signal_fd, POLLIN, 0}, {front->reaper_fd, POLLIN, 0}};

	while (front->reaper && msec_monotonic() < front->end_ms) {
		message_poll(fds, 2, front->end_ms);
		forward_signals(front);
		reap(front);
		if (!take_messages(front))
			fds[1].fd = -1;
	}
}

/* The lock has ended with the reaper, so its orphans get no grace. */
static void kill_orphans(struct front *front)
{
	msec_t end_ms = msec_monotonic() + RELEASE_MS;

	while (descendants_exist() && msec_monotonic() < end_ms) {
		descendants_signal(SIGKILL);
		message_poll(NULL, 0, msec_monotonic() + SWEEP_STEP_MS);
		reap(front);
	}
}

/* A shell leaves its loop, and systemd sees a clean stop, only if the signal kills zkrun too. */
static void repeat_fatal_signal(const struct front *front)
{
	int number = front->status - RUN_EXIT_SIGNAL;
	sigset_t set;

	if (number <= 0 || number == SIGQUIT || sigismember(&front->received, number) != 1)
		return;
	sigemptyset(&set);
	sigaddset(&set, number);
	sigprocmask(SIG_UNBLOCK, &set, NULL);
	(void)raise(number); /* process 1 survives it, and returns the status */
}

int front_run(const struct run_options *options)
{
	struct front front = {.signal_fd = open_signals(), .status = -1, .end_ms = RUN_NEVER};
	/* Children from before an exec of zkrun could not be told from the command's orphans. */
	bool adopts = options->verb != RUN_WATCH && !descendants_exist() &&
		      prctl(PR_SET_CHILD_SUBREAPER, 1) == 0;
	int fds[2];

	sigemptyset(&front.received);
	if (front.signal_fd < 0 || message_open(fds) < 0)
		err(RUN_EXIT_SYSTEM, "cannot start");
	front.reaper = fork();
	if (front.reaper < 0)
		err(RUN_EXIT_SYSTEM, "cannot start");
	if (front.reaper == 0) {
		close(fds[0]);
		reaper_run(options, fds[1], front.signal_fd);
	}
	close(fds[1]);
	front.reaper_fd = fds[0];
	await_reaper(&front);
	if (front.status < 0) {
		if (adopts)
			kill_orphans(&front);
		warnx("%s: the process " REAPER_NAME " was killed", options->path);
		return options->verb == RUN_LOCK ? RUN_EXIT_LOST : RUN_EXIT_SYSTEM;
	}
	repeat_fatal_signal(&front);
	return front.status;
}
