#include "fs/server/messages.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "src/base/mem.h"

struct messages {
	uv_poll_t poll;
	int fd;
	messages_line_fn *on_line;
	messages_end_fn *on_end;
	void *data;
	size_t size;
	char line[MESSAGES_LINE_SIZE_MAX + 1];
};

static void give_line(struct messages *messages)
{
	messages->line[messages->size] = '\0';
	messages->size = 0;
	messages->on_line(messages->data, messages->line);
}

static void take(struct messages *messages, const char *chunk, size_t size)
{
	for (size_t at = 0; at < size; at++) {
		if (chunk[at] == '\n') {
			give_line(messages);
			continue;
		}
		if (messages->size == MESSAGES_LINE_SIZE_MAX)
			give_line(messages);
		messages->line[messages->size++] = chunk[at];
	}
}

static void end(struct messages *messages, int error)
{
	(void)uv_poll_stop(&messages->poll); /* always 0 */
	if (messages->size > 0)
		give_line(messages);
	messages->on_end(messages->data, error);
}

/* False if nothing was there. */
static bool read_once(struct messages *messages)
{
	char chunk[4 * MESSAGES_LINE_SIZE_MAX];
	ssize_t size = read(messages->fd, chunk, sizeof(chunk));

	if (size > 0)
		take(messages, chunk, (size_t)size);
	else if (size == 0)
		end(messages, 0);
	else if (errno != EAGAIN && errno != EINTR) /* else there is nothing yet */
		end(messages, errno);
	return size > 0;
}

static void on_readable(uv_poll_t *poll, int status, int events)
{
	(void)read_once(poll->data); /* the loop comes back for more */
}

void messages_drain(struct messages *messages)
{
	while (messages && uv_is_active((uv_handle_t *)&messages->poll) && read_once(messages))
		;
}

struct messages *messages_new(struct loop *loop, int fd, messages_line_fn *on_line,
			      messages_end_fn *on_end, void *data)
{
	struct messages *messages = mem_zalloc(sizeof(*messages));

	messages->fd = fd;
	messages->on_line = on_line;
	messages->on_end = on_end;
	messages->data = data;
	if (uv_poll_init(&loop->uv, &messages->poll, fd) != 0) {
		free(messages);
		return NULL;
	}
	messages->poll.data = messages;
	(void)uv_poll_start(&messages->poll, UV_READABLE, on_readable); /* always 0 on Linux */
	return messages;
}

void messages_free(struct messages *messages)
{
	if (messages)
		uv_close((uv_handle_t *)&messages->poll, loop_free_data);
}
