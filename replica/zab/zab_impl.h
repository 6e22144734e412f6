#ifndef ZAB_ZAB_IMPL_H
#define ZAB_ZAB_IMPL_H

#include "replica/quorum/history.h"
#include "replica/zab/contacts.h"
#include "replica/zab/delivery.h"
#include "replica/zab/destination.h"
#include "replica/zab/digests.h"
#include "replica/zab/duplicate.h"
#include "replica/zab/handover.h"
#include "replica/zab/heartbeat.h"
#include "replica/zab/mutation.h"
#include "replica/zab/slow_disk.h"
#include "replica/zab/suspect.h"
#include "replica/zab/view.h"
#include "replica/zab/zab.h"
#include "src/base/list.h"

/*
 * What the parts of the core share:
 *
 *	zab.c                life, events, what is durable
 *	role.c               elections, and from LOOKING to a role and back
 *	action.c             actions, packets that go out
 *	quorum.c             sets of voters
 *	reconfig.c           configurations that change
 *	strangers.c          servers whose disks are of another ensemble
 *	destination.c        links that lead to another ensemble
 *	duplicate.c          two learners with one ID
 *	waiting.c            why an election does not end
 *	leader.c             a leader until its epoch is established
 *	leader_catch_up.c    how it brings a learner to its own state
 *	leader_feed.c        how it sends the transactions that a learner lacks
 *	leader_patience.c    how long it waits for voters
 *	leader_broadcast.c   proposals, acks, commits, pings, deadlines
 *	leader_sync.c        a leader's answers to syncs
 *	master.c             a follower that observers follow
 *	learner.c            a learner until UPTODATE
 *	learner_broadcast.c  afterwards
 *	handover.c           the leadership moves to another server
 *	heartbeat.c          a silent leader, and the leases of sessions
 *	digests.c            the members compare their trees
 *	suspect.c            a member whose tree is wrong
 *	contacts.c           what was last heard of each member
 *	view.c               the state of each member, and the grade of the ensemble
 *	view_exchange.c      how leader and learners share that view
 *	health.c             the sentences that explain it
 *	status.c             what an operator sees; zab_check
 *
 * An event changes state and may ask to leave the role (zab_leave) or to drop a
 * learner (leader_drop): both take effect at its end, in zab_settle, so that no
 * handler loses what it is working on.
 */

/* A handful: more than one is on its way only under a mutation. */
enum { ZAB_PENDING_MAX = 8, ZAB_LINKS_MAX = 2 * MEMBERS_MAX };

/* A server that an ensemble keeps out stays out until its operator has done something. */
enum { ZAB_KEPT_OUT_PAUSE_MS = 2000 };

/* ZAB_SET_EPOCHS or ZAB_INSTALL_SNAPSHOT that is not durable yet. */
struct zab_pending {
	uint32_t accepted_epoch;
	uint32_t current_epoch;
	zxid_t appended; /* and so becomes durable with it */
	bool is_install;
	enum zab_standing standing;
	struct identity identity;
};

/* ---- what a leader knows of one link to its quorum port ---- */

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

/* The state of a learner that catches up (leader_feed.c). */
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
	int64_t confirmed;  /* the last round of PINGs that it has answered (leader_sync.c) */
	msec_t deadline_ms; /* INT64_MAX while its stream is on the way */
	msec_t heard_ms;
	bool has_extensions; /* it knows views and handovers */
	bool owes_digest;
	bool awaits_snapshot; /* LEARNER_PROMISED: this server withholds its tree */
	struct zab_progress progress;
	struct held_info held;
	struct duplicate_probe probe;
	struct feed feed;
	struct heartbeat_peer heartbeat;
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

/* ---- a learner's side ---- */

