#include "replica/zab/election_votes.h"

#include "replica/zab/mutation.h"

/* ---- who is who ---- */

bool election_is_voter(const struct election *election, int64_t sid)
{
	return members_is_voter(election->committed, sid) ||
	       (election->last_seen && members_is_voter(election->last_seen, sid));
}

bool election_is_member(const struct election *election, int64_t sid)
{
	return members_find(election->committed, sid) ||
	       (election->last_seen && members_find(election->last_seen, sid));
}

struct election_peer *election_find_peer(const struct election *election, int64_t sid)
{
	for (size_t i = 0; i < election->peer_count; i++)
		if (election->peers[i].sid == sid)
			return &election->peers[i];
	return NULL;
}

struct rights election_rights_of(const struct election *election, enum zab_standing standing,
				 unsigned conditions)
{
	if (MUTATES(election, ZAB_MUTATION_DAMAGED_FORM) && standing_traits(standing).is_given_up)
		standing = ZAB_COPY;
	return rights_of(standing, conditions);
}

struct rights election_peer_rights(const struct election *election,
				   const struct election_peer *peer)
{
	return election_rights_of(election, peer->disk.standing,
				  (peer->is_stranger ? RIGHTS_FOREIGN : 0) |
					  (peer->is_unsupported ? RIGHTS_UNSUPPORTED : 0));
}

struct identity_holder election_holder_of(const struct election_disk *disk)
{
	return (struct identity_holder){
		.identity = disk->identity,
		.standing = disk->standing,
		.current_epoch = disk->current_epoch,
		.logged = disk->logged,
	};
}

static bool are_apart(const struct election_peer *a, const struct election_peer *b)
{
	struct identity_holder one = election_holder_of(&a->disk);
	struct identity_holder other = election_holder_of(&b->disk);

	return identity_have_different_ids(&one, &other);
}

const struct election_peer *election_find_rival(const struct election *election,
						const struct election_peer *peer)
{
	for (size_t i = 0; i < election->peer_count && !peer->is_stranger; i++)
		if (!election->peers[i].is_stranger && are_apart(peer, &election->peers[i]))
			return &election->peers[i];
	return NULL;
}

bool election_doubts(const struct election *election, int64_t sid)
{
	const struct election_peer *peer = election_find_peer(election, sid);

	return peer && election_is_searching(election) &&
	       (peer->is_stranger || election_find_rival(election, peer));
}

static bool may_lead(const struct election *election, int64_t sid)
{
	const struct election_peer *peer = election_find_peer(election, sid);

	if (peer && peer->is_stranger)
		return false;
	return members_may_lead(election->committed, sid) ||
	       (election->last_seen && members_may_lead(election->last_seen, sid));
}

bool election_is_voteless(const struct election *election)
{
	return election->own.zxid == -1;
}

bool election_is_searching(const struct election *election)
{
	return election->state == ZAB_LOOKING && election->round > 0 && !election->is_decided;
}

/* ---- votes ---- */

bool election_is_same_vote(const struct zab_vote *a, const struct zab_vote *b)
{
	return a->leader == b->leader && a->zxid == b->zxid && a->peer_epoch == b->peer_epoch;
}

bool election_is_empty_vote(const struct zab_vote *vote)
{
	return (vote->zxid == 0 || vote->zxid == -1) && vote->peer_epoch == 0;
}

/* FastLeaderElection.totalOrderPredicate */
bool election_is_better(const struct election *election, const struct zab_vote *vote,
			const struct zab_vote *than)
{
	if (!may_lead(election, vote->leader))
		return false;
	if (vote->peer_epoch != than->peer_epoch)
		return vote->peer_epoch > than->peer_epoch;
	if (vote->zxid != than->zxid)
		return vote->zxid > than->zxid;
	return vote->leader > than->leader;
}

/*
 * Vote.equals. Servers of one settled ensemble may have come to it by votes of
 * different zxids and rounds: what they have in common is leader and epoch
 * (ZOOKEEPER-1419, 1514, 1732, 1818); with a peer that sends no version, and in
 * this round, the leader alone (Java's recvset keeps no versions).
 */
bool election_votes_match(enum election_set set, const struct election_vote *a,
			  const struct election_vote *b)
{
	if (a->state == ZAB_LOOKING || b->state == ZAB_LOOKING)
		return election_is_same_vote(&a->vote, &b->vote) &&
		       a->election_epoch == b->election_epoch;
	if (a->vote.leader != b->vote.leader)
		return false;
	return set == ELECTION_RECEIVED || (a->version > 0) != (b->version > 0) ||
	       a->vote.peer_epoch == b->vote.peer_epoch;
}

