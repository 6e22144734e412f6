#ifndef ZAB_ZAB_H
#define ZAB_ZAB_H

#include <stddef.h>
#include <stdint.h>

#include "replica/quorum/history.h"
#include "replica/quorum/members.h"
#include "replica/quorum/notification.h"
#include "replica/quorum/packet.h"
#include "replica/quorum/rights.h"
#include "replica/zab/election.h"
#include "src/base/blob.h"
#include "src/base/bytes.h"
#include "src/base/log.h"
#include "src/base/msec.h"
#include "src/zk/ensemble.h"
#include "src/zk/zxid.h"

/*
 * The consensus core of a replica: election, discovery, synchronization and
 * broadcast of ZAB (Junqueira, Reed, Serafini 2011) as Apache ZooKeeper speaks
 * it, so that it can lead and follow Apache servers.
 *
 * A step function without clock or I/O. The driver (or the simulator) reports events
 * by the functions below and after each performs all actions, in order:
 *
 *	zab_packet(zab, link, &packet);
 *	while (zab_take_action(zab, &action))
 *		perform(&action);
 *
 * Same state and event, same actions and bytes. Time comes by zab_tick only: call it at
 * every turn before the other events of that turn. Events may also be reported while actions
 * are performed (a ZAB_PINGED is answered at once): theirs are queued behind. What an action
 * points to is valid until zab_take_action has returned false; only ZAB_RECEIVED's packet points
 * into what zab_packet was given, which the driver keeps until then.
 *
 * A transaction is opaque bytes with a zxid, whose first 32 bytes are never encoded anew
 * (quorum/marks.h). A link is a connection on a quorum port, a number of the driver's choice, never
 * used twice.
 *
 * Zxids: committed >= delivered >= tree, and logged >= tree
 *	logged      the last one that is durable in the own log: votes, ACKEPOCH, sync decisions
 *	committed   known to be committed, and logged or delivered here
 *	delivered   handed to the application by ZAB_DELIVER
 *	tree        durable in the tree's database; below it the log may be gone
 *
 * Rules. Servers that broke one of them have lost or mixed data; t/sim has a deliberate fault for
 * nearly each, which has to be found (replica/zab/mutation.h).
 *  1. acceptedEpoch is durable before it is promised: before ACKEPOCH, and a leader's before
 *     DIFF, TRUNC or SNAP.
 *  2. A new epoch is above all that a quorum has accepted.
 *  3. NEWLEADER is acknowledged when the leader's history is durable, and behind it currentEpoch. A
 *     high epoch with a short history would win elections, and truncate the others.
 *  4. Nothing of a new epoch is logged before that but what the leader sends as history.
 *  5. A transaction is acknowledged when it is durable, in order, and behind NEWLEADER: a leader
 *     takes the first ACK for NEWLEADER's.
 *  6. Nothing is delivered before it is committed (zab/delivery.h), and nothing of a sync before
 *     UPTODATE, or before a commit of the new epoch that follows NEWLEADER.
 *  7. LOOKING begins when everything appended is durable, and a vote names the last logged zxid,
 *     committed or not.
 *  8. History has no gap, neither where it is kept nor where it is sent.
 *  9. A SNAP replaces tree and log as a whole, or not at all.
 * 10. Only a member's disk votes: not an empty one, not a copy (quorum/rights.h).
 * 11. Data of another history is neither mixed with this one nor replaced by it (zab/strangers.h),
 *     if their identities differ (quorum/identity.h) or both have transactions of one epoch. A
 *     leader stays whatever the other has.
 * 12. From UPTODATE on the vote carries the new epoch. Otherwise servers that restart may never
 *     agree with those that did not.
 * 13. After the static server lines have changed, an epoch needs a majority of the former voters
 *     too (quorum/voter_set.h).
 * 14. A learner gets the answers to its requests, commits and SYNCs alike, in the order of the
 *     requests. Only a leader that a quorum still follows answers a sync (zab/leader_sync.h).
 * 15. A log is truncated only on a leader's order, and never below what was delivered.
 *
 * Invariants (zab_check):
 *  1. the zxids are in that order, and history (quorum/history.h) is contiguous from its base to
 *     the last appended
 *  2. what is proposed in an epoch has the counters 1, 2, 3, ... (on send and on receive)
 *  3. accepted_epoch >= current_epoch; acknowledged NEWLEADER of e means current_epoch == e durable
 *  4. a leader counts an ack of a learner only behind that learner's ack of NEWLEADER
 *
 * A bug is an ASSERT. What a peer does wrong closes its link with a ZAB_LOG.
 */

