#include "replica/zab/suspect.h"

#include "replica/zab/zab_impl.h"
#include "src/base/assert.h"

bool zab_is_suspect(const struct zab *zab)
{
	return zab->suspect != SUSPECT_NONE;
}

void suspect_begin(struct zab *zab, zxid_t zxid)
{
	zab->suspect = SUSPECT_DRAINING;
	zab->digests.is_on_probation = true;
	zab_leave(
		zab, LOG_LEVEL_ERROR,
		"digest mismatch: a quorum agrees on another tree at 0x%llx, so this server stops "
		"serving until it has replaced its own",
		(unsigned long long)zxid);
}

bool suspect_may_elect(struct zab *zab)
{
	if (zab->suspect == SUSPECT_DRAINING) {
		zab->suspect = SUSPECT_SAVING;
		(void)zab_emit(zab, ZAB_SAVE_TREE, NULL); /* it has no fields */
	}
	if (zab_is_suspect(zab)) {
		/* An appointment does not say where the leader's log ends. */
		zab->appointed = ZAB_NOBODY;
		zab->is_handed_over = false;
	}
	return zab->suspect != SUSPECT_SAVING;
}

void zab_tree_saved(struct zab *zab)
{
	ASSERT(zab->suspect == SUSPECT_SAVING);
	zab->suspect = SUSPECT_WAITING;
	zab_settle(zab);
}

/* The leader cannot check that its history is the newer one, so the suspect does. */
bool suspect_may_promise(const struct zab *zab)
{
	if (!zab_is_suspect(zab) || zab->vote.peer_epoch > zab->current_epoch)
		return true;
	return zab->vote.peer_epoch == zab->current_epoch && zab->vote.zxid >= zab->logged;
}

/* The log may lack the end of an earlier epoch. Within an epoch, the counters prove it whole. */
bool suspect_may_send_log(const struct zab *zab, const struct learner *learner)
{
	return !zab_is_suspect(zab) ||
	       (learner->last_zxid > 0 &&
		zxid_epoch(learner->last_zxid) >= zxid_epoch(zab->lead.history));
}

static bool is_best_tree(const struct zab *zab)
{
	for (size_t i = 0; i < zab->election.peer_count; i++) {
		const struct learner *voter = leader_find_server(zab, zab->election.peers[i].sid);

		if (!voter || !voter->awaits_snapshot || voter->last_zxid > 0)
			return false;
	}
	return true;
}

bool suspect_advance(struct zab *zab)
{
	leader_for_each(zab, learner)
	{
		if (!learner->is_voter || learner->phase != LEARNER_ACKED)
			continue;
		zab_leave(zab, LOG_LEVEL_INFO,
			  "server %lld has this server's last transactions now, and should lead",
			  (long long)learner->sid);
		return true;
	}
	if (!is_best_tree(zab))
		return false;
	zab_log(zab, LOG_LEVEL_ERROR,
		"no voter has a tree that is known to be right, so the ensemble continues with "
		"this server's, which may lack changes. " ZAB_WRONG_TREE_ADVICE);
	zab->suspect = SUSPECT_NONE;
	digests_note_new_tree(zab);
	leader_review_snapshots(zab);
	return true;
}
