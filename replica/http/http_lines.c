#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "replica/http/http_impl.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/base/number.h"
#include "src/io/address.h"

enum { UNLENT_LINE_COUNT = 8 };

/* The last quarter is for the connections that are arriving or ending. */
static unsigned lines_max(const struct http *http)
{
	return http_connections_max(&http->options) * 3 / 4;
}

size_t http_lendable_count(const struct http *http)
{
	int64_t needed;

	if (!http || http->front)
		return 0;
	needed = number_max((int64_t)atomic_load(&http->socket_count), UNLENT_LINE_COUNT);
	return (size_t)number_max(lines_max(http) - needed,
				  (int64_t)atomic_load(&http->lent_count));
}

size_t http_lend(struct http *http, size_t count)
{
	count = (size_t)number_min((int64_t)count, (int64_t)http_lendable_count(http));
	if (http)
		atomic_store(&http->lent_count, count);
	return count;
}

enum MHD_Result http_may_accept(void *data, const struct sockaddr *address, socklen_t size)
{
	struct http *http = data;
	size_t lent_count = atomic_load(&http->lent_count);
	struct limit_hit hit = {.limit = LIMIT_HTTP_CONNECTIONS,
				.max = http_connections_max(&http->options) - lent_count};
	char host[ADDRESS_TEXT_SIZE];

	if (lent_count == 0 || atomic_load(&http->socket_count) < hit.max)
		return MHD_YES;
	address_host(address, host);
	hit.address = bytes_of_text(host);
	metrics_report_limit(http->options.metrics, &hit);
	return MHD_NO;
}

static struct line *find_line(struct MHD_Connection *connection)
{
	const union MHD_ConnectionInfo *info =
		MHD_get_connection_info(connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT);

	return info ? info->socket_context : NULL;
}

static void end_line(struct http *http, struct line *line, enum limit limit, uint64_t max)
{
	const struct limit_hit hit = {
		.limit = limit, .max = max, .address = bytes_of_text(line->host)};

	metrics_report_limit(http->options.metrics, &hit);
	line->is_ended = true;
	line->why = "there are too many connections";
	http->line_count--;
	(void)shutdown(line->fd, SHUT_RDWR); /* or its peer has ended it */
}

bool http_line_is_ended(struct MHD_Connection *connection)
{
	const struct line *line = find_line(connection);

	return line && line->is_ended;
}

static size_t count_lines_of(const struct http *http, const char *host)
{
	size_t count = 0;

	list_for_each (&http->lines, at) {
		const struct line *line = list_item(at, struct line, link);

		count += !line->is_ended && strcmp(line->host, host) == 0;
	}
	return count;
}

/* Return the oldest line that may be ended, or NULL. A host of NULL stands for any. */
static struct line *find_oldest(const struct http *http, const char *host)
{
	list_for_each (&http->lines, at) {
		struct line *line = list_item(at, struct line, link);

		if (!line->is_ended && !line->is_held && (!host || strcmp(line->host, host) == 0))
			return line;
	}
	return NULL;
}

/*
 * Whoever says a request letter by letter, or nothing, or does not read its answer, keeps its place
 * only while nobody else wants one: the line on which nothing new has begun for longest goes. So
 * however many do that, a request that comes at once is answered.
 *
 * A loan can leave fewer lines than one host may have. A host with half of them displaces its own.
 */
static void make_room(struct http *http, const char *host)
{
	size_t count_max = lines_max(http) - atomic_load(&http->lent_count);
	struct line *line = NULL;

	if (http->line_count <= count_max)
		return;
	if (2 * count_lines_of(http, host) >= count_max)
		line = find_oldest(http, host);
	if (!line)
		line = find_oldest(http, NULL);
	if (line)
		end_line(http, line, LIMIT_HTTP_CONNECTIONS, count_max);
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

/* libmicrohttpd gives a reason only for a connection that ends during a request. */
void http_note_end(struct MHD_Connection *connection, enum MHD_RequestTerminationCode code)
{
	static const char *const reasons[] = {
		[MHD_REQUEST_TERMINATED_WITH_ERROR] = "its request was refused or failed",
		[MHD_REQUEST_TERMINATED_TIMEOUT_REACHED] = "its request timed out",
		[MHD_REQUEST_TERMINATED_DAEMON_SHUTDOWN] = "this server is stopping",
		[MHD_REQUEST_TERMINATED_READ_ERROR] = "its request could not be read",
		[MHD_REQUEST_TERMINATED_CLIENT_ABORT] = "the client abandoned its request",
	};
	struct line *line = find_line(connection);

	if (line && !line->why && (size_t)code < sizeof(reasons) / sizeof(*reasons))
		line->why = reasons[code];
}

void http_on_connection(void *data, struct MHD_Connection *connection, void **socket_context,
			enum MHD_ConnectionNotificationCode code)
{
	struct http *http = data;
	struct line *line;

	if (code == MHD_CONNECTION_NOTIFY_CLOSED) {
		line = *socket_context;
		log_closed("http", line->host,
			   line->why ? line->why
				     : "the client is done, or was idle until the timeout");
		http->line_count -= !line->is_ended;
		atomic_fetch_sub(&http->socket_count, 1);
		list_remove(&line->link);
		free(line);
		return;
	}
	atomic_fetch_add(&http->taken_count, 1);
	http->line_count++;
	atomic_fetch_add(&http->socket_count, 1);
	line = mem_zalloc(sizeof(*line));
	line->fd =
		MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
	address_host(MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CLIENT_ADDRESS)
			     ->client_addr,
		     line->host);
	if (count_lines_of(http, line->host) >= HTTP_CONNECTIONS_OF_ONE_MAX)
		end_line(http, line, LIMIT_HTTP_HOST_CONNECTIONS, HTTP_CONNECTIONS_OF_ONE_MAX);
	else
		make_room(http, line->host);
	list_append(&http->lines, &line->link);
	*socket_context = line;
}