typedef uint64_t zab_link_t;
#define ZAB_LINK_NONE 0

struct zab_config {
	int64_t myid;
	struct members members; /* the committed configuration; copied. A joiner is not in it */
	msec_t tick_ms;
	int32_t init_limit; /* ticks */
	int32_t sync_limit;
	int32_t connect_limit; /* ticks for the way to the leader; 0: init_limit */
	/* In ms; 0: the defaults of election.h and patience.c, and no pause. */
	msec_t resend_min_ms; /* between the notifications of an election */
	msec_t resend_max_ms;
	msec_t followers_wait_ms;   /* of a new leader for enough followers */
	msec_t observer_pause_ms;   /* before an observer that has lost its leader looks for one */
	uint32_t data_size_max;     /* of the data in a packet of an unknown peer */
	size_t common_txn_size_max; /* Apache's server accepts this size (large_txn.h). */
	/* History that is kept in memory below the tree's zxid, for a DIFF. */
	size_t history_size_max;
	size_t history_count_max;
	/* A follower in the broadcast is dropped if it has not acknowledged more than this. */
	size_t pinned_size_max;
	/* A learner that catches up gets about this much at a time (zab/leader_feed.h). */
	size_t batch_size;
	/* Transactions proposed and not committed; zab_can_propose is false beyond it. */
	size_t outstanding_size_max;
	/* This limits how long the tree's database may hold writes back (zab/slow_disk.h). */
	msec_t slow_disk_ms;
	/* Commits wait this long for the server's own log (zab/delivery.h). */
	msec_t log_wait_ms;
	/*
	 * The operator says that this is a new ensemble, so an empty store may vote at once, unless
	 * another voter has data.
	 */
	bool may_bootstrap;
	/* Followers serve observers, which connect to them (zab/master.h). */
	bool has_observer_masters;
	/* Whether the ensemble's configuration may change while it runs (reconfigEnabled). */
	bool may_reconfigure;
	/* The highest version that this server ever had. An operator may configure it anew, as one
	 * that is to join; but what others say of older ones is over. */
	zxid_t members_floor;
	/* Then: one that was proposed when the process ended; or none, all zero. Copied. */
	struct members last_seen;
	/* An empty store takes no part in forming an ensemble, unless it may bootstrap. */
	bool waits_for_data;
	/*
	 * This random number is the ID of an ensemble that this server founds, and its process ID
	 * (zab/destination.h). 0: it has neither.
	 */
	uint64_t founding_id;
	/*
	 * The program's version, shorter than ENSEMBLE_VERSION_SIZE; it must outlive the core.
	 * NULL: the core uses no protocol extension. The simulators model Apache's server so.
	 */
	const char *version;
	/* The application answers ZAB_MEASURE_TREE (zab/digests.h). This needs a version. */
	bool compares_trees;
	/* See zab/heartbeat.h. This needs a version. With 0, the next two have no effect. */
	msec_t heartbeat_ms;
	msec_t silence_ms;
	bool logs_moves;  /* The application logs the moves of sessions while it leads. */
	bool has_readers; /* The application exchanges READERS packets. */
	bool has_grants;  /* The application enforces grants, and the core announces that. */
};
/* ZooKeeper's sample values, members empty. history_*_max are ours: 32 MiB, 100,000. */
void zab_config_init(struct zab_config *config);

/* Marks, identity, voter sets and a dispute (zab/digests.h) are stored together in this size. */
enum { ZAB_MARKS_SIZE_MAX = MARKS_SIZE_MAX + IDENTITY_SIZE + VOTER_SETS_SIZE_MAX };

/* What the disk holds at start. */
struct zab_durable {
	/*
	 * What the last durable ZAB_SET_EPOCHS or ZAB_INSTALL_SNAPSHOT said, unless the driver
	 * has made something else of the disk since (quorum/standing.h). Of ZAB_EMPTY current_epoch
	 * is 0, and the tree empty.
	 */
	enum zab_standing standing;
	uint32_t accepted_epoch;
	uint32_t current_epoch;
	zxid_t base_zxid; /* of the generation: the log begins behind it */
	zxid_t tree_zxid;
	zxid_t committed_zxid; /* a lower bound, not below tree_zxid */
	/* What came with the epochs, opaque; nothing where it was not stored. Copied. */
	struct bytes marks;
	/* Of the tree at tree_zxid, equal only where that is; 0 if there is none. */
	uint64_t tree_digest;
	/* A member begins as a suspect (zab/suspect.h). */
	bool is_tree_wrong;
	/* The store has dropped an incomplete commit at the end of the log (candidacy_abstain). */
	bool has_torn_log;
};

