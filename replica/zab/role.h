#ifndef ZAB_ROLE_H
#define ZAB_ROLE_H

#include "replica/zab/zab.h"

/* From LOOKING to a role and back: elections, and what every event ends with. */

/* A notification that waits for the election to begin. */
struct zab_held {
	int64_t sid;
	struct blob *bytes;
};

/* The next election, or the current one, begins from this state. */
struct looking {
	bool is_electing;      /* It is false until the log has drained. */
	msec_t since_ms;       /* The last role ended then. */
	msec_t begin_at_ms;    /* The election does not begin before this time. */
	msec_t repeat_at_ms;   /* zab_tick_votes */
	msec_t election_ms;    /* how long the last election took */
	struct zab_held *held; /* at most one for each member */
	size_t held_count;

	/* The last roles have left these. */
	uint32_t failures;   /* So many roles in a row did not come to serve. */
	bool is_awaited;     /* The next election is under way, so no pause precedes it. */
	bool is_kept_out;    /* The leader's ensemble never had this server's data. */
	int64_t appointed;   /* who leads next, without an election; or ZAB_NOBODY */
	bool is_handed_over; /* A handover has appointed it. */

	/* The log has reported these. */
	bool has_said_withdrawn; /* since this server last served */
	zxid_t warned_version;   /* of a newer configuration */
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
