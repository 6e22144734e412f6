/*
 * Outgoing connections: find the host's addresses, and try them one after the other on the same
 * uv handle, all within one timeout.
 *
 *	conn_connect -> begin_round -> try_next -> on_connect -> conn_open
 *	                     ^            ^            | failed, or silent
 *	                     +------------+- on_retry -+ (the handle is closed in between)
 *
 * Every connection starts a look-up, so a changed address is used at once. If the name has known
 * addresses, the connection waits only briefly for the answer, and then goes on with those.
 *
 * An address that stays silent is given up after a few seconds, and is tried again in the next
 * round. So it hides neither the host's other addresses, nor, through the growing pauses between
 * the kernel's SYNs, a network that has come back.
 */
#include <errno.h>
#include <stdlib.h>

#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/io/conn_impl.h"
#include "src/io/resolver.h"

enum {
	/* A look-up that has taken this long is not waited for if there are known addresses. */
	LOOKUP_PATIENCE_MS = 200,
	/* For one address. The minimum leaves time for a second SYN. */
	TRY_MS_MIN = 1500,
	TRY_MS_MAX = 3000,
};

struct dialing {
	bool is_name;
	struct resolver_watch watch;
	uint16_t port;
	msec_t timeout_ms;
	msec_t deadline_ms;

	/* The current round. */
	struct address_list addresses;
	size_t tried_count;
	bool is_repeated; /* another round follows it */
	int error;        /* why the last address failed */
};

static void try_next(struct conn *conn);
static void on_timer(uv_timer_t *timer);

static void wake_at(struct conn *conn, msec_t at_ms)
{
	msec_t now_ms = loop_now_ms(conn->loop);

	if (at_ms > conn->dialing->deadline_ms)
		at_ms = conn->dialing->deadline_ms;
	conn_start_timer(conn, at_ms > now_ms ? (uint64_t)(at_ms - now_ms) : 0, on_timer);
}

/* ---- addresses ---- */

static void begin_round(struct conn *conn)
{
	struct dialing *dialing = conn->dialing;

	if (dialing->is_name)
		dialing->addresses = resolver_result(&dialing->watch)->addresses;
	dialing->tried_count = 0;
	dialing->is_repeated = false;
	dialing->error = -EHOSTUNREACH;
	if (dialing->addresses.count > 0)
		conn->unresolved = NULL;
	conn->state = CONN_CONNECTING;
}

static void on_retry(uv_handle_t *handle)
{
	struct conn *conn = handle->data;

	if (conn->state == CONN_CONNECTING) {
		conn_init_tcp(conn);
		try_next(conn);
	}
	conn_drop_use(conn);
}

static void end_try(struct conn *conn)
{
	if (!uv_is_closing((uv_handle_t *)&conn->tcp))
		uv_close((uv_handle_t *)&conn->tcp, on_retry);
}

static void on_handshake_timeout(uv_timer_t *timer)
{
	conn_fail(timer->data, -ETIMEDOUT);
}

static void on_connect(uv_connect_t *connection, int status)
{
	struct conn *conn = connection->data;
	msec_t left_ms;

	if (uv_is_closing((uv_handle_t *)&conn->tcp))
		return;
	if (status) {
		conn->dialing->error = status;
		end_try(conn);
		return;
	}
	left_ms = conn->dialing->deadline_ms - loop_now_ms(conn->loop);
	conn_start_timer(conn, left_ms > 0 ? (uint64_t)left_ms : 0, on_handshake_timeout);
	conn_cancel_connecting(conn);
	conn_open(conn);
}

static msec_t try_ms(const struct dialing *dialing)
{
	msec_t share_ms = dialing->timeout_ms / (msec_t)dialing->addresses.count;

	if (share_ms < TRY_MS_MIN)
		return TRY_MS_MIN;
	return share_ms < TRY_MS_MAX ? share_ms : TRY_MS_MAX;
}

