#include "replica/tree/znode_index.h"

#include <stdlib.h>
#include <string.h>

#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/base/siphash.h"

enum { SHRINK_CAPACITY_MIN = 128 };

struct __attribute__((packed, aligned(4))) znode_slot {
	uint32_t hash;
	struct znode *znode;
};

void znode_index_init(struct znode_index *index)
{
	*index = (struct znode_index){0};
	/* Clients choose the paths, so not the hashes. */
	siphash_process_key(index->hash_key);
}

void znode_index_release(struct znode_index *index)
{
	for (size_t i = 0; i < ZNODE_INDEX_PARTS; i++)
		free(index->parts[i].slots);
	*index = (struct znode_index){0};
}

/* ---- slots ---- */

/* The lowest bit of a hash is always set, and the high bits choose the slot. */
static size_t part_of(const struct znode_index *index, uint32_t hash)
{
	return hash >> 1 & index->part_mask;
}

/* Where a search begins. It rises with the hash, so growing moves the slots in their order. */
static uint32_t home_of(const struct znode_index_part *part, uint32_t hash)
{
	return (uint32_t)((uint64_t)hash * part->capacity >> 32);
}

static uint32_t next_of(const struct znode_index_part *part, uint32_t at)
{
	return at + 1 < part->capacity ? at + 1 : 0;
}

static uint32_t steps_between(const struct znode_index_part *part, uint32_t from, uint32_t to)
{
	return to >= from ? to - from : to + part->capacity - from;
}

static void put(struct znode_index_part *part, struct znode_slot slot)
{
	uint32_t at = home_of(part, slot.hash);

	while (part->slots[at].hash != 0)
		at = next_of(part, at);
	part->slots[at] = slot;
	part->count++;
}

/* What a search would no longer reach moves up (Knuth, volume 3, 6.4, algorithm R). */
static void take_out(struct znode_index_part *part, uint32_t gap)
{
	for (uint32_t at = next_of(part, gap); part->slots[at].hash != 0; at = next_of(part, at)) {
		uint32_t home = home_of(part, part->slots[at].hash);

		if (steps_between(part, home, at) < steps_between(part, gap, at))
			continue;
		part->slots[gap] = part->slots[at];
		gap = at;
	}
	part->slots[gap].hash = 0;
	part->count--;
}

/* ---- growing and shrinking ---- */

/* With four fifths of them taken, an unsuccessful search reads 13 slots, or three cache lines. */
static size_t slots_for(size_t count)
{
	return count + count / 4 + 1;
}

static void resize(struct znode_index_part *part, size_t capacity)
{
	const struct znode_index_part old = *part;

	ASSERT(capacity <= INT32_MAX);
	*part = (struct znode_index_part){
		.slots = mem_zalloc(capacity * sizeof(*part->slots)),
		.capacity = (uint32_t)capacity,
	};
	for (uint32_t at = 0; at < old.capacity; at++)
		if (old.slots[at].hash != 0)
			put(part, old.slots[at]);
	free(old.slots);
}

static void add(struct znode_index *index, struct znode_slot slot)
{
	struct znode_index_part *part = &index->parts[part_of(index, slot.hash)];
	size_t needed = slots_for((size_t)part->count + 1);

	if (needed > part->capacity)
		resize(part, needed + needed / 2);
	put(part, slot);
}

/*
 * Makes slots for about count znodes. Parts fill at the same rate, so equal ones would all grow at
 * the same moment. Their sizes are therefore spread over one step of growth.
 */
static void reserve(struct znode_index *index, size_t count)
{
	size_t share = count / (index->part_mask + 1);
	/* By chance some parts get more than their share. */
	size_t smallest = slots_for(share + share / 16);

	for (size_t i = 0; share > 0 && i <= index->part_mask; i++) {
		size_t capacity = smallest + smallest / 2 * i / ZNODE_INDEX_PARTS;

		if (capacity > index->parts[i].capacity)
			resize(&index->parts[i], capacity);
	}
}

static void split(struct znode_index *index, size_t count)
{
	const struct znode_index_part whole = index->parts[0];

	index->parts[0] = (struct znode_index_part){0};
	index->part_mask = ZNODE_INDEX_PARTS - 1;
	reserve(index, count);
	for (uint32_t at = 0; at < whole.capacity; at++)
		if (whole.slots[at].hash != 0)
			add(index, whole.slots[at]);
	free(whole.slots);
}

void znode_index_reserve(struct znode_index *index, size_t count)
{
	if (index->part_mask == 0 && count > ZNODE_INDEX_WHOLE_MAX)
		split(index, count);
	else
		reserve(index, count);
}

/* ---- paths ---- */

struct znode_key znode_index_key(const struct znode_index *index, struct bytes path)
{
	uint64_t hash = siphash(index->hash_key, path.data, bytes_size(path));

	return (struct znode_key){.path = path, .hash = (uint32_t)hash | 1};
}

void znode_index_prefetch(const struct znode_index *index, const struct znode_key *key)
{
	const struct znode_index_part *part = &index->parts[part_of(index, key->hash)];

	if (part->capacity > 0)
		mem_prefetch(&part->slots[home_of(part, key->hash)], MEM_LINE_SIZE);
}

/* From its end, name by name. */
static bool has_path(const struct znode *znode, struct bytes path)
{
	const char *text = path.data;
	size_t size = bytes_size(path);

	for (; znode->parent; znode = znode->parent) {
		if (size <= znode->name_size)
			return false;
		size -= znode->name_size;
		if (memcmp(text + size, znode->name, znode->name_size) != 0 || text[--size] != '/')
			return false;
	}
	return size == 0;
}

struct znode *znode_index_find(const struct znode_index *index, const struct znode_key *key)
{
	const struct znode_index_part *part = &index->parts[part_of(index, key->hash)];

	if (part->count == 0)
		return NULL;
	for (uint32_t at = home_of(part, key->hash); part->slots[at].hash; at = next_of(part, at)) {
		const struct znode_slot slot = part->slots[at];

		if (slot.hash != key->hash)
			continue;
		/* The comparison reads the end of the znode, and the caller reads its start. */
		__builtin_prefetch(slot.znode);
		if (has_path(slot.znode, key->path))
			return slot.znode;
	}
	return NULL;
}

const struct znode *znode_index_guess(const struct znode_index *index, const struct znode_key *key)
{
	const struct znode_index_part *part = &index->parts[part_of(index, key->hash)];

	if (part->count == 0)
		return NULL;
	for (uint32_t at = home_of(part, key->hash); part->slots[at].hash; at = next_of(part, at))
		if (part->slots[at].hash == key->hash)
			return part->slots[at].znode;
	return NULL;
}

void znode_index_insert(struct znode_index *index, const struct znode_key *key, struct znode *znode)
{
	if (index->part_mask == 0 && index->count == ZNODE_INDEX_WHOLE_MAX)
		split(index, index->count);
	add(index, (struct znode_slot){.hash = key->hash, .znode = znode});
	index->count++;
}

void znode_index_remove(struct znode_index *index, const struct znode_key *key,
			const struct znode *znode)
{
	struct znode_index_part *part = &index->parts[part_of(index, key->hash)];
	uint32_t at = home_of(part, key->hash);

	ASSERT(part->count > 0);
	for (; part->slots[at].hash != key->hash || part->slots[at].znode != znode;
	     at = next_of(part, at))
		ASSERT(part->slots[at].hash != 0);
	take_out(part, at);
	if (part->count < part->capacity / 16 && part->capacity > SHRINK_CAPACITY_MIN)
		resize(part, slots_for(2 * (size_t)part->count));
	index->count--;
}
