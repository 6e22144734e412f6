#ifndef ZAB_LEADER_HANDSHAKE_H
#define ZAB_LEADER_HANDSHAKE_H

#include "replica/zab/lead.h"

/*
 * A leader's side of the handshake on one link, from the learner's first packet to its ACK of
 * NEWLEADER (Apache's LearnerHandler.run).
 */

/* Send LEADERINFO, which the learner answers with ACKEPOCH. */
void leader_ask_promise(struct zab *zab, struct learner *learner);
/* Handle one first packet that need not wait any longer; false if there is none. */
bool leader_take_held_info(struct zab *zab);
/* Return whether the ACKEPOCH of sid has counted. */
bool leader_has_promise(const struct lead *lead, int64_t sid);
/*
 * A server that says nothing of its disk is taken for a member. One that was told to begin an
 * ensemble, and has elected its leader, is a member without a history.
 */
bool leader_takes_for_member(const struct zab *zab, int64_t sid);
void leader_packet(struct zab *zab, struct learner *learner, const struct zab_packet *packet);

#endif
