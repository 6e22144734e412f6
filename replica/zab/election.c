#include "replica/zab/election.h"

#include <stdlib.h>

#include "replica/zab/election_send.h"
#include "replica/zab/election_trace.h"
#include "replica/zab/election_votes.h"
#include "replica/zab/formation.h"
#include "src/base/assert.h"
#include "src/base/mem.h"

/* ---- deciding ---- */

static void decide(struct election *election, const struct zab_vote *vote, int64_t election_epoch)
{
	ASSERT(election_is_searching(election));
	election->proposal = *vote;
	election->elected = *vote;
	election->settled_round = election_epoch < 0 ? election->round : election_epoch;
	if (election->round < election_epoch)
		election->round = election_epoch;
	election->is_decided = true;
	election->is_finalizing = false;
}

/* Nothing better can come from any voter that may still speak. */
static bool all_have_voted(const struct election *election, const struct election_vote *vote)
{
	for (size_t i = 0; i < election->peer_count; i++) {
		const struct election_peer *peer = &election->peers[i];

		if (peer->reach != ELECTION_UNREACHABLE &&
		    !(peer->received.is_present &&
		      election_votes_match(ELECTION_RECEIVED, &peer->received, vote)))
			return false;
	}
	return true;
}

/* An observer, or a server that begins an ensemble, takes the word of the voters for it. */
static bool has_leader_voted(const struct election *election)
{
	return election->right == ELECTION_BEGINS || election->own.leader != election->myid ||
	       election_has_leader_voted(election);
}

/* Does a quorum agree with the proposal, and was that so for long enough? */
static void count_votes(struct election *election)
{
	struct election_vote vote = election_own_ballot(election);
	long long leader = vote.vote.leader;
	bool is_unanimous;

	if (!vote.is_present || !election_is_quorum(election, ELECTION_RECEIVED, &vote) ||
	    !has_leader_voted(election)) {
		election->is_finalizing = false;
		return;
	}
	if (!election->is_finalizing) {
		election->is_finalizing = true;
		election->finalize_at_ms = election->now_ms + ELECTION_FINALIZE_MS;
		election_trace(election, RULE_LOOK, "a quorum votes for server %lld", leader);
	}
	is_unanimous = all_have_voted(election, &vote);
	if (!is_unanimous && election->now_ms < election->finalize_at_ms)
		return;
	election_trace(election, is_unanimous ? RULE_DIFFERENCE(13) : RULE_LOOK,
		       "elects server %lld: %s", leader,
		       is_unanimous ? "all reachable voters agree"
				    : "no better vote has come in time");
	decide(election, &election->proposal, election->round);
}

/* ---- the votes of LOOKING servers ---- */

static void propose(struct election *election, const struct zab_vote *vote)
{
	election->proposal = *vote;
	election->is_finalizing = false;
	election_broadcast(election);
}

static void enter_round(struct election *election, int64_t round)
{
	ASSERT(round > election->round);
	election->round = round;
	for (size_t i = 0; i < election->peer_count; i++)
		election->peers[i].received.is_present = false;
}

/* The vote of a server that has heard no other. */
static struct zab_vote first_vote(const struct election *election)
{
	struct zab_vote vote = election->own;

	if (election->candidacy.is_withdrawn)
		vote.zxid = -1;
	return vote;
}

static void propose_first(struct election *election)
{
	struct zab_vote vote = first_vote(election);

	propose(election, &vote);
}

static bool prefers(const struct election *election, const struct zab_vote *vote,
		    const struct zab_vote *than)
{
	return candidacy_accepts(election, vote) && election_is_better(election, vote, than);
}

/* Within a round votes only get better, so a vote is taken back by a new round. */
static void vote_again(struct election *election, int64_t round)
{
	enter_round(election, round);
	election->resend_ms = election->resend_min_ms;
	propose_first(election);
}