struct election_vote election_own_ballot(const struct election *election)
{
	return (struct election_vote){
		.is_present = election->proposal.zxid != -1,
		.state = ZAB_LOOKING,
		.vote = election->proposal,
		.election_epoch = election->round,
		.version = NOTIFICATION_VERSION,
	};
}

/*
 * Others pass its vote on, also when it has gone or cannot be reached from here. In a formation
 * others know the best before it votes itself: it has to hear all of them LOOKING, and would not
 * know that it leads. And it may have lost its disk since: then it doesn't lead by what that held.
 */
bool election_has_leader_voted(const struct election *election)
{
	const struct election_peer *leader =
		election_find_peer(election, election->proposal.leader);
	struct election_vote vote = election_own_ballot(election);

	if (!leader)
		return election->right != ELECTION_FORMS ||
		       election_is_same_vote(&election->proposal, &election->own);
	return leader->received.is_present &&
	       election_votes_match(ELECTION_RECEIVED, &leader->received, &vote);
}

bool election_has_lost_elector(const struct election *election)
{
	for (size_t i = 0; i < election->peer_count; i++)
		if (election->peers[i].has_left && election->peers[i].received.is_present)
			return true;
	return false;
}

/* ---- quorums ---- */

bool election_are_quorum(const struct election *election,
			 bool (*is_in)(const void *data, int64_t sid), const void *data)
{
	return members_is_quorum(election->committed, is_in, data) &&
	       (!election->last_seen || members_is_quorum(election->last_seen, is_in, data));
}

struct tally {
	const struct election *election;
	enum election_set set;
	const struct election_vote *vote;
};

static const struct election_vote *vote_in(const struct election_peer *peer, enum election_set set)
{
	return set == ELECTION_RECEIVED ? &peer->received : &peer->out_of_election;
}

/* Has sid voted like tally->vote? The own vote is in ELECTION_RECEIVED, as Java's loop-back puts it
 * there.
 */
static bool has_voted(const void *data, int64_t sid)
{
	const struct tally *tally = data;
	const struct election_peer *peer, *leader;
	const struct election_vote *vote;
	struct election_vote own;

	if (sid == tally->election->myid) {
		own = election_own_ballot(tally->election);
		return tally->set == ELECTION_RECEIVED && own.is_present &&
		       election_votes_match(ELECTION_RECEIVED, &own, tally->vote);
	}
	peer = election_find_peer(tally->election, sid);
	leader = election_find_peer(tally->election, tally->vote->vote.leader);
	/* A peer of another ensemble votes for another server, which has the same number. */
	if (!peer || (leader && are_apart(peer, leader)))
		return false;
	vote = vote_in(peer, tally->set);
	return vote->is_present && election_votes_match(tally->set, vote, tally->vote);
}

bool election_is_committed_quorum(const struct election *election, enum election_set set,
				  const struct election_vote *vote)
{
	struct tally tally = {.election = election, .set = set, .vote = vote};
	const struct voter_sets *voter_sets = &election->disk.voter_sets;

	/* A server whose lines have just changed returns to the leader of its former lines. */
	return members_is_quorum(election->committed, has_voted, &tally) ||
	       (voter_sets->count > 0 && !voter_sets_find_unmet(voter_sets, has_voted, &tally));
}

/* The candidate could not establish its epoch without them (quorum/voter_set.h). */
static bool has_former_voters(const struct tally *tally)
{
	const struct election *election = tally->election;
	const struct election_peer *peer = election_find_peer(election, tally->vote->vote.leader);
	const struct election_disk *disk = peer ? &peer->disk : &election->disk;

	return MUTATES(election, ZAB_MUTATION_NEW_LINES_SUFFICE) ||
	       !voter_sets_find_unmet(&disk->voter_sets, has_voted, tally);
}

bool election_is_quorum(const struct election *election, enum election_set set,
			const struct election_vote *vote)
{
	struct tally tally = {.election = election, .set = set, .vote = vote};

	return election_are_quorum(election, has_voted, &tally) && has_former_voters(&tally);
}

/*
 * FastLeaderElection.checkLeader: nobody follows a server that doesn't say
 * itself that it leads; and who is followed leads only if it is in that round,
 * and, beyond Java, by the vote that it cast there: after a restart it would
 * take those for followers that have not noticed yet.
 */
