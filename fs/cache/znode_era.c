/*
 * The cache across a lost connection. Each loss and each return begins an era. That walks no
 * entries: an entry catches up when it is next looked up. Its parts are then unknown, unless the
 * cache has been resumed by that time.
 */
#include "fs/cache/znode_impl.h"

#include "fs/cache/announced.h"
#include "fs/cache/listing.h"
#include "fs/core/fs.h"
#include "src/zk/path.h"

static bool was_checked_since(const struct znode *znode, unsigned round)
{
	return (int)(znode->checked_round - round) >= 0;
}

/* Servers change the znodes below /zookeeper without transactions. */
static bool is_resumed(const struct znode_eras *eras, const struct znode *znode)
{
	return eras->is_resumed && znode->checked_zxid != ZXID_OF_NOTHING &&
	       was_checked_since(znode, eras->resumable_round) &&
	       !zk_path_is_system(znode_path(znode));
}

bool znode_is_current(const struct fs *fs, const struct znode *znode)
{
	const struct znode_eras *eras = &fs->znodes.eras;

	return znode->era == eras->now ||
	       (fs->session_live && !znode->is_recalled && is_resumed(eras, znode));
}

unsigned znode_last_known(const struct fs *fs, const struct znode *znode)
{
	const struct znode_eras *eras = &fs->znodes.eras;

	return was_checked_since(znode, eras->kept_round) || is_resumed(eras, znode)
		       ? znode->last_known
		       : 0;
}

static void forget_zxids(struct znode_cache *cache, struct znode *znode)
{
	znode_store_value(cache, znode, NULL);
	znode->children_pzxid = znode->unlistable.czxid = znode->checked_zxid = ZXID_OF_NOTHING;
	znode->acl.is_known = false;
	if (znode->announced)
		znode->announced->mzxid = ZXID_OF_NOTHING;
}

void znode_catch_up(const struct fs *fs, struct znode *znode)
{
	/* This changes nothing that a caller could have seen. */
	struct znode_cache *cache = (struct znode_cache *)&fs->znodes;

	if (!znode_is_current(fs, znode)) {
		znode->known = 0;
		znode->is_recalled = false;
		znode->is_kept = fs->options->stale_ms > 0 && znode->last_known != 0;
		listing_drop(cache, znode);
		if (znode->era < cache->eras.history_era)
			forget_zxids(cache, znode);
	}
	znode->era = cache->eras.now;
}

void znode_note_loss(struct fs *fs)
{
	fs->znodes.eras.now++;
	znode_check_again(fs);
	znode_proof_suspend(&fs->znodes);
}

void znode_suspend(struct fs *fs)
{
	znode_note_loss(fs);
	fs->znodes.eras.kept_round = fs->znodes.round;
	fs->znodes.eras.is_resumed = false;
}

void znode_resume(struct fs *fs)
{
	fs->znodes.eras.is_resumed = true;
}

static void end_chain(struct znode_cache *cache)
{
	cache->eras.resumable_round = cache->eras.kept_round;
	cache->witness_zxid = 0;
	journal_clear(&cache->journal);
	znode_proof_forget(cache);
}

void znode_start_over(struct fs *fs)
{
	end_chain(&fs->znodes);
	znode_proof_begin(fs);
}

void znode_forget_all(struct fs *fs)
{
	znode_suspend(fs);
	end_chain(&fs->znodes);
}

void znode_forget_zxids(struct fs *fs)
{
	znode_forget_all(fs);
	fs->znodes.eras.history_era = fs->znodes.eras.now;
}

void znode_outdate(struct fs *fs, const struct zk_changed_znode *changed)
{
	unsigned value = changed->kind >= ZK_CHANGED_ZNODE ? ZNODE_DATA : 0;
	struct znode *znode = znode_peek(fs, changed->path);

	znode_forget(fs, changed->path, ZNODE_STAT | ZNODE_CHILDREN | value);
	if (!znode)
		return;
	znode->confirmed_round = 0;
	/* The path may have another znode now, which the session may not read. */
	if (changed->kind >= ZK_CHANGED_ZNODE)
		znode->readable = false;
	if (changed->kind == ZK_CHANGED_ACL)
		znode->acl.is_known = false;
}
