#ifndef BASE_BLOB_H
#define BASE_BLOB_H

#include <stdint.h>

#include "src/base/bytes.h"
#include "src/base/spool.h"

/*
 * Bytes with a reference count, which never change while they are shared: a znode's data, an
 * encoded transaction. Sharing replaces copying, so a write-out of the tree or of the log holds
 * references while the tree moves on.
 *
 * The count is not atomic: references are taken and dropped by the loop thread
 * alone. A worker may read the bytes as long as the loop thread keeps a
 * reference for it.
 *
 * NULL stands for null data (as BYTES_NULL does) wherever a blob is passed.
 */
struct blob {
	uint32_t refs : 31;
	uint32_t is_spooled : 1;
	uint32_t size;
	uint8_t bytes[];
};

/* One reference, the caller's. The size must be below 2 GiB. */
struct blob *blob_alloc(size_t size);      /* for the caller to fill */
struct blob *blob_new(struct bytes bytes); /* a copy; NULL for null */
/* A copy in a spool, of bytes that are not null. */
struct blob *blob_new_spooled(struct spool *spool, struct bytes bytes);

/*
 * blob_new and then blob_unref; but where nobody else refers to a blob of that size, its memory is
 * used again. The bytes may be the blob's own.
 */
struct blob *blob_replace(struct blob *blob, struct bytes bytes);

/* Both take NULL. blob_ref returns its argument. */
struct blob *blob_ref(struct blob *blob);
void blob_unref(struct blob *blob);

static inline struct bytes blob_bytes(const struct blob *blob)
{
	return blob ? bytes_of(blob->bytes, blob->size) : BYTES_NULL;
}

#endif
