#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/io/conn_impl.h"
#include "src/io/resolver.h"

enum { RETRY_MS = 2, ACCEPTS_PER_TURN = 256 };

struct listener {
	struct loop *loop;
	uv_tcp_t tcp;
	uv_timer_t retry; /* It runs while a connection waits for the pool or a later turn. */
	int closed_count; /* So many of these two handles are closed. */
	struct conn_options options;
	listener_on_accept *on_accept;
	void *data;
	struct list securing; /* connections with a handshake; who is silent for longest first */
	size_t securing_count;
	uint64_t turn;         /* The last connection came in this turn of the loop, */
	size_t incoming_count; /* and so many came in it. */
};

/* ---- handshakes ---- */

static void on_handshake_timeout(uv_timer_t *timer)
{
	conn_fail(timer->data, -ETIMEDOUT);
}

/* False: there are too many, and all of them go on. */
static bool make_room(struct listener *listener)
{
	struct conn *silent;

	if (listener->securing_count < CONN_HANDSHAKES_MAX)
		return true;
	silent = list_item(list_first(&listener->securing), struct conn, securing);
	if (loop_now_ms(listener->loop) - silent->heard_ms < CONN_HANDSHAKE_SILENCE_MS)
		return false;
	conn_fail(silent, -ETIMEDOUT);
	return true;
}

void listener_note_progress(struct conn *conn)
{
	list_remove(&conn->securing);
	list_append(&conn->listener->securing, &conn->securing);
	conn->heard_ms = loop_now_ms(conn->loop);
}

void listener_forget(struct conn *conn)
{
	if (list_is_linked(&conn->securing)) {
		list_remove(&conn->securing);
		conn->listener->securing_count--;
	}
	conn->listener = NULL;
}

bool listener_admit(struct conn *conn)
{
	if (!make_room(conn->listener)) {
		conn_fail(conn, -EBUSY);
		return false;
	}
	conn->listener->securing_count++;
	listener_note_progress(conn);
	conn_start_timer(conn, CONN_HANDSHAKE_TIMEOUT_MS, on_handshake_timeout);
	return true;
}

/* ---- accepting ---- */

void listener_hand_out(struct listener *listener, struct conn *conn)
{
	listener->on_accept(listener, conn, listener->data);
}

static bool make_room_in_pool(struct listener *listener)
{
	if (listener->securing_count < CONN_HANDSHAKES_MAX)
		return conn_pool_make_room(listener->options.pool, listener->data);
	list_for_each (&listener->securing, at) {
		struct conn *conn = list_item(at, struct conn, securing);

		if (conn_is_dispensable(conn)) {
			conn_fail(conn, -EBUSY);
			return true;
		}
	}
	return false;
}

static void on_retry(uv_timer_t *timer);

/* libuv holds one accepted socket, and accepts no other until uv_accept has taken it. */
static void accept_or_wait(struct listener *listener)
{
	uv_stream_t *stream = (uv_stream_t *)&listener->tcp;
	struct conn *conn;
	int err;

	if (listener->options.pool && !make_room_in_pool(listener)) {
		(void)uv_timer_start(&listener->retry, on_retry, RETRY_MS, 0); /* always 0 */
		return;
	}
	/* The owner may have closed the listener when it learned of an ended connection. */
	if (uv_is_closing((uv_handle_t *)stream))
		return;
	conn = conn_new(listener->loop, CONN_SECURING, &listener->options, listener->data);
	conn_init_tcp(conn);
	err = uv_accept(stream, (uv_stream_t *)&conn->tcp);
	ASSERT(!err); /* libuv: succeeds when called once for each on_incoming */
	conn->expects_word = listener->options.callbacks->on_word;
	conn->listener = listener;
	conn_join_pool(conn);
	conn_open(conn);
}

static void on_retry(uv_timer_t *timer)
{
	accept_or_wait(timer->data);
}

/* Before 1.45, libuv accepts until the queue is empty, which a flood can prevent for seconds. */
static void on_incoming(uv_stream_t *stream, int status)
{
	struct listener *listener = stream->data;

	/* After an error the peer has gone again, or there is no descriptor: libuv tries later. */
	if (status != 0)
		return;
	if (listener->turn != listener->loop->turn_count)
		listener->incoming_count = 0;
	listener->turn = listener->loop->turn_count;
	if (++listener->incoming_count > ACCEPTS_PER_TURN)
		(void)uv_timer_start(&listener->retry, on_retry, 0, 0); /* always 0 */
	else
		accept_or_wait(listener);
}

static bool is_any(const char *host)
{
	return !host || !strcmp(host, "0.0.0.0") || !strcmp(host, "::");
}

