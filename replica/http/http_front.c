#include "replica/http/http_front.h"

#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "replica/http/http_impl.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/base/msec.h"
#include "src/io/address.h"
#include "src/io/conn.h"

enum {
	PIECE_SIZE = 16 << 10,
	/* Of an answer that its visitor does not read; libmicrohttpd keeps the rest. */
	OUTPUT_SIZE_MAX = 256 << 10,
	/* Such a part of the connections may be on its way to libmicrohttpd. */
	ARRIVALS_SHARE = 8,
	ARRIVAL_MS_MAX = 1000,
};

struct http_front {
	struct loop loop;
	struct tls_context *tls;
	struct listener *listener;
	struct conn_pool pool;
	unsigned connections_max;
	const struct metrics *metrics;
	struct list passages;
	uv_async_t end;
	pthread_t thread;
	bool is_running;
	struct MHD_Daemon *daemon;
	_Atomic uint64_t insecure_count;
	int64_t sent_count;                 /* connections that were sent to it ... */
	const _Atomic int64_t *taken_count; /* ... and came */
};

/* A visitor, and the socket at whose other end libmicrohttpd is. */
struct passage {
	struct list link;
	struct conn *conn;
	const struct http_front *front;
	int fd;
	uv_poll_t poll;
	bool is_full;  /* it takes no more of what the visitor says */
	bool is_ended; /* libmicrohttpd has closed its end, but some of the answer may be left. */
};

/* ---- passages ---- */

static void on_poll_closed(uv_handle_t *poll)
{
	free(poll->data);
}

/* The caller lets go of the visitor. */
static void end_passage(struct passage *passage)
{
	list_remove(&passage->link);
	(void)uv_poll_stop(&passage->poll); /* always 0 */
	(void)close(passage->fd);
	uv_close((uv_handle_t *)&passage->poll, on_poll_closed);
}

/* One piece of the answer. False: there is no more. */
static bool take_answer(struct passage *passage)
{
	uint8_t piece[PIECE_SIZE];
	ssize_t size = recv(passage->fd, piece, sizeof(piece), MSG_DONTWAIT);

	if (size > 0)
		conn_write(passage->conn, bytes_of(piece, (size_t)size));
	return size > 0 || (size < 0 && (errno == EAGAIN || errno == EINTR));
}

static void on_poll(uv_poll_t *poll, int status, int events);

/* An answer is taken while its visitor reads it. */
static void look_again(struct passage *passage)
{
	int events = (conn_is_crowded(passage->conn) ? 0 : UV_READABLE) |
		     (passage->is_full ? UV_WRITABLE : 0) | (passage->is_ended ? 0 : UV_DISCONNECT);

	(void)uv_poll_start(&passage->poll, events, on_poll); /* fails for one that is closing */
}

static void on_poll(uv_poll_t *poll, int status, int events)
{
	struct passage *passage = poll->data;

	if ((status < 0 || (events & UV_READABLE)) && !take_answer(passage)) {
		conn_close_after_flush(passage->conn);
		end_passage(passage);
		return;
	}
	if (status < 0 || (events & UV_DISCONNECT)) {
		passage->is_ended = true;
		conn_stop_keeping(passage->conn);
	}
	if (events & UV_WRITABLE) {
		passage->is_full = false;
		conn_resume(passage->conn);
	}
	look_again(passage);
}

/* ---- visitors ---- */

static size_t on_bytes(struct conn *conn, struct bytes bytes, void *data)
{
	struct passage *passage = data;
	ssize_t size =
		send(passage->fd, bytes.data, bytes_size(bytes), MSG_DONTWAIT | MSG_NOSIGNAL);

	if (size >= 0)
		return (size_t)size;
	if (errno != EAGAIN && errno != EINTR)
		return bytes_size(bytes); /* the other end is closed, and on_poll hears of it */
	passage->is_full = true;
	conn_pause(conn);
	look_again(passage);
	return 0;
}

