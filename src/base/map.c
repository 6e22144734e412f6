#include "src/base/map.h"

#include <stdlib.h>
#include <string.h>

#include "src/base/assert.h"
#include "src/base/mem.h"

enum { BUCKET_COUNT_MIN = 16, SPLITS_PER_INSERT = 8, KEPT_BUCKET_COUNT_MAX = 1 << 14 };

void map_init(struct map *map)
{
	*map = (struct map){0};
	list_init(&map->order);
	siphash_process_key(map->hash_key);
}

void map_init_for_ids(struct map *map)
{
	map_init(map);
	map->has_ids = true;
}

void map_release(struct map *map)
{
	if (!map)
		return;
	while (map->cursors) {
		map->cursors->is_cut = true;
		map_cursor_end(map->cursors);
	}
	free(map->buckets);
	map->buckets = NULL;
	map->bucket_count = map->used_count = map->count = 0;
	list_init(&map->order);
	siphash_process_key(map->hash_key); /* A zeroed map has none yet. */
}

/* Each step can be undone, so two IDs never have the same hash. */
static uint64_t hash_of_id(const struct map *map, struct bytes key)
{
	uint64_t hash;

	ASSERT(key.size == sizeof(hash));
	memcpy(&hash, key.data, sizeof(hash));
	hash ^= map->hash_key[0];
	for (int i = 0; i < 2; i++)
		hash = (hash ^ hash >> 32) * UINT64_C(0x9e3779b97f4a7c15);
	return hash ^ hash >> 32;
}

static uint64_t hash_of(const struct map *map, struct bytes key)
{
	ASSERT(!bytes_is_null(key));
	return map->has_ids ? hash_of_id(map, key)
			    : siphash(map->hash_key, key.data, (size_t)key.size);
}

static struct map_entry **bucket_of(const struct map *map, uint64_t hash)
{
	size_t index = hash & (map->bucket_count - 1);

	return &map->buckets[index < map->used_count ? index : index - map->bucket_count / 2];
}

static bool entry_has_key(const struct map_entry *entry, uint64_t hash, struct bytes key)
{
	return entry->hash == hash && entry->key_size == (uint32_t)key.size &&
	       memcmp(entry->key, key.data, entry->key_size) == 0;
}

static struct map_entry *find(const struct map *map, uint64_t hash, struct bytes key)
{
	if (map->count == 0)
		return NULL;
	for (struct map_entry *at = *bucket_of(map, hash); at; at = at->chain)
		if (map->has_ids ? at->hash == hash : entry_has_key(at, hash, key))
			return at;
	return NULL;
}

struct map_entry *map_find(const struct map *map, struct bytes key)
{
	return map->count == 0 ? NULL : find(map, hash_of(map, key), key);
}

void map_begin_prefixes(const struct map *map, struct siphash *search)
{
	ASSERT(!map->has_ids);
	siphash_begin(search, map->hash_key);
}

struct map_entry *map_find_prefix(const struct map *map, struct siphash *search,
				  struct bytes prefix)
{
	return find(map, siphash_prefix(search, prefix.data, bytes_size(prefix)), prefix);
}

static void chain_in(struct map *map, struct map_entry *entry)
{
	struct map_entry **bucket = bucket_of(map, entry->hash);

	entry->chain = *bucket;
	*bucket = entry;
}

static void split_bucket(struct map *map)
{
	struct map_entry **old = &map->buckets[map->used_count - map->bucket_count / 2];
	struct map_entry *entry = *old;

	/* The entries of a large map are not in the CPU's cache. */
	if (map->used_count + SPLITS_PER_INSERT < map->bucket_count)
		__builtin_prefetch(old[SPLITS_PER_INSERT]);
	*old = map->buckets[map->used_count++] = NULL;
	while (entry) {
		struct map_entry *next = entry->chain;

		chain_in(map, entry);
		entry = next;
	}
}

