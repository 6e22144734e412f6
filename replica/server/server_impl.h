#ifndef SERVER_SERVER_IMPL_H
#define SERVER_SERVER_IMPL_H

#include "replica/server/audit.h"
#include "replica/server/bucket.h"
#include "replica/server/connection.h"
#include "replica/server/last_listing.h"
#include "replica/server/mutation.h"
#include "replica/server/server.h"
#include "replica/tree/apply.h"
#include "replica/tree/prep.h"
#include "replica/tree/session.h"
#include "replica/tree/tree.h"
#include "replica/tree/txn.h"
#include "replica/tree/watch.h"
#include "src/base/list.h"
#include "src/base/map.h"

/*
 * The modules of the server share this state. Each calls only modules in the rows below its own,
 * or to its right (t/t0001-layers.sh checks that).
 *
 *	events      server  tick  stats  check                 the functions of server.h
 *	               |
 *	results     commit  hold  role                         transactions and elections
 *	               |
 *	order       intake                                     which request is next
 *	               |
 *	requests    establish  learners  relay  removal  move  sessions, other servers and time
 *	            sync  forward  proposal                    to the leader, or to the log
 *	            read  watching  past                       from the tree, or from the history
 *	               |
 *	readers     barrier  sides  holders                    read leases (readers.h)
 *	               |
 *	clients     usage  authentication  keeper  shed        load, rights and extensions
 *	            touch  ping  lease  local                  how long a session lives
 *	               |
 *	output      reply  limiting  grants  connection  queue  action
 *
 * A read goes from intake through read to reply in one event. A write takes two: it goes from
 * intake through proposal or forward to an action, and later from commit to reply.
 *
 *	struct server                survives the elections during which it holds its connections
 *	  struct connection          has a session, its requests and its watches
 *	  struct role_state          begins and ends with a role
 *	    proposer, removals       standalone or leader
 *	    learners                 leader
 *	    learner, relay           follower, observer, or any member during an election
 */

/*
 * Writes wait while unapplied_size is beyond this. It keeps what clients cause on the links between
 * servers, and what a leader stores for one of our learners, far below the limits that end a link.
 */
enum { SERVER_UNAPPLIED_SIZE_MAX = 32 << 20 };

/* How many watchers an event has, for the metrics. */
struct watching_told {
	enum zk_event_type type;
	const void *path;
	uint64_t count;
};

/* Only a learner has this state. */
struct learner_role {
	struct map touched;    /* The next PING reports these sessions (touch.h). */
	uint64_t touch_round;  /* It is the number of that PING, from 1. */
	struct heap silences;  /* The connections are ordered by their next check for silence. */
	size_t abandoned_size; /* This part of unapplied_size is of closed connections. */
};

/* This state begins and ends with a role. A part that the role does not have is NULL. */
struct role_state {
	enum server_role kind;
	zxid_t epoch_zxid; /* Everything up to it was applied when the role began. */
	zxid_t proposed;
	size_t unapplied_size; /* It is the size of the proposals, or of the forwarded requests. */
	struct list asked_syncs; /* These wait for a SYNC (sync.h). */
	struct list syncs;       /* These struct queued wait for their zxids, in that order. */

	/* A standalone server and a leader have these. */
	struct proposer *proposer;
	struct removals *removals;
	/* A leader has this. */
	struct learners *learners;
	/* A learner has these. */
	struct learner_role *learner;
	struct relay *relay;
};

/* The current event has produced these actions (action.h). */
struct server_actions {
	struct action_step *steps;
	size_t count;
	size_t capacity;
	size_t taken_count;
	size_t piece_at;      /* This many pieces of the next SEND were taken. */
	struct buf packets;   /* It has the data and ids of the steps' packets. */
	struct list outgoing; /* These connections have output that a SEND names. */
	size_t output_size;   /* The large outputs take this memory. */
};

/* connection.h */
struct server_connections {
	struct map by_id;
	struct map by_session;
	struct list unestablished; /* The oldest is first. */
	struct connection *sender; /* This caches the connection of the last frame; or NULL. */
	size_t size;               /* The connections take this memory, without their watches. */
};

