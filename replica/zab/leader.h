#ifndef ZAB_LEADER_H
#define ZAB_LEADER_H

#include "replica/zab/lead.h"

/*
 * A leader until its epoch is established (Apache's Leader.lead):
 *
 *	DISCOVERY   a quorum has told its acceptedEpoch: the epoch is the highest + 1 -> LEADERINFO
 *	PROMISES    a quorum has sent ACKEPOCH, the own acceptedEpoch is durable
 *	            -> DIFF, TRUNC or SNAP, NEWLEADER
 *	SYNC        a quorum has acknowledged NEWLEADER, the own currentEpoch is durable
 *	ESTABLISHED -> UPTODATE; leader_broadcast.h
 *
 * Where a formation has elected it (zab/formation.h) all voters take the part of the quorum
 * in the first two: so all have accepted the epoch before anybody has it, and a disk that
 * is lost later can be told from one that was there.
 */

void leader_begin(struct zab *zab);
void leader_link_closed(struct zab *zab, struct learner *learner);
/* Take the next step that is possible; false if there is none. */
bool leader_advance(struct zab *zab);

#endif