/* The first address of a name, here and now. */
static int resolve_now(struct loop *loop, const char *host, uint16_t port,
		       struct sockaddr_storage *ret_address)
{
	union address address;
	int err;

	if (!address_parse(host, port, ret_address))
		return 0;
	err = resolver_first_address(loop, host, &address);
	if (err)
		return err;
	address_set_port(&address, port);
	memcpy(ret_address, &address, sizeof(address));
	return 0;
}

static struct listener *listener_new(const struct listener *form)
{
	struct listener *listener = mem_dup(form, sizeof(*form));
	int err = uv_tcp_init(&form->loop->uv, &listener->tcp);

	ASSERT(!err);
	(void)uv_timer_init(&form->loop->uv, &listener->retry); /* always 0 */
	listener->tcp.data = listener->retry.data = listener;
	list_init(&listener->securing);
	return listener;
}

/* err is the result of binding it. On failure the listener is closed. */
static int begin_listening(struct listener *listener, int err, int backlog,
			   struct listener **ret_listener)
{
	if (!err)
		err = uv_listen((uv_stream_t *)&listener->tcp, backlog, on_incoming);
	if (err)
		listener_close(listener);
	else
		*ret_listener = listener;
	return err;
}

/* libuv sets SO_REUSEADDR by itself; an address in use is told by listen, not by bind. */
static int open_at(const struct sockaddr_storage *address, int backlog, const struct listener *form,
		   struct listener **ret_listener)
{
	struct listener *listener = listener_new(form);
	int err = uv_tcp_bind(&listener->tcp, (const struct sockaddr *)address, 0);

	return begin_listening(listener, err, backlog, ret_listener);
}

int listener_adopt(struct loop *loop, int fd, int backlog, const struct conn_options *options,
		   listener_on_accept *on_accept, void *data, struct listener **ret_listener)
{
	const struct listener form = {
		.loop = loop, .options = *options, .on_accept = on_accept, .data = data};
	struct listener *listener = listener_new(&form);

	return begin_listening(listener, uv_tcp_open(&listener->tcp, fd), backlog, ret_listener);
}

int listener_open(struct loop *loop, const char *host, uint16_t port, int backlog,
		  const struct conn_options *options, listener_on_accept *on_accept, void *data,
		  struct listener **ret_listener)
{
	const struct listener form = {
		.loop = loop, .options = *options, .on_accept = on_accept, .data = data};
	struct sockaddr_storage address;
	int err = resolve_now(loop, is_any(host) ? "::" : host, port, &address);

	if (err)
		return err;
	err = open_at(&address, backlog, &form, ret_listener);
	/* A kernel without IPv6, or with all of it turned off. */
	if ((err == -EAFNOSUPPORT || err == -EADDRNOTAVAIL) && is_any(host)) {
		err = resolve_now(loop, "0.0.0.0", port, &address);
		ASSERT(!err);
		err = open_at(&address, backlog, &form, ret_listener);
	}
	return err;
}

static void on_handle_closed(uv_handle_t *handle)
{
	struct listener *listener = handle->data;

	if (++listener->closed_count == 2)
		free(listener);
}

void listener_close(struct listener *listener)
{
	struct list *first;

	if (!listener)
		return;
	while ((first = list_first(&listener->securing)))
		conn_close(list_item(first, struct conn, securing));
	uv_close((uv_handle_t *)&listener->retry, on_handle_closed);
	uv_close((uv_handle_t *)&listener->tcp, on_handle_closed);
}

static union address bound_address(const struct listener *listener)
{
	union address address;
	int size = sizeof(address);
	int err = uv_tcp_getsockname(&listener->tcp, &address.any, &size);

	ASSERT(!err);
	return address;
}

uint16_t listener_port(const struct listener *listener)
{
	union address address = bound_address(listener);

	return address_port(&address.any);
}

void listener_host(const struct listener *listener, char ret_host[CONN_ADDRESS_SIZE])
{
	union address address = bound_address(listener);

	address_host(&address.any, ret_host);
}

char *listener_describe(const struct listener *listener)
{
	union address address = bound_address(listener);
	char host[ADDRESS_TEXT_SIZE];

	if (address.any.sa_family == AF_INET6)
		ASSERT(uv_ip6_name(&address.v6, host, sizeof(host)) == 0);
	else
		ASSERT(uv_ip4_name(&address.v4, host, sizeof(host)) == 0);
	if (is_any(host))
		return mem_printf("port %u of all addresses", listener_port(listener));
	return mem_printf(strchr(host, ':') ? "[%s]:%u" : "%s:%u", host, listener_port(listener));
}

size_t listener_handshake_count(const struct listener *listener)
{
	return listener ? listener->securing_count : 0;
}
