#ifndef BASE_DAEMON_H
#define BASE_DAEMON_H

/*
 * How a program goes to the background. The parent waits on a pipe, copies the child's messages
 * from there to its standard error, and exits with the status that the child reports. After a
 * failure it first waits for the end of the child, so that the caller can try again at once.
 *
 *	int fd = daemon_fork("zkfsd", 1);
 *
 *	... start, and write complaints to fd ...
 *	setsid();
 *	daemon_detach(DAEMON_NO_STDERR);
 *	daemon_report(fd, 0);
 */
enum { DAEMON_NO_STDERR = -1 };

/*
 * Only the child returns, without inherited descriptors (inherited.h). It calls setsid(2) itself.
 * The result is its end of the pipe. If it dies without a report, the parent exits with
 * failure_status.
 */
int daemon_fork(const char *program, int failure_status);

/* Gives up the caller's working directory and standard descriptors. stderr_fd becomes number 2. */
void daemon_detach(int stderr_fd);

/* Sends the exit status of the parent, and closes fd. */
void daemon_report(int fd, int status);

/*
 * A daemon in the foreground calls this before its start, which may block for any time. Until its
 * loop handles them, SIGTERM, SIGINT and a SIGHUP that is not ignored end it at once with status
 * 0. Their default action would give another status, and would not apply to process 1.
 */
void daemon_exit_at_stop_signals(void);

#endif
