/*
 * The memory of connections that have a budget. Their output buffers stay small: further output
 * waits in a backlog of pieces, each a copy or a reference to a blob, and moves into the buffer one
 * slice at a time.
 */
#include "src/io/conn_impl.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "src/base/assert.h"
#include "src/base/mem.h"

/* A connection writes this much of its backlog in one turn of the loop. */
enum { SLICE_SIZE = 256 << 10 };

struct share {
	struct map_entry entry;
	struct blob *blob; /* The pointer is the key. */
	size_t piece_count;
};

struct piece {
	struct list link;
	struct share *share; /* It is NULL if the piece is a copy. */
	size_t size;
	size_t taken_size;
	uint8_t copy[];
};

/* ---- the budget ---- */

void conn_budget_init(struct conn_budget *budget)
{
	budget->size = 0;
	map_init(&budget->shares);
	list_init(&budget->lingering);
}

void conn_budget_release(struct conn_budget *budget)
{
	list_for_each_safe (&budget->lingering, at) {
		struct conn *conn = list_item(at, struct conn, lingering);

		conn_settle(conn);
		conn_close(conn);
	}
	ASSERT(budget->size == 0);
	map_release(&budget->shares);
}

size_t conn_memory_size(const struct conn *conn)
{
	/* A copied piece keeps all its memory until its last slice is sent. */
	return conn->charged_size +
	       (conn->copied_size > conn->backlog_size ? conn->copied_size : conn->backlog_size);
}

msec_t conn_idle_ms(const struct conn *conn)
{
	return loop_now_ms(conn->loop) - conn->active_ms;
}

struct conn *conn_budget_find_lingering(const struct conn_budget *budget)
{
	struct conn *largest = NULL;

	list_for_each (&budget->lingering, at) {
		struct conn *conn = list_item(at, struct conn, lingering);

		if (!largest || conn_memory_size(conn) > conn_memory_size(largest))
			largest = conn;
	}
	return largest;
}

void conn_charge(struct conn *conn)
{
	size_t size = conn->input.capacity + conn->output.capacity + conn->writing.capacity;

	if (!conn->options.budget)
		return;
	if (conn->tls)
		size += tls_output(conn->tls)->capacity;
	conn->options.budget->size += size - conn->charged_size;
	conn->charged_size = size;
}

/* ---- blobs ---- */

static struct share *get_share(struct conn_budget *budget, struct blob *blob)
{
	struct map_entry *entry = map_find(&budget->shares, bytes_of(&blob, sizeof(void *)));
	struct share *share = entry ? map_item(entry, struct share, entry) : NULL;

	if (!share) {
		share = mem_zalloc(sizeof(*share));
		share->blob = blob_ref(blob);
		map_insert(&budget->shares, &share->entry, bytes_of(&share->blob, sizeof(void *)));
		budget->size += sizeof(*share) + blob->size;
	}
	share->piece_count++;
	return share;
}

static void put_share(struct conn_budget *budget, struct share *share)
{
	if (--share->piece_count > 0)
		return;
	budget->size -= sizeof(*share) + share->blob->size;
	map_remove(&budget->shares, &share->entry);
	blob_unref(share->blob);
	free(share);
}

/* ---- the backlog ---- */

static size_t memory_of(const struct piece *piece)
{
	return sizeof(*piece) + (piece->share ? 0 : piece->size);
}

static struct piece *add_piece(struct conn *conn, struct share *share, size_t size)
{
	struct piece *piece = mem_alloc(sizeof(*piece) + (share ? 0 : size));

	*piece = (struct piece){.share = share, .size = size};
	list_append(&conn->backlog, &piece->link);
	conn->backlog_size += size;
	conn->copied_size += memory_of(piece);
	conn->options.budget->size += memory_of(piece);
	loop_flush_add(conn->loop, &conn->flush);
	return piece;
}

static void drop_piece(struct conn *conn, struct piece *piece)
{
	conn->backlog_size -= piece->size - piece->taken_size;
	conn->copied_size -= memory_of(piece);
	conn->options.budget->size -= memory_of(piece);
	if (piece->share)
		put_share(conn->options.budget, piece->share);
	list_remove(&piece->link);
	free(piece);
}

void conn_backlog_append(struct conn *conn, struct bytes bytes)
{
	size_t size = bytes_size(bytes);

	if (conn->copied_size + size > conn->options.output_size_max)
		conn_fail_later(conn, -ENOBUFS);
	else if (size > 0)
		memcpy(add_piece(conn, NULL, size)->copy, bytes.data, size);
}

void conn_write_shared(struct conn *conn, struct blob *blob)
{
	ASSERT(conn->options.budget);
	if (blob->size > 0)
		(void)add_piece(conn, get_share(conn->options.budget, blob),
				blob->size); /* it has no copy to fill */
}

void conn_backlog_take(struct conn *conn)
{
	list_for_each_safe (&conn->backlog, at) {
		struct piece *piece = list_item(at, struct piece, link);
		const uint8_t *bytes = piece->share ? piece->share->blob->bytes : piece->copy;
		size_t size = piece->size - piece->taken_size;

		if (conn->output.size >= SLICE_SIZE)
			return;
		if (size > SLICE_SIZE - conn->output.size)
			size = SLICE_SIZE - conn->output.size;
		buf_append(&conn->output, bytes + piece->taken_size, size);
		piece->taken_size += size;
		conn->backlog_size -= size;
		if (piece->taken_size == piece->size)
			drop_piece(conn, piece);
	}
}

/*
 * The buffers are freed now and not with the handles at the end of the turn: a thousand connections
 * can grow and be closed before that. libuv no longer reads what a closed socket was to write.
 */
void conn_leave_budget(struct conn *conn)
{
	if (!conn->options.budget)
		return;
	list_for_each_safe (&conn->backlog, at)
		drop_piece(conn, list_item(at, struct piece, link));
	if (!conn->is_delivering)
		buf_release(&conn->input);
	buf_release(&conn->output);
	buf_release(&conn->writing);
	conn->writing_at = 0;
	list_remove(&conn->lingering);
	conn->options.budget->size -= conn->charged_size;
	conn->charged_size = 0;
	conn->options.budget = NULL;
}
