/*
 * A chunk:
 *
 *	| refs | at size item | at size item | ... | not cut yet |
 *
 * AddressSanitizer is told where the items are, and so finds one that is used after its free.
 */
#include "src/base/spool.h"

#include <stdint.h>
#include <stdlib.h>

#include "src/base/assert.h"
#include "src/base/mem.h"

#ifdef __SANITIZE_ADDRESS__
#include <sanitizer/asan_interface.h>
#else
#define ASAN_POISON_MEMORY_REGION(at, size)   ((void)0)
#define ASAN_UNPOISON_MEMORY_REGION(at, size) ((void)0)
#endif

enum { LARGE_SHARE = 8 };

struct spool_chunk {
	size_t refs; /* its items, and the spool while it cuts it up */
	uint8_t bytes[];
};

struct piece {
	uint32_t at;   /* among the chunk's bytes */
	uint32_t size; /* of the item */
	uint64_t item[];
};

static struct spool_chunk *chunk_new(size_t size)
{
	struct spool_chunk *chunk = mem_alloc(sizeof(*chunk) + size);

	chunk->refs = 0;
	ASAN_POISON_MEMORY_REGION(chunk->bytes, size);
	return chunk;
}

static void chunk_unref(struct spool_chunk *chunk)
{
	ASSERT(chunk->refs > 0);
	if (--chunk->refs == 0)
		free(chunk);
}

void spool_init(struct spool *spool, size_t chunk_size)
{
	ASSERT(chunk_size <= UINT32_MAX);
	*spool = (struct spool){.chunk_size = chunk_size};
}

void spool_release(struct spool *spool)
{
	if (spool->chunk)
		chunk_unref(spool->chunk);
	spool_init(spool, spool->chunk_size);
}

static size_t piece_size(size_t size)
{
	return sizeof(struct piece) +
	       (size + sizeof(uint64_t) - 1) / sizeof(uint64_t) * sizeof(uint64_t);
}

static void *cut(struct spool_chunk *chunk, size_t at, size_t size)
{
	struct piece *piece = (struct piece *)(chunk->bytes + at);

	ASAN_UNPOISON_MEMORY_REGION(piece, sizeof(*piece) + size);
	*piece = (struct piece){.at = (uint32_t)at, .size = (uint32_t)size};
	chunk->refs++;
	return piece->item;
}

void *spool_alloc(struct spool *spool, size_t size)
{
	size_t at;

	ASSERT(size <= UINT32_MAX);
	if (size > spool->chunk_size / LARGE_SHARE)
		return cut(chunk_new(piece_size(size)), 0, size);
	if (!spool->chunk || piece_size(size) > spool->chunk_size - spool->used) {
		spool_release(spool);
		spool->chunk = chunk_new(spool->chunk_size);
		spool->chunk->refs = 1;
	}
	at = spool->used;
	spool->used += piece_size(size);
	mem_prefetch(spool->chunk->bytes + spool->used, piece_size(size));
	return cut(spool->chunk, at, size);
}

void spool_free(void *item)
{
	struct piece *piece = (struct piece *)item - 1;
	struct spool_chunk *chunk = (struct spool_chunk *)((uint8_t *)piece - piece->at) - 1;

	ASAN_POISON_MEMORY_REGION(piece, sizeof(*piece) + piece->size);
	chunk_unref(chunk);
}
