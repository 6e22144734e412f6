/* The pieces hold a series of runs. Each is a struct run, followed by that number of bytes. */
#include "replica/history/packed.h"

#include <stdlib.h>
#include <string.h>

#include "src/base/assert.h"
#include "src/base/mem.h"

enum { PIECE_SIZE = 80, MALLOC_HEADER_SIZE = 8 };

struct undo_log_piece {
	struct undo_log_piece *next;
	uint8_t bytes[PIECE_SIZE];
};

struct run {
	size_t size;
	struct blob *blob; /* This value follows the bytes. Only the last run has none. */
};

struct position {
	struct undo_log_piece *piece;
	size_t offset;
};

static struct undo_log_piece *new_piece(struct undo_log_packed *packed)
{
	struct undo_log_piece *piece = mem_alloc(sizeof(*piece));

	piece->next = NULL;
	packed->memory_size += sizeof(*piece) + MALLOC_HEADER_SIZE;
	return piece;
}

static size_t size_in_piece(const struct position *at, size_t size)
{
	return size < PIECE_SIZE - at->offset ? size : PIECE_SIZE - at->offset;
}

static void put(struct undo_log_packed *packed, struct position *at, const void *data, size_t size)
{
	for (size_t done = 0, step; done < size; done += step) {
		if (at->offset == PIECE_SIZE) {
			at->piece->next = new_piece(packed);
			*at = (struct position){.piece = at->piece->next};
		}
		step = size_in_piece(at, size - done);
		memcpy(at->piece->bytes + at->offset, (const uint8_t *)data + done, step);
		at->offset += step;
	}
}

/* The bytes are skipped if data is NULL. */
static void get(struct position *at, void *data, size_t size)
{
	for (size_t done = 0, step; done < size; done += step) {
		if (at->offset == PIECE_SIZE)
			*at = (struct position){.piece = at->piece->next};
		step = size_in_piece(at, size - done);
		if (data)
			memcpy((uint8_t *)data + done, at->piece->bytes + at->offset, step);
		at->offset += step;
	}
}

void undo_log_packed_init(struct undo_log_packed *packed, const struct buf *blocks,
			  const struct undo_log_value *values, size_t count)
{
	struct position at = {0};
	size_t offset = 0;

	packed->memory_size = 0;
	packed->pieces = at.piece = new_piece(packed);
	for (size_t i = 0; i <= count; i++) {
		const struct undo_log_value value =
			i < count ? values[i] : (struct undo_log_value){.offset = blocks->size};
		const struct run run = {value.offset - offset, blob_ref(value.blob)};
		size_t value_size = bytes_size(blob_bytes(value.blob));

		ASSERT(value.offset >= offset);
		put(packed, &at, &run, sizeof(run));
		put(packed, &at, blocks->data + offset, run.size);
		offset = value.offset + value_size;
		packed->memory_size += value_size;
	}
}

void undo_log_packed_unpack(const struct undo_log_packed *packed, struct buf *blocks)
{
	struct position at = {.piece = packed->pieces};
	struct run run;

	do {
		get(&at, &run, sizeof(run));
		get(&at, buf_extend(blocks, run.size), run.size);
		if (run.blob)
			buf_append(blocks, run.blob->bytes, run.blob->size);
	} while (run.blob);
}

void undo_log_packed_release(struct undo_log_packed *packed)
{
	struct position at = {.piece = packed->pieces};
	struct run run;

	for (bool has_run = packed->pieces; has_run;) {
		get(&at, &run, sizeof(run));
		get(&at, NULL, run.size);
		has_run = run.blob;
		blob_unref(run.blob);
	}
	for (struct undo_log_piece *piece = packed->pieces, *next; piece; piece = next) {
		next = piece->next;
		free(piece);
	}
	*packed = (struct undo_log_packed){0};
}
