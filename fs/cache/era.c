/*
 * The cache across a lost connection. Each loss and each return begins an era. That walks no
 * entries: an entry catches up when it is next looked up. Its parts are then unknown, unless the
 * cache has been resumed by that time.
 */
#include "fs/cache/cache_impl.h"

void znode_note_loss(struct cache *cache)
{
	cache->eras.now++;
	znode_check_again(cache);
	proof_suspend(cache);
}

void znode_suspend(struct cache *cache)
{
	znode_note_loss(cache);
	cache->eras.kept_round = cache->round;
	cache->eras.is_resumed = false;
}

void znode_resume(struct cache *cache)
{
	cache->eras.is_resumed = true;
}

static void end_chain(struct cache *cache)
{
	cache->eras.resumable_round = cache->eras.kept_round;
	cache->witness_zxid = 0;
	journal_clear(&cache->journal);
	proof_forget(cache);
}

void znode_start_over(struct cache *cache)
{
	end_chain(cache);
	proof_begin(cache);
}

void znode_forget_all(struct cache *cache)
{
	znode_suspend(cache);
	end_chain(cache);
}

void znode_forget_zxids(struct cache *cache)
{
	znode_forget_all(cache);
	cache->eras.history_era = cache->eras.now;
}
