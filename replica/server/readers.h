#ifndef SERVER_READERS_H
#define SERVER_READERS_H

#include "replica/quorum/readers_note.h"
#include "replica/zab/zab.h"
#include "src/base/list.h"
#include "src/zk/write_limits.h"

/*
 * The server's state for read leases (src/zk/read_lease.h). Three modules share it:
 *
 *	holders   the leases of this server's clients: grants, recalls, and who is too slow
 *	sides     the leases at other servers, and those of an earlier leader
 *	barrier   the writers that wait for both, and the functions that the server calls
 *
 * A write is confirmed at a place if no lease there hides it. That stays true, because a later
 * lease begins with a sync. Nothing is recalled until a writer waits, so the writes of plain
 * clients cost no message.
 */

/* A holder that takes longer to confirm is slow, and so is a server that applies this late. */
enum { READERS_LATE_MS = 25 };

/* Somebody waits to hear that the zxids from first to last are confirmed. */
struct demand {
	zxid_t first;
	zxid_t last;
	zxid_t told;
};

static inline bool demand_is_open(const struct demand *demand)
{
	return demand->told < demand->last;
}

static inline void demand_add(struct demand *demand, zxid_t zxid)
{
	if (!demand_is_open(demand))
		demand->first = zxid;
	if (zxid > demand->last)
		demand->last = zxid;
}

static inline bool demand_is_met(const struct demand *demand, zxid_t confirmed)
{
	return demand_is_open(demand) && confirmed >= demand->first;
}

static inline void demand_tell(struct demand *demand, zxid_t confirmed)
{
	demand->told = confirmed;
	if (confirmed >= demand->first && confirmed < demand->last)
		demand->first = confirmed + 1;
}

/* How late somebody has answered, and when to measure that again. */
struct lateness {
	msec_t delay_ms;
	msec_t probe_at_ms;
	msec_t asked_ms;
	bool is_asked;
};

/* A connection as the holder of a lease. */
struct holder {
	struct list link;       /* in readers.holders while it may have a lease */
	struct list listener;   /* in readers.listeners from its first request for one */
	struct list subscriber; /* in readers.subscribers: see forecast.h */
	msec_t until_ms;
	bool is_asking; /* The sync with asked_xid gets the lease. */
	int64_t asked_xid;
	zxid_t first_zxid; /* of the oldest change that it has not confirmed; or 0 */
	zxid_t next_zxid;  /* of the oldest change after the recall in flight; or 0 */
	struct lateness recall;
	bool is_revoked;
	msec_t changed_ms; /* when it last heard of a change */
	msec_t denied_until_ms;
};

/* A connection as a writer. */
struct writer {
	struct list link; /* in readers.writers while its demand is open */
	struct demand demand;
	bool is_subscribed;   /* It gets VISIBLE. */
	uint32_t sync_count;  /* This many syncs of ZK_BARRIER_PATH are in its queue. */
	bool is_sync_waiting; /* The first of them waits, until sync_until_ms at most. */
	msec_t sync_until_ms;
};

/* The state of read leases that a process keeps when its role changes or its server restarts. */
struct readers_memory {
	int64_t myid;
	/* Return whether these servers include a quorum. */
	bool (*is_quorum)(const void *data, const struct sid_set *set);
	/* Return whether a learner of this server does not know read leases. */
	bool (*has_plain_learner)(const void *data);
	const void *data;

	bool has_knowing_leader; /* The leader, or observer master, of this role knows them. */
	bool is_informed;        /* It has said which servers have holders, or grants no leases. */

	bool is_ending; /* The process will stop, so it revokes all leases, and grants none. */

	bool was_member;         /* An earlier role of this process had a quorum. */
	msec_t new_until_ms;     /* The previous process may have holders. */
	msec_t orphans_until_ms; /* This one has holders that it can't reach. */
	msec_t blind_until_ms;   /* Any server may have holders. */
	msec_t others_until_ms;  /* The following servers may. */
	struct sid_set others;
};

struct server_readers {
	struct list holders;     /* struct holder */
	struct list listeners;   /* struct holder */
	struct list subscribers; /* struct holder */
	struct list writers;     /* struct writer */
	struct list released;    /* struct writer: its sync can be answered */
	struct sides *sides;     /* of the role; NULL if the server has no read leases */
	session_id_t author;     /* of the transaction that is being applied */
	msec_t applied_ms;       /* when the last transaction was applied */
	bool is_lagging;         /* This server applies transactions late (sides.h). */
	zxid_t confirmed;        /* by all servers */
	bool is_awaited;         /* A demand is open, and none has been met since awaited_ms. */
	msec_t awaited_ms;
	bool is_due; /* barrier_advance has work. */
	msec_t review_ms;
	struct readers_limits leader_limits; /* this and the next: see forecast.h */
	struct zk_write_limits told_limits;
};

/* ---- lateness ---- */

/* Each measurement may delay a writer, so a slow party is measured less often. */
static inline void lateness_answer(struct lateness *lateness, msec_t now_ms)
{
	enum { PAUSE_MIN_MS = 500, PAUSE_FACTOR = 20, PAUSE_MAX_MS = 10000 };

	lateness->is_asked = false;
	lateness->delay_ms = now_ms - lateness->asked_ms;
	lateness->probe_at_ms =
		now_ms +
		msec_min(PAUSE_MAX_MS, msec_max(PAUSE_MIN_MS, PAUSE_FACTOR * lateness->delay_ms));
}

static inline void lateness_ask(struct lateness *lateness, msec_t now_ms)
{
	lateness->is_asked = true;
	lateness->asked_ms = now_ms;
}

static inline bool lateness_is_due(const struct lateness *lateness, msec_t now_ms)
{
	return !lateness->is_asked && now_ms >= lateness->probe_at_ms;
}

static inline bool lateness_is_slow(const struct lateness *lateness, msec_t now_ms)
{
	return lateness->delay_ms > READERS_LATE_MS ||
	       (lateness->is_asked && now_ms - lateness->asked_ms > READERS_LATE_MS);
}

#endif
