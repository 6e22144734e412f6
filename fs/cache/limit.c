/*
 * The mount refuses to list a directory whose names exceed the whole cache. A zkfsd does not even
 * send such a list (src/zk/list_limit.h). Other servers do, so the entry remembers the refusal.
 * A zkfsd also withholds a shorter list while it lacks the memory, so its refusal expires.
 */
#include "fs/cache/cache_impl.h"

enum { REFUSAL_MS_MIN = 1000, WITHHELD_MS_MAX = 5000 };

/* After a failure, the next connection asks again. */
void znode_probe_limits(struct cache *cache)
{
	if (!cache->limits_lists)
		(void)cache_request(cache, ASK_LIMITS, NULL);
}

/* A create adds one to both numbers, so only a delete changes their difference. */
static uint32_t deletes_of(const struct zk_stat *stat)
{
	return (uint32_t)stat->cversion - (uint32_t)stat->num_children;
}

void limit_note_refusal(struct cache *cache, struct znode *znode, bool was_withheld)
{
	if (!znode->unlistable.was_refused)
		cache_warn(cache, "fs",
			   "%s can't be listed, and watchers may miss its events: the names of its "
			   "%d children exceed %d MiB or what the server's memory allows; "
			   "zkcli deleteall works, and zkcli ls if the server has the memory",
			   znode->path, znode->stat.num_children, ZNODE_LIST_SIZE_MAX >> 20);
	znode->unlistable.was_refused = true;
	znode->unlistable.was_withheld = was_withheld;
	znode->unlistable.refused_ms = znode->trust.checked_ms;
	znode->unlistable.child_count = znode->stat.num_children;
	znode->unlistable.czxid = znode->stat.czxid;
	znode->unlistable.deletes = deletes_of(&znode->stat);
}

void limit_forget_refusal(struct znode *znode)
{
	znode->unlistable.was_refused = false;
}

bool znode_is_unlistable(const struct znode *znode)
{
	msec_t age_ms = znode->trust.checked_ms - znode->unlistable.refused_ms;

	if (!znode->unlistable.was_refused || !znode->exists ||
	    znode->unlistable.czxid != znode->stat.czxid)
		return false;
	if (znode->unlistable.deletes == deletes_of(&znode->stat))
		return !znode->unlistable.was_withheld || age_ms < WITHHELD_MS_MAX;
	/* Each attempt makes the server walk the children, so a few deletes do not justify one. */
	return age_ms < REFUSAL_MS_MIN &&
	       znode->stat.num_children > znode->unlistable.child_count / 2;
}
