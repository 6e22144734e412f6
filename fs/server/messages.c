#include "fs/server/messages.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "src/base/mem.h"

struct messages {
	uv_poll_t poll;
	int fd;
	size_t size;
	char line[MESSAGES_LINE_SIZE_MAX + 1];
};

static void give_line(struct messages *messages, messages_line_fn *on_line)
{
	messages->line[messages->size] = '\0';
	messages->size = 0;
	on_line(messages->poll.data, messages->line);
}

ssize_t messages_read(struct messages *messages, messages_line_fn *on_line)
{
	char chunk[4 * MESSAGES_LINE_SIZE_MAX];
	ssize_t size = read(messages->fd, chunk, sizeof(chunk));
	int error = size < 0 ? errno : 0;

	if (error == EAGAIN || error == EINTR)
		return -EAGAIN;
	for (ssize_t at = 0; at < size; at++) {
		if (chunk[at] == '\n' || messages->size == MESSAGES_LINE_SIZE_MAX)
			give_line(messages, on_line);
		if (chunk[at] != '\n')
			messages->line[messages->size++] = chunk[at];
	}
	if (size > 0)
		return size;
	(void)uv_poll_stop(&messages->poll); /* always 0 */
	if (messages->size > 0)
		give_line(messages, on_line);
	return -error;
}

struct messages *messages_new(struct loop *loop, int fd, uv_poll_cb on_readable, void *data)
{
	struct messages *messages = mem_zalloc(sizeof(*messages));

	messages->fd = fd;
	if (uv_poll_init(&loop->uv, &messages->poll, fd) != 0) {
		free(messages);
		return NULL;
	}
	messages->poll.data = data;
	(void)uv_poll_start(&messages->poll, UV_READABLE, on_readable); /* always 0 on Linux */
	return messages;
}

void messages_free(struct messages *messages)
{
	if (!messages)
		return;
	messages->poll.data = messages;
	uv_close((uv_handle_t *)&messages->poll, loop_free_data);
}
