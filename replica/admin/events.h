#ifndef ADMIN_EVENTS_H
#define ADMIN_EVENTS_H

#include <stddef.h>
#include <stdint.h>

#include "replica/zab/zab.h"
#include "src/base/msec.h"
#include "src/zk/ensemble.h"

/*
 * The last events that an operator wants to know of, for the status page: elections, members that
 * come and go, expired sessions, slow disks. Everybody may read that page, so no event names a
 * session, a client or a znode.
 *
 * Expired sessions and slow syncs come in bursts. Those that follow each other within
 * EVENTS_BURST_MS make one event, so that they don't push an election out of the list.
 *
 * A zeroed struct is an empty list. Times are monotonic.
 */
enum { EVENTS_COUNT_MAX = 64, EVENTS_BURST_MS = 5 * 60 * 1000 };

enum event_tone { EVENT_NEUTRAL, EVENT_GOOD, EVENT_WARNING, EVENT_BAD };

struct event {
	msec_t at_ms; /* of a burst: its last occurrence */
	enum event_tone tone;
	enum event_burst { EVENT_SINGLE, EVENT_EXPIRIES, EVENT_SLOW_SYNCS } burst;
	uint64_t count; /* of a burst, as are the next two */
	msec_t began_ms;
	msec_t slowest_ms; /* of the syncs */
	char text[512];
};

struct events {
	struct event items[EVENTS_COUNT_MAX]; /* the newest first */
	size_t count;
	bool is_looking;       /* this server has begun an election, and does not serve yet */
	bool is_planned;       /* the next leader was appointed */
	msec_t quiet_until_ms; /* the members are expected to be absent until then */
	/* The other members, as events_note_members last saw them. */
	struct event_member {
		int64_t sid;
		enum ensemble_state state;
	} members[ENSEMBLE_MEMBERS_MAX];
	size_t member_count;
};

void events_note_start(struct events *events, msec_t now_ms);
/* This server began to look for a leader, or to serve under `leader` in `epoch`. */
void events_note_role(struct events *events, enum zab_state state, int64_t leader, uint32_t epoch,
		      msec_t now_ms);
/* This server left its role as planned, in a handover or a reconfig; `leader` leads next. */
void events_note_appointment(struct events *events, int64_t leader, msec_t now_ms);
void events_note_failover(struct events *events, const char *summary, msec_t now_ms);
/* Adds an event for each other member whose state differs from that in the last call. */
void events_note_members(struct events *events, const struct ensemble_view *ensemble,
			 msec_t now_ms);
void events_note_expiries(struct events *events, uint64_t count, msec_t now_ms);
void events_note_slow_sync(struct events *events, msec_t took_ms, msec_t now_ms);

#endif
