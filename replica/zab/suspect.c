#include "replica/zab/suspect.h"

#include "replica/zab/zab_impl.h"
#include "src/base/assert.h"

bool zab_is_suspect(const struct zab *zab)
{
	return zab->suspect != SUSPECT_NONE;
}

void suspect_begin(struct zab *zab, const char *why, zxid_t zxid)
{
	zab->suspect = SUSPECT_DRAINING;
	zab->digests.is_on_probation = true;
	zab_leave(zab, LOG_LEVEL_ERROR,
		  "digest mismatch: %s at 0x%llx, so this server does not serve until it has saved "
		  "and replaced its own",
		  why, (unsigned long long)zxid);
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

/*
 * A suspect refuses data that lacks a transaction that it has delivered. The exception is a suspect
 * that has delivered nothing since a snapshot: Apache's snapshots can hold uncommitted changes.
 */
bool suspect_may_install(struct zab *zab)
{
	if (!zab_is_suspect(zab) || zab->delivered == zab->base ||
	    zab_appended(zab) >= zab->delivered)
		return true;
	zab_leave(zab, LOG_LEVEL_ERROR,
		  "the data of server %lld ends at 0x%llx, but 0x%llx was committed: it is refused",
		  (long long)zab->follow.leader, (unsigned long long)zab_appended(zab),
		  (unsigned long long)zab->delivered);
	return false;
}

/*
 * The log may lack the end of an earlier epoch. Within an epoch, the counters prove it whole.
 * Apache's server stores the new epoch before the transactions, and would lead without them.
 */
bool suspect_may_send_log(const struct zab *zab, const struct learner *learner)
{
	if (!zab_is_suspect(zab) || learner->last_zxid == zab->lead.history)
		return true;
	return learner->has_extensions && learner->last_zxid > 0 &&
	       zxid_epoch(learner->last_zxid) >= zxid_epoch(zab->lead.history);
}

/* If all other voters wait, this finds the newest one with sound data, or NULL. */
static bool do_all_wait(const struct zab *zab, struct learner **ret_sound)
{
	struct learner *sound = NULL;

	for (size_t i = 0; i < zab->election.peer_count; i++) {
		const struct election_peer *peer = &zab->election.peers[i];
		struct learner *voter = leader_find_server(zab, peer->sid);

		if (!voter || !voter->awaits_snapshot ||
		    standing_traits(peer->disk.standing).is_given_up)
			return false;
		if (voter->last_zxid > (sound ? sound->last_zxid : 0))
			sound = voter;
	}
	*ret_sound = sound;
	return true;
}

bool suspect_advance(struct zab *zab)
{
	struct learner *sound;

	leader_for_each(zab, learner)
	{
		if (!learner->is_voter || learner->phase != LEARNER_ACKED)
			continue;
		zab_leave(zab, LOG_LEVEL_INFO,
			  "server %lld has this server's last transactions now, and should lead",
			  (long long)learner->sid);
		return true;
	}
	if (!do_all_wait(zab, &sound))
		return false;
	if (sound) {
		sound->awaits_snapshot = !sound->has_extensions || !leader_sync_by_log(zab, sound);
		return !sound->awaits_snapshot;
	}
	zab_log(zab, LOG_LEVEL_ERROR,
		"no voter has a tree that is known to be right, so the ensemble continues with "
		"this server's, which may lack changes. " ZAB_WRONG_TREE_ADVICE);
	zab->suspect = SUSPECT_NONE;
	digests_note_new_tree(zab);
	leader_review_snapshots(zab);
	return true;
}