enum follow_phase {
	FOLLOW_CONNECTING,
	FOLLOW_INFO,      /* FOLLOWERINFO is sent -> LEADERINFO */
	FOLLOW_ACCEPTING, /* acceptedEpoch becomes durable */
	FOLLOW_PROMISED,  /* ACKEPOCH is sent -> DIFF, TRUNC, SNAP */
	FOLLOW_SNAPSHOT,  /* a stream comes in */
	FOLLOW_HISTORY,   /* -> NEWLEADER */
	FOLLOW_STORING,   /* history and currentEpoch become durable */
	FOLLOW_ACKED,     /* -> UPTODATE */
	FOLLOW_BROADCAST,
};

struct follow {
	enum follow_phase phase;
	int64_t leader;
	zab_link_t link;
	uint32_t epoch;            /* of LEADERINFO */
	struct identity identity;  /* what this server has once it has the leader's history */
	struct voter_sets joint;   /* of LEADERINFO: they count until the epoch is established */
	struct voter_sets leaders; /* of NEWLEADER: the only one from UPTODATE on */
	zxid_t snapshot;           /* of SNAP; else INT64_MIN */
	zxid_t acked;              /* proposals above it are to be acked, once logged */
	zxid_t pinged;             /* of the last PING, for its answer */
	bool has_extensions;       /* The leader has sent a VIEW, so it is a zkfsd. */
	bool has_warned;           /* of COMMITANDACTIVATE */
	int64_t named;             /* by it: who leads from that reconfig on */
	zxid_t named_at;
	msec_t lost_at_ms;   /* CONNECTING: the leader is out of reach then; INT64_MAX: it is not */
	msec_t deadline_ms;  /* INT64_MAX while a stream comes in */
	msec_t needed_at_ms; /* BROADCAST: it joins the others' election then; INT64_MAX: never */
	msec_t heard_ms;
	bool is_offered; /* the leadership, and the answer is still to be sent */
	bool has_heartbeats;
	bool has_keeper_writes;
	bool owes_heartbeat;
	bool is_replaceable; /* as the last heartbeat said */
	bool is_last_look;
	msec_t silence_ms;
	msec_t silent_at_ms; /* The learner checks for silence then; INT64_MAX: never. */
};

/* ---- the core ---- */

/* No server's id. */
#define ZAB_NOBODY ((int64_t)-1)

/* A member whose data is not this ensemble's, as far as that was told to the operator. */
struct zab_stranger {
	int64_t sid;
	struct mark mark;  /* of a transaction that is another one here; zxid 0: there is none */
	bool is_restored;  /* it has started a new history after this server's data */
	bool is_kept_out;  /* as a learner, for data that this ensemble doesn't have */
	int64_t its_epoch; /* then its currentEpoch */
};

/*
 * An action that waits to be taken. A batch brings several for each transaction, which wait in a
 * short form: as whole actions they would push the tree out of the CPU's cache.
 */
struct zab_queued {
	enum zab_action_type type;
	enum zab_packet_type packet; /* SEND */
	zab_link_t link;             /* SEND */
	zxid_t zxid;
	zxid_t committed;         /* APPEND */
	struct blob *owned;       /* what the action's bytes, txn or text is in */
	struct zab_action *whole; /* in the spool of wholes; NULL: the above says all */
};

/* A notification that waits for the election to begin. */
struct zab_held {
	int64_t sid;
	struct blob *bytes;
};

struct zab {
	struct zab_config config;
	struct members committed_members; /* the committed configuration */
	struct members last_seen_members; /* the newest proposed one; counts where its version is
					     newer */
	struct members former_members;    /* a leader's, before the committed one */
	struct members leader_members;    /* what NEWLEADER told: committed with UPTODATE */
	zxid_t warned_version;            /* of a newer configuration */
	int64_t appointed;                /* who leads next, without an election; or ZAB_NOBODY */
	bool is_handed_over;              /* a handover has appointed it */
	struct slow_disk slow_disk;
	size_t history_cut_size; /* The memory budget lowers history_size_max by this much. */
	msec_t now_ms;

