#ifndef REPLICA_HISTORY_PACKED_H
#define REPLICA_HISTORY_PACKED_H

#include "src/base/blob.h"
#include "src/base/buf.h"

/*
 * A packed chunk holds the recorder's blocks in the memory that the tree has given up.
 *
 * A large buffer cannot use that memory: deleted znodes leave small holes in the heap, and the
 * store may still refer to their values. A packed chunk therefore keeps references to the long
 * values, and stores the other bytes in pieces that are no larger than the smallest znode.
 *
 * Only the loop's thread may initialize or release one (blob.h). Any thread may unpack it.
 */
struct undo_log_packed {
	struct undo_log_piece *pieces; /* NULL if nothing is packed */
	size_t memory_size;            /* of the pieces and the values */
};

/* The blocks have a copy of the blob at this offset. */
struct undo_log_value {
	size_t offset;
	struct blob *blob;
};

/* The values must be ordered by offset. The packed chunk takes its own references to them. */
void undo_log_packed_init(struct undo_log_packed *packed, const struct buf *blocks,
			  const struct undo_log_value *values, size_t count);
void undo_log_packed_release(struct undo_log_packed *packed);

/* Append the original blocks to the buffer. */
void undo_log_packed_unpack(const struct undo_log_packed *packed, struct buf *blocks);

#endif