/* Every event ends with this: the votes are counted, and the candidacy is reviewed. */
static void review(struct election *election)
{
	while (election_is_searching(election)) {
		count_votes(election);
		if (election->is_decided)
			return;
		switch (candidacy_review(election)) {
		case CANDIDACY_STAY:
			return;
		case CANDIDACY_WITHDRAW:
		case CANDIDACY_NEW_ROUND:
			election->floor = first_vote(election);
			vote_again(election, election->round + 1);
			break;
		case CANDIDACY_STAND:
			election->floor = election->own;
			if (election_is_better(election, &election->own, &election->proposal))
				propose_first(election);
			break;
		}
	}
}

static void trace_refusal(const struct election *election, const struct election_peer *peer,
			  const struct zab_vote *vote)
{
	if (election_is_same_vote(vote, &election->proposal))
		return;
	if (!election_is_better(election, vote, &election->proposal))
		election_trace(election, RULE_ORDER,
			       "keeps its vote: that of server %lld is not better",
			       (long long)peer->sid);
	else if (election->candidacy.abstain_until_ms != 0)
		election_trace(election, RULE_RIGHTS,
			       "does not vote for server %lld yet: after a torn commit, this "
			       "server waits for missing voters or for the newest history",
			       (long long)vote->leader);
	else
		election_trace(election, RULE_CANDIDACY,
			       "does not vote for server %lld: this server has withdrawn, and "
			       "votes neither for itself nor for an older history",
			       (long long)vote->leader);
}

/*
 * A LOOKING vote of this round or a later one, from a server that votes, while
 * this one does. Whose vote is the first of the round may have been settled
 * when the proposal was sent, and so not have counted it: it is sent again,
 * where Java lets it wait for the next interval.
 */
static void take_vote(struct election *election, struct election_peer *peer,
		      const struct election_vote *vote)
{
	bool is_first = !peer->received.is_present;

	if (vote->election_epoch > election->round) {
		enter_round(election, vote->election_epoch);
		propose(election, prefers(election, &vote->vote, &election->floor)
					  ? &vote->vote
					  : &election->floor);
		election_trace(election, RULE_LOOK,
			       "joins the round of server %lld, and votes for server %lld",
			       (long long)peer->sid, (long long)election->proposal.leader);
	} else if (prefers(election, &vote->vote, &election->proposal)) {
		election_trace(election, RULE_ORDER,
			       "votes for server %lld, whose epoch, zxid or ID is higher",
			       (long long)vote->vote.leader);
		propose(election, &vote->vote);
	} else {
		trace_refusal(election, peer, &vote->vote);
		if (is_first)
			election_send_to(election, peer->sid);
	}
	peer->received = *vote;
}

/* ---- servers without a vote ---- */

/* This server may vote now: the votes that were heard before it could are counted. */
static void begin_to_vote(struct election *election, enum election_right right)
{
	const struct election_disk *disk = &election->disk;

	election->right = right;
	election->own.zxid = standing_traits(disk->standing).is_blank ? 0 : disk->logged;
	election->floor = right == ELECTION_FORMS ? formation_best(election) : election->own;
	election_trace(election, RULE_FORMATION, "votes for server %lld: %s",
		       (long long)election->floor.leader,
		       right == ELECTION_FORMS ? "all voters are there to form an ensemble"
					       : "this server was told to begin an ensemble");
	propose(election, &election->floor);
	for (size_t i = 0; i < election->peer_count; i++) {
		struct election_peer *peer = &election->peers[i];

		if (peer->looking.is_present && peer->looking.vote.zxid != -1 &&
		    peer->looking.election_epoch >= election->round)
			take_vote(election, peer, &peer->looking);
	}
}

/* Data without a vote has turned up beside an ensemble that was to begin without it. */
static void stop_voting(struct election *election)
{
	election->right = ELECTION_NO_VOTE;
	election->own.zxid = -1;
	election->floor = election->own;
	for (size_t i = 0; i < election->peer_count; i++)
		election->peers[i].received.is_present = false;
	propose(election, &election->own);
}