struct zab;

/* Writes zab_durable.marks for a server that was just restored (quorum/identity.h). */
void zab_write_restored(struct buf *buf, uint64_t source, zxid_t restored_zxid);

/*
 * Life: zab_new, zab_recover for every transaction that the log still holds (from any
 * zxid at or below tree_zxid + 1 on, contiguous), zab_start. The application has applied up to
 * committed_zxid by itself: delivered begins there.
 */
struct zab *zab_new(const struct zab_config *config, const struct zab_durable *durable);
void zab_free(struct zab *zab);
/* 0, or -EBADMSG: it does not follow the one before (same epoch + 1, or counter 1 of a higher one).
 */
int zab_recover(struct zab *zab, zxid_t zxid, struct blob *txn);
void zab_start(struct zab *zab, msec_t now_ms);
/* With tracing, each decision of an election is a ZAB_LOG at level DEBUG. It is off at first. */
void zab_set_tracing(struct zab *zab, bool traces);

/* ---- events: time and election ---- */

void zab_tick(struct zab *zab, msec_t now_ms);
msec_t zab_next_tick_ms(const struct zab *zab);

/* A frame from sid's election connection. */
void zab_notification(struct zab *zab, int64_t sid, struct bytes bytes);
/* The election connection to sid is idle. A server that serves sends its vote again. */
void zab_repeat_vote(struct zab *zab, int64_t sid);
/* Of the server, not of a socket: a connection that another replaces is REACHABLE again at once. */
void zab_set_reachable(struct zab *zab, int64_t sid, enum election_reach reach);
/*
 * That member refuses this server, because another one has its ID (zab/duplicate.h). Only the
 * status and the log depend on this, and it causes no action.
 */
void zab_note_refused(struct zab *zab, int64_t sid);

/* ---- events: links ---- */

/* Accepted where ZAB_LISTEN said (only while that holds). */
void zab_link_accepted(struct zab *zab, zab_link_t link);
/* ZAB_CONNECT succeeded (link), or failed for good (ZAB_LINK_NONE). */
void zab_connected(struct zab *zab, zab_link_t link);
/* The peer or the driver ended it; not after ZAB_CLOSE. */
void zab_link_closed(struct zab *zab, zab_link_t link);
void zab_packet(struct zab *zab, zab_link_t link, const struct zab_packet *packet);

/* The peer is not silent: a part of a packet has come, or the link is not being read. */
void zab_link_heard(struct zab *zab, zab_link_t link);

/* ---- events: the own disk ---- */

/*
 * Appended transactions up to zxid are durable. Not of a staged generation: what is appended there
 * is durable with ZAB_INSTALL_SNAPSHOT, or dropped.
 */
void zab_logged(struct zab *zab, zxid_t zxid);
/* ZAB_SET_EPOCHS or ZAB_INSTALL_SNAPSHOT is durable, with all that was appended before it. */
void zab_epochs_durable(struct zab *zab);
/* ZAB_TRUNCATE is durable. */
void zab_truncated(struct zab *zab);
/* The tree's database is at zxid; the valid generation's, so not from ZAB_INSTALL_SNAPSHOT until
 * that is durable. */
void zab_tree_durable(struct zab *zab, zxid_t zxid);
/* Writes have been held back for the running write-out of the tree. It causes no action. */
void zab_set_tree_behind(struct zab *zab, bool is_behind);
/* Damage has kept a learner from its data. A leader tries to hand over at its next event. */
void zab_note_unreadable(struct zab *zab);

/* ---- events: snapshots ---- */

/*
 * ZAB_SEND_SNAPSHOT was begun: the stream is that of zxid, a committed one not below the tree's
 * that was told last. The core then sends SNAP (as a ZAB_SEND); behind it the driver puts the
 * stream.
 */
void zab_snapshot_opened(struct zab *zab, zab_link_t link, zxid_t zxid);
/* The stream is on the link in whole. If that fails the driver closes the link. While a stream is
 * on a link its time is the driver's: it ends the link where nothing moves for init_limit. */
