#include "replica/admin/events.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

/* After a planned change of the leader, the members get this long to join it. */
enum { REJOIN_MS = 2000 };

/* Frees the first place by moving the events before `at` down, over the one at `at`. */
static struct event *shift(struct events *events, size_t at)
{
	memmove(&events->items[1], &events->items[0], at * sizeof(events->items[0]));
	return &events->items[0];
}

static struct event *add(struct events *events, enum event_tone tone, msec_t now_ms)
{
	struct event *event;

	if (events->count < EVENTS_COUNT_MAX)
		events->count++;
	event = shift(events, events->count - 1);
	*event = (struct event){.at_ms = now_ms, .began_ms = now_ms, .tone = tone};
	return event;
}

static void __attribute__((format(printf, 2, 3)))
describe(struct event *event, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	(void)vsnprintf(event->text, sizeof(event->text), format, args); /* it fits */
	va_end(args);
}

/* ---- this server ---- */

void events_note_start(struct events *events, msec_t now_ms)
{
	describe(add(events, EVENT_NEUTRAL, now_ms), "This server started.");
	events->is_looking = true; /* the first election is no news */
}

void events_note_role(struct events *events, enum zab_state state, int64_t leader, uint32_t epoch,
		      msec_t now_ms)
{
	bool was_looking = events->is_looking;

	events->is_looking = state == ZAB_LOOKING;
	if (state == ZAB_LEADING)
		describe(add(events, EVENT_GOOD, now_ms),
			 "This server %s leader of epoch %" PRIu32 ".",
			 events->is_planned ? "took over as" : "was elected", epoch);
	else if (state != ZAB_LOOKING)
		describe(add(events, EVENT_GOOD, now_ms),
			 "This server joined leader %" PRId64 " in epoch %" PRIu32 ", as %s.",
			 leader, epoch, state == ZAB_OBSERVING ? "an observer" : "a follower");
	else if (!was_looking)
		describe(add(events, EVENT_BAD, now_ms),
			 "This server lost its quorum or its leader, and began an election.");
	events->is_planned = false;
}

void events_note_failover(struct events *events, const char *summary, msec_t now_ms)
{
	describe(add(events, EVENT_NEUTRAL, now_ms), "The %s.", summary);
}

void events_note_appointment(struct events *events, int64_t leader, msec_t now_ms)
{
	events->is_planned = true;
	events->quiet_until_ms = now_ms + REJOIN_MS;
	describe(add(events, EVENT_NEUTRAL, now_ms),
		 "A planned handover or reconfiguration began: server %" PRId64 " leads next.",
		 leader);
}

/* ---- the others ---- */

static bool is_up(enum ensemble_state state)
{
	return state == ENSEMBLE_IN_SYNC || state == ENSEMBLE_SERVING;
}

static const struct event_member *find_member(const struct events *events, int64_t sid)
{
	for (size_t i = 0; i < events->member_count; i++)
		if (events->members[i].sid == sid)
			return &events->members[i];
	return NULL;
}

static void note_change(struct events *events, int64_t sid, enum ensemble_state before,
			enum ensemble_state state, msec_t now_ms)
{
	if (state == before || (is_up(state) && is_up(before)))
		return;
	if (is_up(state))
		describe(add(events, EVENT_GOOD, now_ms), "Server %" PRId64 " %s.", sid,
			 before == ENSEMBLE_LAGGING ? "caught up" : "joined");
	else if (is_up(before))
		describe(add(events, EVENT_WARNING, now_ms), "Server %" PRId64 " %s: %s.", sid,
			 state == ENSEMBLE_LAGGING ? "fell behind" : "dropped out",
			 ensemble_state_name(state));
}

void events_note_members(struct events *events, const struct ensemble_view *ensemble, msec_t now_ms)
{
	struct event_member members[ENSEMBLE_MEMBERS_MAX];
	size_t count = 0;

	if (now_ms < events->quiet_until_ms)
		return;
	for (size_t i = 0; i < events->member_count; i++)
		if (!ensemble_find(ensemble, events->members[i].sid))
			describe(add(events, EVENT_NEUTRAL, now_ms),
				 "Server %" PRId64 " was removed from the ensemble.",
				 events->members[i].sid);
	for (size_t i = 0; i < ensemble->member_count && count < ENSEMBLE_MEMBERS_MAX; i++) {
		const struct ensemble_member *member = &ensemble->members[i];
		const struct event_member *known = find_member(events, member->sid);
		enum ensemble_state before = known ? known->state : ENSEMBLE_STATE_UNKNOWN;
		/* That this server has lost sight of a member is no news of that member. */
		enum ensemble_state state =
			member->state == ENSEMBLE_STATE_UNKNOWN ? before : member->state;

		if (member->sid == ensemble->self)
			continue;
		if (before != ENSEMBLE_STATE_UNKNOWN)
			note_change(events, member->sid, before, state, now_ms);
		members[count++] = (struct event_member){.sid = member->sid, .state = state};
	}
	memcpy(events->members, members, count * sizeof(members[0]));
	events->member_count = count;
}

/* ---- bursts ---- */

/* The running burst of that kind, moved to the front; or a new one. */
static struct event *continue_burst(struct events *events, enum event_burst burst, msec_t now_ms)
{
	struct event *event;

	for (size_t i = 0; i < events->count; i++) {
		struct event running = events->items[i];

		if (running.burst != burst || now_ms - running.at_ms > EVENTS_BURST_MS)
			continue;
		event = shift(events, i);
		*event = running;
		event->at_ms = now_ms;
		return event;
	}
	event = add(events, EVENT_WARNING, now_ms);
	event->burst = burst;
	return event;
}

static int64_t minutes_of(const struct event *burst)
{
	return (burst->at_ms - burst->began_ms) / 60000 + 1;
}

void events_note_expiries(struct events *events, uint64_t count, msec_t now_ms)
{
	struct event *event = continue_burst(events, EVENT_EXPIRIES, now_ms);

	event->count += count;
	if (event->count == 1)
		describe(event, "A session expired.");
	else
		describe(event, "%" PRIu64 " sessions expired within %" PRId64 " min.",
			 event->count, minutes_of(event));
}

void events_note_slow_sync(struct events *events, msec_t took_ms, msec_t now_ms)
{
	struct event *event = continue_burst(events, EVENT_SLOW_SYNCS, now_ms);

	event->count++;
	if (took_ms > event->slowest_ms)
		event->slowest_ms = took_ms;
	if (event->count == 1)
		describe(event, "Slow disk: a sync of the log took %" PRId64 " ms.", took_ms);
	else
		describe(event,
			 "Slow disk: %" PRIu64 " syncs of the log took up to %" PRId64
			 " ms, within %" PRId64 " min.",
			 event->count, event->slowest_ms, minutes_of(event));
}