/* The best that the voters held is no longer there: they form an ensemble of what is. */
static void form_again(struct election *election)
{
	enter_round(election, election->round + 1);
	election_trace(election, RULE_FORMATION, "stops voting: the data of a voter has changed");
	stop_voting(election);
}

static void try_to_vote(struct election *election)
{
	enum election_right right;

	if (!election_is_searching(election) || election->right == ELECTION_MEMBER ||
	    election->right == ELECTION_FORMS)
		return;
	right = formation_right(election);
	if (right == election->right)
		return;
	if (election->right == ELECTION_BEGINS) {
		election_trace(election, RULE_FORMATION,
			       "does not begin an empty ensemble beside a voter's data");
		stop_voting(election);
	}
	if (right != ELECTION_NO_VOTE)
		begin_to_vote(election, right);
}

/*
 * A vote that this server cast before its log was cut, and before it was started again. Within a
 * round that vote would beat servers which have more than this one now.
 */
static bool overrates_me(const struct election *election, const struct zab_vote *vote)
{
	return election->right == ELECTION_MEMBER && vote->leader == election->myid &&
	       election_is_better(election, vote, &election->own);
}

/* The peer has withdrawn, and may have begun a round to take its vote back. */
static bool has_withdrawn(const struct election *election, const struct election_peer *peer)
{
	if (peer->looking.vote.zxid != -1 || peer->looking.election_epoch <= election->round ||
	    election->right != ELECTION_MEMBER)
		return false;
	return election->proposal.leader == peer->sid ||
	       (!election->is_finalizing && peer->disk.is_claimed &&
		rights_has_vote(peer->disk.standing));
}

/* Apache's servers ignore the round of a vote with zxid -1: only a real vote brings them here. */
static void call_to_round(struct election *election, const struct election_peer *peer)
{
	const struct zab_vote *vote = &peer->looking.vote;

	if (election->candidacy.is_withdrawn && election->proposal.zxid == -1 && vote->zxid != -1 &&
	    vote->leader == peer->sid && prefers(election, vote, &election->proposal)) {
		election_trace(election, RULE_CANDIDACY,
			       "votes for server %lld, to call it to this round",
			       (long long)peer->sid);
		propose(election, vote);
	}
}

static void hear_looking(struct election *election, struct election_peer *peer,
			 const struct election_vote *vote, bool is_first)
{
	/* The others may be about to settle, which Apache's servers do not announce. */
	if (election_is_voteless(election) && election->resend_ms > ELECTION_ASK_MS_MAX &&
	    !election_votes_match(ELECTION_RECEIVED, &peer->looking, vote))
		election_resend_soon(election);
	peer->looking = *vote;
	peer->is_looking_fresh = !is_first;
	peer->out_of_election.is_present = false;
	if (has_withdrawn(election, peer)) {
		election_trace(election, RULE_DIFFERENCE(1),
			       "votes again: server %lld has withdrawn", (long long)peer->sid);
		vote_again(election, vote->election_epoch);
	} else if (vote->vote.zxid == -1 || vote->election_epoch < election->round) {
		election_trace(
			election, RULE_LOOK, "does not count server %lld: %s", (long long)peer->sid,
			vote->vote.zxid == -1 ? "it casts no vote" : "it is in an earlier round");
		/* What it said in this round it said before it was started again. */
		peer->received.is_present = false;
		call_to_round(election, peer);
	} else if (overrates_me(election, &vote->vote)) {
		election_trace(election, RULE_DIFFERENCE(8),
			       "votes again: server %lld overrates this server's history",
			       (long long)peer->sid);
		vote_again(election, vote->election_epoch + 1);
	} else if (!election_is_voteless(election)) {
		take_vote(election, peer, vote);
	}
	try_to_vote(election);
}

/* ---- the votes of settled servers ---- */

