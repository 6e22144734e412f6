/*
 * No event reports a setACL or a child that the session may not read, so an entry of the cache is
 * trusted for one session timeout. A zkfsd can tell the zxid of the last such change
 * (src/zk/unreported.h). That one answer renews all entries that were read later.
 */
#include "fs/core/znode_impl.h"

#include "fs/core/fs.h"
#include "src/client/client.h"
#include "src/zk/path.h"
#include "src/zk/unreported.h"

static void on_reply(const struct zk_reply *reply, void *data)
{
	struct fs *fs = data;
	struct znode_proof *proof = &fs->znodes.proof;

	proof->is_asked = false;
	if (reply->outcome == ZK_OUTCOME_LATE)
		client_abandon(fs->client, proof->id);
	if (reply->outcome != ZK_OUTCOME_REPLIED || reply->is_stale)
		return;
	proof->is_known = zk_unreported_read(reply->code, reply->body, &proof->zxid);
	proof->is_refused = !proof->is_known;
	proof->checked_ms = loop_now_ms(fs->loop);
	proof->checked_round = fs->znodes.round;
}

static bool is_aging(const struct fs *fs, msec_t checked_ms, unsigned checked_round)
{
	return checked_round != fs->znodes.round ||
	       loop_now_ms(fs->loop) - checked_ms >
		       zk_client_timeout_ms(client_session(fs->client)) / 2;
}

void znode_proof_renew(struct fs *fs, const struct znode *znode)
{
	struct znode_proof *proof = &fs->znodes.proof;
	struct zk_request request;

	if (proof->is_asked || proof->is_refused || !fs->znodes.watched ||
	    !znode_is_covered(fs, znode) ||
	    !is_aging(fs, znode->checked_ms, znode->checked_round) ||
	    (proof->is_known && !is_aging(fs, proof->checked_ms, proof->checked_round)))
		return;
	zk_request_unreported(&request);
	proof->is_asked = client_submit(fs->client, &request, on_reply, fs, &proof->id) == 0;
}

bool znode_proof_covers(const struct fs *fs, const struct znode *znode)
{
	const struct znode_proof *proof = &fs->znodes.proof;

	return proof->is_known && fs->znodes.watched && znode->checked_zxid >= proof->zxid &&
	       !zk_path_is_system(znode_path(znode));
}

void znode_proof_forget(struct znode_cache *cache)
{
	cache->proof.is_known = cache->proof.is_refused = false;
}
