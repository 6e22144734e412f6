#ifndef BASE_MAP_H
#define BASE_MAP_H

#include <stddef.h>
#include <stdint.h>

#include "src/base/bytes.h"
#include "src/base/list.h"
#include "src/base/siphash.h"

/*
 * An intrusive hash map that iterates in insertion order, so that what a pure
 * layer does never depends on hash values or pointers.
 *
 * The entry is embedded in the caller's struct, which owns it, its key's bytes
 * included: the key must not change or move while the entry is in the map.
 *
 *	struct session { struct map_entry entry; int64_t id; ... };
 *
 *	map_insert(&sessions, &session->entry, bytes_of(&session->id, 8));
 *	entry = map_find(&sessions, bytes_of(&id, 8));
 *	session = map_item(entry, struct session, entry);
 *
 * Operations are O(1) on average, and the table grows by a few buckets at a time (linear
 * hashing), so no insertion rehashes all entries. The hash is SipHash-1-3 with a key of the
 * map's own, so that a peer that chooses names cannot choose collisions. A map of IDs has a
 * simpler keyed hash.
 *
 * Invariants:
 *  1. a key is in the map at most once (map_insert asserts it)
 *  2. count is the number of entries; order links exactly those
 */
struct map_entry {
	struct list order;
	struct map_entry *chain;
	uint64_t hash;
	const void *key;
	uint32_t key_size;
};

struct map {
	struct map_entry **buckets;
	size_t bucket_count; /* 0 or a power of two */
	size_t used_count;   /* The later buckets are not yet split off from the first half. */
	size_t count;
	bool has_ids;
	struct list order;
	uint64_t hash_key[2];
	struct map_cursor *cursors; /* those that are open on it */
};

/* The table takes this many bytes for each entry, on average. */
enum { MAP_BUCKET_COST = 12 };

void map_init(struct map *map);
/* The keys are 64-bit IDs that servers hand out. They get a much faster hash than SipHash. */
void map_init_for_ids(struct map *map);

/* Releases the table, not the entries; those still in it belong to nobody afterwards. */
void map_release(struct map *map);

/* NULL if the key is not there. */
struct map_entry *map_find(const struct map *map, struct bytes key);

/* A search looks up ever longer prefixes of one text, and hashes each byte only once. */
void map_begin_prefixes(const struct map *map, struct siphash *search);
struct map_entry *map_find_prefix(const struct map *map, struct siphash *search,
				  struct bytes prefix);

/* The key must not be in the map. */
void map_insert(struct map *map, struct map_entry *entry, struct bytes key);

/* The entry must be in the map. */
void map_remove(struct map *map, struct map_entry *entry);
/* Put entry in the place of old, also in the order. key points to a copy of the old key. */
void map_replace(struct map *map, struct map_entry *old, struct map_entry *entry, const void *key);
/* A hint that the entry is removed soon: the CPU fetches its bucket meanwhile. */
void map_prepare_removal(const struct map *map, const struct map_entry *entry);

/* The oldest entry, and the one inserted next after another; NULL at the end. */
struct map_entry *map_first(const struct map *map);
struct map_entry *map_next(const struct map *map, const struct map_entry *entry);

struct bytes map_entry_key(const struct map_entry *entry);

/*
 * A cursor goes through the entries in insertion order while the map changes. It returns each entry
 * that stays throughout exactly once. The map knows its cursors, so a cursor must not move in
 * memory until it is ended. A zeroed cursor is at its end.
 */
struct map_cursor {
	struct map *map;
	struct map_entry *next;
	struct map_cursor *sibling; /* of the same map */
	bool is_cut;                /* the map was released */
};

void map_cursor_begin(struct map_cursor *cursor, const struct map *map);
struct map_entry *map_cursor_take(struct map_cursor *cursor); /* NULL at the end */
void map_cursor_end(struct map_cursor *cursor);               /* idempotent */

#define map_item(entry, type, member) list_item(entry, type, member)

/* The loop body may remove `at` (and nothing else) from the map. */
#define map_for_each(map, at)                                                                      \
	for (struct map_entry *at = map_first(map), *at##_next = at ? map_next(map, at) : NULL;    \
	     at; at = at##_next, at##_next = at ? map_next(map, at) : NULL)

#endif
