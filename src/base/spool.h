#ifndef BASE_SPOOL_H
#define BASE_SPOOL_H

#include <stddef.h>

/*
 * Memory for items that end in about the order in which they began: requests in process,
 * transactions in a history. They are cut one behind the other from chunks, so that who walks them
 * in that order reads memory in order; malloc would scatter them among the znodes.
 *
 *	spool_init(&spool, SPOOL_CHUNK_SMALL);
 *	item = spool_alloc(&spool, sizeof(*item));
 *	spool_free(item);
 *	spool_release(&spool);
 *
 * A chunk is freed with its last item. An item that stays holds a whole chunk, so a spool is not
 * for what may stay for long. Items may outlive their spool. One thread at a time may use a spool
 * and its items.
 */
struct spool {
	struct spool_chunk *chunk; /* that is being cut up; NULL: none */
	size_t used;               /* of it */
	size_t chunk_size;
};

/* For small records, and for users' data. */
enum { SPOOL_CHUNK_SMALL = 8 << 10, SPOOL_CHUNK_LARGE = 64 << 10 };

/* Items of more than an eighth of chunk_size get a chunk of their own. */
void spool_init(struct spool *spool, size_t chunk_size);
void spool_release(struct spool *spool);

/* Never NULL (mem.h); aligned for pointers and 64-bit numbers. */
void *spool_alloc(struct spool *spool, size_t size);
void spool_free(void *item);

#endif