/* These are the totals of all connections' queues (queue.h). */
struct server_queues {
	struct spool writes; /* Writes that keep their bodies are allocated here. */
	struct spool others; /* Other requests and the proposals are allocated here. */
	size_t count;
	size_t ping_count;  /* This many of them are pings. */
	size_t past_count;  /* This many of them ask about the past, and count for no limit. */
	uint32_t count_max; /* It is this server's part of globalOutstandingLimit. */
	size_t answer_size; /* The answers to the reads are expected to have this size. */
	size_t large_size;  /* The large requests have this size together. */
};

/* intake.h */
struct server_intake {
	bool is_open;        /* See server_set_intake. */
	struct list stalled; /* These connections have PAUSE_STALLED. */
	struct list writers; /* These have PAUSE_INTAKE. */
};

/* hold.h draws the phases. */
struct server_hold {
	bool has_short_leases; /* See server_shorten_leases. */
	enum { HOLD_NONE, HOLD_LEADERLESS, HOLD_BARRIER_SENT, HOLD_BARRIER_KNOWN } phase;
	zxid_t barrier_zxid; /* In HOLD_BARRIER_KNOWN, the hold ends when this one is applied. */
	size_t write_count;  /* The end of the hold has sent this many writes. */
};

/* lease.h */
struct server_leases {
	struct zab_lease confirmed; /* The core has confirmed these times. */
	struct heap reviews; /* The connections are ordered by the time of their next review. */
	size_t lapsed_count;
};

/* ping.h */
struct server_pings {
	msec_t patience_ms; /* See server_set_patience. */
	msec_t reviewed_ms;
};

/* grants.h */
struct server_grants {
	struct zk_grants *table; /* NULL: the ensemble is open. */
	char *secret;            /* NULL: sessions have Apache's passwords. */
	char *former_secret;
	msec_t former_until_ms; /* on the wall clock */
	msec_t log_period_end_ms;
	size_t logged_count;
	uint64_t logged_hash; /* of the last line */
};

struct server {
	struct server_config config;
	struct server_terms terms;
	bool started;
	bool is_fenced; /* server_set_fenced */
	msec_t now_ms;
	msec_t wall_ms;

	struct role_state role;
	struct server_hold hold;
	struct server_leases leases;
	struct server_pings pings;
	struct server_readers readers;
	msec_t past_reviewed_ms; /* when overdue questions were last looked for */
	struct heap sheds;       /* the busy connections that are being shed, by deadline */
	struct server_intake intake;
	struct server_connections connections;
	struct server_queues queues;
	struct server_actions actions;
	struct bucket bucket; /* of connect requests */

	struct tree *tree;
	struct apply apply;
	struct watches watches;
	zxid_t acl_zxid; /* of the last setACL that this server has applied */
	struct server_grants grants;
	struct last_listing last_listing;
	struct session_tracker tracker; /* A learner tracks only its local sessions. */
	size_t local_session_count;

	/* The rest is for the operator. */
	struct server_stats stats;
	struct size_scan *sizes;
	struct watching_told told; /* by the event that is just being told */
	uint64_t digest_mismatches;
	zxid_t digest_mismatch_zxid;
	uint64_t unfit_count;
#ifdef WITH_MUTATIONS
	enum server_mutation mutation;
#endif
};

/* Bring connections.size up to date after the connection's requests or ids have changed. */
static inline void server_charge(struct server *server, struct connection *connection)
{
	size_t size = connection->queued_size + connection->backlog_size +
		      connection->auth.encoded.capacity + connection->sasl_token.capacity;

	server->connections.size += size - connection->charged_size;
	connection->charged_size = size;
}

static inline bool role_makes_transactions(const struct server *server)
{
	return server->role.kind == SERVER_STANDALONE || server->role.kind == SERVER_LEADER;
}

/* Return server_applied. */
static inline zxid_t role_applied(const struct server *server)
{
	zxid_t zxid = tree_zxid(server->tree);

	return zxid > server->role.epoch_zxid ? zxid : server->role.epoch_zxid;
}

#endif
