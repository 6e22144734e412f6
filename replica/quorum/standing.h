#ifndef ZAB_STANDING_H
#define ZAB_STANDING_H

#include <stdint.h>

/*
 * What a disk's history is to the ensemble that its server belongs to. Other modules do not compare
 * standings. They ask quorum/rights.h what the server may do, or for a trait of its data.
 *
 * A server that follows becomes a MEMBER with the durable step behind NEWLEADER; one that was
 * ALONE or FORMING before the first transaction of a DIFF, as the leader has its history. One that
 * leads takes a step when all voters have promised its epoch (an empty one that was told
 * to begin: a quorum of them): EMPTY, COPY and MOVED become MEMBER then, ALONE becomes FORMING,
 * and MEMBER when a quorum has acknowledged NEWLEADER, before anything is served.
 *
 * The values are stored (replica/store/store_state.c): they keep their meaning for ever.
 */
enum zab_standing {
	/* The history of this ensemble. */
	ZAB_MEMBER = 0,
	/* No history. What an empty store may have accepted or logged meanwhile counts for nothing.
	 */
	ZAB_EMPTY = 1,
	/*
	 * This server made the last commit as a standalone: the history is complete, and no
	 * ensemble has it. Another's history never replaces it. Both epochs stay what they were.
	 * Data that an operator has restored is ALONE too (quorum/identity.h).
	 */
	ZAB_ALONE = 2,
	/*
	 * The server was ALONE, and leads or has led the first epoch of an ensemble, currentEpoch,
	 * which all voters had accepted; no quorum is known to have the history.
	 */
	ZAB_FORMING = 3,
	/*
	 * A copy of a running server's data, or data whose last transactions may be lost.
	 * Anything may replace it. In a copy acceptedEpoch is currentEpoch: it has promised
	 * nothing.
	 */
	ZAB_COPY = 4,
	/*
	 * A member has given up its damaged tree and log, but keeps its epochs and its identity. It
	 * may have had the last copy of a write, so no ensemble is formed while it is a voter. Only
	 * a leader that the others have elected makes it a member again.
	 */
	ZAB_DAMAGED = 5,
	/*
	 * A member's directory was copied (store/store_birth.h). It was either moved, or is an old
	 * copy that lacks promises and acknowledged writes. Its history is the ensemble's as far as
	 * it goes, so a leader can continue it.
	 */
	ZAB_MOVED = 6,
	/*
	 * A member has its tree, but not the log that continues it (store/store_log_place.h). That
	 * log may return, so no ensemble is formed without it.
	 */
	ZAB_LOGLESS = 7,
};
enum { STANDING_COUNT = ZAB_LOGLESS + 1 };

/* Return whether a number from a disk or a peer is a standing. */
static inline bool standing_is_valid(int64_t value)
{
	return value >= 0 && value < STANDING_COUNT;
}

#endif
