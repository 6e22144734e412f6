/* What the entries cost, and the order in which they are evicted. */
#include "fs/cache/cache_impl.h"

#include <string.h>

#include "fs/cache/announced.h"
#include "src/base/mem.h"

bool lru_keeps_lists(const struct cache *cache)
{
	return !cache->one_shot && cache->options->inotify;
}

void lru_recount_pinned(struct cache *cache, struct znode *znode)
{
	cache->pinned_cost -= znode->lru.pinned_cost;
	znode->lru.pinned_cost = 0;
	if (znode->use_count == 0)
		return;
	znode->lru.pinned_cost = znode->lru.overhead + bytes_size(znode->acl.list.encoded) +
				 (lru_keeps_lists(cache) ? bytes_size(znode->children.encoded) : 0);
	cache->pinned_cost += znode->lru.pinned_cost;
}

/* The last term of the first sum is the header and the rounding of the ACL's block. */
void lru_recount(struct cache *cache, struct znode *znode)
{
	size_t size = mem_cost(sizeof(*znode)) + mem_cost(strlen(znode->path) + 1) +
		      (size_t)2 * MAP_BUCKET_COST + mem_cost(0) / 2;

	if (znode->value)
		size += mem_cost(sizeof(*znode->value));
	if (bytes_size(znode->children.encoded) > 0)
		size += mem_cost(0);
	size += announced_cost(znode->watchers.announced);
	if (size > UINT32_MAX)
		size = UINT32_MAX;
	cache->overhead += size - znode->lru.overhead;
	if (znode->lru.is_spared)
		cache->spared_cost += size - znode->lru.overhead;
	znode->lru.overhead = (uint32_t)size;
	lru_recount_pinned(cache, znode);
}

void lru_leave(struct cache *cache, struct znode *znode)
{
	list_remove(&znode->lru.link);
	if (znode->lru.is_spared)
		cache->spared_cost -= znode->lru.overhead;
	znode->lru.is_spared = false;
}

void lru_make_newest(struct cache *cache, struct znode *znode)
{
	lru_leave(cache, znode);
	list_append(&cache->lru, &znode->lru.link);
}

void lru_note_gone(struct cache *cache, struct znode *znode)
{
	znode->lru.is_gone = true;
	lru_leave(cache, znode);
	list_prepend(&cache->lru, &znode->lru.link);
}

void lru_revive(struct znode *znode)
{
	znode->lru.is_gone = false;
}

void lru_keep(struct znode *znode, bool is_kept)
{
	znode->lru.is_kept = is_kept;
}

void lru_spare(struct cache *cache, struct znode *znode)
{
	znode->lru.is_spared = true;
	cache->spared_cost += znode->lru.overhead;
	list_append(&cache->spared, &znode->lru.link);
}

struct znode *lru_next_victim(const struct cache *cache)
{
	enum { SPARED_SHARE = 4 };
	bool is_full = cache_cost(cache) - cache->pinned_cost > cache->unpinned_max;
	struct list *oldest = list_first(&cache->lru);
	struct znode *znode;

	if (is_full && cache->spared_cost > cache->unpinned_max / SPARED_SHARE)
		oldest = list_first(&cache->spared);
	znode = oldest ? list_item(oldest, struct znode, lru.link) : NULL;
	return znode && (is_full || znode->lru.is_gone) ? znode : NULL;
}
