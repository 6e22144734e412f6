#include "src/run/reaper.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "src/base/mem.h"
#include "src/run/descendants.h"
#include "src/run/message.h"
#include "src/run/proc.h"
#include "src/run/task.h"

enum {
	GRACE_MS = 1500,    /* between SIGTERM and SIGKILL, if there is no lease */
	OUTLAST_MS = 600,   /* how long that grace may keep a registration after its command */
	KILL_STEP_MS = 10,  /* the shortest time between two rounds of SIGKILL */
	SURVIVAL_MS = 1000, /* processes that survive SIGKILL for this long are reported */
	ONE_TRY_MS = 10000, /* how long -n waits for an answer */
};

struct reaper {
	const struct run_options *options;
	int front_fd; /* -1: the front is gone */
	int signal_fd;
	int task_fds[2];      /* this thread's end, and the task's */
	struct message lease; /* the last one */
	pid_t command;        /* 0: none is running */
	bool has_started;
	long mount_id; /* of the path, at the last MESSAGE_START */
	int status;    /* -1: not decided. Once it is, no command starts */
	bool has_reported;
	msec_t wait_end_ms;
	msec_t kill_ms;       /* RUN_NEVER until SIGTERM has been sent */
	msec_t first_kill_ms; /* 0 until SIGKILL has been sent */
};

/* The first reason to exit gives the status. */
static void decide(struct reaper *reaper, int status)
{
	if (reaper->status < 0)
		reaper->status = status;
}

static void fail(struct reaper *reaper, int error)
{
	message_send_text(reaper->front_fd, MESSAGE_NOTE, "cannot start: %s", strerror(-error));
	decide(reaper, RUN_EXIT_SYSTEM);
}

/* The reaper may run longer than its parent, so it must close the caller's pipes. */
static void report_status(struct reaper *reaper)
{
	if (reaper->has_reported)
		return;
	reaper->has_reported = true;
	message_send_number(reaper->front_fd, MESSAGE_EXIT, reaper->status);
	for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
		close(fd);
}

/* ---- starting the command ---- */

/* The directory or its mount may have been replaced. A bare mount point is never entered. */
static void enter_again(const struct reaper *reaper, const char *workdir)
{
	int fd = open(workdir, O_PATH | O_DIRECTORY | O_CLOEXEC);
	struct stat old;

	if (fd >= 0 && proc_is_zkfs(proc_mount_of(fd)) && fchdir(fd) == 0)
		return;
	/* The old directory may be intact, although its path is gone or not searchable. */
	if (proc_mount_of_workdir() != reaper->mount_id || stat(".", &old) < 0 || old.st_nlink == 0)
		dprintf(STDERR_FILENO, "zkrun: cannot enter the working directory %s again\n",
			workdir);
}

/* Another mount may hang, which must not block a command that has a lock or a registration. */
static bool must_enter_again(const struct reaper *reaper)
{
	long mount_id = proc_mount_of_workdir();

	return reaper->options->verb == RUN_WATCH || mount_id == reaper->mount_id ||
	       proc_is_unmounted(mount_id);
}

static _Noreturn void exec_command(const struct reaper *reaper, pid_t parent, const int gate[2])
{
	char **command = reaper->options->command;
	const char *workdir = reaper->options->workdir;
	sigset_t none;
	char byte;

	close(gate[1]);
	if (prctl(PR_SET_PDEATHSIG, SIGKILL) < 0 || read(gate[0], &byte, 1) < 0 ||
	    getppid() != parent)
		_exit(RUN_EXIT_SYSTEM);
	if (reaper->options->verb == RUN_LOCK &&
	    putenv(mem_printf("ZKFS_LOCK_TOKEN=%" PRId64, reaper->lease.token)) != 0)
		_exit(RUN_EXIT_SYSTEM);
	(void)signal(SIGXFSZ, SIG_DFL); /* inherited_repair has ignored it */
	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
	if (workdir && must_enter_again(reaper))
		enter_again(reaper, workdir);
	execvp(command[0], command);
	dprintf(STDERR_FILENO, "zkrun: cannot run %s: %s\n", command[0], strerror(errno));
	/* A watch ends if its command is mistyped, but not if that is missing for a while. */
	if (!reaper->has_started)
		message_send_number(reaper->task_fds[1], MESSAGE_EXIT, RUN_EXIT_COMMAND);
	_exit(RUN_EXIT_COMMAND);
}

