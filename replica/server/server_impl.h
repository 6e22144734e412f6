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
 * What the parts of the server share:
 *
 *	server.c      life, events
 *	role.c        a role begins and ends
 *	hold.h        connections that survive an election
 *	lease.h       connections that end before their sessions can expire
 *	stats.c       what an operator sees
 *	action.c      the actions of an event
 *	establish.c   connect requests, sessions that begin
 *	intake.c      frames: what each is, and whether it waits
 *	authentication.c  who a connection is, and whether it may ask for anything
 *	proposal.c    writes that become transactions here
 *	forward.h     a learner's: writes, syncs and sessions that go to the leader
 *	learners.c    a leader's: what its learners send
 *	local.h       sessions that this server alone knows
 *	relay.c       a follower's: what its observers send goes on to the leader
 *	removal.c     containers and TTL znodes, which go in time
 *	commit.c      what is committed: applied, answered
 *	answer.c      the reply to a write
 *	recall_log.c  the last replies of all sessions, for clients that have lost them
 *	audit.c       a line for each write, also when its client has gone
 *	read.c        requests that the replica answers from its tree
 *	read_list.c   lists of children and descendants
 *	read_multi.c  multiRead
 *	read_estimate.c  how large their answers will be
 *	keeper.c      which of Keeper's extensions are offered
 *	past.c        requests about the past, which the driver answers
 *	watching.c    requests about watches, and the events
 *	reply.c       the bytes that go to a connection
 *	usage.c       who causes the load
 *
 * A frame goes intake -> read, or intake -> proposal -> (the log) -> commit, or intake ->
 * forward -> (the leader) -> commit, and ends in reply.
 */

/*
 * Writes wait while unapplied_size is beyond this. It keeps what clients cause on the links between
 * servers, and what a leader holds for one of our learners, far below the limits that end a link.
 */
enum { SERVER_UNAPPLIED_SIZE_MAX = 32 << 20 };

/* How many watchers an event has, for the metrics. */
struct watching_told {
	enum zk_event_type type;
	const void *path;
	uint64_t count;
};

enum hold_phase { HOLD_NONE, HOLD_LEADERLESS, HOLD_BARRIER_SENT, HOLD_BARRIER_KNOWN };

struct hold {
	enum hold_phase phase;
	zxid_t barrier_zxid; /* In HOLD_BARRIER_KNOWN, the hold ends when this one is applied. */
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

struct server {
	struct server_config config;
	struct role_state role;
	bool started;
	bool intake;
	bool is_fenced; /* server_set_fenced */
	struct server_terms terms;
	struct hold hold;
	struct zab_lease lease;
	struct heap leases; /* The connections are ordered by the time of their next review. */
	size_t lapsed_count;
	msec_t now_ms;
	msec_t wall_ms;
	struct tree *tree;
	struct size_scan *sizes;
	struct watches watches;
	struct session_tracker tracker; /* of a learner: of local sessions alone */
	size_t local_session_count;
	struct apply apply;
	struct server_expiry *expiries; /* not taken yet */
	size_t expiry_count, expiry_capacity;
	struct map connections;    /* struct connection by id */
	struct map by_session;     /* and by session */
	struct list unestablished; /* in the order in which they were opened */
	struct list outgoing;      /* connections with bytes that an action names */
	struct spool writes;       /* struct queued of writes that keep their bodies */
	struct spool in_process;   /* other struct queued, and struct proposal */
	zxid_t acl_zxid;           /* of the last setACL that this server has applied */
	size_t outstanding;
	size_t past_count; /* These of them ask about the past, and do not count for any limit. */
	uint32_t outstanding_limit; /* this server's part */
	size_t large_size;          /* of the large requests among them */
	size_t connections_size;    /* The connections hold this memory, without their watches. */
	size_t output_size;         /* The large outputs of this event take this memory. */
	struct list stalled;  /* connections with requests that wait until fewer are in process */
	struct list writers;  /* These connections wait with a write (PAUSE_INTAKE). */
	struct bucket bucket; /* of connect requests */
	uint64_t digest_mismatches;
	zxid_t digest_mismatch_zxid;
	uint64_t unfit_count;
	struct last_listing last_listing;
	struct buf packets; /* data and ids of the packets that the steps name */
	struct action_step *steps;
	size_t step_count;
	size_t step_at;
	size_t piece_at; /* So many pieces of the SEND at step_at were taken. */
	size_t step_capacity;
	struct server_stats stats;
	struct watching_told told; /* by the event that is just being told */
	struct connection *sender; /* It sent the last frame, which saves look-ups; or NULL. */
#ifdef WITH_MUTATIONS
	enum server_mutation mutation;
#endif
};

/* Bring connections_size up to date after the connection's requests or ids have changed. */
static inline void server_charge(struct server *server, struct connection *connection)
{
	size_t size = connection->queued_size + connection->backlog_size +
		      connection->auth.encoded.capacity + connection->sasl_token.capacity;

	server->connections_size += size - connection->charged_size;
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
