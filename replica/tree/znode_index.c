#include "replica/tree/znode_index.h"

#include <stdlib.h>
#include <string.h>

#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/base/siphash.h"

enum {
	BUCKET_COUNT_MIN = 16,
	/* So many splits pass while memory brings a znode. */
	FETCH_DISTANCE = 4,
};

void znode_index_init(struct znode_index *index)
{
	*index = (struct znode_index){
		.buckets = mem_zalloc(BUCKET_COUNT_MIN * sizeof(struct znode *)),
		.filters = mem_zalloc(BUCKET_COUNT_MIN * sizeof(uint16_t)),
		.bucket_count = BUCKET_COUNT_MIN,
		.capacity = BUCKET_COUNT_MIN,
		.round = BUCKET_COUNT_MIN,
	};
	/* Clients choose the paths, so not the hashes. */
	siphash_process_key(index->hash_key);
}

void znode_index_release(struct znode_index *index)
{
	free(index->buckets);
	free(index->filters);
	*index = (struct znode_index){0};
}

static uint32_t hash_of(const struct znode_index *index, const char *path, size_t size)
{
	return (uint32_t)siphash(index->hash_key, path, size);
}

static size_t bucket_of(const struct znode_index *index, uint32_t hash)
{
	size_t at = hash & (index->round * 2 - 1);

	return at < index->bucket_count ? at : at - index->round;
}

/* A znode's two bits in a filter, by the top of its hash: the bottom chooses the bucket. */
static uint16_t bits_of(uint32_t hash)
{
	return (uint16_t)(1u << (hash >> 28) | 1u << (hash >> 24 & 15));
}

/* From its end, name by name. */
static bool has_path(const struct znode *znode, const char *path, size_t size)
{
	for (; znode->parent; znode = znode->parent) {
		if (size <= znode->name_size)
			return false;
		size -= znode->name_size;
		if (memcmp(path + size, znode->name, znode->name_size) != 0 || path[--size] != '/')
			return false;
	}
	return size == 0;
}

struct znode *znode_index_find(const struct znode_index *index, const char *path, size_t size)
{
	uint32_t hash = hash_of(index, path, size);
	size_t bucket = bucket_of(index, hash);

	/* A path that isn't there is mostly about to be created. */
	__builtin_prefetch(&index->buckets[bucket]);
	if (bits_of(hash) & ~index->filters[bucket])
		return NULL;
	for (struct znode *at = index->buckets[bucket]; at; at = at->chain)
		if (at->hash == hash && has_path(at, path, size))
			return at;
	return NULL;
}

static void chain_in(struct znode_index *index, struct znode *znode)
{
	size_t bucket = bucket_of(index, znode->hash);

	znode->chain = index->buckets[bucket];
	index->buckets[bucket] = znode;
	index->filters[bucket] |= bits_of(znode->hash);
}

/* Ask memory for the znode at that depth of a chain; those before it were asked for earlier. */
static void fetch(const struct znode_index *index, size_t bucket, size_t depth)
{
	const struct znode *znode = bucket < index->bucket_count ? index->buckets[bucket] : NULL;

	for (; znode && depth > 0; depth--)
		znode = znode->chain;
	__builtin_prefetch(znode, 1); /* takes NULL */
}

static void empty(struct znode_index *index, size_t bucket)
{
	index->buckets[bucket] = NULL;
	index->filters[bucket] = 0;
}

/* Add one bucket, and divide the one that was its znodes' between the two. */
static void split_bucket(struct znode_index *index)
{
	size_t source = index->bucket_count - index->round;
	struct znode *left = index->buckets[source];
	struct znode *next;

	for (size_t depth = 0; depth < 3; depth++)
		fetch(index, source + (3 - depth) * FETCH_DISTANCE, depth);
	if (index->bucket_count == index->capacity) {
		index->capacity *= 2;
		index->buckets =
			mem_realloc(index->buckets, index->capacity * sizeof(struct znode *));
		index->filters = mem_realloc(index->filters, index->capacity * sizeof(uint16_t));
	}
	empty(index, source);
	empty(index, index->bucket_count++);
	for (; left; left = next) {
		next = left->chain;
		chain_in(index, left);
	}
	if (index->bucket_count == index->round * 2)
		index->round *= 2;
}

void znode_index_prepare(const struct znode_index *index, struct znode *znode, struct bytes path)
{
	znode->hash = hash_of(index, path.data, bytes_size(path));
	/* These are random places of large tables, which no cache has. */
	__builtin_prefetch(&index->buckets[bucket_of(index, znode->hash)], 1);
	__builtin_prefetch(&index->filters[bucket_of(index, znode->hash)], 1);
}

/* Three buckets for four znodes: with their filters that is less than a pointer a znode. */
static size_t buckets_for(size_t count)
{
	return count - count / 4;
}

void znode_index_insert(struct znode_index *index, struct znode *znode)
{
	if (buckets_for(index->count) >= index->bucket_count)
		split_bucket(index);
	chain_in(index, znode);
	index->count++;
}

static bool is_same_path(const struct znode *a, const struct znode *b)
{
	return a->hash == b->hash && a->parent == b->parent && a->name_size == b->name_size &&
	       memcmp(a->name, b->name, a->name_size) == 0;
}

bool znode_index_has_twin(const struct znode *znode)
{
	for (const struct znode *at = znode->chain; at; at = at->chain)
		if (is_same_path(at, znode))
			return true;
	return false;
}

void znode_index_reserve(struct znode_index *index, size_t count)
{
	while (index->bucket_count < buckets_for(count))
		split_bucket(index);
}

void znode_index_remove(struct znode_index *index, struct znode *znode)
{
	size_t bucket = bucket_of(index, znode->hash);
	struct znode **at = &index->buckets[bucket];

	while (*at && *at != znode)
		at = &(*at)->chain;
	ASSERT(*at == znode);
	*at = znode->chain;
	znode->chain = NULL;
	index->count--;
	index->filters[bucket] = 0;
	for (const struct znode *left = index->buckets[bucket]; left; left = left->chain)
		index->filters[bucket] |= bits_of(left->hash);
}
