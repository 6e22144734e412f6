#ifndef TREE_ZNODE_INDEX_H
#define TREE_ZNODE_INDEX_H

#include <stddef.h>
#include <stdint.h>

#include "replica/tree/znode.h"

/*
 * Znodes by path: a hash table of its own rather than base/map, because most of a large tree is in
 * no cache of the CPU. The hashes stand side by side (open addressing, linear probing), so a search
 * reads no znode but the one that it finds, and growing reads none at all. A znode takes 15 to 23
 * bytes of it.
 *
 * A large table is split into parts that grow one by one, so that no insertion waits until millions
 * are moved. A small one stays whole, because each page of memory costs an entry of the CPU's TLB.
 *
 * Invariants:
 *  1. a slot is free if its hash is 0; a part that has slots has a free one
 *  2. no slot is free from where a znode's hash points to up to the znode's, around the part's end
 */
enum { ZNODE_INDEX_PARTS = 256, ZNODE_INDEX_WHOLE_MAX = 50000 };

struct znode_index_part {
	struct znode_slot *slots;
	uint32_t capacity;
	uint32_t count;
};

struct znode_index {
	size_t count;
	size_t part_mask; /* It is 0 while the first part is the whole table. */
	uint64_t hash_key[2];
	struct znode_index_part parts[ZNODE_INDEX_PARTS];
};

void znode_index_init(struct znode_index *index);
/* The znodes are not touched. */
void znode_index_release(struct znode_index *index);
/* Grow for about count znodes at once. */
void znode_index_reserve(struct znode_index *index, size_t count);

/* A path as it is stored, "" for the root, with its hash. It is valid as long as the path. */
struct znode_key {
	struct bytes path;
	uint32_t hash;
};

struct znode_key znode_index_key(const struct znode_index *index, struct bytes path);
/* Begins to load the key's slots into the CPU's cache. */
void znode_index_prefetch(const struct znode_index *index, const struct znode_key *key);

/* NULL if it isn't there. */
struct znode *znode_index_find(const struct znode_index *index, const struct znode_key *key);
/* The first znode with the key's hash, or NULL. The znode itself is not read. */
const struct znode *znode_index_guess(const struct znode_index *index, const struct znode_key *key);
/* The znode has that path, which is not in the index. */
void znode_index_insert(struct znode_index *index, const struct znode_key *key,
			struct znode *znode);
/* The znode has that path, and is in the index. */
void znode_index_remove(struct znode_index *index, const struct znode_key *key,
			const struct znode *znode);

#endif
