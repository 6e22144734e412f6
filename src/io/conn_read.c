/*
 * What comes in: bytes are read into the buffer that all connections of the
 * loop share, or, behind the beginning of a frame, to where that lies; whole
 * frames are handed out in place.
 */
#include "src/io/conn_impl.h"

#include <errno.h>

#include "src/base/assert.h"
#include "src/base/endian.h"

/* Closing so many sockets takes a few milliseconds. */
enum { ENDS_PER_TURN = 256 };
/* So many bytes are a few thousand watch events. */
enum { RATION_SIZE = 2 * LOOP_READ_BUFFER_SIZE };
/* A turn begins steps of TLS handshakes only for so long. One can take several milliseconds. */
enum { HANDSHAKES_NS = 10 * 1000 * 1000 };

void conn_stop_reading(struct conn *conn)
{
	if (conn->reading)
		(void)uv_read_stop((uv_stream_t *)&conn->tcp); /* always 0 */
	conn->reading = false;
}

static bool may_deliver(const struct conn *conn)
{
	return conn->state == CONN_OPEN && !conn->paused && !conn->is_deferred && !conn->error;
}

static void deliver_word(struct conn *conn, const uint8_t *data, size_t size)
{
	if (size < CONN_LENGTH_SIZE)
		return;
	conn->expects_word = false;
	conn->deaf = conn->options.callbacks->on_word(
		conn, (const char *)data,
		bytes_of(data + CONN_LENGTH_SIZE, size - CONN_LENGTH_SIZE), conn->data);
}

static void take_oversized(struct conn *conn, const uint8_t *data, size_t size)
{
	struct bytes head = bytes_of(data + CONN_LENGTH_SIZE, size - CONN_LENGTH_SIZE);

	if (conn->options.callbacks->on_oversized)
		conn->options.callbacks->on_oversized(conn, endian_get_u32(data), head, conn->data);
	if (endian_get_u32(data) > conn->options.frame_size_max)
		conn_fail_later(conn, -EMSGSIZE);
}

static size_t deliver_frames(struct conn *conn, const uint8_t *data, size_t size)
{
	size_t at = 0;

	while (may_deliver(conn) && size - at >= CONN_LENGTH_SIZE) {
		uint32_t length = endian_get_u32(data + at);
		size_t left = size - at - CONN_LENGTH_SIZE;

		/* A negative length is a large one here. */
		if (length > conn->options.frame_size_max) {
			take_oversized(conn, data + at, size - at);
			continue;
		}
		if (!conn->has_had_frame && conn->options.callbacks->uncounted_size &&
		    left >= length)
			length += (uint32_t)conn->options.callbacks->uncounted_size(
				bytes_of(data + at + CONN_LENGTH_SIZE, length), conn->data);
		if (left < length)
			break;
		conn->is_deferred = conn->options.callbacks->allows_frame &&
				    !conn->options.callbacks->allows_frame(
					    conn, bytes_of(data + at, size - at), conn->data);
		if (conn->is_deferred)
			break;
		conn->has_had_frame = true;
		at += CONN_LENGTH_SIZE + length;
		conn->unread = bytes_of(data + at, size - at);
		conn->options.callbacks->on_frame(conn, bytes_of(data + at - length, length),
						  conn->data);
	}
	return at;
}

struct bytes conn_unread(const struct conn *conn)
{
	return conn->unread;
}

static size_t deliver_bytes(struct conn *conn, const uint8_t *data, size_t size)
{
	size_t at = 0;

	while (may_deliver(conn) && at < size) {
		size_t used = conn->options.callbacks->on_bytes(
			conn, bytes_of(data + at, size - at), conn->data);

		ASSERT(used <= size - at);
		at += used;
		if (used == 0)
			break;
	}
	if (may_deliver(conn) && size - at > conn->options.frame_size_max + CONN_LENGTH_SIZE)
		conn_fail_later(conn, -EMSGSIZE);
	return at;
}

/* Hand out what is whole; how many bytes of data that was. */
static size_t deliver(struct conn *conn, const uint8_t *data, size_t size)
{
	/* TLS gives what its owner does not want yet. */
	if (!may_deliver(conn))
		return 0;
	if (conn->expects_word)
		deliver_word(conn, data, size);
	if (conn->expects_word)
		return 0;
	if (conn->deaf)
		return size;
	if (conn->options.callbacks->on_frame)
		return deliver_frames(conn, data, size);
	return deliver_bytes(conn, data, size);
}

void conn_deliver_input(struct conn *conn)
{
	size_t used;

	conn->is_delivering = true;
	used = deliver(conn, conn->input.data, conn->input.size);
	conn->is_delivering = false;
	buf_consume(&conn->input, used);
	/* Thousands of idle connections keep no memory for reading. */
	if (conn->input.size == 0)
		buf_release(&conn->input);
}

/* How much the frame at the front of input still lacks, or a good guess. */
static size_t input_missing(const struct conn *conn)
{
	size_t whole;

	if (!conn->options.callbacks->on_frame || conn->input.size < CONN_LENGTH_SIZE)
		return LOOP_READ_BUFFER_SIZE;
	whole = CONN_LENGTH_SIZE + (size_t)endian_get_u32(conn->input.data);
	return whole > conn->input.size ? whole - conn->input.size : LOOP_READ_BUFFER_SIZE;
}

/*
 * Stopping and starting to read costs system calls, and most peers wait for their reply. So a
 * deferred connection stops reading only when more arrives.
 */
static bool has_deferred_input(const struct conn *conn)
{
	return conn->is_deferred && conn->state == CONN_OPEN;
}

