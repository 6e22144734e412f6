#include "replica/store/path_set.h"

#include <stdlib.h>

#include "src/base/mem.h"
#include "src/base/siphash.h"

enum { CAPACITY_MIN = 64 };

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
	size_t mask = set->capacity - 1;
	size_t at = hash & mask;

	while (set->slots[at] != 0 && set->slots[at] != hash)
		at = (at + 1) & mask;
	return &set->slots[at];
}

static void grow(struct path_set *set)
{
	const struct path_set old = *set;

	set->capacity = old.capacity > 0 ? 2 * old.capacity : CAPACITY_MIN;
	set->slots = mem_zalloc(set->capacity * sizeof(*set->slots));
	for (size_t at = 0; at < old.capacity; at++)
		if (old.slots[at] != 0)
			*find_slot(set, old.slots[at]) = old.slots[at];
	free(old.slots);
}

void path_set_add(struct path_set *set, struct bytes path)
{
	uint64_t hash = hash_of(set, path);
	uint64_t *slot;

	if (set->count >= set->capacity - set->capacity / 4)
		grow(set);
	slot = find_slot(set, hash);
	set->count += *slot == 0;
	*slot = hash;
}

bool path_set_has(const struct path_set *set, struct bytes path)
{
	return set->count > 0 && *find_slot(set, hash_of(set, path)) != 0;
}