/* Only the leader's own round names its attempt: its followers may report other rounds. */
static void join(struct election *election, const struct election_vote *vote, const char *rule,
		 const char *why)
{
	const struct election_peer *leader = election_find_peer(election, vote->vote.leader);
	int64_t round = leader ? leader->out_of_election.election_epoch : vote->election_epoch;

	if (candidacy_puts_off(election, &vote->vote, round)) {
		election_trace(election, RULE_CANDIDACY,
			       "waits before it accepts server %lld, whose history is older",
			       (long long)vote->vote.leader);
		election_resend_soon(election);
		return;
	}
	election_trace(election, rule, "accepts server %lld as the leader: %s",
		       (long long)vote->vote.leader, why);
	decide(election, &vote->vote, vote->election_epoch);
}

/*
 * The last seen configuration has no say: its transaction may be forgotten, and who is led already
 * has the leader that tells so.
 */
static void join_if_agreed(struct election *election, enum election_set set,
			   const struct election_vote *vote)
{
	if (!election->is_decided && election_is_committed_quorum(election, set, vote) &&
	    election_is_leader_confirmed(election, set, vote))
		join(election, vote, RULE_FOLLOWING, "a quorum has settled on it");
}

/* FastLeaderElection.receivedFollowingNotification */
static void hear_settled(struct election *election, struct election_peer *peer,
			 const struct election_vote *vote)
{
	peer->looking.is_present = false;
	peer->received.is_present = false;
	if (vote->election_epoch == election->round) {
		peer->received = *vote;
		join_if_agreed(election, ELECTION_RECEIVED, vote);
	}
	peer->out_of_election = *vote;
	join_if_agreed(election, ELECTION_OUT_OF_ELECTION, vote);
	if (!election->is_decided && election_takes_leaders_word(election, peer, vote))
		join(election, vote, RULE_DIFFERENCE(3), "it says that it leads");
	if (!election->is_decided && election_completes_quorum(election, vote))
		join(election, &election_find_peer(election, vote->vote.leader)->out_of_election,
		     RULE_DIFFERENCE(3), "this server completes its quorum");
}

/*
 * The peer votes by a configuration that it has not committed yet, and proposes nobody before it
 * has heard a vote of its round: so this server comes to that.
 */
static void join_round(struct election *election, const struct election_vote *vote)
{
	if (vote->state != ZAB_LOOKING || vote->election_epoch <= election->round ||
	    election_is_voteless(election))
		return;
	enter_round(election, vote->election_epoch);
	election_trace(election, RULE_DIFFERENCE(14),
		       "joins this round, but ignores a vote for a server that is no voter");
	propose(election, &election->floor);
}

static void hear(struct election *election, struct election_peer *peer,
		 const struct notification *notification, bool is_first)
{
	struct election_vote vote = {
		.is_present = true,
		.state = notification->state,
		.vote = notification->vote,
		.election_epoch = notification->election_epoch,
		.version = notification->version,
	};

	/*
	 * The peer is in an older round (WorkerReceiver.run). Java's observers answer that too; but
	 * a voter answers an observer at once, so that the two would never stop.
	 */
	if (vote.state == ZAB_LOOKING && vote.election_epoch < election->round &&
	    election_is_voter(election, election->myid))
		election_send_to(election, peer->sid);
	if (vote.state == ZAB_OBSERVING)
		return;
	if (!election_is_voter(election, vote.vote.leader))
		join_round(election, &vote);
	else if (vote.state == ZAB_LOOKING)
		hear_looking(election, peer, &vote, is_first);
	else
		hear_settled(election, peer, &vote);
}

/* ---- configurations ---- */

static zxid_t newest_version(const struct election *election)
{
	zxid_t version = election->committed->version;

	if (election->last_seen && election->last_seen->version > version)
		version = election->last_seen->version;
	return election->newer_version > version ? election->newer_version : version;
}

