#include "replica/zab/leader.h"

#include "replica/zab/action.h"
#include "replica/zab/digests.h"
#include "replica/zab/election_votes.h"
#include "replica/zab/handover.h"
#include "replica/zab/heartbeat.h"
#include "replica/zab/lead.h"
#include "replica/zab/leader_broadcast.h"
#include "replica/zab/leader_catch_up.h"
#include "replica/zab/leader_handshake.h"
#include "replica/zab/leader_links.h"
#include "replica/zab/leader_suspect.h"
#include "replica/zab/patience.h"
#include "replica/zab/quorum.h"
#include "replica/zab/reconfig.h"
#include "replica/zab/self.h"
#include "replica/zab/storage.h"
#include "replica/zab/zab_impl.h"
#include "src/base/assert.h"
#include "src/base/mem.h"

static void enter(struct zab *zab, enum lead_phase phase)
{
	zab->lead->phase = phase;
	zab->lead->deadline_ms = zab->now_ms + zab_init_limit_ms(zab);
}

void leader_begin(struct zab *zab)
{
	ASSERT(!zab->lead && !zab->follow);
	zab->lead = mem_alloc(sizeof(*zab->lead));
	*zab->lead = (struct lead){
		.history = zab->durable.logged,
		.identity = zab->durable.identity,
		.lonely_until_ms = zab->now_ms + leader_first_lonely_limit_ms(zab),
		.began_ms = zab->now_ms,
		.predecessor_ms = zab->lease.backed_ms,
		.moves_since = heartbeat_next_moves_since(zab),
		.silence_ms = INT64_MIN,
		.successor = zab->config.myid,
		.retire_at_ms = INT64_MAX,
	};
	list_init(&zab->lead->learners);
	if (!zab_traits(zab).is_of_ensemble)
		zab->lead->identity.id = zab->config.founding_id;
	if (zab->durable.accepted_epoch > zab->accepted_max)
		zab->accepted_max = zab->durable.accepted_epoch;
	if (zab_members_epoch(zab) > zab->accepted_max)
		zab->accepted_max = zab_members_epoch(zab);
	enter(zab, LEAD_DISCOVERY);
	zab_emit(zab, ZAB_LISTEN, NULL);
}

/* Ourselves, and the voters that have come to a phase. */
static bool has_quorum(const struct zab *zab, enum learner_phase phase)
{
	struct zab_voters voters;

	zab_voters_init(zab, &voters);
	zab_voters_add(&voters, zab->config.myid);
	leader_for_each(zab, learner)
	{
		if (learner->phase < phase)
			continue;
		if (learner->is_voter)
			zab_voters_add(&voters, learner->sid);
		else if (MUTATES(zab, ZAB_MUTATION_OBSERVER_COUNTS))
			zab_voters_add_any(&voters);
	}
	return zab_is_quorum(zab, &voters);
}

/* A leader whose voters have left steps down at once, unless a reconfig makes them leave. */
void leader_link_closed(struct zab *zab, struct learner *learner)
{
	learner->link = ZAB_LINK_NONE;
	leader_drop(zab, learner, learner->sid < 0 ? LOG_LEVEL_DEBUG : LOG_LEVEL_INFO,
		    "the connection has ended");
	if (!zab_is_master(zab) && !zab_last_seen(zab) &&
	    zab->lead->successor == zab->config.myid && !has_quorum(zab, LEARNER_INFORMED))
		zab->lead->check_at_ms = zab->now_ms;
}

static bool has_promises(const struct zab *zab)
{
	struct zab_voters voters;

	zab_voters_init(zab, &voters);
	zab_voters_add(&voters, zab->config.myid);
	for (size_t i = 0; i < zab->lead->promise_count; i++)
		zab_voters_add(&voters, zab->lead->promises[i]);
	return zab_is_quorum(zab, &voters);
}

static const struct learner *find_voter(const struct zab *zab, int64_t sid)
{
	leader_for_each(zab, learner)
	{
		if (learner->sid == sid && learner->is_voter)
			return learner;
	}
	return NULL;
}

static bool has_come(const struct zab *zab, int64_t sid, enum learner_phase phase)
{
	const struct learner *learner = find_voter(zab, sid);

	return learner && learner->phase >= phase;
}

