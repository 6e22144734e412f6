#include "replica/tree/znode_index.h"

#include <stdlib.h>
#include <string.h>

#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/base/siphash.h"

enum { SHRINK_CAPACITY_MIN = 128 };

void znode_index_init(struct znode_index *index)
{
	*index = (struct znode_index){0};
	/* Clients choose the paths, so not the hashes. */
	siphash_process_key(index->hash_key);
}

void znode_index_release(struct znode_index *index)
{
	for (size_t i = 0; i < ZNODE_INDEX_PARTS; i++)
		free(index->parts[i].znodes);
	*index = (struct znode_index){0};
}

/* ---- slots ---- */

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

static void put(struct znode_index_part *part, uint32_t hash, struct znode *znode)
{
	uint32_t at = home_of(part, hash);

	while (part->hashes[at] != 0)
		at = next_of(part, at);
	part->hashes[at] = hash;
	part->znodes[at] = znode;
	part->count++;
}

/* What a search would no longer reach moves up (Knuth, volume 3, 6.4, algorithm R). */
static void take_out(struct znode_index_part *part, uint32_t gap)
{
	for (uint32_t at = next_of(part, gap); part->hashes[at] != 0; at = next_of(part, at)) {
		uint32_t home = home_of(part, part->hashes[at]);

		if (steps_between(part, home, at) < steps_between(part, gap, at))
			continue;
		part->hashes[gap] = part->hashes[at];
		part->znodes[gap] = part->znodes[at];
		gap = at;
	}
	part->hashes[gap] = 0;
	part->count--;
}

/* ---- growing and shrinking ---- */

/* With four fifths of them taken, a search in vain reads 13 hashes: a cache line or two. */
static size_t slots_for(size_t count)
{
	return count + count / 4 + 1;
}

static void resize(struct znode_index_part *part, size_t capacity)
{
	const struct znode_index_part old = *part;

	ASSERT(capacity <= INT32_MAX);
	*part = (struct znode_index_part){.capacity = (uint32_t)capacity};
	part->znodes = mem_alloc(capacity * (sizeof(*part->znodes) + sizeof(*part->hashes)));
	part->hashes = (uint32_t *)(part->znodes + capacity);
	memset(part->hashes, 0, capacity * sizeof(*part->hashes));
	for (uint32_t at = 0; at < old.capacity; at++)
		if (old.hashes[at] != 0)
			put(part, old.hashes[at], old.znodes[at]);
	free(old.znodes);
}

void znode_index_reserve(struct znode_index *index, size_t count)
{
	size_t share = count / ZNODE_INDEX_PARTS;
	/* By chance some parts get more than their share. */
	size_t capacity = slots_for(share + share / 16);

	for (size_t i = 0; i < ZNODE_INDEX_PARTS; i++)
		if (share > 0 && capacity > index->parts[i].capacity)
			resize(&index->parts[i], capacity);
}

/* ---- paths ---- */

struct znode_key znode_index_key(const struct znode_index *index, struct bytes path)
{
	uint64_t hash = siphash(index->hash_key, path.data, bytes_size(path));
	const struct znode_key key = {
		.path = path,
		.part = (uint32_t)(hash >> 32) % ZNODE_INDEX_PARTS,
		.hash = (uint32_t)hash | 1,
	};
	const struct znode_index_part *part = &index->parts[key.part];

	if (part->capacity > 0) {
		__builtin_prefetch(&part->hashes[home_of(part, key.hash)]);
		__builtin_prefetch(&part->znodes[home_of(part, key.hash)]);
	}
	return key;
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
	const struct znode_index_part *part = &index->parts[key->part];

	if (part->count == 0)
		return NULL;
	for (uint32_t at = home_of(part, key->hash); part->hashes[at]; at = next_of(part, at)) {
		if (part->hashes[at] != key->hash)
			continue;
		/* The comparison reads the end of the znode, and the caller reads its start. */
		__builtin_prefetch(part->znodes[at]);
		if (has_path(part->znodes[at], key->path))
			return part->znodes[at];
	}
	return NULL;
}

const struct znode *znode_index_guess(const struct znode_index *index, const struct znode_key *key)
{
	const struct znode_index_part *part = &index->parts[key->part];

	if (part->count == 0)
		return NULL;
	for (uint32_t at = home_of(part, key->hash); part->hashes[at]; at = next_of(part, at))
		if (part->hashes[at] == key->hash)
			return part->znodes[at];
	return NULL;
}

void znode_index_insert(struct znode_index *index, const struct znode_key *key, struct znode *znode)
{
	struct znode_index_part *part = &index->parts[key->part];
	size_t needed = slots_for((size_t)part->count + 1);

	if (needed > part->capacity)
		resize(part, needed + needed / 2);
	put(part, key->hash, znode);
	index->count++;
}

void znode_index_remove(struct znode_index *index, const struct znode_key *key,
			const struct znode *znode)
{
	struct znode_index_part *part = &index->parts[key->part];
	uint32_t at = home_of(part, key->hash);

	ASSERT(part->count > 0);
	for (; part->hashes[at] != key->hash || part->znodes[at] != znode; at = next_of(part, at))
		ASSERT(part->hashes[at] != 0);
	take_out(part, at);
	if (part->count < part->capacity / 16 && part->capacity > SHRINK_CAPACITY_MIN)
		resize(part, slots_for(2 * (size_t)part->count));
	index->count--;
}
