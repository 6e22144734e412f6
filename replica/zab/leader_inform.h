#ifndef ZAB_LEADER_INFORM_H
#define ZAB_LEADER_INFORM_H

#include "replica/zab/lead.h"

/* A leader or an observer master reports commits, and watches that its learners keep up. */

/* Send one learner the COMMIT or INFORM of a transaction. */
void leader_inform_one(struct zab *zab, struct learner *learner, const struct history_entry *entry);
/*
 * COMMIT or INFORM to all that are up to date, in their order. is_covered: the next packet is a
 * later commit. A zkfsd takes that for all before it; Apache's follower needs each one.
 */
void leader_inform_all(struct zab *zab, const struct history_entry *entry, bool is_covered);
/* Tell all that are up to date what is known to be committed now, and wasn't before. */
void leader_inform(struct zab *zab, zxid_t known_before);
/* Call it when proposals were sent or acknowledged. */
void leader_watch_acks(struct zab *zab, struct learner *learner);
/* Drop learners that hold back too much. */
void leader_check_lag(struct zab *zab);

#endif
