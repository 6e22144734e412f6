#include "fs/host/helper.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

/* Linux 5.9 added the call. It has this number on all architectures except Alpha and MIPS. */
#ifndef SYS_close_range
#define SYS_close_range 436
#endif

enum {
	CLOSE_COUNT_MAX = 65536, /* A container's limit of open files can be a billion. */
	SEND_BUFFER_SIZE = 128 << 10,
};

/* Seccomp filters and emulators may refuse close_range(2). */
static void close_from_to(int first, int last)
{
	if (syscall(SYS_close_range, first, last, 0) == 0)
		return;
	for (int fd = first; fd <= last && fd < CLOSE_COUNT_MAX; fd++)
		close(fd);
}

/* Close everything that the parent had open: others may wait for the end of a pipe. */
static void close_all_but(int fd)
{
	int null = open("/dev/null", O_RDWR);

	for (int i = 0; null >= 0 && i < 3; i++)
		if (i != fd && i != null)
			(void)dup2(null, i);
	if (fd > 3)
		close_from_to(3, fd - 1);
	close_from_to(fd > 2 ? fd + 1 : 3, INT_MAX);
}

[[noreturn]] static void run_child(int socket, const char *name, void (*run)(int socket))
{
	close_all_but(socket);
	signal(SIGINT, SIG_IGN);
	signal(SIGTERM, SIG_IGN);
	signal(SIGHUP, SIG_IGN);
	prctl(PR_SET_NAME, name);
	if (chdir("/") < 0)
		_exit(1);
	run(socket);
	_exit(0);
}

int helper_start(struct helper *helper, const char *name, void (*run)(int socket))
{
	const int size = SEND_BUFFER_SIZE;
	int sockets[2], error;
	pid_t pid;

	*helper = (struct helper){.fd = -1};
	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, sockets) < 0)
		return -errno;
	/* The kernel's default is usually large enough too. */
	(void)setsockopt(sockets[0], SOL_SOCKET, SO_SNDBUF, &size, sizeof(size));
	pid = fcntl(sockets[0], F_SETFL, O_NONBLOCK) < 0 ? -1 : fork();
	if (pid == 0)
		run_child(sockets[1], name, run);
	error = pid < 0 ? -errno : 0;
	close(sockets[1]);
	if (error)
		close(sockets[0]);
	else
		*helper = (struct helper){.pid = pid, .fd = sockets[0]};
	return error;
}

void helper_dismiss(struct helper *helper)
{
	if (helper->fd >= 0)
		close(helper->fd);
	helper->fd = -1;
}

void helper_stop(struct helper *helper)
{
	helper_dismiss(helper);
	if (helper->pid > 0)
		while (waitpid(helper->pid, NULL, 0) < 0 && errno == EINTR)
			continue;
	helper->pid = 0;
}
