#ifndef FS_PATH_RING_H
#define FS_PATH_RING_H

#include "src/base/map.h"
#include "src/zk/zxid.h"

/*
 * The PATH_RING_COUNT paths that were added last, each with a zxid. It keeps their keyed 64-bit
 * hashes in one block: thousands of small blocks that stay after a burst would each pin a page of
 * the heap.
 */
enum { PATH_RING_COUNT = 16384 };

struct path_ring {
	struct map by_hash;
	struct path_ring_slot *slots; /* NULL before the first path */
	size_t next;                  /* the slot to fill */
};

void path_ring_init(struct path_ring *ring);
void path_ring_release(struct path_ring *ring);

/* A path that is in the set already becomes the latest. */
void path_ring_add(struct path_ring *ring, struct bytes path, zxid_t zxid);
void path_ring_remove(struct path_ring *ring, struct bytes path);
/* Whether it has the path with that zxid or a later one. */
bool path_ring_has(const struct path_ring *ring, struct bytes path, zxid_t zxid);

#endif