/* Only looks whether somebody was reconfigured without this server. */
static void note_config(struct election *election, int64_t sid, struct bytes config)
{
	const struct members *committed = election->committed;
	struct election_peer *peer = election_find_peer(election, sid);
	struct members members;

	election->heard_version = committed->version;
	if (peer)
		peer->has_same_members = peer->has_odd_voter = false;
	/* Nearly always it is the own one; equal bytes say the same. */
	if (bytes_is_null(config) ||
	    bytes_equal(config, bytes_of(committed->text, committed->text_size)))
		return;
	if (members_parse(config, &members) < 0) {
		election->unreadable_configs++;
		return;
	}
	election->heard_version = members.version;
	if (peer) {
		peer->config_version = members.version;
		peer->has_same_members = members_equal(&members, committed);
		peer->has_odd_voter = members.version == committed->version &&
				      members_find_odd_voter(&members, committed, &peer->odd_voter);
	}
	if (members.version > newest_version(election) && election_is_member(election, sid)) {
		election->newer_version = members.version;
		election->newer_version_sid = sid;
	}
	members_release(&members);
}

/* ---- peers ---- */

static int compare_peers(const void *a, const void *b)
{
	int64_t left = ((const struct election_peer *)a)->sid;
	int64_t right = ((const struct election_peer *)b)->sid;

	return (left > right) - (left < right);
}

static void add_voters(const struct election *election, const struct members *members,
		       struct election_peer *peers, size_t *count)
{
	for (size_t i = 0; i < members->count; i++) {
		int64_t sid = members->members[i].sid;
		const struct election_peer *known = election_find_peer(election, sid);
		bool is_there = false;

		for (size_t j = 0; j < *count; j++)
			is_there = is_there || peers[j].sid == sid;
		if (members->members[i].is_observer || sid == election->myid || is_there)
			continue;
		peers[*count] = known ? *known : (struct election_peer){.sid = sid};
		peers[*count].has_odd_voter = false; /* both until it is heard again */
		peers[(*count)++].has_same_members = false;
	}
}

void election_set_members(struct election *election, const struct members *committed,
			  const struct members *last_seen)
{
	size_t count_max = committed->count + (last_seen ? last_seen->count : 0);
	struct election_peer *peers = mem_zalloc((count_max + 1) * sizeof(*peers));
	size_t count = 0;

	election->committed = committed;
	election->last_seen = last_seen;
	add_voters(election, committed, peers, &count);
	if (last_seen)
		add_voters(election, last_seen, peers, &count);
	qsort(peers, count, sizeof(*peers), compare_peers);
	free(election->peers);
	election->peers = peers;
	election->peer_count = count;
	if (!election_is_searching(election))
		return;
	if (!election_is_voter(election, election->proposal.leader)) {
		election_trace(election, RULE_DIFFERENCE(15),
			       "takes back any vote for a server that is no voter");
		propose_first(election);
	}
	review(election);
}

/* ---- life and events ---- */

void election_init(struct election *election, int64_t myid, const struct members *committed,
		   election_send_fn *send, void *data)
{
	*election = (struct election){
		.myid = myid,
		.send = send,
		.data = data,
		.resend_min_ms = ELECTION_RESEND_MS_MIN,
		.resend_max_ms = ELECTION_RESEND_MS_MAX,
	};
	election->disk.standing = ZAB_EMPTY;
	candidacy_init(&election->candidacy);
	buf_init(&election->message, NOTIFICATION_SIZE_MAX);
	election_set_members(election, committed, NULL);
}

void election_release(struct election *election)
{
	free(election->peers);
	buf_release(&election->message);
	*election = (struct election){0};
}

void election_set_bootstrap(struct election *election, bool is_allowed)
{
	election->may_bootstrap = is_allowed;
	try_to_vote(election);
	review(election);
}

void election_set_disk(struct election *election, const struct election_disk *disk)
{
	election->disk = *disk;
}

