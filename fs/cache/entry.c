/* The entries of the cache: how they are made, found, kept and evicted. */
#include "fs/cache/cache_impl.h"

#include <stdlib.h>

#include "fs/cache/announced.h"
#include "fs/cache/name_set.h"
#include "src/base/assert.h"

static struct znode *entry_new(struct cache *cache, struct bytes path)
{
	struct znode *znode = slabs_zalloc(&cache->slabs);

	znode->path = bytes_dup(path);
	trust_enter_era(cache, znode);
	znode->children = JUTE_STRINGS_NULL;
	list_init(&znode->asking.waiting);
	list_init(&znode->asking.arming);
	list_init(&znode->formers);
	list_init(&znode->lru.link);
	lru_make_newest(cache, znode);
	map_insert(&cache->by_path, &znode->by_path, bytes_of_text(znode->path));
	lru_recount(cache, znode);
	return znode;
}

void znode_free(struct cache *cache, struct znode *znode)
{
	ASSERT(list_is_empty(&znode->asking.waiting));
	facts_store_value(cache, znode, NULL);
	facts_store_children(cache, znode, NULL, NULL);
	acl_drop(cache, znode);
	name_set_drop(cache, znode);
	map_remove(&cache->by_path, &znode->by_path);
	lru_leave(cache, znode);
	cache->overhead -= znode->lru.overhead;
	cache->pinned_cost -= znode->lru.pinned_cost;
	announced_free(znode->watchers.announced);
	free(znode->path);
	slabs_free(&cache->slabs, znode);
}

bool znode_is_busy(const struct znode *znode)
{
	return znode->asking.asked != 0 || !list_is_empty(&znode->asking.waiting) ||
	       list_is_linked(&znode->asking.arming);
}

/*
 * Whether the entry stays until it is evicted, although nothing is known of its znode. The next ACL
 * is compared with its attributes.
 */
static bool is_remembered(const struct znode *znode)
{
	return znode_is_remembered(znode) ||
	       (!znode->lru.is_gone && (znode->lru.is_kept || znode->attrs.has));
}

static void evict(struct cache *cache, struct znode *znode)
{
	bool is_used = znode->use_count > 0;

	if (!is_used && (znode->lru.is_spared || !znode_is_remembered(znode))) {
		znode_free(cache, znode);
		return;
	}
	lru_leave(cache, znode);
	facts_store_value(cache, znode, NULL);
	name_set_drop(cache, znode);
	if (!is_used || !lru_keeps_lists(cache))
		facts_store_children(cache, znode, NULL, NULL);
	if (is_used)
		return;
	acl_drop(cache, znode);
	lru_spare(cache, znode);
}

bool cache_shrink(struct cache *cache)
{
	enum { SLICE_COUNT = 1024 };
	bool has_evicted = false;

	for (int i = 0; i < SLICE_COUNT; i++) {
		struct znode *znode = lru_next_victim(cache);

		if (!znode || (znode_is_busy(znode) && (size_t)i >= cache->by_path.count))
			return false;
		if (znode_is_busy(znode)) {
			lru_make_newest(cache, znode);
		} else {
			evict(cache, znode);
			has_evicted = true;
		}
	}
	return has_evicted;
}

struct znode *znode_peek(struct cache *cache, struct bytes path)
{
	struct map_entry *found = map_find(&cache->by_path, path);
	struct znode *znode = found ? map_item(found, struct znode, by_path) : NULL;

	if (znode)
		facts_catch_up(cache, znode);
	return znode;
}

const struct zk_stat *znode_peek_stat(struct cache *cache, struct bytes path)
{
	const struct znode *znode = znode_peek(cache, path);

	return znode && (znode->known & ZNODE_STAT) && znode->exists ? &znode->stat : NULL;
}

const struct attrs *znode_peek_attrs(struct cache *cache, struct bytes path)
{
	const struct znode *znode = znode_peek(cache, path);

	return znode && znode_is_fresh(cache, znode) ? &znode->attrs : NULL;
}

struct znode *znode_entry(struct cache *cache, struct bytes path)
{
	struct znode *znode = znode_peek(cache, path);

	if (!znode)
		return entry_new(cache, path);
	lru_make_newest(cache, znode);
	return znode;
}

struct znode *znode_use(struct cache *cache, struct bytes path)
{
	struct znode *znode = znode_entry(cache, path);

	znode->use_count++;
	lru_recount_pinned(cache, znode);
	return znode;
}

void znode_unuse(struct cache *cache, struct znode *znode)
{
	ASSERT(znode->use_count > 0);
	znode->use_count--;
	lru_recount_pinned(cache, znode);
	/* An entry with known parts may be of use again. */
	if (znode->use_count == 0 && znode->known == 0 && !is_remembered(znode) &&
	    !znode_is_busy(znode))
		znode_free(cache, znode);
	else if (znode->use_count == 0 && !list_is_linked(&znode->lru.link))
		list_prepend(&cache->lru, &znode->lru.link);
}
