#ifndef SERVER_REPLICA_IMPL_H
#define SERVER_REPLICA_IMPL_H

#include "replica/server/audit.h"
#include "replica/server/mutation.h"
#include "replica/server/readers.h"
#include "replica/server/replica.h"
#include "replica/tree/replay.h"
#include "replica/tree/snapshot.h"
#include "src/base/list.h"
#include "src/base/map.h"

/*
 * What the parts of a replica share:
 *
 *	replica.c           life, events, what an operator sees
 *	replica_actions.c   what server and core want of each other, and of the driver
 *	replica_clients.c   connections, whether there is a server or not
 *	replica_hold.c      whether the server survives an election
 *	replica_failover.c  the summary of a failover, for the operator
 *	replica_memory.c    the use and the limits of the memory budget
 *	replica_readers.c   what is known of read leases between two roles
 *	replica_link.c      bytes of peers: packets
 *	replica_snapshot.c  bytes of peers: the stream behind SNAP; the tree that goes and comes
 */

/*
 *	WAITING ------> SERVED       a server begins
 *	   |               |
 *	   v               v
 *	 CLOSED  <---------+         a frame while nothing is served; the server, or its end
 *
 * until the driver reports the end. The server knows those that are SERVED, and those that it
 * closed itself (is_known).
 */
struct replica_client {
	struct map_entry by_id;
	struct list waiting; /* on replica->waiting while WAITING */
	connection_id_t id;
	enum { CLIENT_WAITING, CLIENT_SERVED, CLIENT_CLOSED } state;
	bool is_known;       /* to the server */
	bool is_own;         /* it is the replica's own mount */
	bool awaits_outcome; /* It was served when the failover began. */
	bool has_user;
	uint32_t uid;
	char *address;
	char *subject; /* of its certificate; NULL: it has none */
};

/* A row or session of the stream, to be staged. What it points to is the tree's. */
struct staged {
	const struct znode *znode; /* NULL: a session */
	struct zab_session session;
};

/* What the replica itself wants of the driver. */
struct wish {
	struct replica_action action;
	struct blob *text; /* of a ZAB_LOG */
};

/* The last role that served, and whether its server waits for the next. */
struct replica_hold {
	uint32_t epoch;
	bool has_led;
	bool has_master; /* It followed an observer master. */
	struct server_terms terms;
	bool is_active;
	msec_t began_ms;
};

/* A failover lasts from the end of a role that has served until no connection is held. */
struct replica_failover {
	enum {
		FAILOVER_PHASE_NONE,
		FAILOVER_PHASE_ELECTION,
		FAILOVER_PHASE_SYNC,
		FAILOVER_PHASE_BARRIER
	} phase;
	msec_t phase_began_ms;
	msec_t phase_ms[FAILOVER_PHASE_BARRIER + 1]; /* Each is the sum over all attempts. */
	size_t counts[OUTCOME_COUNT];
	size_t election_count;
	bool is_planned; /* The first election had an appointed leader. */
	char cause[160];
};

struct replica {
	struct replica_config config;
	struct replica_guard guard; /* It may be all zero. */
	struct zab *zab;            /* NULL: a standalone */
	struct tree *tree;          /* NULL: dropped, the other one is not there yet */
	struct replay replay;       /* of the tree, while nothing is served */
	struct recall_log recall;   /* of all that the tree has had applied */
	struct audit_log audit;     /* It is empty unless config.server.audit is set. */
	struct server *server;      /* NULL: nothing is served */
	bool is_server_hidden;      /* it holds its connections, or serves the own mount alone */
	uint64_t digest_mismatches; /* of the servers and trees before */
	zxid_t contradicted_zxid;   /* as the core knows it */
	bool is_started;
	msec_t started_ms;
	msec_t now_ms;
	msec_t wall_ms;
	struct ensemble_history history; /* for the view of a standalone */
	struct ensemble_checkup checkup; /* likewise */

	/* These are freed later, in slices. */
	struct tree **old_trees;
	size_t old_tree_count;
	size_t old_tree_capacity;
	struct list old_watches;

	/* The role. */
	enum zab_state state;
	struct replica_hold hold;
	bool had_apache_leader; /* The last leader was Apache's, without Keeper's writes. */
	struct replica_failover failover;
	struct readers_memory readers;
	zxid_t readers_members;       /* the version of the configuration that it is about */
	msec_t lapsed_said_ms;        /* when lapsed leases were last logged */
	msec_t looking_ms;            /* since when it was LOOKING last */
	session_id_t next_session_id; /* 0: as the config says */
	bool may_intake;              /* as far as the store goes */
	bool has_intake;              /* what the server was told */
	zxid_t committed;             /* recovered, or delivered, or logged by a standalone */
	zxid_t appended;              /* the last one in the log, durable or not */
	zxid_t appended_before;       /* in the log that a SNAP is to replace */

	struct map clients;
	struct list waiting;

	/* Of the event at hand, for the driver. */
	struct wish *wishes;
	size_t wish_count;
	size_t wish_at;
	size_t wish_capacity;
	struct buf packet;       /* a copy of the packet that the core was given */
	size_t prefetched_count; /* So many of the next requests were prefetched. */
	struct buf table;        /* of a PING */
	struct list skipped;     /* These links are in the middle of ids that are skipped. */

	/* A snapshot that streams in. */
	zab_link_t receiving; /* the link; ZAB_LINK_NONE: none does */
	zxid_t receiving_zxid;
	struct snapshot_reader reader;
	struct staged *staged;
	size_t staged_count;
	size_t staged_at;
	size_t staged_capacity;
	struct buf staged_path; /* of the row taken last */
	bool is_staging;        /* from SNAP until it is installed or aborted */
	bool is_installing;     /* INSTALL_SNAPSHOT is not durable yet */
	bool is_reloading;      /* nothing that the core wants is done until the tree is back */

