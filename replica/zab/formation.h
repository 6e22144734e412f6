#ifndef ZAB_FORMATION_H
#define ZAB_FORMATION_H

#include "replica/zab/election.h"

/*
 * When servers without a vote (quorum/rights.h) may vote: all voters are there, each
 * heard in this election and LOOKING, none is ZAB_DAMAGED or ZAB_LOGLESS, and either
 *
 *  - none of them belongs to an ensemble: new servers, a standalone's data and
 *    servers that have none, copies of a backup; or
 *  - all of them are ZAB_MOVED, so the whole ensemble has moved; or
 *  - the server lines have grown by empty servers, and a majority of the former voters is
 *    there with its data (quorum/voter_set.h); or
 *  - the formation of epoch E was interrupted. E is the highest currentEpoch of those that
 *    belong to an ensemble; all voters have accepted it, as its leader had waited for
 *    that, and who doesn't belong to one has an older currentEpoch.
 *
 * A disk that was lost since has a lower acceptedEpoch. So a member that is left over,
 * and lacks what was committed by the others, is never taken for complete.
 *
 * Whoever votes so votes for the best that any of the voters holds, and never for less.
 */

/* NULL: they may vote. Else what is wrong with the voter *ret_sid, for the operator. */
const char *formation_obstacle(const struct election *election, int64_t *ret_sid);
/* Whether a server that was told to begin waits for the data of *ret_sid. */
bool formation_waits_for_data(const struct election *election, int64_t *ret_sid);
/* Remember what a peer's vote and its claim, which may be NULL, show of the ensemble's past. */
void formation_note_history(struct election *election, const struct zab_vote *vote,
			    const struct claim *claim);
/*
 * Whether the ensemble has transactions, or was formed without this disk. An empty disk may then
 * have replaced one with acknowledged writes. The answer is valid only during an election.
 */
bool formation_is_over(const struct election *election);
/* The right to vote that a server without one has now. */
enum election_right formation_right(const struct election *election);
/* The vote for the best that any voter holds. */
struct zab_vote formation_best(const struct election *election);

/* What a message of peer's tells of its disk. */
void formation_note(struct election_peer *peer, const struct notification *notification,
		    const struct claim *claim);

#endif
