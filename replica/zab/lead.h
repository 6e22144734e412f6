#ifndef ZAB_LEAD_H
#define ZAB_LEAD_H

#include "replica/zab/duplicate.h"
#include "replica/zab/handover.h"
#include "replica/zab/heartbeat.h"
#include "replica/zab/view.h"
#include "replica/zab/zab.h"
#include "src/base/list.h"

/*
 * The state of a leader or an observer master, and of each link to a learner. It lives from
 * leader_begin or master_begin to leader_end. A server without it has no learners to find.
 */

enum { ZAB_LINKS_MAX = 2 * MEMBERS_MAX };

/* Above it zxids would be negative. */
enum { LEADER_EPOCH_MAX = INT32_MAX };

enum learner_phase {
	LEARNER_CONNECTED, /* -> FOLLOWERINFO or OBSERVERINFO */
	LEARNER_INFORMED,  /* waits for the epoch */
	LEARNER_PROMISING, /* LEADERINFO is sent -> ACKEPOCH */
	LEARNER_PROMISED,  /* waits for a quorum of ACKEPOCH */
	LEARNER_SNAPSHOT,  /* its stream is on the way */
	LEARNER_HISTORY,   /* the transactions before NEWLEADER are on the way */
	LEARNER_SYNCING,   /* NEWLEADER is sent -> ACK; from here on proposals are forwarded */
	LEARNER_ACKED,     /* waits until the epoch is established, or catches up */
	LEARNER_SYNCED,    /* UPTODATE is sent */
	LEARNER_GONE,      /* unlinked at the end of the event */
};

/* The state of a learner that catches up (leader_feed.h). */
struct feed {
	bool is_behind; /* the broadcast skips it */
	struct history backlog;
	struct list answers; /* to its requests; they wait for the commits before them */
	size_t answers_size;
	zxid_t lag; /* LEARNER_SYNCED: it must be less behind than this at gain_due_ms */
	msec_t gain_due_ms;
};

/* A learner's first packet waits here for its vote (destination.h) or a probe (duplicate.h). */
struct held_info {
	struct blob *data;        /* NULL: no packet waits. */
	struct zab_packet packet; /* It points into data. */
	msec_t until_ms;
};

struct learner {
	struct list link_in_list;
	zab_link_t link;
	enum learner_phase phase;
	int64_t sid;         /* -1 before its info */
	bool is_observer;    /* what it said: INFORM instead of PROPOSAL */
	bool is_voter;       /* a participant of the configuration that says so too */
	uint64_t process_id; /* 0: it has sent none */
	uint32_t accepted_epoch;
	zxid_t trunc_floor;    /* of its info */
	zxid_t last_zxid;      /* of its ACKEPOCH */
	int32_t current_epoch; /* of its ACKEPOCH; -1: it had accepted this epoch before */
	zxid_t asked;          /* the end of the history when its sync began */
	bool has_snapshot;     /* its sync began with SNAP */
	zxid_t sent;           /* the last transaction that was sent */
	zxid_t informed;       /* the last COMMIT or INFORM that was sent */
	zxid_t acked;          /* cumulative, behind its ack of NEWLEADER */
	zxid_t watched;        /* a PROPOSAL whose ack is overdue at watched_until_ms; 0: none */
	msec_t watched_until_ms;
	int64_t confirmed;  /* the last round of PINGs that it has answered (leader_sync.h) */
	msec_t deadline_ms; /* INT64_MAX while its stream is on the way */
	msec_t heard_ms;
	bool has_extensions; /* it knows views and handovers */
	bool has_readers;    /* Both it and this server know READERS. */
	bool owes_digest;
	bool awaits_snapshot; /* LEARNER_PROMISED: this server withholds its tree */
	struct zab_progress progress;
	struct held_info held;
	struct duplicate_probe probe;
	struct feed feed;
	struct heartbeat_peer heartbeat;
};

/* Syncs of one link that wait for the same things. */
struct zab_sync {
	zab_link_t link; /* ZAB_LINK_NONE: of the leader's own clients */
	zxid_t after;    /* the last transaction that was proposed before them */
	int64_t round;   /* the first round of PINGs that begins after them */
	size_t count;
};

enum { ZAB_ROUNDS_MAX = 256 }; /* in flight */

/*
 * The syncs that a leader has not answered, oldest first. A link has at most one entry for each
 * outstanding proposal and each round in flight.
 */
struct zab_syncs {
	struct zab_sync *waiting; /* [first, end) */
	size_t first;
	size_t end;
	size_t capacity;
	int64_t asked;          /* the last round that was begun */
	int64_t confirmed;      /* the last that a quorum has answered */
	msec_t confirmed_ms;    /* when it did */
	int64_t asked_for_sync; /* the last that was begun for a sync, and not for the lease */
	msec_t asked_ms[ZAB_ROUNDS_MAX]; /* when each round in flight began, as a ring */
};

enum lead_phase {
	LEAD_DISCOVERY, /* -> a quorum's infos */
	LEAD_PROMISES,  /* -> a quorum's ACKEPOCHs, the own acceptedEpoch durable */
	LEAD_SYNC,      /* -> a quorum's acks of NEWLEADER, the own currentEpoch durable */
	LEAD_ESTABLISHED,
};

struct lead {
	enum lead_phase phase;
	uint32_t epoch; /* 0: not fixed yet */
	zxid_t history; /* the last that was logged when we began to lead */
	zxid_t proposed;
	zxid_t informed; /* the last commit that the broadcast has sent */
	struct identity
		identity; /* of this epoch: the own one, or a new one if this leader founds */
	/* What was proposed up to there needs a quorum of the former configuration, too. */
	zxid_t former_until;
	struct members former_members;
	/* The leader by the committed configuration: if that is another, or ZAB_NOBODY, this leader
	 * commits no more, and goes when its followers have gone, or then. */
	int64_t successor;
	msec_t retire_at_ms;
	struct list learners; /* in the order of their connecting */
	size_t learner_count;
	int64_t promises[MEMBERS_MAX]; /* voters whose ACKEPOCH counted; they stay so */
	size_t promise_count;
	msec_t deadline_ms;     /* of the phase */
	msec_t lonely_until_ms; /* too few are connected; INT64_MAX: enough are */
	msec_t began_ms;
	msec_t predecessor_ms; /* The previous leader is known to have had a quorum then. */
	msec_t silence_ms;     /* when a voter was last dropped for not answering */
	/* Established, while the own log has something to write: it moves on from there in time. */
	bool is_log_busy;
	zxid_t log_at;
	msec_t log_until_ms;
	msec_t awaited_since_ms; /* The next commit has been awaited since then. */
	msec_t ping_at_ms;
	msec_t heartbeat_at_ms;
	uint32_t moves_since;
	msec_t check_at_ms;
	struct handover handover;
	struct zab_syncs syncs;
};

#define leader_for_each(zab, at)                                                                   \
	for (struct learner *at = leader_next((zab), NULL); at; at = leader_next((zab), at))

/* The learner after one (NULL: the first) that is not gone; NULL at the end. */
struct learner *leader_next(const struct zab *zab, const struct learner *learner);
struct learner *leader_find(const struct zab *zab, zab_link_t link);
struct learner *leader_find_server(const struct zab *zab, int64_t sid);
/* The last zxid that a learner is told to be committed. */
zxid_t leader_committed(const struct zab *zab);
bool leader_awaits_commit(const struct zab *zab);
/* Whether the former configuration has a say in what comes next. */
bool leader_needs_former(const struct zab *zab);

#endif
