#include "replica/store/path_set.h"

#include <stdlib.h>

#include "src/base/mem.h"
#include "src/base/siphash.h"

enum {
	CAPACITY_MIN = 64,
	RESERVED_COUNT_MAX = 1 << 24, /* The count may come from a damaged file. */
};

void path_set_init(struct path_set *set)
{
	*set = (struct path_set){0};
	siphash_process_key(set->key);
}

void path_set_release(struct path_set *set)
{
	free(set->slots);
}

static uint64_t hash_of(const struct path_set *set, struct bytes path)
{
	uint64_t hash = siphash(set->key, path.data, bytes_size(path));

	return hash != 0 ? hash : 1;
}

/* The slot that has the hash, or the free one where it belongs. */
static uint64_t *find_slot(const struct path_set *set, uint64_t hash)
{
	size_t at = (size_t)((hash >> 32) * set->capacity >> 32);

	while (set->slots[at] != 0 && set->slots[at] != hash)
		at = at + 1 < set->capacity ? at + 1 : 0;
	return &set->slots[at];
}

static void grow(struct path_set *set, size_t capacity)
{
	const struct path_set old = *set;

	set->capacity = capacity > CAPACITY_MIN ? capacity : CAPACITY_MIN;
	set->slots = mem_zalloc(set->capacity * sizeof(*set->slots));
	for (size_t at = 0; at < old.capacity; at++)
		if (old.slots[at] != 0)
			*find_slot(set, old.slots[at]) = old.slots[at];
	free(old.slots);
}

void path_set_reserve(struct path_set *set, size_t count)
{
	size_t capacity = (count < RESERVED_COUNT_MAX ? count : RESERVED_COUNT_MAX) / 3 * 4 + 4;

	if (capacity > set->capacity)
		grow(set, capacity);
}

static void add_hash(struct path_set *set, uint64_t hash)
{
	uint64_t *slot;

	if (set->count >= set->capacity - set->capacity / 4)
		grow(set, 2 * set->capacity);
	slot = find_slot(set, hash);
	set->count += *slot == 0;
	*slot = hash;
}

void path_set_add(struct path_set *set, struct bytes path)
{
	add_hash(set, hash_of(set, path));
}

/* The hashes come in the order of the slots, so they would pile up in a set that still grows. */
void path_set_add_all(struct path_set *set, const struct path_set *other)
{
	path_set_reserve(set, set->count + other->count);
	for (size_t at = 0; at < other->capacity; at++)
		if (other->slots[at] != 0)
			add_hash(set, other->slots[at]);
}

bool path_set_has(const struct path_set *set, struct bytes path)
{
	return set->count > 0 && *find_slot(set, hash_of(set, path)) != 0;
}