static void on_drained(struct conn *conn, void *data)
{
	look_again(data);
}

static void report(const struct http_front *front, const struct conn *conn, enum limit limit,
		   uint64_t max)
{
	const struct limit_hit hit = {
		.limit = limit, .max = max, .address = bytes_of_text(conn_peer(conn))};

	metrics_report_limit(front->metrics, &hit);
}

static void on_closed(struct conn *conn, int error, void *data)
{
	struct passage *passage = data;

	if (error == -EMFILE)
		report(passage->front, conn, LIMIT_HTTP_CONNECTIONS,
		       passage->front->pool.count_max);
	log_closed("http", conn_peer(conn), conn_end_reason(conn, error));
	end_passage(passage);
}

static void on_refused(struct conn *conn, int error, void *data)
{
	const struct http_front *front = data;

	if (error == -EMFILE)
		report(front, conn, LIMIT_HTTP_CONNECTIONS, front->pool.count_max);
	else if (error == -EBUSY)
		report(front, conn, LIMIT_HANDSHAKES, CONN_HANDSHAKES_MAX);
	else if (error == -ETIMEDOUT)
		report(front, conn, LIMIT_HANDSHAKE_TIME, CONN_HANDSHAKE_TIMEOUT_MS);
	log_closed("http", conn_peer(conn), conn_end_reason(conn, error));
}

static const struct conn_callbacks callbacks = {.on_bytes = on_bytes,
						.on_drained = on_drained,
						.on_refused = on_refused,
						.on_closed = on_closed};

static int64_t count_arriving(const struct http_front *front)
{
	return front->sent_count - atomic_load(front->taken_count);
}

/*
 * libmicrohttpd must never get a connection beyond its limit. Versions 0.9.74 to 0.9.77 then leave
 * a mutex locked, which blocks their own thread and the server's loop forever.
 */
static bool is_full(const struct http_front *front)
{
	/* This is read first, so a connection that arrives meanwhile is not missed. */
	int64_t arriving_count = count_arriving(front);
	const union MHD_DaemonInfo *there =
		MHD_get_daemon_info(front->daemon, MHD_DAEMON_INFO_CURRENT_CONNECTIONS);

	return there->num_connections + arriving_count >= front->connections_max;
}

/* libmicrohttpd makes room for each connection that arrives, which takes a moment. */
static bool is_crowded(const struct http_front *front)
{
	return count_arriving(front) >= front->connections_max / ARRIVALS_SHARE || is_full(front);
}

/* Returns false if there is still no place. Later connections wait in the kernel's queue. */
static bool wait_for_place(const struct http_front *front)
{
	msec_t until_ms = msec_monotonic() + ARRIVAL_MS_MAX;

	while (msec_monotonic() < until_ms) {
		if (!is_crowded(front))
			return true;
		(void)usleep(1000); /* or less */
	}
	return !is_full(front);
}

static bool hand_over(struct http_front *front, const struct conn *conn, int fd)
{
	struct sockaddr_storage address;
	socklen_t size;

	if (!wait_for_place(front) ||
	    address_parse(conn_peer_host(conn), conn_peer_port(conn), &address) < 0) {
		(void)close(fd);
		return false;
	}
	size = address.ss_family == AF_INET ? sizeof(struct sockaddr_in)
					    : sizeof(struct sockaddr_in6);
	/* libmicrohttpd closes a socket that it refuses. */
	if (MHD_add_connection(front->daemon, fd, (const struct sockaddr *)&address, size) !=
	    MHD_YES)
		return false;
	front->sent_count++;
	return true;
}

