#include "fs/events/path_ring.h"

#include <stdlib.h>

#include "src/base/mem.h"

struct path_ring_slot {
	struct map_entry by_hash;
	uint64_t hash; /* 0: the slot is free */
	zxid_t zxid;
};

static uint64_t hash_of(const struct path_ring *ring, struct bytes path)
{
	return siphash(ring->by_hash.hash_key, path.data, bytes_size(path)) | 1;
}

static struct path_ring_slot *find(const struct path_ring *ring, struct bytes path)
{
	uint64_t hash = hash_of(ring, path);
	struct map_entry *entry = map_find(&ring->by_hash, bytes_of(&hash, sizeof(hash)));

	return entry ? map_item(entry, struct path_ring_slot, by_hash) : NULL;
}

static void clear(struct path_ring *ring, struct path_ring_slot *slot)
{
	if (!slot || !slot->hash)
		return;
	map_remove(&ring->by_hash, &slot->by_hash);
	slot->hash = 0;
}

void path_ring_init(struct path_ring *ring)
{
	*ring = (struct path_ring){0};
	map_init_for_ids(&ring->by_hash);
}

void path_ring_release(struct path_ring *ring)
{
	map_release(&ring->by_hash);
	free(ring->slots);
}

void path_ring_add(struct path_ring *ring, struct bytes path, zxid_t zxid)
{
	struct path_ring_slot *slot;

	if (!ring->slots)
		ring->slots = mem_zalloc(PATH_RING_COUNT * sizeof(*ring->slots));
	slot = &ring->slots[ring->next];
	ring->next = (ring->next + 1) % PATH_RING_COUNT;
	path_ring_remove(ring, path);
	clear(ring, slot);
	slot->hash = hash_of(ring, path);
	slot->zxid = zxid;
	map_insert(&ring->by_hash, &slot->by_hash, bytes_of(&slot->hash, sizeof(slot->hash)));
}

void path_ring_remove(struct path_ring *ring, struct bytes path)
{
	clear(ring, find(ring, path));
}

bool path_ring_has(const struct path_ring *ring, struct bytes path, zxid_t zxid)
{
	const struct path_ring_slot *slot = find(ring, path);

	return slot && slot->zxid >= zxid;
}
