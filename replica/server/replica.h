#ifndef SERVER_REPLICA_H
#define SERVER_REPLICA_H

#include <stddef.h>
#include <stdint.h>

#include "replica/server/reconfig.h"
#include "replica/server/server.h"
#include "replica/tree/tree.h"
#include "replica/zab/zab.h"
#include "src/base/blob.h"
#include "src/base/bytes.h"

/*
 * A whole replica but for its I/O: the consensus core (zab), the tree, and the server of the
 * clients, joined. The driver (replica/driver) and the simulator (t/sim) drive this
 * one machine, so what the simulator proves is what runs.
 *
 * A step function like its parts: report an event, then take and perform all actions in order.
 * What an action points to is valid until the next one is taken.
 *
 *	zab  --DELIVER-->  tree, server  --APPEND-->  zab        (leader: proposals)
 *	                         server  --packet-->  zab        (learner: REQUEST, REVALIDATE)
 *	zab  --ROLE----->  a server for every role that serves; hidden or none while LOOKING
 *
 * The tree is the replica's and outlives the servers. It is at `delivered`, the
 * zxid up to which transactions are committed and delivered here.
 *
 * A standalone has no zab: what is appended is committed once it is logged.
 *
 * A member that looks for a leader for long can serve clients that only read, from the tree as it
 * is. That server ends with the search, before anything can change the tree.
 * The replica's own mount can read that way at any time during the search, also without
 * readonlymode.enabled. A server that runs for it alone is hidden: other clients and the queries
 * below find that nothing is served.
 *
 * The way of a client's setData, in the server that leads:
 *
 *	socket     driver/driver_clients.c          a frame
 *	intake     server/intake.c                  after the connection's earlier requests
 *	proposal   server/proposal.c, tree/prep.c   checked: a transaction with the next zxid
 *	broadcast  zab/leader_broadcast.h           PROPOSAL to the followers, APPEND to the log
 *	log        driver/driver_store.c            durable; also at the followers, which send ACK
 *	commit     zab/leader_broadcast.h           by a quorum: COMMIT, and DELIVER
 *	tree       server/commit.c, tree/apply.c    applied, and watches fire
 *	reply      server/reply.c                   to the socket, at the end of the turn
 *
 * A learner's client goes from intake to server/forward.h and the leader, whose server/learners.c
 * takes it to proposal; the learner replies when the transaction has come back and is applied.
 *
 * While a SNAP streams in, the tree in memory is dropped first and the new one is built as the
 * rows pass to the store. Only the history may keep the old tree, if both fit into memory
 * (history/undo_log_life.h). If the stream breaks, REPLICA_RELOAD asks for the old tree from the
 * disk. Until it is back, the replica neither votes nor leads nor follows.
 *
 * An ensemble's replica writes its configuration into /zookeeper/config of every tree that it
 * gets, at the start, from a leader or from the disk: no transaction, the one znode in which
 * replicas differ, by its mtime.
 */
struct replica;

struct replica_config {
	struct server_config server;
	struct zab_config zab; /* ignored by a standalone */
	bool is_standalone;
	struct reconfig_rules reconfig;
	bool keeps_leader_free; /* zookeeper.leaderServes=no: a leader serves no clients */
	/* readonlymode.enabled: how long there is no leader before clients are served that only
	 * read; 0: they aren't. */
	msec_t read_only_after_ms;
	msec_t hold_ms;      /* clientHoldMs: connections wait so long for a leader (hold.h). */
	bool extends_hold;   /* That time starts again whenever a synchronization advances. */
	bool ignores_leases; /* sessionLeasesEnabled=false */
};

/* The driver knows the certificates of servers, so it answers these for a member's grants. */
struct replica_guard {
	prep_accepts_grants_fn *accepts_table;
	/* Return whether a reconfig may add that server. Otherwise append the reason. */
	bool (*accepts_member)(void *data, int64_t sid, struct buf *ret_reason);
	const char *(*get_identity)(void *data); /* server_config.get_member_identity */
	void *data;
};

/*
 * Life: replica_new with the tree as the store had it (taken over), replica_recover for each
 * transaction that the log holds, oldest first (those at or below the tree's zxid are history for
 * learners; those up to the committed zxid are applied), replica_start. The config is copied, its
 * pointers must live as long.
 */