static void trace_start(const struct election *election)
{
	const struct zab_vote *own = &election->own;

	if (own->leader != election->myid)
		election_trace(election, "FastLeaderElection.getInitId",
			       "does not stand: this server is no voter");
	else if (election_is_voteless(election))
		election_trace(election, RULE_RIGHTS,
			       "does not vote: this server's data gives it no vote");
	else if (election->candidacy.abstain_until_ms != 0)
		election_trace(election, RULE_RIGHTS, "abstains after a torn commit");
	else if (election->candidacy.is_withdrawn)
		election_trace(election, RULE_CANDIDACY,
			       "lets other servers stand first: an attempt has failed, or its tree "
			       "may be wrong");
	else
		election_trace(election, RULE_LOOK, "stands with epoch %lld and zxid 0x%llx",
			       (long long)own->peer_epoch, (unsigned long long)own->zxid);
}

void election_start(struct election *election, struct zab_vote own, msec_t now_ms)
{
	ASSERT(own.leader == election->myid || own.leader == INT64_MIN);
	for (size_t i = 0; i < election->peer_count; i++) {
		struct election_peer *peer = &election->peers[i];

		*peer = (struct election_peer){
			.sid = peer->sid,
			.reach = peer->reach,
			.is_heard = peer->is_heard,
			.is_looking = peer->is_looking,
			.had_data = peer->had_data,
			.is_stranger = peer->is_stranger,
			.is_unsupported = peer->is_unsupported,
		};
	}
	election->now_ms = now_ms;
	election->state = ZAB_LOOKING;
	election->is_decided = false;
	election->round++;
	election->own = own;
	election->right = own.zxid == -1 ? ELECTION_NO_VOTE : ELECTION_MEMBER;
	candidacy_begin(election);
	election->floor = first_vote(election);
	trace_start(election);
	election->resend_ms = election->resend_min_ms;
	propose_first(election);
	try_to_vote(election);
	review(election);
}

void election_appoint(struct election *election, struct zab_vote vote, msec_t now_ms)
{
	election->now_ms = now_ms;
	election->state = ZAB_LOOKING;
	election->round++;
	election->is_finalizing = false;
	election->own = vote;
	election->floor = vote;
	election->right = ELECTION_MEMBER;
	for (size_t i = 0; i < election->peer_count; i++) {
		election->peers[i].received.is_present = false;
		election->peers[i].has_left = false; /* that was about the previous leader */
	}
	election_trace(election, "QuorumPeer.processReconfig, zab/handover.h",
		       "accepts server %lld as the leader: it was appointed",
		       (long long)vote.leader);
	decide(election, &vote, election->round);
}

static bool is_same_disk(const struct election_disk *a, const struct election_disk *b)
{
	return a->standing == b->standing && a->current_epoch == b->current_epoch &&
	       a->logged == b->logged;
}

/* What it says of its disk, and whether its history is another than ours. */
static void note_disk(struct election *election, struct election_peer *peer,
		      const struct notification *notification, const struct claim *claim)
{
	const struct election_disk before = peer->disk;

	formation_note(peer, notification, claim);
	formation_note_history(election, &notification->vote, claim);
	if (election_is_searching(election) && election->right == ELECTION_FORMS &&
	    !is_same_disk(&before, &peer->disk))
		form_again(election);
	if (election_is_searching(election) && election->right == ELECTION_BEGINS &&
	    formation_is_over(election)) {
		election_trace(election, RULE_FORMATION, "stops voting: the ensemble is not new");
		stop_voting(election);
	}
	peer->is_stranger =
		peer->is_unsupported ||
		(claim && election->judge && election->judge(election->data, peer->sid, claim));
	if (!peer->is_stranger)
		return;
	if (election_is_searching(election))
		election_trace(election, RULE_RIGHTS, "does not count server %lld: it %s",
			       (long long)peer->sid,
			       rights_words(election_peer_rights(election, peer).group).obstacle);
	peer->looking.is_present = false;
	peer->received.is_present = false;
	peer->out_of_election.is_present = false;
	if (peer->is_unsupported)
		try_to_vote(election); /* This ends the vote that the file initialize gave. */
}

/*
 * Apache servers whose leader was made by a reconfiguration are in no round until the next
 * election: they say -1 (QuorumPeer.updateVote).
 */