void zab_snapshot_sent(struct zab *zab, zab_link_t link);
/* ZAB_RECEIVE_SNAPSHOT: the stream was read in whole, its end included, and is staged; or it is no
 * good. */
void zab_snapshot_received(struct zab *zab, zab_link_t link, bool is_good);

/* ---- events: learners that catch up ---- */

#define ZAB_NEEDS_NO_LOG INT64_MAX

/*
 * The answer to ZAB_AWAIT_DRAIN. txns is what was read from the log, or NULL if the action asked
 * for none; the core may take its entries, and the caller releases it.
 */
void zab_link_drained(struct zab *zab, zab_link_t link, struct history *txns);
/*
 * The log after this zxid must stay on disk for the learner at *ret_link; or ZAB_NEEDS_NO_LOG. Ask
 * before each write-out of the tree. A driver that cannot keep the log closes that link.
 */
zxid_t zab_log_needed_after(const struct zab *zab, zab_link_t *ret_link);

/* ---- events: the application's tree ---- */

void zab_tree_measured(struct zab *zab, zxid_t zxid, uint64_t digest);
void zab_tree_saved(struct zab *zab);
/* The tree contradicts the digest in this transaction; with 0, it agrees again. */
void zab_set_contradicted(struct zab *zab, zxid_t zxid);
/* Whether this server's tree is disputed (zab/digests.h), or the server is even a suspect. */
bool zab_has_diverged(const struct zab *zab);
bool zab_is_suspect(const struct zab *zab);
/* Return the end of the valid log, with at least all that follows the stored tree. */
const struct history *zab_recent_log(const struct zab *zab);

/* ---- the application ---- */

/* Whether it leads an established epoch and has room (outstanding_size_max). */
bool zab_can_propose(const struct zab *zab);
/* Return the last transaction that is known to be committed, whether it is logged here or not. */
zxid_t zab_known_committed(const struct zab *zab);
/* The zxid that zab_propose will take next. While it leads. */
zxid_t zab_next_zxid(const struct zab *zab);
/*
 * Leading and established: propose txn, whose zxid must be zab_next_zxid. Takes a reference. The
 * last counter of an epoch is never used: the leader steps down first.
 */
void zab_propose(struct zab *zab, zxid_t zxid, struct blob *txn);

/*
 * Leading and established: a sync has arrived from the learner at link, or (ZAB_LINK_NONE) from a
 * client of this server. The core answers it once a quorum has confirmed that this server still
 * leads and everything proposed so far is committed, and before it commits anything later: with a
 * SYNC on the link, or with a ZAB_RECEIVED of a SYNC whose link is ZAB_LINK_NONE.
 */
void zab_sync(struct zab *zab, zab_link_t link);

/* Send a packet of the application's (REQUEST, REVALIDATE, SYNC) to a learner, or to the leader
 * (link ignored while there are no learners; else NONE). Dropped where the link is gone. */
void zab_send(struct zab *zab, zab_link_t link, const struct zab_packet *packet);
/* The answer to ZAB_PINGED: the table of touched sessions (never null; struct zab_session). */
void zab_pong(struct zab *zab, struct bytes table);
/* Call it after one or more zab_pong, when every touched session has been in a table. */
void zab_sessions_reported(struct zab *zab);
/* The lease advances in a role that has one. A learner's may advance before it serves. */
struct zab_lease zab_get_lease(const struct zab *zab);
/* Return the time before which this leader must expire no session (zab/heartbeat.h). */
msec_t zab_expiry_pause_end_ms(const struct zab *zab, msec_t now_ms);
/*
 * Return whether the server keeps up with a quorum, or synchronizes with one. If not, its clients
 * may be served sooner elsewhere.
 */
bool zab_is_in_touch(const struct zab *zab, msec_t now_ms);
/* Return when a role that does not serve yet began, or last made progress. */
msec_t zab_sync_advanced_ms(const struct zab *zab);

/*
 * Asks the leader to hand the leadership over to the server target (zab/handover.h). Nothing
 * reports the outcome but the view, and the leader's log.
 */
void zab_hand_over(struct zab *zab, int64_t target);
/*
 * Whether this server leads, and a follower that may be Apache's is still logging. Before 3.9.3,
 * such a follower drops that work when its leader leaves (ZOOKEEPER-4541). So a leader that leaves
 * by choice first pauses the writes, for at most ZAB_FAREWELL_MS.
 */