/*
 * The command stays in the caller's process group, and so has the terminal. The reaper leaves
 * before the command runs, so that signals to that group neither stop nor kill it. It leaves the
 * session too: otherwise the command's exit could orphan the group, which can cause SIGHUP.
 */
static void start_command(struct reaper *reaper)
{
	pid_t self = getpid();
	pid_t child;
	int gate[2];

	if (pipe2(gate, O_CLOEXEC) < 0) {
		fail(reaper, -errno);
		return;
	}
	child = fork();
	if (child == 0)
		exec_command(reaper, self, gate);
	if (child < 0)
		fail(reaper, -errno);
	else
		reaper->command = child;
	if (reaper->options->verb != RUN_WATCH)
		(void)setsid(); /* it fails only for the leader of a group */
	close(gate[0]);
	close(gate[1]);
	reaper->has_started = true;
	reaper->wait_end_ms = RUN_NEVER;
}

/* ---- stopping it ---- */

static bool is_stopping(const struct reaper *reaper)
{
	return reaper->kill_ms != RUN_NEVER;
}

static void stop_descendants(struct reaper *reaper)
{
	const struct message *lease = &reaper->lease;
	msec_t grace_ms = lease->number < 0 ? GRACE_MS : lease->kill_ms - lease->term_ms;

	if (is_stopping(reaper))
		return;
	reaper->kill_ms = msec_min(msec_monotonic() + grace_ms, lease->kill_ms);
	if (descendants_exist())
		descendants_signal(SIGTERM);
}

static void lose_lock(struct reaper *reaper, const char *why)
{
	if (is_stopping(reaper))
		return;
	message_send_text(reaper->front_fd, MESSAGE_NOTE, "%s: %s; stopping %s",
			  reaper->options->path, why, reaper->options->command[0]);
	decide(reaper, RUN_EXIT_LOST);
	stop_descendants(reaper);
}

/* Returns the time of the next round. */
static msec_t kill_descendants(struct reaper *reaper)
{
	msec_t overdue_ms;

	if (msec_monotonic() < reaper->kill_ms)
		return reaper->kill_ms;
	descendants_signal(SIGKILL);
	if (!reaper->first_kill_ms)
		reaper->first_kill_ms = msec_monotonic();
	overdue_ms = msec_monotonic() - reaper->first_kill_ms;
	if (overdue_ms >= SURVIVAL_MS && !reaper->has_reported) {
		message_send_text(reaper->front_fd, MESSAGE_NOTE,
				  "%s: a process has survived SIGKILL; " REAPER_NAME
				  " %d waits for it",
				  reaper->options->path, (int)getpid());
		report_status(reaper);
	}
	return msec_monotonic() + KILL_STEP_MS + msec_min(overdue_ms / 4, SURVIVAL_MS);
}

/* ---- events ---- */

static void take_signal(struct reaper *reaper, int number, bool forwards)
{
	if (reaper->command && forwards)
		(void)kill(reaper->command, number); /* a setuid command may refuse it */
	if (!reaper->command || reaper->options->verb == RUN_WATCH)
		decide(reaper, RUN_EXIT_SIGNAL + number);
}

static void take_end_of_command(struct reaper *reaper, int status)
{
	reaper->command = 0;
	if (reaper->options->verb == RUN_WATCH)
		message_send_number(reaper->task_fds[0], MESSAGE_ENDED, 0);
	else if (WIFSIGNALED(status))
		decide(reaper, RUN_EXIT_SIGNAL + WTERMSIG(status));
	else
		decide(reaper, WEXITSTATUS(status));
	if (reaper->options->verb == RUN_LOCK)
		stop_descendants(reaper);
	else if (is_stopping(reaper))
		reaper->kill_ms = msec_min(reaper->kill_ms, msec_monotonic() + OUTLAST_MS);
}

/* The mount names this process as the holder of the lock, so an operator may send it SIGTERM. */
static void take_own_signals(struct reaper *reaper)
{
	struct signalfd_siginfo info;
	int status;

	while (read(reaper->signal_fd, &info, sizeof(info)) > 0)
		if (info.ssi_signo == SIGTERM)
			take_signal(reaper, SIGTERM, true);
	for (pid_t pid; (pid = waitpid(-1, &status, WNOHANG)) > 0;)
		if (pid == reaper->command)
			take_end_of_command(reaper, status);
}

