/* The invariants of election.h. */
#include "replica/zab/election_votes.h"
#include "src/base/assert.h"

static void check_peer(const struct election *election, const struct election_peer *peer)
{
	const struct election_vote *received = &peer->received;

	ASSERT(peer->sid != election->myid && election_is_voter(election, peer->sid));
	ASSERT(!peer->looking.is_present || peer->looking.state == ZAB_LOOKING);
	ASSERT(!peer->looking.is_present || !peer->out_of_election.is_present);
	ASSERT(!peer->out_of_election.is_present || peer->out_of_election.state == ZAB_FOLLOWING ||
	       peer->out_of_election.state == ZAB_LEADING);
	if (!election_is_searching(election) || !received->is_present)
		return;
	ASSERT(received->election_epoch == election->round);
	ASSERT(received->state != ZAB_OBSERVING);
	ASSERT(received->state != ZAB_LOOKING || received->vote.zxid != -1);
	ASSERT(received->state != ZAB_LOOKING || !election_is_voteless(election));
}

void election_check(const struct election *election)
{
	for (size_t i = 0; i < election->peer_count; i++) {
		ASSERT(i == 0 || election->peers[i - 1].sid < election->peers[i].sid);
		check_peer(election, &election->peers[i]);
	}
	ASSERT(election->round >= election->settled_round && election->settled_round >= 0);
	ASSERT(!election->is_decided || election->state == ZAB_LOOKING);
	ASSERT(!election->is_finalizing || election_is_searching(election));
	ASSERT(election_is_voteless(election) == (election->right == ELECTION_NO_VOTE) ||
	       election->round == 0);
	ASSERT(!election_is_voteless(election) || !election_is_searching(election) ||
	       election_is_same_vote(&election->proposal, &election->own));
}