bool zab_awaits_apache(const struct zab *zab);
enum { ZAB_FAREWELL_MS = 2000 };

/* ---- actions ---- */

enum zab_action_type {
	/* Election: send bytes to sid's election connection: one slot a sid, a newer replaces an
	   older. */
	ZAB_NOTIFY,
	/* Accept links on the quorum port, or with is_master on that for observers; or don't any
	 * more (close what is not in use there). */
	ZAB_LISTEN,
	ZAB_UNLISTEN,
	/* Connect to sid's quorum port, or with is_master to that for observers, trying again until
	 * deadline_ms -> zab_connected. A later ZAB_DISCONNECT takes it back. */
	ZAB_CONNECT,
	ZAB_DISCONNECT,
	ZAB_SEND, /* bytes: one whole packet, on link */
	ZAB_CLOSE,
	/* Wait until little is queued on link. Unless zxid is ZAB_NEEDS_NO_LOG, also read about
	 * batch_size bytes of the log after it -> zab_link_drained. If that fails, close link. */
	ZAB_AWAIT_DRAIN,
	/* Disk. Performed in order; each is reported when durable. */
	ZAB_APPEND,     /* zxid, txn, and committed: a lower bound to store with it (in a staged
			   generation its base) -> zab_logged */
	ZAB_SET_EPOCHS, /* both epochs, standing, and bytes (zab_durable.marks, at most
			   ZAB_MARKS_SIZE_MAX) in one commit -> zab_epochs_durable */
	ZAB_TRUNCATE,   /* drop the log above zxid -> zab_truncated */
	/* Snapshots. */
	ZAB_SEND_SNAPSHOT,    /* to link -> zab_snapshot_opened, then zab_snapshot_sent */
	ZAB_RECEIVE_SNAPSHOT, /* what follows on link is a stream, at zxid: stage it in a new
				 generation, whose log begins behind zxid; appends that follow go
				 there
				 -> zab_snapshot_received */
	ZAB_INSTALL_SNAPSHOT, /* make the staged generation, and what ZAB_SET_EPOCHS has
				 valid in one commit
				 -> zab_epochs_durable. The application's tree is the staged one
				 from then on, at zxid, and its old one void */
	ZAB_ABORT_SNAPSHOT,   /* drop what is staged, appends to it included; the old generation is
				 valid */
	/* The committed or the last seen configuration is another (zab_members, zab_last_seen):
	   both are durable before any later disk action or tree, and peers are known by them. */
	ZAB_MEMBERS,
	/* The tree is wrong. Keep a copy of it, and set zab_durable.is_tree_wrong for as long as
	   zab_is_suspect -> zab_tree_saved */
	ZAB_SAVE_TREE,
	/* To the application. */
	ZAB_MEASURE_TREE, /* zxid: the last one that was delivered -> zab_tree_measured */
	ZAB_ROLE,         /* state, epoch, is_serving: see below */
	ZAB_DELIVER,      /* zxid, txn: committed; in order, without a gap */
	ZAB_RECEIVED,     /* packet of link for the application: REQUEST, REVALIDATE, SYNC, PING (a
			     learner's table; sid is who) */
	ZAB_PINGED,       /* we are asked for our touched sessions: answer with zab_pong */
	ZAB_LEARNER_SILENT, /* The learner at link has stopped reporting its sessions. */
	/* For the operator: text, level. */
	ZAB_LOG,
	/* The replica can't go on: say text and end the process, exit status not zero. */
	ZAB_FATAL,
};

/*
 * ZAB_ROLE: first LOOKING, not serving (at every change of role, once; the application holds or
 * drops its clients and their requests). Then the new state, serving, once the epoch is established
 * and all of its history is delivered: a leader before anything is proposed, a learner at UPTODATE.
 * is_serving false with another state than LOOKING tells srvr's Mode only.
 * With LOOKING, sid is the leader that a handover or a reconfig has appointed, or -1.
 * With is_serving, all leaders from the epoch moves_since on have logged the moves of sessions. It
 * is 0 if the current one does not. is_master says that this server follows an observer master.
 */