struct replica *replica_new(const struct replica_config *config, const struct zab_durable *durable,
			    struct tree *tree);
void replica_free(struct replica *replica);
/* For a process that is about to exit: as replica_free, but znodes and watches are not freed. */
void replica_leave_to_exit(struct replica *replica);
/* 0, or -EBADMSG: it does not decode, or does not follow the one before. */
int replica_recover(struct replica *replica, zxid_t zxid, struct bytes txn);
/* Set server_config.metrics, before replica_start. */
void replica_set_metrics(struct replica *replica, struct metrics *metrics);
/* Call it before replica_start. Without a guard, every change is accepted. */
void replica_set_guard(struct replica *replica, const struct replica_guard *guard);
/* Set server_config.traces, at any time. */
void replica_set_tracing(struct replica *replica, bool traces);
void replica_start(struct replica *replica, msec_t now_ms, msec_t wall_ms);

/* ---- events: time ---- */

void replica_tick(struct replica *replica, msec_t now_ms, msec_t wall_ms);
msec_t replica_next_tick_ms(const struct replica *replica);

/*
 * The process will stop. Revoke the read leases of its clients, for whose end writers would have to
 * wait, and grant no more. Return whether one has not ended yet; call it again to find out.
 */
bool replica_end_read_leases(struct replica *replica);

/* ---- events: clients (server.h). While nothing is served, a connection's first frame closes it.
 * ---- */

void replica_client_opened(struct replica *replica, connection_id_t connection,
			   const char *address);
/* Behind it, if it has shown a certificate: whom that is for. */
void replica_client_certified(struct replica *replica, connection_id_t connection,
			      const char *subject);
/* Call it after replica_client_opened if the client's UID is an identity (src/zk/grants.h). */
void replica_client_set_user(struct replica *replica, connection_id_t connection, uint32_t uid);
/* Call it after replica_client_opened if the client is the replica's own mount. */
void replica_client_is_own(struct replica *replica, connection_id_t connection);
void replica_client_frame(struct replica *replica, connection_id_t connection, struct bytes frame);
/* This only saves time, and has no actions. The bytes are the input after a client's frame. */
void replica_prefetch_frames(struct replica *replica, struct bytes bytes);
void replica_client_sasl_stepped(struct replica *replica, connection_id_t connection,
				 const struct server_sasl_step *step);
/* The connection may have ended since it asked. */
void replica_client_past_answered(struct replica *replica, connection_id_t connection,
				  struct bytes replies);
void replica_client_closed(struct replica *replica, connection_id_t connection);
/* Whether the store lets new transactions be made. */
void replica_set_intake(struct replica *replica, bool allowed);

/* ---- events: peers (zab.h) ---- */

void replica_notification(struct replica *replica, int64_t sid, struct bytes bytes);
void replica_repeat_vote(struct replica *replica, int64_t sid);
void replica_set_reachable(struct replica *replica, int64_t sid, enum election_reach reach);
void replica_note_refused(struct replica *replica, int64_t sid);
void replica_link_accepted(struct replica *replica, zab_link_t link);
void replica_connected(struct replica *replica, zab_link_t link);
void replica_link_closed(struct replica *replica, zab_link_t link);
/* The driver does not read the link for now, so its peer must not be taken for silent. */
void replica_link_paused(struct replica *replica, zab_link_t link);
/*
 * Bytes that came on a link: packets, or a snapshot stream. Handles at most ONE step of them (a
 * packet, a run of ACKs or COMMITs, or a piece of the stream) and returns how many bytes were
 * consumed, so that the actions can be performed between; call again while it returns more than 0
 * and bytes are left. 0: not whole yet. A malformed one closes the link by an action, and consumes
 * everything.
 */
size_t replica_link_bytes(struct replica *replica, zab_link_t link, struct bytes bytes);

/* ---- events: the store ---- */

