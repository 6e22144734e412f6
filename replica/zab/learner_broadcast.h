#ifndef ZAB_LEARNER_BROADCAST_H
#define ZAB_LEARNER_BROADCAST_H

#include "replica/zab/zab.h"

/*
 * What a leader sends again and again: transactions, at any time of the sync and
 * afterwards; pings.
 */

/* Ack what is logged, in order. */
void learner_ack(struct zab *zab);
/* PROPOSAL, INFORM and their COMMITs, in all phases. False: another type. */
bool learner_transaction(struct zab *zab, const struct zab_packet *packet);
void learner_broadcast_packet(struct zab *zab, const struct zab_packet *packet);

#endif