	enum zab_standing standing; /* of what is durable */
	bool has_torn_log;          /* as in zab_durable */
	uint32_t accepted_epoch;
	uint32_t current_epoch;
	uint32_t accepted_max; /* the highest acceptedEpoch that was heard of, as leader */
	zxid_t base;           /* of the generation */
	struct history history;
	zxid_t logged;
	zxid_t known; /* known to be committed, logged here or not */
	zxid_t committed;
	zxid_t delivered;
	zxid_t tree;
	struct delivery delivery;
	bool may_deliver;              /* the epoch is known to be established */
	struct marks marks;            /* of the first transactions of epochs */
	struct identity identity;      /* as it is durable */
	struct voter_sets voter_sets;  /* stored with the marks */
	struct identity next_identity; /* what zab_set_epochs stores */
	bool has_new_mark;             /* since they were stored with the epochs */
	uint64_t digest;               /* of the tree that it began with */

	struct zab_pending pending[ZAB_PENDING_MAX];
	size_t pending_count;
	size_t truncating; /* ZAB_TRUNCATEs that are not durable yet */
	/* A generation that is being received: at base, with what is appended behind it. */
	bool is_staging;
	struct history staged;
	/* A leader's TRUNC asked for less than the tree holds: the next sync must be a SNAP. */
	bool has_broken_log;
	enum suspect_phase suspect;

	enum zab_state state;
	bool is_started;
	bool is_electing; /* while LOOKING: false until the log has drained */
	bool is_leaving;
	bool is_dead; /* ZAB_FATAL */
	bool is_serving;
	struct zab_vote vote;
	uint32_t failures; /* roles in a row that did not come to serve */
	bool is_awaited;   /* The next election is under way, so no pause precedes it. */
	msec_t look_at_ms; /* the next election begins not before */
	msec_t looking_since_ms;
	msec_t election_ms;
	msec_t advanced_ms; /* zab_sync_advanced_ms */
	struct election election;
	struct zab_held *held; /* at most one a member */
	size_t held_count;
	struct zab_stranger *strangers; /* at most one a member */
	size_t stranger_count;
	bool is_kept_out; /* the leader's ensemble never had this server's data */
	bool has_said_kept_out;
	bool has_said_withdrawn; /* since this server last served */
	msec_t said_waiting_ms;  /* when an election that does not end was last explained */
	char said_waiting[ZAB_REASON_SIZE_MAX];
	struct lead lead;       /* while LEADING, or is_master */
	struct zab_syncs syncs; /* while LEADING */
	struct follow follow;
	struct destination destination;
	bool is_master; /* FOLLOWING, and observers may follow */
	struct zab_lease lease;
	uint32_t moves_since; /* of currentEpoch; 0 also if that is unknown */
	struct contacts contacts;
	struct view view;
	struct digests digests;

	struct spool txns; /* the blobs of what a leader sends */

	struct zab_queued *queue;
	size_t queue_at;
	size_t queue_count;
	size_t queue_capacity;
	struct spool wholes;
	struct spool packets; /* The queue holds these encoded packets. */
	struct buf scratch;   /* what becomes a blob */
	struct buf output;    /* the last packet that was taken with an action, which is ... */
	struct zab_packet taken;
	bool has_taken;

#ifdef WITH_MUTATIONS
	enum zab_mutation mutation;
	struct members weakened_members;
#endif
};

/* ---- action.c ---- */

/* A new action, zeroed but for its type. It takes over the reference owned (may be NULL). */
struct zab_action *zab_emit(struct zab *zab, enum zab_action_type type, struct blob *owned);
void zab_close_link(struct zab *zab, zab_link_t link, const char *why);
/* APPEND or DELIVER. The blob is referenced. */
void zab_emit_txn(struct zab *zab, enum zab_action_type type, zxid_t zxid, struct blob *txn,
		  zxid_t committed);