	struct replica_client *sender; /* It sent the last frame, which saves look-ups; or NULL. */
#ifdef WITH_MUTATIONS
	enum server_mutation mutation;
#endif
};

/* ---- replica_deferred_free.c ---- */

/* Znodes and watches that are freed in one turn, in about a millisecond. */
enum { REPLICA_DEFERRED_FREE_SLICE = 8192 };

/* The tree, if there is one, is freed later. */
void replica_retire_tree(struct replica *replica);
bool replica_has_deferred_frees(const struct replica *replica);
/* Free at most count znodes and count watches. */
void replica_free_deferred(struct replica *replica, size_t count);

/* ---- replica.c ---- */

/* Replace the tree, and retire the old one. With NULL the replica has no tree for now. */
void replica_set_tree(struct replica *replica, struct tree *tree);
/* /zookeeper/config of a tree that came from the disk or a leader says what is configured here. */
void replica_set_config(struct replica *replica);
/* Apply a committed transaction while nothing is served. 0 or -EBADMSG, as replay_txn. */
int replica_replay(struct replica *replica, zxid_t zxid, struct bytes txn);
/* The voters are others now. */
void replica_tell_voter_count(struct replica *replica);
/* A role ends: its server goes, and who was connected to it. */
void replica_drop_server(struct replica *replica);
/* A role begins in which clients are served; READ_ONLY: the search for one goes on. */
void replica_begin_server(struct replica *replica, enum server_role role, uint32_t epoch);
/* Whether the server is a read-only one, hidden or not. */
bool replica_has_read_only_server(const struct replica *replica);
/* Whether a server lets the own mount read. A hidden one is started if necessary. */
bool replica_lets_own_mount_read(struct replica *replica);

/* ---- replica_actions.c ---- */

void replica_put(struct replica *replica, const struct replica_action *action);
void replica_forget_wishes(struct replica *replica);
/* Tell the core if tree_contradicted_zxid has changed. */
void replica_report_contradiction(struct replica *replica);
/* Put a ZAB_LOG. The returned text lasts until all wishes are taken. */
const char *replica_log(struct replica *replica, enum log_level level, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
/* The server forgets what came by that link, if it was a learner's. */
void replica_forget_learner(struct replica *replica, zab_link_t link);
/* Close a link of ours, and tell the core. */
void replica_close_link(struct replica *replica, zab_link_t link);

/* ---- replica_clients.c ---- */

/* Close the clients that the ending server knew. */
void replica_close_clients(struct replica *replica);
/* Hand a client that waits to the server. False: none waits. */
bool replica_serve_client(struct replica *replica);
/* The server has closed a client's connection. */
void replica_note_client_closed(struct replica *replica, connection_id_t connection,
				enum failover_outcome outcome);
void replica_free_clients(struct replica *replica);

/* ---- replica_hold.c ---- */

/* A search for a leader begins. Return false if the server can't hold its connections. */
bool replica_begin_hold(struct replica *replica);
/* Close the held connections, if there is a hold. */
void replica_abandon_hold(struct replica *replica, enum failover_outcome outcome, const char *why);
/* Call it at each tick of a hold. */
void replica_review_hold(struct replica *replica);
msec_t replica_hold_end_ms(const struct replica *replica);
/* Serve in the role, with the server that holds or with a new one. */
void replica_serve_role(struct replica *replica, const struct zab_action *role);

/* ---- replica_failover.c ---- */

void replica_begin_failover(struct replica *replica, const char *cause);
void replica_note_failover_phase(struct replica *replica, const struct zab_action *role);
/* Only the first outcome of a client counts. */
void replica_count_outcome(struct replica *replica, struct replica_client *client,
			   enum failover_outcome outcome);
void replica_count_outcome_of_all(struct replica *replica, enum failover_outcome outcome);
/* Report the failover, unless the barrier still holds connections. */
void replica_end_failover(struct replica *replica);
void replica_trace_vote(struct replica *replica, const char *direction, int64_t sid,
			struct bytes bytes);

/* ---- replica_readers.c ---- */

void replica_begin_readers(struct replica *replica);
/* Call it before replica->state changes. */
void replica_note_role_for_readers(struct replica *replica, const struct zab_action *role);
void replica_note_members_for_readers(struct replica *replica);

/* ---- replica_link.c ---- */

/* Stop skipping ids on the link; with ZAB_LINK_NONE, on all links. */
void replica_forget_skipped(struct replica *replica, zab_link_t link);

/* ---- replica_snapshot.c ---- */

/* SNAP came: the tree in memory goes, the stream builds another. */
void replica_begin_snapshot(struct replica *replica, zab_link_t link, zxid_t zxid);
/* A piece of the stream: how much of it was consumed. */
size_t replica_snapshot_bytes(struct replica *replica, struct bytes bytes);
/* The next row or session of it, for the store. False: none. */
bool replica_take_staged(struct replica *replica, struct replica_action *ret_action);
/* INSTALL_SNAPSHOT, ABORT_SNAPSHOT. */
void replica_install_snapshot(struct replica *replica, struct replica_action *action);
void replica_abort_snapshot(struct replica *replica);
/* The link ended, or the sync did. */
void replica_end_stream(struct replica *replica);

/* ---- replica_prefetch.c ---- */

/* The bytes follow a learner's REQUEST. */
void replica_prefetch_packets(struct replica *replica, struct bytes bytes);

#endif