bool election_is_leader_confirmed(const struct election *election, enum election_set set,
				  const struct election_vote *vote)
{
	const struct election_peer *leader;

	if (vote->vote.leader == election->myid)
		return !election_is_voteless(election) && vote->election_epoch == election->round &&
		       election_is_same_vote(&vote->vote, &election->own);
	leader = election_find_peer(election, vote->vote.leader);
	return leader && vote_in(leader, set)->is_present &&
	       vote_in(leader, set)->state == ZAB_LEADING;
}

/*
 * A member may reach the leader and too few of its other followers. It follows the leader that it
 * has just voted for; and, once it has withdrawn, a leader whose epoch it could accept. It must not
 * say that it follows a leader that it knows to be deposed, even for a moment: a server that has
 * lost its disk counts those who say so.
 */
bool election_takes_leaders_word(const struct election *election, const struct election_peer *peer,
				 const struct election_vote *vote)
{
	bool has_own_vote = election_is_same_vote(&vote->vote, &election->proposal);

	if (vote->state != ZAB_LEADING || vote->vote.leader != peer->sid ||
	    election->right != ELECTION_MEMBER || election->own.leader != election->myid)
		return false;
	if (peer->disk.is_claimed && has_own_vote && vote->election_epoch == election->round &&
	    peer->disk.current_epoch == vote->vote.peer_epoch)
		return true;
	if (vote->vote.peer_epoch < election->disk.accepted_epoch)
		return false;
	/* Apache's server makes no claim, and may have won in a round that this one has left. */
	return peer->disk.is_claimed ? election->candidacy.is_withdrawn
				     : has_own_vote && vote->election_epoch < election->round;
}

static bool has_settled_or_is_me(const void *data, int64_t sid)
{
	const struct tally *tally = data;

	return sid == tally->election->myid || has_voted(data, sid);
}

/*
 * A member that was still following the old leader has missed the election. One of the electors may
 * be hard to reach, and the new leader then needs this member before its patience ends.
 */
bool election_completes_quorum(const struct election *election, const struct election_vote *vote)
{
	const struct election_peer *leader = election_find_peer(election, vote->vote.leader);
	const struct election_vote *word = leader ? &leader->out_of_election : NULL;
	struct tally tally = {.election = election, .set = ELECTION_OUT_OF_ELECTION, .vote = word};

	if (!word || !word->is_present || word->state != ZAB_LEADING ||
	    word->vote.leader != leader->sid || !leader->disk.is_claimed ||
	    election->right != ELECTION_MEMBER || election->own.leader != election->myid)
		return false;
	return word->election_epoch >= election->round &&
	       word->vote.peer_epoch >= election->disk.accepted_epoch &&
	       (word->vote.peer_epoch > election->own.peer_epoch ||
		word->vote.zxid >= election->own.zxid) &&
	       election_are_quorum(election, has_settled_or_is_me, &tally);
}

static bool is_voting(const void *data, int64_t sid)
{
	const struct election_peer *peer = election_find_peer(data, sid);

	return peer && peer->reach != ELECTION_UNREACHABLE &&
	       (peer->looking.is_present ? peer->looking.vote.zxid != -1
					 : peer->out_of_election.is_present);
}

/*
 * Return whether Apache's server takes part in an election that can succeed, by a quorum or as a
 * formation. Until then, steady questions keep its interval short.
 */
static bool is_apache_electing(const struct election *election)
{
	bool has_apache = false, are_all_looking = true;

	for (size_t i = 0; i < election->peer_count; i++) {
		const struct election_peer *peer = &election->peers[i];
		bool is_looking = peer->is_looking && peer->reach != ELECTION_UNREACHABLE;

		has_apache |= is_looking && peer->disk.is_known && !peer->disk.is_claimed;
		are_all_looking &= is_looking;
	}
	return has_apache &&
	       (are_all_looking || election_are_quorum(election, is_voting, election));
}

/*
 * Voters tell each other when an election begins, but a server without a vote has to ask.
 *
 * Apache's server repeats its vote only after it has heard from no voter for its own interval
 * (FastLeaderElection.lookForLeader). Steady questions could therefore stall its election forever.
 * They must leave such a gap, even if two servers ask.
 */
msec_t election_resend_ms_max(const struct election *election)
{
	if (!members_is_voter(election->committed, election->myid))
		return ELECTION_ASK_MS_MAX;
	if (!election_is_voteless(election))
		return election->resend_max_ms;
	return is_apache_electing(election) ? 2 * (election->resend_max_ms + ELECTION_ASK_MS_MAX)
					    : ELECTION_ASK_MS_MAX;
}
