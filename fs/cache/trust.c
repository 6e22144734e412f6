/* How long what the cache knows of a znode may be used. */
#include "fs/cache/cache_impl.h"

#include "fs/base/times.h"
#include "fs/cache/root.h"
#include "src/zk/path.h"

/* ---- across connections: see era.c ---- */

static bool was_checked_since(const struct znode *znode, unsigned round)
{
	return (int)(znode->trust.checked_round - round) >= 0;
}

/* Servers change the znodes below /zookeeper without transactions. */
static bool is_resumed(const struct znode_eras *eras, const struct znode *znode)
{
	return eras->is_resumed && znode->trust.checked_zxid != ZXID_OF_NOTHING &&
	       was_checked_since(znode, eras->resumable_round) &&
	       !zk_path_is_system(znode_path(znode));
}

bool znode_is_current(const struct cache *cache, const struct znode *znode)
{
	const struct znode_eras *eras = &cache->eras;

	return znode->trust.era == eras->now ||
	       (cache->now.is_live && !znode->trust.is_recalled && is_resumed(eras, znode));
}

unsigned znode_last_known(const struct cache *cache, const struct znode *znode)
{
	const struct znode_eras *eras = &cache->eras;

	return was_checked_since(znode, eras->kept_round) || is_resumed(eras, znode)
		       ? znode->last_known
		       : 0;
}

void trust_enter_era(const struct cache *cache, struct znode *znode)
{
	znode->trust.is_recalled = false;
	if (znode->trust.era < cache->eras.history_era)
		znode->trust.checked_zxid = ZXID_OF_NOTHING;
	znode->trust.era = cache->eras.now;
}

bool znode_recall(const struct cache *cache, struct znode *znode, unsigned want)
{
	unsigned parts = znode_last_known(cache, znode);

	/* Memory may have been needed, or the ACL may have changed. */
	if (!znode->value || !znode->readable)
		parts &= ~(unsigned)ZNODE_DATA;
	if (!znode->list.memory || !znode->readable)
		parts &= ~(unsigned)ZNODE_CHILDREN;
	/* The ACL has the file's mode. */
	if (!cache->now.is_alone || !znode->acl.is_known || (parts & want) != want ||
	    root_is_link(cache, znode))
		return false;
	znode->known = parts;
	znode->trust.is_recalled = true;
	return true;
}

/* ---- on one connection ---- */

bool znode_is_covered(const struct cache *cache, const struct znode *znode)
{
	bool is_watched =
		cache->watched || (cache->one_shot && znode->trust.armed == ZNODE_BOTH_WATCHES);

	return cache->now.is_live && is_watched && znode->exists && znode->readable &&
	       znode->acl.is_known && !root_is_link(cache, znode) && znode_is_current(cache, znode);
}

void znode_check_again(struct cache *cache)
{
	cache->round++;
	znode_end_recent(cache);
}

void znode_end_recent(struct cache *cache)
{
	if (++cache->recent_round == 0)
		cache->recent_round = 1;
}

void trust_note_checked(const struct cache *cache, struct znode *znode)
{
	znode->trust.checked_ms = cache->now.ms;
	znode->trust.checked_round = cache->round;
	/* Without a connection, the reply is a recalled one or the standby's. */
	znode->trust.checked_zxid = cache->now.is_live ? cache->now.last_zxid : ZXID_OF_NOTHING;
}

void trust_note_confirmed(const struct cache *cache, struct znode *znode, msec_t asked_ms)
{
	znode->trust.confirmed_ms = asked_ms;
	znode->trust.confirmed_round = cache->recent_round;
}

void trust_note_armed(struct znode *znode, unsigned watches)
{
	znode->trust.armed = (uint8_t)watches;
}

void trust_end_recent(struct znode *znode)
{
	znode->trust.confirmed_round = 0;
}

bool znode_is_reported(const struct cache *cache, const struct znode *znode)
{
	return cache->now.is_listening && !zk_path_is_system(znode_path(znode));
}

static bool is_trusted(const struct cache *cache, const struct znode *znode, msec_t checked_ms,
		       unsigned checked_round)
{
	return checked_round == cache->round &&
	       (cache->now.ms - checked_ms <= cache->now.timeout_ms ||
		znode_is_reported(cache, znode));
}

/* Whether the last proof (proof.c) counts as a reply about the znode. */
static bool is_proven(const struct cache *cache, const struct znode *znode)
{
	const struct znode_proof *proof = &cache->proof;

	return proof->is_known && cache->watched && znode->trust.checked_zxid >= proof->zxid &&
	       !zk_path_is_system(znode_path(znode));
}

msec_t znode_fresh_ms(const struct cache *cache, const struct znode *znode)
{
	const struct znode_proof *proof = &cache->proof;
	msec_t left_ms;

	if (!znode_is_covered(cache, znode))
		return 0;
	/* No event tells of a changed ACL, after which other events may fail to come. */
	if (!is_trusted(cache, znode, znode->trust.checked_ms, znode->trust.checked_round) &&
	    !(is_proven(cache, znode) &&
	      is_trusted(cache, znode, proof->checked_ms, proof->checked_round)))
		return 0;
	left_ms = cache->now.timeout_ms / SILENCE_SHARE - (cache->now.ms - cache->now.heard_ms);
	return left_ms > 0 ? left_ms : 0;
}

bool znode_is_fresh(const struct cache *cache, const struct znode *znode)
{
	return znode_fresh_ms(cache, znode) > 0;
}

bool znode_is_recent(const struct cache *cache, const struct znode *znode)
{
	return znode->trust.confirmed_round == cache->recent_round &&
	       cache->now.ms - znode->trust.confirmed_ms < ZNODE_RECENT_MS &&
	       znode_is_fresh(cache, znode);
}
