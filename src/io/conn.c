/*
 * A connection's life: from its first handle to the last one that is closed.
 * conn_read.c is what comes in, conn_write.c what goes out; connect.c and
 * listener.c are the two ways to get one.
 */
#include "src/io/conn_impl.h"

#include <limits.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "src/base/assert.h"
#include "src/base/mem.h"

enum { UNSENT_SIZE_MAX = 64 << 10 };

#ifndef TCP_RTO_MAX_MS
#define TCP_RTO_MAX_MS 44 /* Linux 6.15; the C library may be older than the kernel */
#endif

/* ---- life ---- */

/* Everything that a turn has left to do for it. */
static void flush_at_end_of_turn(struct loop_flush *flush)
{
	struct conn *conn = list_item(flush, struct conn, flush);

	if (conn->error) {
		loop_again(conn->loop);
		conn_fail(conn, conn->error);
		return;
	}
	if (conn->state == CONN_OPEN)
		conn_go_on_reading(conn);
	if (conn->state >= CONN_SECURING && conn->state <= CONN_LINGERING)
		conn_settle(conn);
}

/* The loop ends while it lingers: the kernel is offered the output once more. */
static void end_lingering(struct loop_orphan *orphan)
{
	struct conn *conn = list_item(orphan, struct conn, orphan);

	conn_settle(conn);
	conn_close(conn);
}

/*
 * A read adds at most one read buffer to a frame that is not whole yet. With TLS there may be the
 * beginning of a record from before, and room for one is made before its size is known.
 */
static size_t input_size_max(const struct conn_options *options)
{
	return options->frame_size_max + CONN_LENGTH_SIZE + LOOP_READ_BUFFER_SIZE +
	       (options->tls ? 2 * TLS_RECORD_SIZE_MAX : 0);
}

void conn_raise_frame_size_max(struct conn *conn, size_t size_max)
{
	ASSERT(size_max >= conn->options.frame_size_max && size_max <= INT32_MAX);
	conn->options.frame_size_max = size_max;
	conn->input.size_max = input_size_max(&conn->options);
}

struct conn *conn_new(struct loop *loop, enum conn_state state, const struct conn_options *options,
		      void *data)
{
	struct conn *conn = mem_zalloc(sizeof(*conn));

	ASSERT(!options->callbacks->on_frame != !options->callbacks->on_bytes);
	ASSERT(options->callbacks->on_closed);
	ASSERT(options->frame_size_max <= INT32_MAX);
	conn->loop = loop;
	conn->state = state;
	conn->options = *options;
	conn->data = data;
	loop_flush_init(&conn->flush, flush_at_end_of_turn);
	loop_orphan_init(&conn->orphan, end_lingering);
	list_init(&conn->securing);
	list_init(&conn->backlog);
	list_init(&conn->lingering);
	list_init(&conn->closable);
	buf_init(&conn->input, input_size_max(options));
	buf_init(&conn->output, options->output_size_max);
	buf_init(&conn->writing, options->output_size_max);
	return conn;
}

void conn_drop_use(struct conn *conn)
{
	ASSERT(conn->uses > 0);
	if (--conn->uses > 0)
		return;
	ASSERT(conn->state == CONN_CLOSED);
	buf_release(&conn->input);
	buf_release(&conn->output);
	buf_release(&conn->writing);
	tls_free(conn->tls);
	free(conn->host);
	free(conn);
}

static void on_handle_closed(uv_handle_t *handle)
{
	conn_drop_use(handle->data);
}

void conn_init_tcp(struct conn *conn)
{
	int err = uv_tcp_init(&conn->loop->uv, &conn->tcp);

	ASSERT(!err); /* opens no socket yet */
	conn->tcp.data = conn;
	conn->uses++;
}