/* Whether those that have promised, or come to a phase, are a quorum without who has no vote. */
static bool are_members_enough(const struct zab *zab, enum learner_phase phase)
{
	struct zab_voters voters;

	zab_voters_init(zab, &voters);
	if (zab_rights(zab).count < RIGHTS_COUNTS_IN_FORMATION ||
	    zab->election.right == ELECTION_BEGINS)
		zab_voters_add(&voters, zab->config.myid);
	for (size_t i = 0; i < zab->lead->promise_count; i++)
		if (leader_takes_for_member(zab, zab->lead->promises[i]))
			zab_voters_add(&voters, zab->lead->promises[i]);
	leader_for_each(zab, learner)
	{
		if (learner->is_voter && learner->phase >= phase &&
		    leader_takes_for_member(zab, learner->sid))
			zab_voters_add(&voters, learner->sid);
	}
	return zab_is_quorum(zab, &voters);
}

/*
 * Whether enough are there for this phase to end: a quorum; but all voters where it is one only by
 * those that form an ensemble.
 */
static bool has_enough(const struct zab *zab, enum learner_phase phase)
{
	const struct election *election = &zab->election;

	if (zab->lead->phase >= LEAD_SYNC)
		return has_quorum(zab, phase);
	if (are_members_enough(zab, phase))
		return true;
	for (size_t i = 0; i < election->peer_count; i++)
		if (!has_come(zab, election->peers[i].sid, phase))
			return false;
	return true;
}

/* Whether the learner's answer to LEADERINFO counts for nobody: a second one doesn't come. */
static bool has_promised_nothing(const struct zab *zab, const struct learner *learner)
{
	return zab->lead->phase == LEAD_PROMISES && learner->phase == LEARNER_PROMISED &&
	       !leader_has_promise(zab->lead, learner->sid);
}

/*
 * Without the voters that have begun another election and are not connected, and without those
 * whose promise can't come any more. Once a voter that elected this leader has left, those that
 * took no part are not waited for either: they may be cut off.
 */
static bool can_reach_quorum(const struct zab *zab)
{
	const struct election *election = &zab->election;
	bool has_lost_elector = election_has_lost_elector(election);
	struct zab_voters voters;

	zab_voters_init(zab, &voters);
	zab_voters_add(&voters, zab->config.myid);
	for (size_t i = 0; i < election->peer_count; i++) {
		const struct election_peer *peer = &election->peers[i];
		bool may_come = !peer->has_left && (peer->received.is_present || !has_lost_elector);
		const struct learner *learner = find_voter(zab, peer->sid);

		if (learner ? !has_promised_nothing(zab, learner) : may_come)
			zab_voters_add(&voters, peer->sid);
	}
	return zab_is_quorum(zab, &voters);
}

/* A leader doesn't wait for learners that elected it and have gone since. */
static bool is_deserted(struct zab *zab)
{
	struct lead *lead = zab->lead;

	if (lead->phase == LEAD_ESTABLISHED || MUTATES(zab, ZAB_MUTATION_WAIT_FOR_GONE))
		return false;
	if (has_enough(zab, LEARNER_INFORMED))
		lead->lonely_until_ms = INT64_MAX;
	else if (lead->lonely_until_ms == INT64_MAX)
		lead->lonely_until_ms = zab->now_ms + leader_lonely_limit_ms(zab);
	if (zab->now_ms < lead->lonely_until_ms && can_reach_quorum(zab))
		return false;
	zab_leave(zab, LOG_LEVEL_WARN,
		  "too few voters follow, and no more will come: starting a new election");
	return true;
}

static bool has_voter_set_space(struct zab *zab)
{
	struct voter_sets voter_sets = zab->storing.voter_sets;

	if (voter_sets_add(&voter_sets, &zab->committed_members))
		return true;
	zab_leave(zab, LOG_LEVEL_ERROR,
		  "the server lines have changed too often without an epoch being established: go "
		  "back to the previous lines first");
	return false;
}

static void establish(struct zab *zab)
{
	struct voter_sets own = voter_sets_of(&zab->committed_members);

	zab_set_voter_sets(zab, &own);
	enter(zab, LEAD_ESTABLISHED);
	leader_established(zab);
}

