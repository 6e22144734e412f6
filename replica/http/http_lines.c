#include <stdlib.h>
#include <sys/socket.h>

#include "replica/http/http_front.h"
#include "replica/http/http_impl.h"
#include "src/base/mem.h"

static struct line *find_line(struct MHD_Connection *connection)
{
	const union MHD_ConnectionInfo *info =
		MHD_get_connection_info(connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT);

	return info ? info->socket_context : NULL;
}

/*
 * Whoever says a request letter by letter, or nothing, or does not read its answer, keeps its place
 * only while nobody else wants one: the line on which nothing new has begun for longest goes. So
 * however many do that, a request that comes at once is answered.
 */
static void make_room(struct http *http)
{
	if (http->line_count < HTTP_CONNECTIONS_FREE_MAX)
		return;
	list_for_each (&http->lines, at) {
		struct line *line = list_item(at, struct line, link);

		if (line->is_ended || line->is_held)
			continue;
		line->is_ended = true;
		http->line_count--;
		(void)shutdown(line->fd, SHUT_RDWR); /* or its peer has ended it */
		return;
	}
}

void http_hold_line(struct http *http, struct MHD_Connection *connection, bool is_held)
{
	struct line *line = find_line(connection);

	if (!line)
		return;
	line->is_held = is_held;
	list_remove(&line->link);
	list_append(&http->lines, &line->link);
}

void http_on_connection(void *data, struct MHD_Connection *connection, void **socket_context,
			enum MHD_ConnectionNotificationCode code)
{
	struct http *http = data;
	struct line *line;

	if (code == MHD_CONNECTION_NOTIFY_CLOSED) {
		line = *socket_context;
		http->line_count -= !line->is_ended;
		list_remove(&line->link);
		free(line);
		return;
	}
	http_front_note_taken(http->front);
	make_room(http);
	http->line_count++;
	line = mem_zalloc(sizeof(*line));
	line->fd =
		MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
	list_append(&http->lines, &line->link);
	*socket_context = line;
}