void replica_logged(struct replica *replica, zxid_t zxid);
void replica_epochs_durable(struct replica *replica);
void replica_truncated(struct replica *replica);
void replica_tree_durable(struct replica *replica, zxid_t zxid);
void replica_set_tree_behind(struct replica *replica, bool is_behind);
void replica_note_unreadable(struct replica *replica);
void replica_tree_saved(struct replica *replica);
void replica_snapshot_opened(struct replica *replica, zab_link_t link, zxid_t zxid);
void replica_snapshot_sent(struct replica *replica, zab_link_t link);
void replica_link_drained(struct replica *replica, zab_link_t link, struct history *txns);
/*
 * The answer to REPLICA_RELOAD: the tree of the disk (taken over), and by tree/replay.h applied to
 * it every transaction of the log up to replica_committed. May be told while actions are taken.
 */
void replica_reloaded(struct replica *replica, struct tree *tree);

/* ---- actions ---- */

enum replica_action_type {
	REPLICA_CLIENT, /* action.client: SEND, CLOSE, PAUSE, RESUME or SASL of a client's
			   connection; never behind a CLOSE of it */
	REPLICA_DISK,   /* action.zab: APPEND, SET_EPOCHS, TRUNCATE, and RECEIVE_, INSTALL_ and
			   ABORT_SNAPSHOT; a standalone has APPEND alone */
	REPLICA_PEER,   /* action.zab: what concerns other servers, and LOG and FATAL */
	REPLICA_STAGE_SESSION, /* action.session, and ... */
	REPLICA_STAGE_ROW,     /* action.row: of the snapshot that streams in (behind
				  RECEIVE_SNAPSHOT); valid until the next action is taken */
	REPLICA_RELOAD,        /* load the tree from the disk anew -> replica_reloaded */
	REPLICA_ROLE,          /* action.zab.state, epoch, is_serving: for the operator */
	REPLICA_FAILOVER,      /* action.zab.text sums up a failover; it was logged already */
};

struct replica_action {
	enum replica_action_type type;
	/* The one that type names. */
	union {
		struct server_action client;
		struct zab_action zab;
		struct zab_session session;
		struct tree_row row;
	};
	/* INSTALL_SNAPSHOT: the digest of the staged tree, whose zxid is zab.zxid. */
	uint64_t digest;
};

/* False when there is none left. */
bool replica_take_action(struct replica *replica, struct replica_action *ret_action);

/* ---- what an operator sees ---- */

/* Whether clients are served; then replica_server is not NULL. */
bool replica_is_serving(const struct replica *replica);
struct server *replica_server(struct replica *replica);
/* Return the server that has the connections, even if it is hidden; or NULL. */
struct server *replica_clients_server(const struct replica *replica);
const struct zab *replica_zab(const struct replica *replica); /* NULL: a standalone */
/* The last transaction that the tree is to have (replica_reloaded). */
zxid_t replica_committed(const struct replica *replica);
/* For write-out; NULL while a SNAP streams in or the tree is being reloaded. */
struct tree *replica_tree(struct replica *replica);
/* The same, but during a SNAP the part that has arrived. */
const struct tree *replica_partial_tree(const struct replica *replica);
/* "standalone", "leader", "follower", "observer", "read-only", or NULL while nothing is served
 * (srvr's Mode). */
const char *replica_mode(const struct replica *replica);
bool replica_is_read_only(const struct replica *replica);
/* The view of the ensemble; a standalone is its only member. The caller releases it. */
void replica_get_ensemble(const struct replica *replica, struct ensemble_view *ret_view);
/* What that view says of this server's history of changes. It causes no action. */
void replica_set_history(struct replica *replica, const struct ensemble_history *history);
void replica_set_checkup(struct replica *replica, const struct ensemble_checkup *checkup);

/* These two are no events. The use excludes the driver's buffers and history. */
struct budget_use replica_memory_use(const struct replica *replica);
void replica_limit_memory(struct replica *replica, struct budget_plan plan);
/* Whether enforced authentication lets that connection ask for anything, without a login. */
bool replica_client_is_admitted(const struct replica *replica, connection_id_t connection);

/* See server_frame_size_max. */
size_t replica_frame_size_max(const struct replica *replica, connection_id_t connection);

/* Its ids, also on a hidden server. They are valid until the next event. */
struct auth_ids replica_client_ids(const struct replica *replica, connection_id_t connection);

void replica_check(const struct replica *replica);

#endif