static void try_next(struct conn *conn)
{
	struct dialing *dialing = conn->dialing;
	union address address;
	int error;

	if (dialing->tried_count == dialing->addresses.count && dialing->is_repeated)
		begin_round(conn);
	if (dialing->tried_count == dialing->addresses.count) {
		/* The flush reports it, because the caller may be conn_connect. */
		conn_fail_later(conn, dialing->error);
		return;
	}
	address = dialing->addresses.items[dialing->tried_count++];
	address_set_port(&address, dialing->port);
	wake_at(conn, loop_now_ms(conn->loop) + try_ms(dialing));
	conn->connection.data = conn;
	error = uv_tcp_connect(&conn->connection, &conn->tcp, &address.any, on_connect);
	if (error) {
		dialing->error = error;
		end_try(conn);
	}
}

static void begin_tries(struct conn *conn)
{
	begin_round(conn);
	try_next(conn);
}

static void on_timer(uv_timer_t *timer)
{
	struct conn *conn = timer->data;

	if (conn->error)
		return;
	if (loop_now_ms(conn->loop) >= conn->dialing->deadline_ms) {
		conn_fail(conn, -ETIMEDOUT);
	} else if (conn->state == CONN_RESOLVING) {
		begin_tries(conn);
	} else {
		conn->dialing->is_repeated = true;
		end_try(conn);
	}
}

/* ---- names ---- */

/* An answer came after the tries had begun: an address that the name has lost is given up. */
static void follow_answer(struct conn *conn, const struct resolution *resolution)
{
	const struct dialing *dialing = conn->dialing;

	if (dialing->tried_count > 0 &&
	    address_list_has(&resolution->addresses,
			     &dialing->addresses.items[dialing->tried_count - 1].any))
		return;
	begin_round(conn);
	end_try(conn);
}

static void on_answer(void *data)
{
	struct conn *conn = data;
	const struct resolution *resolution = resolver_result(&conn->dialing->watch);

	if (conn->state == CONN_RESOLVING) {
		conn->unresolved = resolution->error;
		begin_tries(conn);
	} else if (!conn->error && !resolution->error) {
		follow_answer(conn, resolution);
	}
}

static void resolve(struct conn *conn, const char *host)
{
	struct dialing *dialing = conn->dialing;
	const struct resolution *resolution;

	resolver_watch(conn->loop, &dialing->watch, host, on_answer, conn);
	resolution = resolver_result(&dialing->watch);
	if (resolution->addresses.count == 0)
		conn->unresolved = resolution->error;
	if (!resolution->is_pending)
		begin_tries(conn);
	else if (resolution->addresses.count > 0)
		wake_at(conn, resolution->asked_ms + LOOKUP_PATIENCE_MS);
}

const char *conn_unresolved(const struct conn *conn)
{
	return conn->unresolved;
}

/* ---- life ---- */

void conn_cancel_connecting(struct conn *conn)
{
	if (!conn->dialing)
		return;
	resolver_unwatch(&conn->dialing->watch);
	free(conn->dialing);
	conn->dialing = NULL;
}

struct conn *conn_connect(struct loop *loop, const char *host, uint16_t port, uint64_t timeout_ms,
			  const struct conn_options *options, void *data)
{
	struct conn *conn = conn_new(loop, CONN_RESOLVING, options, data);
	struct dialing *dialing = mem_zalloc(sizeof(*dialing));
	struct sockaddr_storage literal;

	dialing->is_name = address_parse(host, port, &literal) < 0;
	dialing->port = port;
	dialing->timeout_ms = (msec_t)timeout_ms;
	dialing->deadline_ms = loop_now_ms(loop) + dialing->timeout_ms;
	conn->dialing = dialing;
	if (options->tls)
		conn->host = mem_strdup(host);
	conn_init_tcp(conn);
	wake_at(conn, dialing->deadline_ms);
	if (dialing->is_name) {
		resolve(conn, host);
	} else {
		address_list_add(&dialing->addresses, (const struct sockaddr *)&literal);
		begin_tries(conn);
	}
	return conn;
}
