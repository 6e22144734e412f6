#include "src/run/witness.h"

#include <errno.h>
#include <string.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "src/base/proc.h"
#include "src/run/message.h"

enum { ANSWER_MS = 1000 };

/* The witness sends an answer to each question, and in between at most one call for a question. */
struct testimony {
	bool is_answer;
	sigset_t signals;
	sigset_t service_signals; /* those among them that went to the whole service */
	sigset_t foreign_signals; /* those from outside the PID namespace */
};

/* ---- the child ---- */

/* systemd signals either the main process or the whole unit. */
static bool signals_every_process(pid_t sender)
{
	struct proc_process process;

	return proc_is_systemd(sender) ||
	       (proc_read_process(sender, &process) && strcmp(process.name, REAPER_NAME) == 0);
}

static void answer(int fd, int signal_fd)
{
	struct testimony testimony = {.is_answer = true};
	struct signalfd_siginfo info;

	while (read(signal_fd, &info, sizeof(info)) > 0) {
		if ((pid_t)info.ssi_pid == getppid())
			continue; /* the parent only continues the witness */
		sigaddset(&testimony.signals, (int)info.ssi_signo);
		if (info.ssi_pid == 0)
			sigaddset(&testimony.foreign_signals, (int)info.ssi_signo);
		else if (signals_every_process((pid_t)info.ssi_pid))
			sigaddset(&testimony.service_signals, (int)info.ssi_signo);
	}
	(void)send(fd, &testimony, sizeof(testimony), MSG_NOSIGNAL); /* the parent may be gone */
}

[[noreturn]] static void observe(int fd, int signal_fd)
{
	static const struct testimony call;
	struct pollfd fds[] = {{fd, POLLIN, 0}, {signal_fd, POLLIN, 0}};
	char question;

	for (;;) {
		if (!message_poll(fds, 2, RUN_NEVER))
			continue;
		if (!fds[0].revents) {
			(void)send(fd, &call, sizeof(call), MSG_NOSIGNAL); /* as above */
			fds[1].fd = -1;
			continue;
		}
		if (recv(fd, &question, 1, 0) <= 0)
			_exit(0);
		answer(fd, signal_fd);
		fds[1].fd = signal_fd;
	}
}

/* ---- the parent ---- */

static int start(struct witness witnesses[WITNESS_COUNT], int place, int signal_fd, char **argv)
{
	int fds[2];
	int error = message_open(fds);

	if (error)
		return error;
	witnesses[place] = (struct witness){.pid = fork(), .fd = fds[0]};
	if (witnesses[place].pid == 0) {
		for (int i = 0; i <= place; i++)
			close(witnesses[i].fd);
		if (place == WITNESS_OUTSIDE)
			(void)setsid();                  /* a new child leads no group */
		(void)proc_set_name(argv, WITNESS_NAME); /* it works under any name */
		observe(fds[1], signal_fd);
	}
	error = witnesses[place].pid < 0 ? -errno : 0;
	close(fds[1]);
	return error;
}

/* SIGSTOP may have gone to the group, and SIGCONT only to the parent. */
static void continue_if_stopped(const struct witness *witness)
{
	siginfo_t info = {0};

	if (waitid(P_PID, (id_t)witness->pid, &info, WSTOPPED | WNOHANG) == 0 && info.si_pid != 0)
		(void)kill(witness->pid, SIGCONT); /* it is a child */
}

static void stop(struct witness *witness)
{
	if (witness->fd < 0)
		return;
	close(witness->fd);
	witness->fd = -1;
	continue_if_stopped(witness);
	(void)waitpid(witness->pid, NULL, 0); /* the caller may have reaped it */
}

/* Add the waiting testimonies to the sum. */
static void take_testimonies(struct witness *witness, struct testimony *sum)
{
	struct testimony testimony;
	ssize_t size;

	while ((size = recv(witness->fd, &testimony, sizeof(testimony), 0)) > 0) {
		sum->is_answer |= testimony.is_answer;
		sigorset(&sum->signals, &sum->signals, &testimony.signals);
		sigorset(&sum->service_signals, &sum->service_signals, &testimony.service_signals);
		sigorset(&sum->foreign_signals, &sum->foreign_signals, &testimony.foreign_signals);
	}
	if (size == 0 || errno != EAGAIN)
		stop(witness);
}

static struct testimony ask(struct witness *witness)
{
	msec_t end_ms = msec_monotonic() + ANSWER_MS;
	struct testimony sum = {0};

	if (witness->fd >= 0)
		take_testimonies(witness, &sum);
	if (witness->fd < 0)
		return sum;
	sum.is_answer = false; /* it was a late one */
	continue_if_stopped(witness);
	(void)send(witness->fd, "?", 1, MSG_NOSIGNAL); /* the next recv reports a failure */
	while (!sum.is_answer && witness->fd >= 0 && msec_monotonic() < end_ms) {
		message_poll(&(struct pollfd){witness->fd, POLLIN, 0}, 1, end_ms);
		take_testimonies(witness, &sum);
	}
	return sum;
}

int witnesses_start(struct witness witnesses[WITNESS_COUNT], int signal_fd, char **argv)
{
	int error = start(witnesses, WITNESS_OUTSIDE, signal_fd, argv);

	return error ? error : start(witnesses, WITNESS_INSIDE, signal_fd, argv);
}

/*
 * The ID of the outside lies between those of the caller and the inside, and it is asked last. A
 * sender that goes through the IDs in either order has reached it, if it has reached both others.
 */
void witnesses_ask(struct witness witnesses[WITNESS_COUNT], sigset_t *ret_group,
		   sigset_t *ret_service)
{
	struct testimony inside = ask(&witnesses[WITNESS_INSIDE]);
	struct testimony outside;
	sigset_t pending;

	sigpending(&pending);
	outside = ask(&witnesses[WITNESS_OUTSIDE]);
	if (sigismember(&outside.foreign_signals, SIGCONT) == 1)
		sigorset(&inside.service_signals, &inside.service_signals,
			 &outside.foreign_signals);
	sigemptyset(ret_group);
	sigemptyset(ret_service);
	for (int number = 1; number < NSIG; number++) {
		if (sigismember(&pending, number) != 1 || sigismember(&inside.signals, number) != 1)
			continue;
		if (sigismember(&inside.service_signals, number) == 1)
			sigaddset(ret_service, number);
		else if (sigismember(&outside.signals, number) != 1)
			sigaddset(ret_group, number);
	}
}

void witnesses_stop(struct witness witnesses[WITNESS_COUNT])
{
	for (int place = 0; place < WITNESS_COUNT; place++)
		stop(&witnesses[place]);
}
