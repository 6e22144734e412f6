#ifndef ZAB_ELECTION_SEND_H
#define ZAB_ELECTION_SEND_H

#include "replica/zab/election.h"

/* What an election sends: its proposal, and its answers to servers that ask for the leader. */

void election_send_to(struct election *election, int64_t sid);
/* Send the proposal to all voters, and set the time at which it is sent again. */
void election_broadcast(struct election *election);
/* Return to the shortest interval between broadcasts. */
void election_resend_soon(struct election *election);

/* A server that leads or follows notes whether a voter has left, and answers it if it looks. */
void election_answer_voter(struct election *election, struct election_peer *peer,
			   const struct notification *notification);
void election_answer_nonvoter(struct election *election, int64_t sid,
			      const struct notification *notification);
/* Call this when the server has settled. It tells the peers that might not find out otherwise. */
void election_tell_waiting(struct election *election);

#endif
