/*
 * TLS on a connection. What comes is decrypted to the connection's input at once, for it lies in
 * the loop's buffer; what goes out is encrypted when it is offered to the kernel.
 */
#include <errno.h>

#include "src/base/assert.h"
#include "src/io/conn_impl.h"

enum {
	/* What TLS adds to the output: 29 bytes or less to a record, and a handshake. */
	RECORD_SHARE = 256,
	HANDSHAKE_SIZE_MAX = 256 << 10,
};

/* ---- the handshake ---- */

static void begin(struct conn *conn, enum tls_side side)
{
	const struct tls_peer peer = {.host = conn->host, .address = conn->peer_host};
	size_t size_max = conn->options.output_size_max;

	size_max += size_max / RECORD_SHARE + HANDSHAKE_SIZE_MAX;
	conn->tls = tls_new(conn->options.tls, side, &peer, size_max);
	/* The queue changes places with the output of TLS. */
	ASSERT(conn->writing.size == 0);
	buf_release(&conn->writing);
	buf_init(&conn->writing, size_max);
	conn->options.output_size_max = size_max;
}

/* The peer learns why, if the kernel takes that now. */
static void fail(struct conn *conn, int error)
{
	const struct buf *output = tls_output(conn->tls);
	uv_buf_t all = uv_buf_init((char *)output->data, (unsigned)output->size);

	if (output->size > 0 && conn->writing.size == 0)
		(void)uv_try_write((uv_stream_t *)&conn->tcp, &all, 1);
	conn_fail(conn, error);
}

/* Decrypts all that was received into the input. Returns 0, or the error of tls_read. */
static int fill_input(struct conn *conn)
{
	int got;

	do {
		size_t size = conn->input.size;
		void *at = buf_extend(&conn->input, TLS_RECORD_SIZE_MAX);

		ASSERT(at);
		got = tls_read(conn->tls, at, TLS_RECORD_SIZE_MAX);
		buf_truncate(&conn->input, size + (got > 0 ? (size_t)got : 0));
	} while (got > 0);
	return got;
}

/* What came with the handshake is in the loop's buffer, so it is saved; nothing more is read. */
static void wait_for_names(struct conn *conn)
{
	int error = fill_input(conn);

	conn_stop_reading(conn);
	if (error < 0 && error != -ECONNRESET)
		fail(conn, error);
	else
		conn_check_names(conn, tls_unproven_names(conn->tls));
}

static void go_on(struct conn *conn)
{
	int result = tls_handshake(conn->tls);

	loop_flush_add(conn->loop, &conn->flush);
	if (result > 0)
		conn_ready(conn);
	else if (tls_unproven_names(conn->tls)->count > 0)
		wait_for_names(conn);
	else if (result < 0)
		fail(conn, result);
}

void conn_secure(struct conn *conn)
{
	conn->state = CONN_SECURING;
	if (conn->listener && !listener_admit(conn))
		return;
	conn_start_reading(conn);
	if (conn->listener)
		return; /* its first byte tells what it is */
	begin(conn, TLS_CLIENT);
	go_on(conn);
}

/* ---- bytes ---- */

static void take_plain(struct conn *conn, const uint8_t *data, size_t size)
{
	if (!conn->options.takes_plain) {
		conn_fail(conn, -EPROTONOSUPPORT);
		return;
	}
	conn_ready(conn);
	if (conn->state == CONN_OPEN)
		conn_take(conn, data, size);
}

static void decrypt(struct conn *conn)
{
	int got = fill_input(conn);

	conn_deliver_input(conn);
	/* New keys, say, are answered. */
	if (conn->state == CONN_OPEN && tls_output(conn->tls)->size > 0)
		loop_flush_add(conn->loop, &conn->flush);
	/* What the owner does not want yet comes before the end: conn_go_on_reading. */
	if (got < 0 && conn->state == CONN_OPEN &&
	    !(got == -ECONNRESET && (conn->paused || conn->is_deferred)))
		fail(conn, got);
}

void conn_admit_secured(struct conn *conn)
{
	tls_accept_host(conn->tls);
	conn_ready(conn);
	if (conn->state == CONN_OPEN)
		decrypt(conn);
}

void conn_take_secured(struct conn *conn, const uint8_t *data, size_t size)
{
	if (conn->listener)
		listener_note_progress(conn);
	if (!conn->tls && data[0] != TLS_FIRST_BYTE) {
		take_plain(conn, data, size);
		return;
	}
	if (!conn->tls && conn->options.callbacks->allows_handshake &&
	    !conn->options.callbacks->allows_handshake(conn, conn->data)) {
		conn_fail(conn, -EUSERS);
		return;
	}
	if (!conn->tls)
		begin(conn, TLS_SERVER);
	tls_receive(conn->tls, bytes_of(data, size));
	if (conn->state == CONN_SECURING)
		go_on(conn);
	if (conn->state == CONN_OPEN)
		decrypt(conn);
}

int conn_seal(struct conn *conn)
{
	int error = 0;

	if (conn->state == CONN_SECURING)
		return 0;
	error = tls_write(conn->tls, buf_bytes(&conn->output));
	conn_empty_buffer(conn, &conn->output);
	if (error == 0 && conn->state == CONN_LINGERING && conn->backlog_size == 0)
		tls_end(conn->tls);
	return error;
}

/* ---- what it is ---- */

const char *conn_insecure(const struct conn *conn)
{
	return conn->tls && *tls_error(conn->tls) ? tls_error(conn->tls) : NULL;
}

const char *conn_refusal(const struct conn *conn, int error)
{
	if (conn_insecure(conn))
		return conn_insecure(conn);
	switch (error) {
	case -ETIMEDOUT:
		return "its TLS handshake timed out";
	case -EBUSY:
		return "too many other TLS handshakes are in progress";
	case -EPROTONOSUPPORT:
		return "it does not use TLS, which this port requires";
	default:
		return NULL;
	}
}

bool conn_peer_is_for_host(const struct conn *conn, const char *host)
{
	return conn->tls && tls_is_for_host(conn->tls, host);
}

const char *conn_peer_subject(const struct conn *conn)
{
	return conn->tls ? tls_subject(conn->tls) : NULL;
}

bool conn_has_tls(const struct conn *conn)
{
	return conn->tls;
}
