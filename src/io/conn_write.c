/*
 * What goes out: appends go to `output`, which is offered to the kernel once a
 * turn. What the kernel doesn't take becomes `writing`, which libuv writes when
 * there is room, and a new `output` collects what comes behind it.
 */
#include "src/io/conn_impl.h"

#include <errno.h>

#include "src/base/assert.h"
#include "src/base/endian.h"

enum {
	/* A buffer that a burst made larger than this is given back when it is empty, as thousands
	 * of connections may have had one. */
	KEPT_CAPACITY_MAX = 64 << 10,
	/* With a budget, output beyond this size goes to the backlog. */
	BUFFERED_SIZE_MAX = 1 << 20,
};

size_t conn_output_size(const struct conn *conn)
{
	return conn->output.size + conn->writing.size - conn->writing_at + conn->backlog_size;
}

struct buf *conn_output(struct conn *conn)
{
	if (conn->state != CONN_CLOSED)
		loop_flush_add(conn->loop, &conn->flush);
	return &conn->output;
}

void conn_write(struct conn *conn, struct bytes bytes)
{
	size_t capacity = conn->output.capacity;

	if (conn->options.budget &&
	    (conn->backlog_size > 0 || conn->output.size + bytes_size(bytes) > BUFFERED_SIZE_MAX)) {
		conn_backlog_append(conn, bytes);
		return;
	}
	buf_append(conn_output(conn), bytes.data, bytes_size(bytes));
	if (conn->output.capacity != capacity)
		conn_charge(conn);
}

size_t conn_frame_begin(struct conn *conn)
{
	size_t begin = conn_output(conn)->size;

	(void)buf_extend(&conn->output, CONN_LENGTH_SIZE); /* its error sticks, and ends the conn */
	return begin;
}

void conn_frame_end(struct conn *conn, size_t begin)
{
	if (conn->output.error)
		return;
	ASSERT(conn->output.size >= begin + CONN_LENGTH_SIZE);
	endian_put_u32(conn->output.data + begin,
		       (uint32_t)(conn->output.size - begin - CONN_LENGTH_SIZE));
}

void conn_empty_buffer(const struct conn *conn, struct buf *buffer)
{
	if (buffer->capacity > KEPT_CAPACITY_MAX &&
	    buffer->capacity > conn->options.output_kept_max)
		buf_release(buffer);
	else
		buf_reset(buffer);
}

static void on_written(uv_write_t *write, int status)
{
	struct conn *conn = write->data;

	conn_empty_buffer(conn, &conn->writing);
	conn->writing_at = 0;
	if (conn->state == CONN_CLOSED)
		return;
	if (status) {
		conn_fail(conn, status);
		return;
	}
	conn->active_ms = loop_now_ms(conn->loop);
	if (conn->state == CONN_LINGERING)
		conn_linger(conn);
	conn_settle(conn);
	if (conn->state == CONN_OPEN && conn->options.callbacks->on_progress)
		conn->options.callbacks->on_progress(conn, conn->data);
}

/* The kernel is full: libuv writes the rest when there is room, we collect what comes behind. */
static int write_rest(struct conn *conn, struct buf *output, size_t taken)
{
	struct buf empty = conn->writing;
	uv_buf_t rest;

	conn->writing = *output;
	conn->writing_at = taken;
	*output = empty;
	rest = uv_buf_init((char *)conn->writing.data + taken,
			   (unsigned)(conn->writing.size - taken));
	conn->write.data = conn;
	return uv_write(&conn->write, (uv_stream_t *)&conn->tcp, &rest, 1, on_written);
}

static bool must_slice_wait(struct conn *conn)
{
	const struct conn_callbacks *callbacks = conn->options.callbacks;

	return conn->backlog_size > 0 && conn->state == CONN_OPEN && callbacks->allows_slice &&
	       !callbacks->allows_slice(conn, conn->data);
}

/* 0 or what ends the connection. */
static int write_output(struct conn *conn)
{
	struct buf *output = conn->tls ? tls_output(conn->tls) : &conn->output;
	uv_buf_t all;
	int taken;

	if (conn->output.error ||
	    conn_output_size(conn) - conn->backlog_size > conn->options.output_size_max)
		return -ENOBUFS;
	if (conn->writing.size > 0 || must_slice_wait(conn))
		return 0;
	if (conn->backlog_size > 0)
		conn_backlog_take(conn);
	taken = conn->tls ? conn_seal(conn) : 0;
	if (taken < 0 || output->size == 0)
		return taken;
	/* libuv reports this write in a later turn, and the next slice follows then. */
	if (conn->backlog_size > 0)
		return write_rest(conn, output, 0);
	all = uv_buf_init((char *)output->data, (unsigned)output->size);
	taken = uv_try_write((uv_stream_t *)&conn->tcp, &all, 1);
	if (taken == UV_EAGAIN)
		taken = 0;
	if (taken < 0)
		return taken;
	if ((size_t)taken < output->size)
		return write_rest(conn, output, (size_t)taken);
	conn_empty_buffer(conn, output);
	return 0;
}

/* The owner may have seen it and stopped, even if the kernel takes all of it at once. */
static void note_crowd(struct conn *conn)
{
	if (conn_output_size(conn) > conn->options.output_size_max / 2)
		conn->crowded = true;
}

bool conn_is_crowded(struct conn *conn)
{
	note_crowd(conn);
	return conn->crowded;
}

static void tell_drained(struct conn *conn)
{
	if (!conn->crowded || conn_output_size(conn) >= conn->options.output_size_max / 4)
		return;
	conn->crowded = false;
	if (conn->options.callbacks->on_drained && conn->state == CONN_OPEN) {
		conn->options.callbacks->on_drained(conn, conn->data);
		loop_again(conn->loop);
	}
}

static void on_shutdown(uv_shutdown_t *shutdown, int status)
{
	/* The peer's end of stream, or the timer, closes it; with an error there is no peer. */
	struct conn *conn = shutdown->data;

	if (status && conn->state != CONN_CLOSED)
		conn_destroy(conn);
}

static void finish_lingering(struct conn *conn)
{
	if (conn_output_size(conn) > 0 || conn->shutdown.data)
		return;
	conn->shutdown.data = conn;
	if (conn->has_peer_ended ||
	    uv_shutdown(&conn->shutdown, (uv_stream_t *)&conn->tcp, on_shutdown))
		conn_destroy(conn);
}

/* Write what there is, and whatever follows from how that went. */
void conn_settle(struct conn *conn)
{
	int err;

	note_crowd(conn);
	err = conn->error ? conn->error : write_output(conn);
	if (err) {
		conn_fail(conn, err);
		return;
	}
	conn_charge(conn);
	tell_drained(conn);
	if (conn->state == CONN_LINGERING)
		finish_lingering(conn);
}

void conn_flush(struct conn *conn)
{
	int err;

	if (conn->state != CONN_OPEN || conn->error)
		return;
	note_crowd(conn);
	err = write_output(conn);
	conn_charge(conn);
	if (err)
		conn_fail_later(conn, err);
	else
		loop_flush_add(conn->loop, &conn->flush); /* on_drained may be due */
}
