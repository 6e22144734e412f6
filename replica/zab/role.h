#ifndef ZAB_ROLE_H
#define ZAB_ROLE_H

#include "replica/zab/zab.h"

/* From LOOKING to a role and back: elections, and what every event ends with. */

/* A notification that waits for the election to begin. */
struct zab_held {
	int64_t sid;
	struct blob *bytes;
};

/* What came on a connection that is no more; the peer says it again on the next one. */
void zab_forget_held_of(struct zab *zab, int64_t sid);
void zab_forget_held(struct zab *zab);
void zab_hear(struct zab *zab, int64_t sid, struct bytes bytes);
msec_t zab_votes_due_ms(const struct zab *zab);
/*
 * A server without a leader repeats its vote at growing intervals, up to a minute. That is too rare
 * to tell it from a frozen one, so it also repeats the vote at a steady rate.
 */
void zab_tick_votes(struct zab *zab);
/* The end of every event: what it made possible happens. */
void zab_settle(struct zab *zab);

#endif