void conn_start_timer(struct conn *conn, uint64_t after_ms, uv_timer_cb on_timer)
{
	int err;

	if (!conn->has_timer) {
		err = uv_timer_init(&conn->loop->uv, &conn->timer);
		ASSERT(!err);
		conn->timer.data = conn;
		conn->has_timer = true;
		conn->uses++;
	}
	err = uv_timer_start(&conn->timer, on_timer, after_ms, 0);
	ASSERT(!err);
}

/* The last step of every life. */
void conn_destroy(struct conn *conn)
{
	ASSERT(conn->state != CONN_CLOSED);
	conn_cancel_connecting(conn);
	conn_cancel_name_check(conn);
	listener_forget(conn);
	conn->state = CONN_CLOSED;
	loop_flush_remove(&conn->flush);
	loop_orphan_remove(&conn->orphan);
	if (conn->has_timer)
		uv_close((uv_handle_t *)&conn->timer, on_handle_closed);
	/* connect.c may be closing the handle already, to try the next address. */
	if (!uv_is_closing((uv_handle_t *)&conn->tcp))
		uv_close((uv_handle_t *)&conn->tcp, on_handle_closed);
	conn_leave_budget(conn);
	conn_leave_pool(conn);
}

void conn_fail(struct conn *conn, int error)
{
	const struct conn_callbacks *callbacks = conn->options.callbacks;
	bool told = conn->state == CONN_LINGERING;
	bool is_unknown = conn->listener;

	if (conn->state == CONN_CLOSED)
		return;
	ASSERT(error < 0);
	conn_destroy(conn);
	if (is_unknown && callbacks->on_refused)
		callbacks->on_refused(conn, error, conn->data);
	else if (!is_unknown && !told)
		callbacks->on_closed(conn, error, conn->data);
}

void conn_fail_later(struct conn *conn, int error)
{
	if (!conn->error)
		conn->error = error;
	conn_stop_reading(conn);
	loop_flush_add(conn->loop, &conn->flush);
}

const char *conn_end_reason(const struct conn *conn, int error)
{
	const char *why = conn_insecure(conn) ? conn_insecure(conn) : conn_unresolved(conn);

	return why ? why : error == -ECONNRESET ? "the other side closed it" : strerror(-error);
}

void conn_close(struct conn *conn)
{
	if (conn && conn->state != CONN_CLOSED)
		conn_destroy(conn);
}

static void on_linger_timer(uv_timer_t *timer)
{
	conn_destroy(timer->data);
}

void conn_linger(struct conn *conn)
{
	conn_start_timer(conn, CONN_LINGER_MS, on_linger_timer);
}

void conn_close_after_flush(struct conn *conn)
{
	if (conn->state == CONN_CLOSED)
		return;
	if (conn->state != CONN_OPEN || conn->error) {
		conn_destroy(conn);
		return;
	}
	conn->state = CONN_LINGERING;
	conn_stop_keeping(conn);
	loop_orphan_add(conn->loop, &conn->orphan);
	if (conn->options.budget)
		list_append(&conn->options.budget->lingering, &conn->lingering);
	conn_start_reading(conn);
	conn_linger(conn);
	loop_flush_add(conn->loop, &conn->flush);
}

void conn_set_keep_alive(struct conn *conn)
{
	const int on = 1;
	uv_os_fd_t fd;

	/* These fail only where the next read fails too. */
	if (uv_fileno((const uv_handle_t *)&conn->tcp, &fd) == 0)
		(void)setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof(on));
}

void conn_limit_backoff(struct conn *conn, msec_t timeout_ms)
{
	const int timeout = timeout_ms < INT_MAX ? (int)timeout_ms : INT_MAX;
	const int pause_ms_max = 1000;
	const int on = 1;
	uv_os_fd_t fd;

	if (uv_fileno((const uv_handle_t *)&conn->tcp, &fd) != 0)
		return;
	/* The connection also works on a kernel that lacks an option. */
	(void)setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &timeout, sizeof(timeout));
	(void)setsockopt(fd, IPPROTO_TCP, TCP_RTO_MAX_MS, &pause_ms_max, sizeof(pause_ms_max));
	(void)setsockopt(fd, IPPROTO_TCP, TCP_THIN_LINEAR_TIMEOUTS, &on, sizeof(on));
}