static void grow(struct map *map)
{
	if (map->bucket_count == 0) {
		map->bucket_count = map->used_count = BUCKET_COUNT_MIN;
		map->buckets = mem_zalloc(map->bucket_count * sizeof(struct map_entry *));
		return;
	}
	if (map->used_count == map->bucket_count) {
		map->bucket_count *= 2;
		map->buckets =
			mem_realloc(map->buckets, map->bucket_count * sizeof(struct map_entry *));
	}
	for (int i = 0; i < SPLITS_PER_INSERT && map->used_count < map->bucket_count; i++)
		split_bucket(map);
}

/* So few entries are left that they can be moved at once. */
static void shrink(struct map *map)
{
	free(map->buckets);
	map->bucket_count = map->used_count = map->bucket_count / 256;
	map->buckets = mem_zalloc(map->bucket_count * sizeof(struct map_entry *));
	map_for_each (map, at)
		chain_in(map, at);
}

void map_insert(struct map *map, struct map_entry *entry, struct bytes key)
{
	uint64_t hash = hash_of(map, key);

	ASSERT(!find(map, hash, key));
	if (map->count >= map->bucket_count || map->used_count < map->bucket_count)
		grow(map);
	entry->hash = hash;
	entry->key = key.data;
	entry->key_size = (uint32_t)key.size;
	chain_in(map, entry);
	list_append(&map->order, &entry->order);
	map->count++;
}

void map_prepare_removal(const struct map *map, const struct map_entry *entry)
{
	__builtin_prefetch(bucket_of(map, entry->hash));
}

/* The pointer to the entry in its chain. */
static struct map_entry **link_to(const struct map *map, const struct map_entry *entry)
{
	struct map_entry **at;

	ASSERT(map->count > 0);
	at = bucket_of(map, entry->hash);
	while (*at && *at != entry)
		at = &(*at)->chain;
	ASSERT(*at == entry);
	return at;
}

void map_replace(struct map *map, struct map_entry *old, struct map_entry *entry, const void *key)
{
	*link_to(map, old) = entry;
	*entry = *old;
	entry->key = key;
	list_insert_before(&old->order, &entry->order);
	list_remove(&old->order);
	for (struct map_cursor *cursor = map->cursors; cursor; cursor = cursor->sibling)
		if (cursor->next == old)
			cursor->next = entry;
}

void map_remove(struct map *map, struct map_entry *entry)
{
	*link_to(map, entry) = entry->chain;
	entry->chain = NULL;
	for (struct map_cursor *cursor = map->cursors; cursor; cursor = cursor->sibling)
		if (cursor->next == entry)
			cursor->next = map_next(map, entry);
	list_remove(&entry->order);
	map->count--;
	if (map->bucket_count > KEPT_BUCKET_COUNT_MAX && map->count < map->bucket_count / 1024)
		shrink(map);
}

struct map_entry *map_first(const struct map *map)
{
	return list_is_empty(&map->order) ? NULL
					  : list_item(map->order.next, struct map_entry, order);
}

struct map_entry *map_next(const struct map *map, const struct map_entry *entry)
{
	return entry->order.next == &map->order
		       ? NULL
		       : list_item(entry->order.next, struct map_entry, order);
}

struct bytes map_entry_key(const struct map_entry *entry)
{
	return bytes_of(entry->key, entry->key_size);
}

/* ---- cursors ---- */

void map_cursor_begin(struct map_cursor *cursor, const struct map *map)
{
	/* The list of cursors is no part of the map's content. */
	*cursor = (struct map_cursor){
		.map = (struct map *)map, .next = map_first(map), .sibling = map->cursors};
	cursor->map->cursors = cursor;
}

struct map_entry *map_cursor_take(struct map_cursor *cursor)
{
	struct map_entry *entry = cursor->next;

	if (entry)
		cursor->next = map_next(cursor->map, entry);
	return entry;
}

void map_cursor_end(struct map_cursor *cursor)
{
	struct map_cursor **at;

	if (!cursor->map)
		return;
	for (at = &cursor->map->cursors; *at != cursor;)
		at = &(*at)->sibling;
	*at = cursor->sibling;
	*cursor = (struct map_cursor){.is_cut = cursor->is_cut};
}
