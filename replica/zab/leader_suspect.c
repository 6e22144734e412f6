#include "replica/zab/leader_suspect.h"

#include "replica/zab/action.h"
#include "replica/zab/dispute.h"
#include "replica/zab/lead.h"
#include "replica/zab/leader_catch_up.h"
#include "replica/zab/suspect.h"
#include "replica/zab/zab_impl.h"

/* If all other voters wait, this finds the newest one with sound data, or NULL. */
static bool do_all_wait(const struct zab *zab, struct learner **ret_sound)
{
	struct learner *sound = NULL;

	for (size_t i = 0; i < zab->election.peer_count; i++) {
		const struct election_peer *peer = &zab->election.peers[i];
		struct learner *voter = leader_find_server(zab, peer->sid);

		if (!voter || !voter->awaits_snapshot ||
		    rights_of(peer->disk.standing, 0).vote == RIGHTS_NEVER_VOTES)
			return false;
		if (voter->last_zxid > (sound ? sound->last_zxid : 0))
			sound = voter;
	}
	*ret_sound = sound;
	return true;
}

bool leader_suspect_advance(struct zab *zab)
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
	dispute_note_new_tree(zab);
	leader_review_snapshots(zab);
	return true;
}
