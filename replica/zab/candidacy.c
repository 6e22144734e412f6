#include "replica/zab/candidacy.h"

#include "replica/zab/election_trace.h"
#include "replica/zab/election_votes.h"
#include "replica/zab/mutation.h"

enum { DOUBLINGS_MAX = 8 };

/* ---- time ---- */

msec_t candidacy_patience_ms(const struct candidacy *candidacy)
{
	uint32_t doublings =
		candidacy->failures < DOUBLINGS_MAX ? candidacy->failures : DOUBLINGS_MAX;
	msec_t patience_ms = candidacy->patience_ms_max * 3 / 4;

	if (patience_ms > CANDIDACY_FIRST_PATIENCE_MS_MAX)
		patience_ms = CANDIDACY_FIRST_PATIENCE_MS_MAX;
	patience_ms <<= doublings;
	if (patience_ms > candidacy->patience_ms_max)
		patience_ms = candidacy->patience_ms_max;
	return patience_ms > CANDIDACY_PATIENCE_MS_MIN ? patience_ms : CANDIDACY_PATIENCE_MS_MIN;
}

static msec_t vote_limit_ms(const struct candidacy *candidacy)
{
	return candidacy_patience_ms(candidacy) * 2 / 3;
}

/*
 * The pause covers one failed attempt of every other server outside a quorum, and then the election
 * that succeeds. After a second failure it covers one attempt at least: two servers of three may
 * be able to connect to others and not to accept connections.
 */
static msec_t pause_ms(const struct election *election)
{
	const struct candidacy *candidacy = &election->candidacy;
	msec_t attempt_ms = candidacy_patience_ms(candidacy) + 2 * (msec_t)ELECTION_FINALIZE_MS;
	msec_t attempts = (msec_t)(election->peer_count / 2) - 1;

	if (attempts < 1)
		attempts = candidacy->failures > 1;
	return attempts * attempt_ms + 3 * (msec_t)ELECTION_FINALIZE_MS;
}

static void stop_timers(struct candidacy *candidacy)
{
	candidacy->give_up_at_ms = INT64_MAX;
	candidacy->orphaned_at_ms = INT64_MAX;
}

/* Starts the timer if it is to run, and stops it if not. True: it has expired. */
static bool run_timer(msec_t *at_ms, bool is_running, msec_t now_ms, msec_t limit_ms)
{
	if (!is_running)
		*at_ms = INT64_MAX;
	else if (*at_ms == INT64_MAX)
		*at_ms = now_ms + limit_ms;
	return now_ms >= *at_ms;
}

msec_t candidacy_next_tick_ms(const struct election *election)
{
	const struct candidacy *candidacy = &election->candidacy;
	msec_t next_ms = candidacy->give_up_at_ms;

	if (candidacy->abstain_until_ms != 0)
		return candidacy->abstain_until_ms;
	if (candidacy->is_withdrawn && candidacy->has_audience)
		next_ms = candidacy->pause_until_ms;
	return candidacy->orphaned_at_ms < next_ms ? candidacy->orphaned_at_ms : next_ms;
}

/* ---- who could elect this server ---- */

static bool has_older_history(const struct zab_vote *vote, const struct zab_vote *than)
{
	if (vote->peer_epoch != than->peer_epoch)
		return vote->peer_epoch < than->peer_epoch;
	return vote->zxid < than->zxid;
}

static bool is_looking(const struct election_peer *peer)
{
	return peer->is_looking && peer->reach != ELECTION_UNREACHABLE && !peer->is_stranger;
}

/* In doubt it could: a needless attempt costs a moment, a missing one the election. */
static bool could_elect_me(const void *data, int64_t sid)
{
	const struct election *election = data;
	const struct election_peer *peer = election_find_peer(election, sid);
	struct zab_vote its;

	if (!peer)
		return sid == election->myid;
	if (peer->received.is_present && peer->received.state == ZAB_FOLLOWING &&
	    peer->received.vote.leader == election->myid)
		return true; /* it has counted a quorum that this server does not hear */
	if (!is_looking(peer) || !peer->disk.is_claimed)
		return is_looking(peer);
	if (!rights_has_vote(peer->disk.standing))
		return peer->disk.part == CLAIM_BEGINS;
	its = (struct zab_vote){sid, peer->disk.logged, peer->disk.current_epoch};
	return !has_older_history(&election->own, &its);
}