static void take_front_messages(struct reaper *reaper)
{
	struct message message;
	int error;

	while (!(error = message_receive(reaper->front_fd, &message)))
		take_signal(reaper, message.number, message.kind == MESSAGE_SIGNAL);
	if (error == -EAGAIN)
		return;
	reaper->front_fd = -1;
	decide(reaper, RUN_EXIT_SYSTEM);
	stop_descendants(reaper);
}

/* Returns whether the task wants the command to start. */
static bool take_task_messages(struct reaper *reaper)
{
	struct message message;
	bool starts = false;

	while (message_receive(reaper->task_fds[0], &message) == 0) {
		starts |= message.kind == MESSAGE_START;
		if (message.kind == MESSAGE_START)
			reaper->mount_id = message.number;
		else if (message.kind == MESSAGE_LEASE)
			reaper->lease = message;
		else if (message.kind == MESSAGE_LOST)
			lose_lock(reaper, message.text);
		else if (message.kind == MESSAGE_EXIT)
			decide(reaper, message.number);
		else
			message_send(reaper->front_fd, &message);
	}
	return starts;
}

static void end_wait(struct reaper *reaper)
{
	if (reaper->options->wait_ms > 0) {
		decide(reaper, reaper->options->conflict_status);
		return;
	}
	message_send_text(reaper->front_fd, MESSAGE_NOTE,
			  "%s: the mount or its servers did not answer", reaper->options->path);
	decide(reaper, RUN_EXIT_NO_ANSWER);
}

static void step(struct reaper *reaper)
{
	struct pollfd fds[] = {
		{reaper->signal_fd, POLLIN, 0},
		{reaper->front_fd, POLLIN, 0},
		{reaper->task_fds[0], POLLIN, 0},
	};
	bool starts;

	message_poll(fds, 3,
		     is_stopping(reaper) ? kill_descendants(reaper)
					 : msec_min(reaper->wait_end_ms, reaper->lease.term_ms));
	take_front_messages(reaper);
	starts = take_task_messages(reaper);
	/* After a pause, a command that has ended may have done so without the lock. */
	if (msec_monotonic() >= reaper->lease.term_ms)
		lose_lock(reaper, "the lock was not confirmed in time");
	take_own_signals(reaper);
	if (reaper->status >= 0)
		return;
	if (starts)
		start_command(reaper);
	else if (msec_monotonic() >= reaper->wait_end_ms)
		end_wait(reaper);
}

/* The kernel has put the arguments one after the other. */
static int take_name(char **argv)
{
	size_t size = 0;

	for (char **word = argv; *word == argv[0] + size; word++)
		size += strlen(*word) + 1;
	memset(argv[0], 0, size);
	(void)snprintf(argv[0], size, "%s", REAPER_NAME); /* it may be cut */
	return prctl(PR_SET_NAME, REAPER_NAME);
}

static int prepare(struct reaper *reaper)
{
	const struct run_options *options = reaper->options;
	int error = message_open(reaper->task_fds);

	if (error)
		return error;
	if (take_name(options->argv) < 0 ||
	    prctl(PR_SET_CHILD_SUBREAPER, options->verb != RUN_WATCH) < 0)
		return -errno;
	if (options->wait_ms != RUN_NEVER)
		reaper->wait_end_ms =
			msec_monotonic() + (options->wait_ms ? options->wait_ms : ONE_TRY_MS);
	return task_start(options, reaper->task_fds[1]);
}

void reaper_run(const struct run_options *options, int front_fd, int signal_fd)
{
	struct reaper reaper = {
		.options = options,
		.front_fd = front_fd,
		.signal_fd = signal_fd,
		.lease = {.number = -1, .term_ms = RUN_NEVER, .kill_ms = RUN_NEVER},
		.status = -1,
		.wait_end_ms = RUN_NEVER,
		.kill_ms = RUN_NEVER,
	};
	int error = prepare(&reaper);

	if (error)
		fail(&reaper, error);
	while (reaper.status < 0 || reaper.command || (is_stopping(&reaper) && descendants_exist()))
		step(&reaper);
	report_status(&reaper);
	/* The exit releases the lock too, but does not wait until other machines see that. */
	if (reaper.lease.number >= 0)
		(void)flock(reaper.lease.number, LOCK_UN);
	_exit(reaper.status);
}