static void on_accept(struct listener *listener, struct conn *conn, void *data)
{
	struct http_front *front = data;
	struct passage *passage;
	int ends[2];

	atomic_fetch_add(&front->insecure_count, !conn_has_tls(conn));
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, ends) < 0) {
		log_closed("http", conn_peer(conn), strerror(errno));
		conn_close(conn);
		return;
	}
	if (!hand_over(front, conn, ends[1])) {
		(void)close(ends[0]);
		report(front, conn, LIMIT_HTTP_CONNECTIONS, front->connections_max);
		log_closed("http", conn_peer(conn), "there are too many connections");
		conn_close(conn);
		return;
	}
	passage = mem_zalloc(sizeof(*passage));
	passage->conn = conn;
	passage->front = front;
	passage->fd = ends[0];
	passage->poll.data = passage;
	list_append(&front->passages, &passage->link);
	(void)uv_poll_init(&front->loop.uv, &passage->poll, ends[0]); /* it is a socket */
	conn_set_data(conn, passage);
	/* http_lines.c limits these connections, since only it knows which ones are held. */
	conn_keep(conn);
	look_again(passage);
}

/* ---- life ---- */

static void on_end(uv_async_t *end)
{
	struct http_front *front = end->data;

	list_for_each_safe (&front->passages, at) {
		struct passage *passage = list_item(at, struct passage, link);

		conn_close(passage->conn);
		end_passage(passage);
	}
	listener_close(front->listener);
	uv_close((uv_handle_t *)end, NULL);
	loop_stop(&front->loop);
}

static void *run(void *data)
{
	struct http_front *front = data;

	http_be_nice();
	loop_run(&front->loop);
	return NULL;
}

static int start_to_listen(struct http_front *front, const struct http_options *options)
{
	const struct conn_options of_conns = {
		.frame_size_max = LOOP_READ_BUFFER_SIZE,
		.output_size_max = OUTPUT_SIZE_MAX,
		.callbacks = &callbacks,
		.tls = front->tls,
		.pool = &front->pool,
		.takes_plain = options->takes_plain,
	};

	return listener_open(&front->loop, options->host, (uint16_t)options->port, SOMAXCONN,
			     &of_conns, on_accept, front, &front->listener);
}

int http_front_open(const struct http_options *options, struct http_front **ret_front,
		    struct error *ret_error)
{
	struct http_front *front = mem_zalloc(sizeof(*front));
	int error = loop_init(&front->loop);

	if (error < 0) {
		free(front);
		return error_set(ret_error, error, "no event loop: %s", strerror(-error));
	}
	list_init(&front->passages);
	front->metrics = options->metrics;
	front->connections_max = http_connections_max(options);
	conn_pool_init(&front->pool, 2 * (size_t)front->connections_max);
	front->end.data = front;
	(void)uv_async_init(&front->loop.uv, &front->end, on_end); /* the loop has its descriptor */
	error = options->open_tls(&front->loop, options->tls_data, &front->tls, ret_error);
	if (error == 0) {
		error = start_to_listen(front, options);
		if (error < 0)
			http_cannot_listen(options, error, ret_error);
	}
	if (error < 0)
		http_front_close(front);
	else
		*ret_front = front;
	return error;
}

int http_front_port(const struct http_front *front)
{
	return listener_port(front->listener);
}

uint64_t http_front_insecure_count(const struct http_front *front)
{
	return atomic_load(&front->insecure_count);
}

int http_front_start(struct http_front *front, struct MHD_Daemon *daemon,
		     const _Atomic int64_t *taken_count)
{
	int error;

	front->daemon = daemon;
	front->taken_count = taken_count;
	error = pthread_create(&front->thread, NULL, run, front);
	front->is_running = error == 0;
	return -error;
}

void http_front_close(struct http_front *front)
{
	if (!front)
		return;
	if (front->is_running) {
		(void)uv_async_send(&front->end); /* always 0 */
		(void)pthread_join(front->thread, NULL);
	} else {
		on_end(&front->end);
	}
	(void)loop_release(&front->loop); /* what is left are orphans */
	tls_context_free(front->tls);
	free(front);
}
