#include "fs/cache/listing.h"

#include "fs/base/times.h"
#include "fs/cache/name_set.h"
#include "src/zk/path.h"

static struct znode *dir_of(struct cache *cache, struct bytes path)
{
	return znode_peek(cache, zk_path_parent(path));
}

/*
 * A multi may delete a name and create it again, and the two events can arrive apart. The next
 * reply follows all events of that transaction, and only a reply advances the session's zxid.
 */
static bool may_miss_event(const struct cache *cache, const struct name_set *listing)
{
	return listing->seen_at_delete == cache->now.last_zxid;
}

bool listing_lacks(struct cache *cache, struct bytes path)
{
	struct znode *dir = dir_of(cache, path);
	const struct name_set *listing;

	/* The server leaves a name without a grant out of its list, although it may exist. */
	if (!dir || !znode_is_recent(cache, dir) || znode_peek_stat(cache, path) ||
	    (cache->now.grants &&
	     zk_grants_greatest_right(cache->now.grants, path) == ZK_RIGHT_NONE))
		return false;
	listing = name_set_of(cache, dir);
	if (!listing || name_set_has(listing, path) || may_miss_event(cache, listing))
		return false;
	/* A listing that is in use is renewed before it expires. */
	if (cache->now.ms - dir->trust.confirmed_ms > ZNODE_RECENT_MS / 2)
		znode_refresh(cache, znode_path(dir), ZNODE_STAT);
	return true;
}

bool listing_renew(struct cache *cache, struct bytes path)
{
	struct znode *dir = dir_of(cache, path);
	const struct name_set *listing;
	unsigned part = ZNODE_STAT;

	if (!dir || znode_peek_stat(cache, path))
		return false;
	listing = name_set_of(cache, dir);
	if (listing && name_set_has(listing, path))
		return false;
	if (!listing && name_set_is_due(cache, dir))
		part = ZNODE_CHILDREN;
	znode_refresh(cache, znode_path(dir), part);
	return listing != NULL;
}

void listing_event(struct cache *cache, struct bytes path, bool exists)
{
	struct znode *dir = dir_of(cache, path);

	if (dir)
		name_set_change(cache, dir, path, exists);
}

void listing_refresh(struct cache *cache, struct bytes path)
{
	struct znode *dir = dir_of(cache, path);

	if (!dir)
		return;
	/* The write uses up the child watch, which only the list can set again. */
	if (cache->one_shot) {
		znode_refresh(cache, znode_path(dir), ZNODE_CHILDREN);
		return;
	}
	/* The event of the write will outdate the list, but not the listing. */
	(void)name_set_of(cache, dir);
	znode_refresh(cache, znode_path(dir), ZNODE_STAT);
}