bool conn_has_hung_up(const struct conn *conn)
{
	struct pollfd socket = {.events = POLLRDHUP};

	return uv_fileno((const uv_handle_t *)&conn->tcp, &socket.fd) != 0 ||
	       poll(&socket, 1, 0) > 0;
}

void conn_set_data(struct conn *conn, void *data)
{
	conn->data = data;
}

/* ---- an open connection, and its ends ---- */

static void read_peer_address(struct conn *conn)
{
	struct sockaddr_storage address;
	int size = sizeof(address);

	memset(&address, 0, sizeof(address));
	/* A peer that is gone again has no address: the texts stay empty. */
	if (!uv_tcp_getpeername(&conn->tcp, (struct sockaddr *)&address, &size)) {
		address_text((struct sockaddr *)&address, conn->peer);
		address_host((struct sockaddr *)&address, conn->peer_host);
		conn->peer_port = address_port((struct sockaddr *)&address);
	}
}

/*
 * The kernel would take megabytes for a peer that does not read, and charge them to our cgroup. So
 * output waits in our own memory, where the budget counts it. Data in flight is not limited.
 */
static void limit_unsent(struct conn *conn)
{
	const int size = UNSENT_SIZE_MAX;
	uv_os_fd_t fd;

	/* Without the option, the connection works as well. */
	if (uv_fileno((uv_handle_t *)&conn->tcp, &fd) == 0)
		(void)setsockopt(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &size, sizeof(size));
}

void conn_open(struct conn *conn)
{
	conn->number = ++conn->loop->conn_count;
	read_peer_address(conn);
	(void)uv_tcp_nodelay(&conn->tcp, 1); /* fails only where the next read fails too */
	if (conn->options.budget)
		limit_unsent(conn);
	if (conn->options.tls)
		conn_secure(conn);
	else
		conn_ready(conn);
}

void conn_ready(struct conn *conn)
{
	struct listener *listener = conn->listener;

	conn->state = CONN_OPEN;
	if (conn->has_timer)
		(void)uv_timer_stop(&conn->timer); /* always 0 */
	if (conn->paused)
		conn_stop_reading(conn);
	else
		conn_start_reading(conn);
	loop_flush_add(conn->loop, &conn->flush);
	listener_forget(conn);
	if (listener)
		listener_hand_out(listener, conn);
	else if (conn->options.callbacks->on_connected)
		conn->options.callbacks->on_connected(conn, conn->data);
}

uint64_t conn_number(const struct conn *conn)
{
	return conn->number;
}

const char *conn_peer(const struct conn *conn)
{
	return conn->peer;
}

const char *conn_peer_host(const struct conn *conn)
{
	return conn->peer_host;
}

uint16_t conn_peer_port(const struct conn *conn)
{
	return conn->peer_port;
}

void conn_own_end(const struct conn *conn, char ret_text[CONN_ADDRESS_SIZE])
{
	union address address;
	int size = sizeof(address);

	*ret_text = '\0';
	if (uv_tcp_getsockname(&conn->tcp, &address.any, &size) == 0)
		address_text(&address.any, ret_text);
}

bool conn_is_local(const struct conn *conn)
{
	char host[ADDRESS_TEXT_SIZE];
	union address address;
	int size = sizeof(address);

	/* Linux uses this source for every address in 127.0.0.0/8. */
	if (strcmp(conn->peer_host, "127.0.0.1") == 0)
		return true;
	if (uv_tcp_getsockname(&conn->tcp, &address.any, &size))
		return false;
	address_host(&address.any, host);
	return strcmp(host, conn->peer_host) == 0;
}