struct zab_action {
	enum zab_action_type type;
	zab_link_t link;
	zab_link_t member_link; /* CLOSE: if set, link is a duplicate of server sid at this link. */
	int64_t sid;
	bool is_master;  /* LISTEN, CONNECT, ROLE */
	bool is_doubted; /* NOTIFY: the connection to sid may lead to another ensemble. */
	bool has_lease;
	bool has_keeper_writes; /* ROLE: the leader understands those of src/zk/keeper.h. */
	bool has_readers;       /* ROLE: the leader, or the observer master, knows READERS. */
	uint32_t moves_since;
	zxid_t zxid;
	zxid_t committed;
	uint32_t accepted_epoch;
	uint32_t current_epoch;
	enum zab_standing standing;
	msec_t deadline_ms;
	enum zab_state state;
	uint32_t epoch;
	bool is_serving;
	bool ends_service; /* LOG: the text says why a role that has served ends. */
	enum log_level level;
	struct bytes bytes;       /* NOTIFY, SEND; SET_EPOCHS, INSTALL_SNAPSHOT: marks */
	struct blob *txn;         /* APPEND, DELIVER: take a reference to keep it */
	struct zab_packet packet; /* RECEIVED */
	const char *text;
	const char *why; /* CLOSE: a constant phrase for the log, at level DEBUG or WARN */
};

/* False when there is none left. Fields that an action's type does not name may be anything. */
bool zab_take_action(struct zab *zab, struct zab_action *ret_action);
/* The transactions of the run of DELIVERs that begins with the action taken last; how many. */
size_t zab_peek_deliveries(const struct zab *zab, const struct blob *ret_txns[], size_t count_max);

/* ---- what an operator sees ---- */

struct zab_learner_status {
	int64_t sid;
	zab_link_t link;
	bool is_observer;
	bool is_synced;
	zxid_t acked;
};

struct zab_status {
	enum zab_state state;
	bool is_serving;
	int64_t leader; /* sid; -1: none known */
	uint32_t accepted_epoch;
	uint32_t current_epoch;
	zxid_t logged;
	zxid_t committed;
	zxid_t delivered;
	size_t learner_count;
	size_t synced_follower_count;
	size_t synced_observer_count;
	size_t outstanding_count; /* proposed here, not committed */
	msec_t election_ms;       /* how long the last election took */
};
void zab_get_status(const struct zab *zab, struct zab_status *ret_status);
/* The whole ensemble, with its health (zab/view.h). The caller releases it. */
void zab_get_view(const struct zab *zab, struct ensemble_view *ret_view);
/* What the view says of this server's history of changes. It causes no action. */
void zab_set_history(struct zab *zab, const struct ensemble_history *history);
/* Likewise for its warnings and settings. */
void zab_set_checkup(struct zab *zab, const struct ensemble_checkup *checkup);
/* For read-only mode. False: a peer has data and this server has none, or a peer was restored. */
bool zab_has_readable_data(const struct zab *zab);
/* Return false if so many voters are known to be unreachable that the others are no quorum. */
bool zab_may_reach_quorum(const struct zab *zab);
/* While no leader is known: a sentence that says why, and what helps. False: that is unknown. */
enum { ZAB_REASON_SIZE_MAX = 600 };
bool zab_why_no_leader(const struct zab *zab, char text[ZAB_REASON_SIZE_MAX]);
/* The committed configuration, valid until the next ZAB_MEMBERS. */
const struct members *zab_members(const struct zab *zab);
/* One that is proposed and not committed yet; NULL: there is none. */
const struct members *zab_last_seen(const struct zab *zab);
/* Of a leader: whether those that are up to date with it are a quorum of that configuration. */
bool zab_is_synced_quorum(const struct zab *zab, const struct members *members);
/* The learners of this server, in the order of their connecting; false at the end. *at is 0 before
 * the first. */
bool zab_next_learner(const struct zab *zab, size_t *at, struct zab_learner_status *ret_status);

/* Whether sid was last seen with data that keeps it out. */
bool zab_is_stranger(const struct zab *zab, int64_t sid);
/* Whether this is an observer that follows a follower which has not shown to be a zkfsd. */
bool zab_has_foreign_master(const struct zab *zab);

/* Whether the link is that of the leader, or of a synchronized learner. */
bool zab_link_is_proven(const struct zab *zab, zab_link_t link);
/* Whether a learner that may serve clients does not know READERS. */
bool zab_has_learner_without_readers(const struct zab *zab);
/* The sid behind an accepted link, or -1. */
int64_t zab_link_sid(const struct zab *zab, zab_link_t link);

void zab_check(const struct zab *zab);

#endif
