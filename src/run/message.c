#include "src/run/message.h"

#include <errno.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/socket.h>

int message_open(int ret_fds[2])
{
	int type = SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK;

	return socketpair(AF_UNIX, type, 0, ret_fds) < 0 ? -errno : 0;
}

void message_send(int fd, const struct message *message)
{
	(void)send(fd, message, sizeof(*message), MSG_NOSIGNAL); /* see the header */
}

void message_send_number(int fd, enum message_kind kind, int number)
{
	message_send(fd, &(struct message){.kind = kind, .number = number});
}

void message_send_text(int fd, enum message_kind kind, const char *format, ...)
{
	struct message message = {.kind = kind};
	va_list arguments;

	va_start(arguments, format);
	(void)vsnprintf(message.text, sizeof(message.text), format, arguments); /* it may be cut */
	va_end(arguments);
	message_send(fd, &message);
}

int message_receive(int fd, struct message *ret_message)
{
	ssize_t size = recv(fd, ret_message, sizeof(*ret_message), 0);

	/* A sender that exits with unread input causes this error once, before its messages. */
	if (size < 0 && errno == ECONNRESET)
		size = recv(fd, ret_message, sizeof(*ret_message), 0);
	if (size > 0)
		return 0;
	return size < 0 && errno == EAGAIN ? -EAGAIN : -EPIPE;
}

bool message_poll(struct pollfd *fds, nfds_t count, msec_t end_ms)
{
	return poll(fds, count, (int)msec_min(msec_max(end_ms - msec_monotonic(), 0), INT_MAX)) > 0;
}