static bool is_round(const struct notification *notification)
{
	int64_t lowest = notification->state == ZAB_LOOKING ? 0 : -1;

	return notification->election_epoch >= lowest &&
	       notification->election_epoch <= ELECTION_ROUND_MAX;
}

void election_notification(struct election *election, int64_t sid, struct bytes bytes,
			   msec_t now_ms)
{
	struct notification notification;
	struct election_peer *peer = election_find_peer(election, sid);
	bool is_first = peer && !peer->is_heard;
	enum claim_kind kind;
	struct claim claim;

	election->now_ms = now_ms;
	if (peer)
		peer->is_heard = true;
	if (sid == election->myid || notification_read(bytes, &notification) < 0 ||
	    !is_round(&notification)) {
		election->ignored++;
		return;
	}
	kind = claim_read(notification.rest, &claim);
	note_config(election, sid, kind == CLAIM_UNSUPPORTED ? BYTES_NULL : notification.config);
	if (peer) {
		peer->is_unsupported = kind == CLAIM_UNSUPPORTED;
		note_disk(election, peer, &notification, kind == CLAIM_VALID ? &claim : NULL);
		candidacy_note(election, peer, &notification);
	}
	if (kind == CLAIM_UNSUPPORTED) {
		review(election);
		return;
	}
	if (!peer)
		election_answer_nonvoter(election, sid, &notification);
	else if (election_is_searching(election) && !peer->is_stranger)
		hear(election, peer, &notification, is_first);
	else if (election->state == ZAB_FOLLOWING || election->state == ZAB_LEADING)
		election_answer_voter(election, peer, &notification);
	if (election->state == ZAB_OBSERVING && notification.state == ZAB_LOOKING &&
	    election->heard_version < election->committed->version)
		election_send_to(election, sid); /* by its configuration it may know nobody else */
	review(election);
}

void election_set_reachable(struct election *election, int64_t sid, enum election_reach reach,
			    msec_t now_ms)
{
	struct election_peer *peer = election_find_peer(election, sid);

	election->now_ms = now_ms;
	if (!peer)
		return;
	peer->reach = reach;
	peer->is_heard = false;
	if (!election_is_searching(election))
		return;
	if (reach == ELECTION_REACHABLE) {
		election_send_to(election, sid);
		election_resend_soon(election);
	}
	review(election);
}

void election_repeat(struct election *election, int64_t sid)
{
	election_send_to(election, sid);
}

void election_tick(struct election *election, msec_t now_ms)
{
	election->now_ms = now_ms;
	if (!election_is_searching(election))
		return;
	review(election);
	if (election->is_decided || now_ms < election->resend_at_ms)
		return;
	election->resend_ms = msec_min(2 * election->resend_ms, election_resend_ms_max(election));
	election_broadcast(election);
}

msec_t election_next_tick_ms(const struct election *election)
{
	msec_t next_ms = candidacy_next_tick_ms(election);

	if (!election_is_searching(election))
		return INT64_MAX;
	if (election->is_finalizing && election->finalize_at_ms < next_ms)
		next_ms = election->finalize_at_ms;
	return election->resend_at_ms < next_ms ? election->resend_at_ms : next_ms;
}

bool election_counts(const struct election *election)
{
	return election->right == ELECTION_MEMBER ||
	       (election->right != ELECTION_NO_VOTE &&
		!election_is_better(election, &election->floor, &election->elected));
}

bool election_decided(const struct election *election, struct zab_vote *ret_vote)
{
	if (!election->is_decided)
		return false;
	*ret_vote = election->proposal;
	return true;
}

void election_settle(struct election *election, enum zab_state state, struct zab_vote vote)
{
	bool is_new = election->is_decided;

	ASSERT(state != ZAB_LOOKING);
	ASSERT(election->is_decided || election->state == state);
	ASSERT(vote.leader == election->proposal.leader);
	ASSERT((state == ZAB_LEADING) == (vote.leader == election->myid));
	election->state = state;
	election->proposal = vote;
	election->is_decided = false;
	if (is_new && state != ZAB_OBSERVING)
		election_tell_waiting(election);
}