/* Nobody in the quorum has accepted this epoch before. All store it at the same time. */
static void fix_epoch(struct zab *zab)
{
	struct lead *lead = zab->lead;

	lead->epoch = zab->accepted_max + 1;
	if (MUTATES(zab, ZAB_MUTATION_REUSE_EPOCH) && zab->accepted_max > 0)
		lead->epoch = zab->accepted_max;
	lead->proposed = zxid_make(lead->epoch, 0);
	if (MUTATES(zab, ZAB_MUTATION_REUSE_EPOCH) && lead->proposed < lead->history)
		lead->proposed = lead->history;
	ASSERT(lead->proposed >= lead->history);
	zab_begin_members(zab);
	zab_set_epochs(zab, lead->epoch, zab->durable.current_epoch, zab->durable.standing);
	enter(zab, LEAD_PROMISES);
	leader_for_each(zab, learner) if (learner->phase == LEARNER_INFORMED)
		leader_ask_promise(zab, learner);
}

static void enter_epoch(struct zab *zab, enum zab_standing standing)
{
	zab->storing.identity = zab->lead->identity;
	zab->moves_since = zab->lead->moves_since;
	(void)voter_sets_add(&zab->storing.voter_sets,
			     &zab->committed_members); /* has_voter_set_space */
	zab_set_epochs(zab, zab->lead->epoch, zab->lead->epoch, standing);
}

/*
 * Data that was written alone is given away only when its own disk says so. Otherwise this server,
 * back after a crash, could begin without what the others did with that data, if they lost it.
 *
 * A copy first stores its new ID. Otherwise it would draw another one after a crash, and an
 * observer that already has the first one would stay out.
 */
static bool may_share_history(struct zab *zab)
{
	struct standing_traits traits = zab_traits(zab);

	if (traits.may_lack_writes) {
		if (zab->storing.pending_count == 0)
			enter_epoch(zab, ZAB_MEMBER);
		return false;
	}
	if (!traits.is_alone || MUTATES(zab, ZAB_MUTATION_FORMING_ENDS_EARLY) ||
	    (traits.is_of_ensemble && zab->durable.current_epoch == zab->lead->epoch))
		return true;
	if (zab->storing.pending_count == 0)
		enter_epoch(zab, ZAB_FORMING);
	return false;
}

static bool may_establish(const struct zab *zab)
{
	return zab_rights(zab).serve != RIGHTS_NEVER_SERVES;
}

bool leader_advance(struct zab *zab)
{
	struct lead *lead = zab->lead;

	if (is_deserted(zab))
		return true;
	switch (lead->phase) {
	case LEAD_DISCOVERY:
		if (zab->accepted_max >= LEADER_EPOCH_MAX)
			zab_fatal(zab, "acceptedEpoch %u leaves no epoch", zab->accepted_max);
		if (zab->is_dead || !has_enough(zab, LEARNER_INFORMED))
			return false;
		if (has_voter_set_space(zab))
			fix_epoch(zab);
		return true;
	case LEAD_PROMISES:
		if (zab->storing.pending_count > 0 && !MUTATES(zab, ZAB_MUTATION_SKIP_OWN_PROMISE))
			return false;
		if (!has_promises(zab) || !has_enough(zab, LEARNER_PROMISED) ||
		    !may_share_history(zab))
			return false;
		if (zab->durable.current_epoch != lead->epoch && may_establish(zab))
			enter_epoch(zab, ZAB_MEMBER);
		enter(zab, LEAD_SYNC);
		lead->ping_at_ms = zab->now_ms + zab->config.tick_ms / 2;
		leader_for_each(zab, learner) if (learner->phase == LEARNER_PROMISED)
			leader_catch_up(zab, learner);
		return true;
	case LEAD_SYNC:
		if (!may_establish(zab))
			return leader_suspect_advance(zab);
		if (zab->durable.current_epoch != lead->epoch && zab->storing.pending_count == 0)
			enter_epoch(zab, ZAB_MEMBER); /* it was a suspect until now */
		if (zab->durable.current_epoch != lead->epoch || zab->storing.pending_count > 0 ||
		    !has_quorum(zab, LEARNER_ACKED))
			return false;
		if (!zab_traits(zab).is_confirmed) {
			enter_epoch(zab, ZAB_MEMBER);
			return true;
		}
		establish(zab);
		return true;
	case LEAD_ESTABLISHED:
		return leader_retire(zab) || handover_advance(zab) || digests_advance(zab);
	}
	return false;
}