/* Servers without a vote get one when all voters are looking (formation.h). */
static bool has_audience(const struct election *election)
{
	for (size_t i = 0; i < election->peer_count; i++)
		if (!is_looking(&election->peers[i]))
			return election_are_quorum(election, could_elect_me, election);
	return true;
}

void candidacy_note(struct election *election, struct election_peer *peer,
		    const struct notification *notification)
{
	struct candidacy *candidacy = &election->candidacy;

	peer->is_looking = notification->state == ZAB_LOOKING;
	if (candidacy->is_withdrawn && notification->state == ZAB_FOLLOWING &&
	    notification->vote.leader == election->myid)
		candidacy->is_still_followed = true;
}

/*
 * A follower's last notification is usually its vote. A leader that is cut off later must not take
 * it for a voter that is looking now.
 */
void candidacy_note_follower(struct election *election, int64_t sid)
{
	struct election_peer *peer = election_find_peer(election, sid);

	if (peer)
		peer->is_looking = false;
}

/* ---- standing for election, and withdrawing ---- */

/* With zxid -1 and epoch 0 a member would look empty to servers that read no claims. */
static bool may_withdraw(const struct election *election)
{
	return election->right == ELECTION_MEMBER && election->own.leader == election->myid &&
	       election->own.peer_epoch > 0 && election->peer_count > 0 &&
	       !MUTATES(election, ZAB_MUTATION_NEVER_WITHDRAW);
}

void candidacy_init(struct candidacy *candidacy)
{
	*candidacy =
		(struct candidacy){.last_leader = -1, .patience_ms_max = CANDIDACY_PATIENCE_MS_MIN};
}

void candidacy_begin(struct election *election)
{
	struct candidacy *candidacy = &election->candidacy;

	stop_timers(candidacy);
	candidacy->join_at_ms = INT64_MAX;
	candidacy->has_audience = false;
	if (!may_withdraw(election))
		candidacy->abstain_until_ms = 0;
	candidacy->is_withdrawn = candidacy->abstain_until_ms != 0 ||
				  (candidacy->pause_until_ms != 0 && may_withdraw(election));
}

void candidacy_succeed(struct candidacy *candidacy, int64_t leader)
{
	candidacy->last_leader = leader;
	candidacy->is_withdrawn = false;
	candidacy->is_still_followed = false;
	candidacy->failures = 0;
	candidacy->abstain_until_ms = 0;
	candidacy->pause_until_ms = 0;
}

void candidacy_fail(struct election *election, msec_t now_ms)
{
	struct candidacy *candidacy = &election->candidacy;

	candidacy->failures++;
	candidacy->pause_until_ms = now_ms + pause_ms(election);
}

void candidacy_defer(struct election *election, msec_t now_ms, int turns)
{
	election->candidacy.pause_until_ms = now_ms + turns * pause_ms(election);
}

void candidacy_abstain(struct election *election, msec_t now_ms)
{
	election->candidacy.abstain_until_ms = now_ms + CANDIDACY_ABSTAIN_MS;
	election->candidacy.awaits_all = true;
}

/* A voter that was last heard long ago, and has not answered this server's vote, may be gone. */
static void forget_silent(struct election *election)
{
	for (size_t i = 0; i < election->peer_count; i++)
		if (!election->peers[i].received.is_present)
			election->peers[i].is_looking = false;
}

static enum candidacy_step withdraw(struct election *election)
{
	struct candidacy *candidacy = &election->candidacy;

	election_trace(election, RULE_CANDIDACY, "withdraws: %s",
		       candidacy->has_audience ? "no quorum has voted for this server in time"
					       : "too few voters could elect this server");
	if (candidacy->has_audience) {
		candidacy_fail(election, election->now_ms);
		forget_silent(election);
	}
	candidacy->is_withdrawn = true;
	stop_timers(candidacy);
	return CANDIDACY_WITHDRAW;
}

static enum candidacy_step stand(struct election *election)
{
	struct candidacy *candidacy = &election->candidacy;

	election_trace(election, RULE_CANDIDACY, "stands for election again");
	candidacy->is_withdrawn = false;
	candidacy->is_still_followed = false;
	candidacy->pause_until_ms = 0;
	return CANDIDACY_STAND;
}

/* An attempt, or a pause, counts from the moment when the others can elect somebody. */
static void note_audience(struct election *election)
{
	struct candidacy *candidacy = &election->candidacy;
	bool had_audience = candidacy->has_audience;

	candidacy->has_audience = has_audience(election);
	if (had_audience || !candidacy->has_audience)
		return;
	candidacy->give_up_at_ms = INT64_MAX;
	if (candidacy->is_still_followed && candidacy->pause_until_ms != 0)
		candidacy->pause_until_ms = election->now_ms + pause_ms(election);
	candidacy->is_still_followed = false;
}

