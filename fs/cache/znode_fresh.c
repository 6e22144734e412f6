/* How long what the cache knows of a znode may be used. */
#include "fs/cache/root.h"
#include "fs/cache/znode_impl.h"
#include "fs/core/fs.h"
#include "src/client/client.h"
#include "src/zk/path.h"

bool znode_is_covered(const struct fs *fs, const struct znode *znode)
{
	bool is_watched =
		fs->znodes.watched || (fs->znodes.one_shot && znode->armed == ZNODE_BOTH_WATCHES);

	return fs->session_live && is_watched && znode->exists && znode->readable &&
	       znode->acl.is_known && !root_is_link(fs, znode) && znode_is_current(fs, znode);
}

void znode_check_again(struct fs *fs)
{
	fs->znodes.round++;
	znode_end_recent(fs);
}

void znode_end_recent(struct fs *fs)
{
	if (++fs->znodes.recent_round == 0)
		fs->znodes.recent_round = 1;
}

void znode_note_checked(const struct fs *fs, struct znode *znode)
{
	znode->checked_ms = loop_now_ms(fs->loop);
	znode->checked_round = fs->znodes.round;
	/* Without a connection, the reply is a recalled one or the standby's. */
	znode->checked_zxid = fs->session_live ? zk_client_last_zxid(client_session(fs->client))
					       : ZXID_OF_NOTHING;
}

void znode_note_confirmed(const struct fs *fs, struct znode *znode, msec_t asked_ms)
{
	znode->confirmed_ms = asked_ms;
	znode->confirmed_round = fs->znodes.recent_round;
}

bool znode_is_reported(const struct fs *fs, const struct znode *znode)
{
	return fs->fresh.is_listening && !zk_path_is_system(znode_path(znode));
}

static bool is_trusted(const struct fs *fs, const struct znode *znode, msec_t checked_ms,
		       unsigned checked_round)
{
	return checked_round == fs->znodes.round &&
	       (loop_now_ms(fs->loop) - checked_ms <=
			zk_client_timeout_ms(client_session(fs->client)) ||
		znode_is_reported(fs, znode));
}

msec_t znode_fresh_ms(const struct fs *fs, const struct znode *znode)
{
	const struct zk_client *session = client_session(fs->client);
	const struct znode_proof *proof = &fs->znodes.proof;
	msec_t timeout_ms = zk_client_timeout_ms(session);
	msec_t now_ms = loop_now_ms(fs->loop);
	msec_t left_ms;

	if (!znode_is_covered(fs, znode))
		return 0;
	/* No event tells of a changed ACL, after which other events may fail to come. */
	if (!is_trusted(fs, znode, znode->checked_ms, znode->checked_round) &&
	    !(znode_proof_covers(fs, znode) &&
	      is_trusted(fs, znode, proof->checked_ms, proof->checked_round)))
		return 0;
	left_ms = timeout_ms / 3 - (now_ms - zk_client_last_heard(session));
	return left_ms > 0 ? left_ms : 0;
}

bool znode_is_fresh(const struct fs *fs, const struct znode *znode)
{
	return znode_fresh_ms(fs, znode) > 0;
}

bool znode_is_recent(const struct fs *fs, const struct znode *znode)
{
	return znode->confirmed_round == fs->znodes.recent_round &&
	       loop_now_ms(fs->loop) - znode->confirmed_ms < ZNODE_RECENT_MS &&
	       znode_is_fresh(fs, znode);
}
