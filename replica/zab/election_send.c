#include "replica/zab/election_send.h"

#include "replica/zab/election_votes.h"
#include "src/base/assert.h"

static void write_message(struct election *election, const struct zab_vote *vote)
{
	const struct members *committed = election->committed;
	struct notification notification = {
		.state = election->state,
		.vote = *vote,
		.election_epoch =
			election->state == ZAB_LOOKING ? election->round : election->settled_round,
		.version = NOTIFICATION_VERSION,
		.config = bytes_of(committed->text, committed->text_size),
	};

	buf_reset(&election->message);
	notification_write(&election->message, &notification);
	ASSERT(!election->message.error); /* MEMBERS_TEXT_SIZE_MAX is far below its maximum */
}

static void send_message(struct election *election, int64_t sid)
{
	const struct election_peer *peer = election_find_peer(election, sid);

	if (!peer || !peer->is_unsupported || !peer->is_heard)
		election->send(election->data, sid, buf_bytes(&election->message));
}

static void send_vote(struct election *election, int64_t sid, const struct zab_vote *vote)
{
	write_message(election, vote);
	send_message(election, sid);
}

void election_send_to(struct election *election, int64_t sid)
{
	send_vote(election, sid, &election->proposal);
}

void election_broadcast(struct election *election)
{
	write_message(election, &election->proposal);
	for (size_t i = 0; i < election->peer_count; i++)
		send_message(election, election->peers[i].sid);
	election->resend_at_ms = election->now_ms + election->resend_ms;
}

void election_resend_soon(struct election *election)
{
	election->resend_ms = election->resend_min_ms;
	if (election->resend_at_ms > election->now_ms + election->resend_ms)
		election->resend_at_ms = election->now_ms + election->resend_ms;
}

/* ---- answers ---- */

/* Whether the peer had voted for what was elected, or had settled on that leader before. */
static bool has_agreed(const struct election *election, const struct election_peer *peer)
{
	if (peer->out_of_election.is_present)
		return peer->out_of_election.vote.leader == election->elected.leader;
	return peer->received.is_present &&
	       election_is_same_vote(&peer->received.vote, &election->elected);
}

/*
 * A settled server's answer to a voter. Who votes already for what was elected
 * is told that vote, once: beside it, with the epoch that has begun since, the
 * vote of a leader looks better to Java than the one that it is about to follow.
 */
static void answer_looking(struct election *election, struct election_peer *peer,
			   const struct notification *notification)
{
	bool agrees = notification->election_epoch == election->settled_round &&
		      election_is_same_vote(&notification->vote, &election->elected);

	/* Within a round votes only get better: one that is given up was another process's. */
	peer->has_left = notification->election_epoch != election->settled_round ||
			 (has_agreed(election, peer) && !agrees);
	if (agrees && !peer->was_confirmed)
		send_vote(election, peer->sid, &election->elected);
	else
		election_send_to(election, peer->sid);
	peer->was_confirmed = agrees;
}

void election_answer_voter(struct election *election, struct election_peer *peer,
			   const struct notification *notification)
{
	peer->is_ahead = notification->state == ZAB_LOOKING &&
			 notification->election_epoch > election->settled_round;
	if (notification->state == ZAB_LOOKING)
		answer_looking(election, peer, notification);
	else if (notification->state != ZAB_OBSERVING)
		peer->has_left = notification->vote.leader != election->elected.leader;
}

/* Servers that don't vote are told the current vote, and not counted (WorkerReceiver.run). */
void election_answer_nonvoter(struct election *election, int64_t sid,
			      const struct notification *notification)
{
	if (!election_is_member(election, sid))
		election->ignored++;
	/* Two that take each other for no voters have nothing to tell, and would never stop. */
	if (election->round > 0 && election->state != ZAB_OBSERVING &&
	    notification->state == ZAB_LOOKING &&
	    (election->state != ZAB_LOOKING || election_is_voter(election, election->myid)))
		election_send_to(election, sid);
}

/*
 * Servers without a vote ask rarely, and a leader may need them for a formation. A voter that hears
 * only its leader cannot count the quorum itself.
 */
void election_tell_waiting(struct election *election)
{
	for (size_t i = 0; i < election->peer_count; i++) {
		const struct election_peer *peer = &election->peers[i];

		if (peer->looking.is_present &&
		    (peer->looking.vote.zxid == -1 ||
		     !members_is_voter(election->committed, peer->sid) ||
		     (election->state == ZAB_LEADING && peer->disk.is_claimed)))
			election_send_to(election, peer->sid);
	}
}