/* Only clients that share the turn wait. The kernel reports their bytes again in the next one. */
static bool postpone_handshake(struct conn *conn)
{
	struct loop_handshakes *handshakes = &conn->loop->handshakes;

	if (conn->state != CONN_SECURING || !conn->options.callbacks->allows_frame)
		return false;
	if (handshakes->end_ns == 0)
		handshakes->end_ns = uv_hrtime() + HANDSHAKES_NS;
	else
		handshakes->are_postponed = uv_hrtime() >= handshakes->end_ns;
	return handshakes->are_postponed;
}

/* The rest of a frame is read straight to where its beginning lies. */
static void on_alloc(uv_handle_t *handle, size_t suggested_size, uv_buf_t *ret_buf)
{
	struct conn *conn = handle->data;
	size_t size = conn->input.size;
	size_t want;
	void *at;

	if (has_deferred_input(conn) || postpone_handshake(conn) ||
	    (conn->options.is_rationed && conn->loop->rationed_size >= RATION_SIZE)) {
		*ret_buf = uv_buf_init(NULL, 0); /* on_read gets UV_ENOBUFS. */
		return;
	}
	if (size == 0 || conn->state != CONN_OPEN || conn->tls) {
		*ret_buf = uv_buf_init(conn->loop->read_buffer, LOOP_READ_BUFFER_SIZE);
		return;
	}
	want = input_missing(conn);
	if (want > conn->input.size_max - size)
		want = conn->input.size_max - size;
	at = buf_extend(&conn->input, want);
	ASSERT(at && want > 0);
	buf_truncate(&conn->input, size);
	*ret_buf = uv_buf_init(at, (unsigned)want);
}

void conn_take(struct conn *conn, const uint8_t *data, size_t size)
{
	size_t used;

	if (conn->input.size > 0) {
		ASSERT(data == conn->input.data + conn->input.size);
		(void)buf_extend(&conn->input, size); /* on_alloc has made the room */
		conn_deliver_input(conn);
		return;
	}
	used = deliver(conn, data, size);
	if (conn->state == CONN_OPEN && !conn->error)
		buf_append(&conn->input, data + used, size - used);
}

static void on_end_due(uv_timer_t *timer);

/* When thousands of peers leave at once, their connections end over several turns. */
static void end_in_turn(struct conn *conn, int error)
{
	unsigned turns = conn->loop->end_count++ / ENDS_PER_TURN;

	if (turns == 0 || conn->state != CONN_OPEN) {
		conn_fail(conn, error);
		return;
	}
	if (!conn->error)
		conn->error = error;
	conn_stop_reading(conn);
	conn_start_timer(conn, turns, on_end_due);
}

static void on_end_due(uv_timer_t *timer)
{
	struct conn *conn = timer->data;

	end_in_turn(conn, conn->error);
}

static void on_read(uv_stream_t *stream, ssize_t size, const uv_buf_t *buf)
{
	struct conn *conn = stream->data;

	if (has_deferred_input(conn)) {
		conn_stop_reading(conn);
		return;
	}
	if (size == UV_ENOBUFS && buf->len == 0)
		return;
	/* A peer that has only shut down its own side still waits for the output. */
	if (size == UV_EOF && conn->state == CONN_LINGERING && conn_output_size(conn) > 0) {
		conn->has_peer_ended = true;
		conn_stop_reading(conn);
		return;
	}
	if (size < 0) {
		end_in_turn(conn, size == UV_EOF ? -ECONNRESET : (int)size);
		return;
	}
	if (conn->options.is_rationed)
		conn->loop->rationed_size += (size_t)size;
	/* A lingering peer's bytes are taken from the kernel so that close sends no reset. */
	if (conn->error || conn->state == CONN_LINGERING)
		return;
	if (size > 0 && (conn->state == CONN_SECURING || conn->tls))
		conn_take_secured(conn, (const uint8_t *)buf->base, (size_t)size);
	else if (size > 0)
		conn_take(conn, (const uint8_t *)buf->base, (size_t)size);
	conn->active_ms = loop_now_ms(conn->loop);
	conn_charge(conn);
	if (conn->state == CONN_OPEN && conn->input.size > 0 &&
	    conn->options.callbacks->on_input_kept)
		conn->options.callbacks->on_input_kept(conn, conn->data);
}

void conn_start_reading(struct conn *conn)
{
	int err;

	if (conn->reading || conn->error)
		return;
	err = uv_read_start((uv_stream_t *)&conn->tcp, on_alloc, on_read);
	if (err)
		conn_fail_later(conn, err);
	else
		conn->reading = true;
}

void conn_pause(struct conn *conn)
{
	conn->paused = true;
	if (conn->state == CONN_OPEN)
		conn_stop_reading(conn);
}

/* What was read already comes first, out of the flush; then the socket is read again. */
void conn_resume(struct conn *conn)
{
	if (!conn->paused)
		return;
	conn->paused = false;
	if (conn->state == CONN_OPEN)
		loop_flush_add(conn->loop, &conn->flush);
}

bool conn_is_paused(const struct conn *conn)
{
	return conn->paused;
}

static void deliver_and_read(struct conn *conn)
{
	if (!may_deliver(conn))
		return;
	if (conn->input.size > 0) {
		conn_deliver_input(conn);
		loop_again(conn->loop); /* hooks have run for this turn, and there is work anew */
	}
	if (!may_deliver(conn))
		return;
	if (conn->tls && tls_has_ended(conn->tls))
		conn_fail_later(conn, -ECONNRESET);
	else
		conn_start_reading(conn);
}

void conn_go_on_reading(struct conn *conn)
{
	if (!conn->reading)
		deliver_and_read(conn);
}

void conn_offer_input(struct conn *conn)
{
	conn->is_deferred = false;
	conn->active_ms = loop_now_ms(conn->loop);
	deliver_and_read(conn);
	conn_charge(conn);
}