/* Those that were taken, and those that were not. */
void zab_forget_actions(struct zab *zab);
void zab_log(struct zab *zab, enum log_level level, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
void zab_fatal(struct zab *zab, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* The packet's bytes. zab_send_encoded takes over a reference. */
struct blob *zab_encode(struct zab *zab, const struct zab_packet *packet);
void zab_send_encoded(struct zab *zab, zab_link_t link, struct blob *encoded);
void zab_send_packet(struct zab *zab, zab_link_t link, const struct zab_packet *packet);
/* A packet whose data is a transaction, or null. The blob is referenced, and encoded when the
 * action is taken. */
void zab_send_txn(struct zab *zab, zab_link_t link, enum zab_packet_type type, zxid_t zxid,
		  struct blob *txn);
/* A packet of a type and a zxid, without data. */
struct zab_packet zab_plain(enum zab_packet_type type, zxid_t zxid);

/* ---- quorum.c ---- */

/* A set of voters, each at most once, and whether it is a quorum of what counts now. */
struct zab_voters {
	int64_t sids[MEMBERS_MAX];
	size_t count;
#ifdef WITH_MUTATIONS
	size_t spare; /* how many more count as if they were in it */
#endif
};
void zab_voters_init(const struct zab *zab, struct zab_voters *voters);
void zab_voters_add(struct zab_voters *voters, int64_t sid);
void zab_voters_add_any(struct zab_voters *voters); /* a mutation's: one more than are there */
bool zab_is_quorum(const struct zab *zab, const struct zab_voters *voters);
bool zab_voters_are_quorum_of(const struct zab_voters *voters, const struct members *members);
/* How many of them may fail, whichever they are, and leave a quorum. -1: they are none now. */
int64_t zab_tolerated_failures(const struct zab *zab, const struct zab_voters *voters);
bool zab_is_voter(const struct zab *zab, int64_t sid);
/* They are stored with the next epochs, or by zab_store_marks. */
void zab_set_voter_sets(struct zab *zab, const struct voter_sets *voter_sets);

/* ---- reconfig.c ---- */

bool zab_is_reconfig(const struct zab *zab, const struct blob *txn);
/* The leader's configuration; false: that can't be read. */
bool zab_read_reconfig(const struct blob *txn, struct members *ret_members);
/* The last seen configuration is that one; members are copied here and below. */
void zab_see_members(struct zab *zab, const struct members *members);
/* A transaction was appended: if it is a reconfig, it is the last seen configuration. */
void zab_note_reconfig(struct zab *zab, zxid_t zxid, const struct blob *txn);
/* The newest reconfig that the log has is the last seen configuration, if it is newer. */
void zab_see_history(struct zab *zab);
/* A transaction was delivered: if it is a reconfig, it is the committed configuration. */
void zab_activate_reconfig(struct zab *zab, const struct history_entry *entry);
/* The configuration is committed, if it is newer. successor is who leads by it, if that was told.
 */
void zab_activate_members(struct zab *zab, const struct members *members, int64_t successor);
/* A notification came from sid: a newer configuration in it holds for the election. */
void zab_adopt_members(struct zab *zab, int64_t sid, struct bytes bytes);
/* Whether a learner's part in this epoch counts, by what it has said of itself. */
bool zab_counts(const struct zab *zab, const struct learner *learner);
/* FOLLOWING, or of an observer OBSERVING. */
enum zab_state zab_learner_role(const struct zab *zab);
/*
 * The version that a leader is told. One that can't be reconfigured has the version that it was
 * configured with, and refuses who has a higher one; but the same members are the same.
 */
zxid_t zab_told_version(const struct zab *zab);
const struct members *zab_newest_members(const struct zab *zab);
/* The epoch that a leader must exceed, so that a reconfig gets a higher version than any before. */
uint32_t zab_members_epoch(const struct zab *zab);
/* The first configuration gets the version of the leader's epoch. */
void zab_begin_members(struct zab *zab);
/* The leader by that configuration: this one itself, unless it has no vote there, or moves.
 */
int64_t zab_successor_by(const struct zab *zab, const struct members *members);

/* ---- zab.c ---- */

/* Whether links that are accepted are learners'. */
bool zab_has_learners(const struct zab *zab);
/* Where appends go: the staged generation if there is one. */
struct history *zab_log_of(struct zab *zab);
zxid_t zab_appended(const struct zab *zab);
void zab_append(struct zab *zab, zxid_t zxid, struct blob *txn);
void zab_set_epochs(struct zab *zab, uint32_t accepted_epoch, uint32_t current_epoch,
		    enum zab_standing standing);
/* What this server may do, by its durable standing and its conditions. */
struct rights zab_rights(const struct zab *zab);
struct standing_traits zab_traits(const struct zab *zab);
void zab_truncate(struct zab *zab, zxid_t zxid);
/* Whether nothing is on its way to the disk. */
bool zab_is_drained(const struct zab *zab);
/* Unless its installation is on its way. */
void zab_abort_staged(struct zab *zab);
/* Forget history that neither the tree, a learner nor a maximum wants kept. */
void zab_trim(struct zab *zab);

msec_t zab_init_limit_ms(const struct zab *zab);
msec_t zab_sync_limit_ms(const struct zab *zab);

/* ---- role.c ---- */

/* Ask to go back to LOOKING, at the end of the event; says why. */
void zab_leave(struct zab *zab, enum log_level level, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
void zab_take_role(struct zab *zab, enum zab_state state, uint32_t epoch, bool is_serving);
/* The epoch is established, and its history delivered. */
void zab_serve(struct zab *zab, uint32_t epoch);
/* The end of every event: what it made possible happens. */
void zab_settle(struct zab *zab);
void zab_hear(struct zab *zab, int64_t sid, struct bytes bytes);
void zab_forget_held(struct zab *zab);
/* What came on a connection that is no more; the peer says it again on the next one. */
void zab_forget_held_of(struct zab *zab, int64_t sid);

/* ---- strangers.c ---- */

/* The end of every message about data that stays out. */
#define ZAB_STRANGER_ADVICE                                                                        \
	"That data may be the only copy: read \"Two histories\" in zkfsd-operations(7) before "    \
	"you "                                                                                     \
	"stop a server and move zkfs-1 in its dataDir aside"

/* Return the value of the line server.SID, for messages. */
const char *zab_line_of(const struct zab *zab, int64_t sid);
/* What this server says of its disk to sid; the bytes go behind a notification. */
void zab_write_claim(const struct zab *zab, int64_t sid, struct buf *buf);
/* election_judge_fn: says so, once, where it has another history. */
bool zab_judge(void *data, int64_t sid, const struct claim *claim);
/* Once an epoch: its first transaction is known again when the log is gone. */
void zab_store_marks(struct zab *zab);
/* Whether who says that of its disk has the transaction that this server's log ends with. */
bool zab_has_our_end(const struct zab *zab, const struct election_disk *disk);
/* What the log ends with is known again when the log is gone, or where it has gone already. */
void zab_mark_end(struct zab *zab);
/* The learner has its leader's history from here on: so it has its marks. */
void zab_take_over_marks(struct zab *zab, int64_t leader);
/* Whether the transaction of a mark is in this server's history, as far as that is known. */
enum marks_relation { MARKS_UNKNOWN, MARKS_SAME, MARKS_DIFFER };
enum marks_relation zab_compare_mark(const struct zab *zab, const struct mark *mark);

/* The learner sid has data that this leader's ensemble doesn't have: says so, once. */
void zab_keep_out(struct zab *zab, int64_t sid);
/* Whether a learner's data, which ends at zxid, predates this ensemble's restore. Says so, once. */
bool zab_keeps_out_older(struct zab *zab, int64_t sid, zxid_t zxid);
struct identity_holder zab_own_holder(const struct zab *zab);
/* Whether who says that of its disk is freshly restored from the source that this server has. */
bool zab_has_source_of(const struct zab *zab, const struct election_disk *disk);

/* ---- waiting.c ---- */

/* Whether the voters that are not known to look for a leader could have one among them. */
bool zab_may_be_cut_off(const struct zab *zab);
/* Logs zab_why_no_leader from time to time. */
void zab_explain_waiting(struct zab *zab);

/* ---- leader.c ---- */

#define leader_for_each(zab, at)                                                                   \
	for (struct learner *at = leader_next((zab), NULL); at; at = leader_next((zab), at))
/* The learner after one (NULL: the first) that is not gone; NULL at the end. */
struct learner *leader_next(const struct zab *zab, const struct learner *learner);
struct learner *leader_find(const struct zab *zab, zab_link_t link);
struct learner *leader_find_server(const struct zab *zab, int64_t sid);

void leader_begin(struct zab *zab);
/* Take the next step that is possible; false if there is none. */
bool leader_advance(struct zab *zab);
/* Handle one first packet that need not wait any longer; false if there is none. */
bool leader_take_held_info(struct zab *zab);
/* Closes all links and frees all learners. */
void leader_end(struct zab *zab);
void leader_sweep(struct zab *zab);
void leader_free_learner(struct learner *learner);
void leader_accept(struct zab *zab, zab_link_t link);
void leader_send_info(struct zab *zab, const struct learner *learner, uint32_t epoch);
void leader_packet(struct zab *zab, struct learner *learner, const struct zab_packet *packet);
void leader_drop(struct zab *zab, struct learner *learner, enum log_level level, const char *format,
		 ...) __attribute__((format(printf, 4, 5)));
void leader_link_closed(struct zab *zab, struct learner *learner);

/* ---- leader_catch_up.c ---- */

void leader_catch_up(struct zab *zab, struct learner *learner);
/* Begin a DIFF or a TRUNC. False: only a SNAP will do. */
bool leader_sync_by_log(struct zab *zab, struct learner *learner);
/* Cancel snapshots if this server's tree has diverged; or send those that were withheld. */
void leader_review_snapshots(struct zab *zab);
void leader_snapshot_opened(struct zab *zab, struct learner *learner, zxid_t zxid);
void leader_snapshot_sent(struct zab *zab, struct learner *learner);
void leader_send_newleader(struct zab *zab, struct learner *learner);
/* The last zxid that a learner is told to be committed. */
zxid_t leader_committed(const struct zab *zab);

/* ---- leader_feed.c ---- */

void leader_feed_init(struct feed *feed);
void leader_feed_release(struct feed *feed);
/* Send the next batch after learner->informed, and NEWLEADER or UPTODATE if one is due. */
void leader_feed(struct zab *zab, struct learner *learner);
void leader_link_drained(struct zab *zab, struct learner *learner, struct history *txns);
/* Take the learner out of the broadcast, and keep what follows learner->informed. */
void leader_fall_behind(struct zab *zab, struct learner *learner);
/* Send a packet of the application's, in its place among the commits. */
void leader_answer(struct zab *zab, struct learner *learner, const struct zab_packet *packet);
/* The learner's sync has moved on, so the time limits begin again. */
void leader_note_progress(struct zab *zab, struct learner *learner);
void leader_feed_tick(struct zab *zab, struct learner *learner);

/* ---- leader_patience.c ---- */

/* How long a leader waits for enough followers: at most, and when it has just been elected. */
msec_t leader_lonely_limit_ms(const struct zab *zab);
msec_t leader_first_lonely_limit_ms(const struct zab *zab);
/* Call for each learner that is dropped. */
void leader_note_silence(struct zab *zab, const struct learner *learner);
/* Whether the leadership that ends now ends because too few voters could reach this server. */
bool leader_was_cut_off(const struct zab *zab);

/* ---- leader_broadcast.c ---- */

void leader_established(struct zab *zab);
void leader_uptodate(struct zab *zab, struct learner *learner);
/* Send one learner the COMMIT or INFORM of a transaction. */
void leader_inform_one(struct zab *zab, struct learner *learner, const struct history_entry *entry);
/* Call it when proposals were sent or acknowledged. */
void leader_watch_acks(struct zab *zab, struct learner *learner);
void leader_broadcast_packet(struct zab *zab, struct learner *learner,
			     const struct zab_packet *packet);
/* Take a PING or a HEARTBEAT. */
void leader_take_report(struct zab *zab, struct learner *learner, const struct zab_packet *packet);
/* Whether the voters are a quorum of every configuration that has a say in the next commit. */
bool leader_is_quorum(const struct zab *zab, const struct zab_voters *voters);
/* An ack has come, the own one included: commit what a quorum has. */
void leader_commit(struct zab *zab);
bool leader_awaits_commit(const struct zab *zab);
/* Tell all that are up to date what is known to be committed now, and wasn't before. */
void leader_inform(struct zab *zab, zxid_t known_before);
/* Go, if another one leads by the new configuration, and who followed has gone. False: not yet. */
bool leader_retire(struct zab *zab);
/* Drop learners that hold back too much. */
void leader_check_lag(struct zab *zab);
void leader_tick(struct zab *zab);
msec_t leader_next_tick_ms(const struct zab *zab);

/* ---- leader_sync.c ---- */

/* An epoch is established: forget the syncs of an earlier one. */
void leader_sync_reset(struct zab *zab);
/* Send the learner the PING of the last round, if that is in flight and the learner can vote. */
void leader_sync_ask(struct zab *zab, const struct learner *learner);
/* The learner has answered a PING that carried zxid. */
void leader_sync_take_ping(struct zab *zab, struct learner *learner, zxid_t zxid);
/* A quorum has acknowledged zxid, and its commit is sent next: answer all syncs before it. */
void leader_sync_before_commit(struct zab *zab, zxid_t zxid);
/* Begin a round to renew the lease. */
void leader_sync_renew(struct zab *zab);
bool leader_sync_is_waiting(const struct zab *zab);
/* Answer the syncs that wait for nothing any more, and begin a round for those that need one. */
void leader_sync_advance(struct zab *zab);

/* ---- master.c ---- */

void master_begin(struct zab *zab);
void master_end(struct zab *zab); /* if it has begun */
void master_inform(struct zab *zab, zxid_t known_before);
/* Whom an observer connects to. */
int64_t master_choose(const struct zab *zab);

/* ---- learner.c ---- */

void learner_begin(struct zab *zab, int64_t leader);
void learner_end(struct zab *zab);
/* Whether the driver can reach sid's election port. */
void learner_set_reachable(struct zab *zab, int64_t sid, bool is_reachable);
/* A vote of sid has come. */
void learner_heard(struct zab *zab, int64_t sid);
void learner_connected(struct zab *zab, zab_link_t link);
void learner_packet(struct zab *zab, const struct zab_packet *packet);
/* acceptedEpoch, or the history and currentEpoch, are durable. */
void learner_epochs_durable(struct zab *zab);
void learner_snapshot_received(struct zab *zab, bool is_good);
void learner_tick(struct zab *zab);
msec_t learner_next_tick_ms(const struct zab *zab);

/* ---- learner_broadcast.c ---- */

void learner_broadcast_packet(struct zab *zab, const struct zab_packet *packet);
/* PROPOSAL, INFORM and their COMMITs, in all phases. False: another type. */
bool learner_transaction(struct zab *zab, const struct zab_packet *packet);
/* Ack what is logged, in order. */
void learner_ack(struct zab *zab);

#endif
