/* A pool limits the sockets of accepted connections, and finds the idle ones among them. */
#include "src/io/conn_impl.h"

#include <errno.h>
#include <netinet/tcp.h>
#include <sys/ioctl.h>

enum {
	/*
	 * A peer has this long to begin. Its time in the kernel's queue counts, so thousands of
	 * silent peers delay the next one no longer than a single one does.
	 */
	BEGIN_MS = 500,
	/* After its TLS handshake, a peer has at least this long for its first four bytes. */
	FIRST_WORD_MS = 25,
	SEARCH_COUNT_MAX = 1024,
};

void conn_pool_init(struct conn_pool *pool, size_t count_max)
{
	*pool = (struct conn_pool){.count_max = count_max};
	list_init(&pool->closable);
}

static int fd_of(const struct conn *conn)
{
	uv_os_fd_t fd;

	return uv_fileno((const uv_handle_t *)&conn->tcp, &fd) == 0 ? fd : -1;
}

void conn_join_pool(struct conn *conn)
{
	struct conn_pool *pool = conn->options.pool;
	struct tcp_info info = {0};
	socklen_t size = sizeof(info);

	if (!pool)
		return;
	(void)getsockopt(fd_of(conn), IPPROTO_TCP, TCP_INFO, &info, &size); /* or it came now */
	conn->arrived_ms = loop_now_ms(conn->loop) - info.tcpi_last_data_recv;
	list_append(&pool->closable, &conn->closable);
	pool->count++;
}

void conn_keep(struct conn *conn)
{
	list_remove(&conn->closable);
	conn->options.pool->kept_count++;
}

void conn_stop_keeping(struct conn *conn)
{
	struct conn_pool *pool = conn->options.pool;

	if (!pool || list_is_linked(&conn->closable))
		return;
	list_append(&pool->closable, &conn->closable);
	pool->kept_count--;
}

void conn_leave_pool(struct conn *conn)
{
	if (!conn->options.pool)
		return;
	conn_stop_keeping(conn);
	list_remove(&conn->closable);
	conn->options.pool->count--;
	conn->options.pool = NULL;
}

static bool is_overdue(const struct conn *conn)
{
	if (loop_now_ms(conn->loop) - conn->arrived_ms < BEGIN_MS)
		return false;
	if (conn->active_ms == 0)
		return true;
	if (conn->state == CONN_OPEN && conn->expects_word)
		return conn_idle_ms(conn) >= FIRST_WORD_MS;
	return conn_idle_ms(conn) >= CONN_HANDSHAKE_SILENCE_MS;
}

bool conn_is_dispensable(const struct conn *conn)
{
	int unread_size = 0;

	if (conn->state == CONN_LINGERING && conn_output_size(conn) == 0)
		return true;
	if (!is_overdue(conn))
		return false;
	/* A peer is not silent just because this loop has not read its bytes yet. */
	return !conn->reading || ioctl(fd_of(conn), FIONREAD, &unread_size) < 0 || unread_size == 0;
}

static void evict(struct conn *conn, void *listener_data)
{
	bool loses_output = conn->state == CONN_LINGERING && conn_output_size(conn) > 0;

	conn_fail(conn, -EMFILE);
	/* A lingering connection has no owner whom conn_fail could inform. */
	if (loses_output && conn->options.callbacks->on_refused)
		conn->options.callbacks->on_refused(conn, -EMFILE, listener_data);
}

bool conn_pool_make_room(struct conn_pool *pool, void *listener_data)
{
	size_t searched_count = 0;

	/* If the maximum was lowered below the kept connections, one other may still exist. */
	if (pool->count < pool->count_max || list_is_empty(&pool->closable))
		return true;
	list_for_each (&pool->closable, at) {
		struct conn *conn = list_item(at, struct conn, closable);

		if (conn_is_dispensable(conn)) {
			evict(conn, listener_data);
			return true;
		}
		if (++searched_count == SEARCH_COUNT_MAX)
			break;
	}
	return false;
}
