#include "src/run/command.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "src/base/mem.h"
#include "src/base/proc.h"
#include "src/run/message.h"
#include "src/run/signals.h"

/* The directory or its mount may have been replaced. A bare mount point is never entered. */
static void enter_again(const struct command *command, const char *workdir)
{
	int fd = open(workdir, O_PATH | O_DIRECTORY | O_CLOEXEC);
	struct stat old;

	if (fd >= 0 && proc_is_zkfs(proc_mount_of(fd)) && fchdir(fd) == 0)
		return;
	/* The old directory may be intact, although its path is gone or not searchable. */
	if (proc_mount_of_workdir() != command->mount_id || stat(".", &old) < 0 ||
	    old.st_nlink == 0)
		dprintf(STDERR_FILENO, "zkrun: cannot enter the working directory %s again\n",
			workdir);
}

/* Another mount may hang, which must not block a command that has a lock or a registration. */
static bool must_enter_again(const struct command *command)
{
	long mount_id = proc_mount_of_workdir();

	return command->options->verb == RUN_WATCH || mount_id == command->mount_id ||
	       proc_is_unmounted(mount_id);
}

[[noreturn]] static void exec_command(const struct command *command, pid_t parent,
				      const int gate[2])
{
	char **words = command->options->command;
	const char *workdir = command->options->workdir;
	sigset_t none;
	char byte;

	close(gate[1]);
	if (prctl(PR_SET_PDEATHSIG, SIGKILL) < 0 || read(gate[0], &byte, 1) < 0 ||
	    getppid() != parent)
		_exit(RUN_EXIT_SYSTEM);
	if (command->options->verb == RUN_LOCK &&
	    putenv(mem_printf("ZKFS_LOCK_TOKEN=%" PRId64, command->token)) != 0)
		_exit(RUN_EXIT_SYSTEM);
	(void)signal(SIGXFSZ, SIG_DFL); /* inherited_repair has ignored it */
	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
	if (workdir && must_enter_again(command))
		enter_again(command, workdir);
	execvp(words[0], words);
	dprintf(STDERR_FILENO, "zkrun: cannot run %s: %s\n", words[0], strerror(errno));
	message_send_number(command->failure_fd, MESSAGE_EXIT, RUN_EXIT_COMMAND);
	_exit(RUN_EXIT_COMMAND);
}

/*
 * The front does not forward a signal for the group, so one that came just before the fork would
 * be lost. The child still blocks all signals, so one that it has received itself is not doubled.
 */
static void pass_pending_signals(pid_t child)
{
	sigset_t pending;

	sigpending(&pending);
	for (int number = 1; number < NSIG; number++)
		if (signal_is_fatal(number) && sigismember(&pending, number) == 1)
			(void)kill(child, number); /* it is a child */
}

/*
 * The command stays in the caller's process group, and so has the terminal. The reaper leaves
 * before the command runs, so that signals to that group neither stop nor kill it. It leaves the
 * session too: otherwise the command's exit could orphan the group, which can cause SIGHUP.
 */
pid_t command_start(const struct command *command)
{
	pid_t self = getpid();
	pid_t child;
	int gate[2];

	if (pipe2(gate, O_CLOEXEC) < 0)
		return -errno;
	child = fork();
	if (child == 0)
		exec_command(command, self, gate);
	if (child < 0)
		child = -errno;
	if (command->options->verb != RUN_WATCH)
		(void)setsid(); /* it fails only for the leader of a group */
	if (child > 0)
		pass_pending_signals(child);
	close(gate[0]);
	close(gate[1]);
	return child;
}
