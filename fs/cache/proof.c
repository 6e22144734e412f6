/*
 * No event reports a setACL or a child that the session may not read, so an entry of the cache is
 * trusted for one session timeout, unless notes report those (znode_is_reported). A zkfsd can tell
 * the zxid of the last such change (src/zk/unreported.h). If that is news, a second question asks
 * which znodes it concerns (src/zk/changed.h). The answers renew all other entries.
 *
 * Each proof thus continues the one before, also across a reconnection. Without a complete second
 * answer the chain starts again, and covers only the entries that were read after that change.
 */
#include "fs/cache/cache_impl.h"

#include "src/base/number.h"
#include "src/zk/unreported.h"

static void ask(struct cache *cache, enum cache_question question)
{
	cache->proof.is_asked = true;
	(void)cache_request(cache, question, NULL);
}

void proof_suspend(struct cache *cache)
{
	cache->proof.is_known = cache->proof.is_refused = false;
}

void proof_forget(struct cache *cache)
{
	cache->proof.is_known = cache->proof.has_chain = false;
	cache->proof.ids_hash = 0;
	cache->proof.zxid = 0;
}

static void conclude(struct cache *cache, zxid_t settled_zxid)
{
	struct znode_proof *proof = &cache->proof;

	proof->is_known = proof->has_chain = true;
	proof->settled_zxid = settled_zxid;
	proof->checked_ms = cache->now.ms;
	proof->checked_round = cache->round;
}

static void take_changed(struct cache *cache, const struct zk_reply *reply)
{
	struct zk_changed_answer answer;
	struct zk_changed_znode changed;

	zk_changed_answer_read(reply->code, reply->body, &answer);
	if (!bytes_is_null(answer.refusal) || !cache->proof.has_chain) {
		cache->proof.has_chain = false;
		ask(cache, ASK_UNREPORTED);
		return;
	}
	for (size_t at = 0; zk_changed_next(&answer.znodes, &at, &changed);)
		znode_outdate(cache, &changed);
	conclude(cache, answer.zxid);
}

static void take_unreported(struct cache *cache, const struct zk_reply *reply)
{
	struct znode_proof *proof = &cache->proof;
	const struct znode_eras *eras = &cache->eras;
	struct zk_unreported unreported;
	bool has_other_ids;

	proof->is_refused = !zk_unreported_read(reply->code, reply->body, &unreported);
	if (proof->is_refused) {
		proof_forget(cache);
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
		ask(cache, ASK_CHANGED);
		return;
	}
	conclude(cache, reply->zxid);
}

static bool may_have_same_ids(const struct cache *cache, const struct zk_reply *reply)
{
	struct zk_unreported unreported;

	return reply && (reply->outcome != ZK_OUTCOME_REPLIED ||
			 !zk_unreported_read(reply->code, reply->body, &unreported) ||
			 unreported.ids_hash == cache->proof.ids_hash);
}

void proof_take_reply(struct cache *cache, enum cache_question question,
		      const struct zk_reply *reply)
{
	if (question == ASK_IDS) {
		if (!may_have_same_ids(cache, reply))
			cache->proof.ids_hash = 0;
		return;
	}
	cache->proof.is_asked = false;
	if (!reply || reply->outcome != ZK_OUTCOME_REPLIED || reply->is_stale)
		return;
	if (question == ASK_CHANGED)
		take_changed(cache, reply);
	else
		take_unreported(cache, reply);
}

void znode_proof_compare_ids(struct cache *cache)
{
	(void)cache_request(cache, ASK_IDS, NULL);
}

static bool may_ask(const struct cache *cache)
{
	return !cache->proof.is_asked && !cache->proof.is_refused && cache->watched;
}

void proof_begin(struct cache *cache)
{
	if (cache->limits_lists && may_ask(cache))
		ask(cache, ASK_UNREPORTED);
}

static bool is_aging(const struct cache *cache, msec_t checked_ms, unsigned checked_round)
{
	return checked_round != cache->round ||
	       (!cache->now.is_listening && cache->now.ms - checked_ms > cache->now.timeout_ms / 2);
}

void proof_renew(struct cache *cache, const struct znode *znode)
{
	const struct znode_proof *proof = &cache->proof;

	if (may_ask(cache) && znode->known && znode_is_covered(cache, znode) &&
	    is_aging(cache, znode->trust.checked_ms, znode->trust.checked_round) &&
	    (!proof->is_known || is_aging(cache, proof->checked_ms, proof->checked_round)))
		ask(cache, ASK_UNREPORTED);
}