/* Return whether the awaited voters take part, and none has a newer history than that vote. */
static bool is_newest(const struct election *election, const struct zab_vote *vote)
{
	for (size_t i = 0; i < election->peer_count; i++) {
		const struct election_peer *peer = &election->peers[i];
		const struct zab_vote its = {peer->sid, peer->disk.logged,
					     peer->disk.current_epoch};
		bool is_there = peer->disk.is_known && is_looking(peer);

		if (is_there ? rights_has_vote(peer->disk.standing) && has_older_history(vote, &its)
			     : election->candidacy.awaits_all)
			return false;
	}
	return true;
}

static enum candidacy_step review_abstention(struct election *election)
{
	struct candidacy *candidacy = &election->candidacy;

	if (candidacy->awaits_all && election->now_ms >= candidacy->abstain_until_ms) {
		election_trace(election, RULE_RIGHTS,
			       "stops waiting for missing voters after a torn commit");
		candidacy->awaits_all = false;
		candidacy->abstain_until_ms = election->now_ms + CANDIDACY_ABSTAIN_MS;
		return CANDIDACY_NEW_ROUND;
	}
	if (election->now_ms < candidacy->abstain_until_ms && !is_newest(election, &election->own))
		return CANDIDACY_STAY;
	election_trace(election, RULE_RIGHTS, "stops abstaining after a torn commit");
	candidacy->abstain_until_ms = 0;
	return candidacy->pause_until_ms == 0 ? stand(election) : CANDIDACY_NEW_ROUND;
}

enum candidacy_step candidacy_review(struct election *election)
{
	struct candidacy *candidacy = &election->candidacy;
	msec_t now_ms = election->now_ms;
	msec_t limit_ms = vote_limit_ms(candidacy);
	bool is_candidate = may_withdraw(election) && !candidacy->is_withdrawn &&
			    election->proposal.leader == election->myid && !election->is_finalizing;
	bool is_orphan = election->right == ELECTION_MEMBER &&
			 election->own.leader == election->myid &&
			 !election_has_leader_voted(election);

	note_audience(election);
	if (candidacy->abstain_until_ms != 0)
		return review_abstention(election);
	if (candidacy->is_withdrawn && candidacy->has_audience &&
	    now_ms >= candidacy->pause_until_ms)
		return stand(election);
	if (run_timer(&candidacy->give_up_at_ms, is_candidate, now_ms, limit_ms))
		return withdraw(election);
	/* A candidate that is alive withdraws first, and says so. */
	if (run_timer(&candidacy->orphaned_at_ms, is_orphan, now_ms,
		      limit_ms + ELECTION_FINALIZE_MS)) {
		election_trace(election, RULE_DIFFERENCE(2),
			       "votes again: the own vote of server %lld has not come",
			       (long long)election->proposal.leader);
		candidacy->orphaned_at_ms = INT64_MAX;
		return CANDIDACY_NEW_ROUND;
	}
	return CANDIDACY_STAY;
}

/* ---- what a server that has withdrawn does ---- */

bool candidacy_accepts(const struct election *election, const struct zab_vote *vote)
{
	if (election->candidacy.abstain_until_ms != 0 && !is_newest(election, vote))
		return false;
	return !election->candidacy.is_withdrawn ||
	       (vote->leader != election->myid && !has_older_history(vote, &election->own));
}

/*
 * A leader gives up if a voter with a newer history connects before its epoch is established. Once
 * the epoch is established, the leader's vote has the newer history.
 *
 * The leader of this server's own epoch only seems older, because its vote keeps the zxid of its
 * election. That leader could also have been elected again, so the exception holds only once.
 */
bool candidacy_puts_off(struct election *election, const struct zab_vote *vote, int64_t round)
{
	struct candidacy *candidacy = &election->candidacy;

	if ((!candidacy->is_withdrawn && candidacy->failures == 0) ||
	    !has_older_history(vote, &election->own))
		return false;
	if (vote->leader == candidacy->last_leader) {
		candidacy->last_leader = -1;
		return false;
	}
	if (round != candidacy->put_off_round)
		candidacy->join_at_ms = INT64_MAX;
	candidacy->put_off_round = round;
	return !run_timer(&candidacy->join_at_ms, true, election->now_ms,
			  candidacy_patience_ms(candidacy));
}
