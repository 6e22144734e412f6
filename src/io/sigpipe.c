#include "src/io/sigpipe.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stddef.h>
#include <unistd.h>

static bool has_lost_reader(int fd)
{
	struct pollfd output = {.fd = fd};

	return poll(&output, 1, 0) == 1 && (output.revents & (POLLERR | POLLHUP));
}

static void on_sigpipe(int number)
{
	int saved_errno = errno;

	if (has_lost_reader(STDOUT_FILENO) || has_lost_reader(STDERR_FILENO)) {
		/* These calls fail only for an invalid signal. */
		(void)signal(number, SIG_DFL);
		(void)raise(number);
	}
	errno = saved_errno;
}

void sigpipe_limit_to_output(void)
{
	struct sigaction action;

	if (sigaction(SIGPIPE, NULL, &action) < 0 || action.sa_handler != SIG_DFL)
		return;
	action.sa_handler = on_sigpipe;
	action.sa_flags = SA_RESTART;
	(void)sigaction(SIGPIPE, &action, NULL); /* The signal is valid. */
}
