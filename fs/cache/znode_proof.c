/*
 * No event reports a setACL or a child that the session may not read, so an entry of the cache is
 * trusted for one session timeout, unless notes report those (znode_is_reported). A zkfsd can tell
 * the zxid of the last such change (src/zk/unreported.h). If that is news, a second question asks
 * which znodes it concerns (src/zk/changed.h). The answers renew all other entries.
 *
 * Each proof thus continues the one before, also across a reconnection. Without a complete second
 * answer the chain starts again, and covers only the entries that were read after that change.
 */
#include "fs/cache/znode_impl.h"

#include "fs/core/fs.h"
#include "src/base/number.h"
#include "src/client/client.h"
#include "src/zk/path.h"
#include "src/zk/unreported.h"

static void submit(struct fs *fs, struct zk_request *request, zk_client_on_reply *on_reply)
{
	struct znode_proof *proof = &fs->znodes.proof;

	request->connection_bound = true;
	proof->is_asked = client_submit(fs->client, request, on_reply, fs, &proof->id) == 0;
}

/* False: the server of this connection has not answered. */
static bool take_reply(struct fs *fs, const struct zk_reply *reply)
{
	fs->znodes.proof.is_asked = false;
	if (reply->outcome == ZK_OUTCOME_LATE)
		client_abandon(fs->client, fs->znodes.proof.id);
	return reply->outcome == ZK_OUTCOME_REPLIED && !reply->is_stale;
}

static void conclude(struct fs *fs, zxid_t settled_zxid)
{
	struct znode_proof *proof = &fs->znodes.proof;

	proof->is_known = proof->has_chain = true;
	proof->settled_zxid = settled_zxid;
	proof->checked_ms = loop_now_ms(fs->loop);
	proof->checked_round = fs->znodes.round;
}

static void ask_unreported(struct fs *fs);

static void on_changed(const struct zk_reply *reply, void *data)
{
	struct fs *fs = data;
	struct zk_changed_answer answer;
	struct zk_changed_znode changed;

	if (!take_reply(fs, reply))
		return;
	zk_changed_answer_read(reply->code, reply->body, &answer);
	if (!bytes_is_null(answer.refusal) || !fs->znodes.proof.has_chain) {
		fs->znodes.proof.has_chain = false;
		ask_unreported(fs);
		return;
	}
	for (size_t at = 0; zk_changed_next(&answer.znodes, &at, &changed);)
		znode_outdate(fs, &changed);
	conclude(fs, answer.zxid);
}

static void ask_changed(struct fs *fs)
{
	const struct zk_changed_question question = {.path = bytes_of_text(fs->root_path),
						     .since_zxid = fs->znodes.proof.settled_zxid,
						     .is_only_unreported = true};
	struct zk_request request;

	zk_request_changed(&request, &question);
	submit(fs, &request, on_changed);
}

static void on_unreported(const struct zk_reply *reply, void *data)
{
	struct fs *fs = data;
	struct znode_proof *proof = &fs->znodes.proof;
	const struct znode_eras *eras = &fs->znodes.eras;
	struct zk_unreported unreported;
	bool has_other_ids;

	if (!take_reply(fs, reply))
		return;
	proof->is_refused = !zk_unreported_read(reply->code, reply->body, &unreported);
	if (proof->is_refused) {
		znode_proof_forget(&fs->znodes);
		return;
	}
	has_other_ids = unreported.ids_hash != proof->ids_hash;
	proof->ids_hash = unreported.ids_hash;
	if (has_other_ids && eras->resumable_round != eras->kept_round) {
		/* An earlier connection may have read a znode at this very zxid. */
		proof->zxid = reply->zxid + 1;
	} else if (has_other_ids || !proof->has_chain) {
		proof->zxid = number_max(proof->zxid, unreported.zxid);
	} else if (unreported.zxid > proof->settled_zxid) {
		ask_changed(fs);
		return;
	}
	conclude(fs, reply->zxid);
}

static void ask_unreported(struct fs *fs)
{
	struct zk_request request;

	zk_request_unreported(&request);
	submit(fs, &request, on_unreported);
}

static bool may_ask(const struct fs *fs)
{
	return !fs->znodes.proof.is_asked && !fs->znodes.proof.is_refused && fs->znodes.watched;
}

void znode_proof_begin(struct fs *fs)
{
	if (fs->znodes.limits_lists && may_ask(fs))
		ask_unreported(fs);
}

static void on_ids(const struct zk_reply *reply, void *data)
{
	struct znode_proof *proof = data;
	struct zk_unreported unreported;

	if (reply->outcome == ZK_OUTCOME_REPLIED &&
	    zk_unreported_read(reply->code, reply->body, &unreported) &&
	    unreported.ids_hash != proof->ids_hash)
		proof->ids_hash = 0;
}

bool znode_proof_compare_ids(struct fs *fs)
{
	struct zk_request request;
	uint64_t id;

	zk_request_unreported(&request);
	request.connection_bound = true;
	return client_submit(fs->client, &request, on_ids, &fs->znodes.proof, &id) == 0;
}

static bool is_aging(const struct fs *fs, msec_t checked_ms, unsigned checked_round)
{
	return checked_round != fs->znodes.round ||
	       (!fs->fresh.is_listening &&
		loop_now_ms(fs->loop) - checked_ms >
			zk_client_timeout_ms(client_session(fs->client)) / 2);
}

void znode_proof_renew(struct fs *fs, const struct znode *znode)
{
	const struct znode_proof *proof = &fs->znodes.proof;

	if (may_ask(fs) && znode->known && znode_is_covered(fs, znode) &&
	    is_aging(fs, znode->checked_ms, znode->checked_round) &&
	    (!proof->is_known || is_aging(fs, proof->checked_ms, proof->checked_round)))
		ask_unreported(fs);
}

bool znode_proof_covers(const struct fs *fs, const struct znode *znode)
{
	const struct znode_proof *proof = &fs->znodes.proof;

	return proof->is_known && fs->znodes.watched && znode->checked_zxid >= proof->zxid &&
	       !zk_path_is_system(znode_path(znode));
}

void znode_proof_suspend(struct znode_cache *cache)
{
	cache->proof.is_known = cache->proof.is_refused = false;
}

void znode_proof_forget(struct znode_cache *cache)
{
	cache->proof.is_known = cache->proof.has_chain = false;
	cache->proof.ids_hash = 0;
	cache->proof.zxid = 0;
}
