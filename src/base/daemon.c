/* The pipe carries text, then a zero byte, then the status as one byte. */
#include "src/base/daemon.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "src/base/inherited.h"
#include "src/base/workdir.h"

/* Returns the status, or EOF. */
static int relay(int fd)
{
	FILE *stream = fdopen(fd, "r");
	char *text = NULL;
	size_t capacity = 0;
	int status;

	if (!stream)
		return EOF;
	if (getdelim(&text, &capacity, '\0', stream) > 0)
		(void)fputs(text, stderr); /* the status still reaches the caller */
	status = getc(stream);
	free(text);
	(void)fclose(stream); /* it was only read */
	return status;
}

static int wait_for_child(pid_t child, int fd, const char *program, int failure_status)
{
	int status = relay(fd), how = 0;

	if (status != 0)
		(void)waitpid(child, &how, 0); /* the parent has no signal handlers */
	if (status != EOF)
		return status;
	fprintf(stderr,
		"%s: the process exited before it was ready%s%s; run it with -f to see why\n",
		program, WIFSIGNALED(how) ? ": " : "",
		WIFSIGNALED(how) ? strsignal(WTERMSIG(how)) : "");
	return failure_status;
}

int daemon_fork(const char *program, int failure_status)
{
	int fds[2];
	pid_t pid = pipe2(fds, O_CLOEXEC) < 0 ? -1 : fork();

	if (pid < 0) {
		fprintf(stderr, "%s: can't go to the background: %s\n", program, strerror(errno));
		_exit(failure_status);
	}
	(void)close(fds[pid > 0 ? 1 : 0]); /* nothing was written */
	if (pid > 0)
		_exit(wait_for_child(pid, fds[0], program, failure_status));
	inherited_close();
	return fds[1];
}

void daemon_detach(int stderr_fd)
{
	int null = open("/dev/null", O_RDWR | O_CLOEXEC);

	workdir_leave();
	if (null < 0) /* a chroot may lack it */
		null = open("/", O_RDONLY | O_CLOEXEC);
	if (null < 0)
		return;
	/* All of these descriptors are open. */
	(void)dup2(null, STDIN_FILENO);
	(void)dup2(null, STDOUT_FILENO);
	(void)dup2(stderr_fd == DAEMON_NO_STDERR ? null : stderr_fd, STDERR_FILENO);
	(void)close(null);
}

void daemon_report(int fd, int status)
{
	const unsigned char end[] = {'\0', (unsigned char)status};

	/* These fail only if the parent was killed. */
	(void)!write(fd, end, sizeof(end));
	(void)close(fd);
}

static void exit_at_once(int number)
{
	_exit(EXIT_SUCCESS);
}

void daemon_exit_at_stop_signals(void)
{
	/* None of these can fail. */
	(void)signal(SIGTERM, exit_at_once);
	(void)signal(SIGINT, exit_at_once);
	if (!inherited_ignores_hangup())
		(void)signal(SIGHUP, exit_at_once);
}
