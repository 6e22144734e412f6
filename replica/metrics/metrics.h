#ifndef METRICS_METRICS_H
#define METRICS_METRICS_H

#include <stddef.h>
#include <stdint.h>

#include "replica/metrics/limit.h"
#include "replica/metrics/load.h"
#include "replica/metrics/namespaces.h"
#include "replica/metrics/summary.h"
#include "src/base/msec.h"

/*
 * What a replica counts and measures while it runs, by the names that Apache's server gives it
 * (ServerMetrics), since dashboards and alerts ask for those. Each is counted where it happens;
 * what is a state and not an event (how many znodes there are) is asked for when somebody wants to
 * know, and not here.
 *
 * The owner, replica/driver, hands a pointer to all who count. It outlives the servers of all
 * roles. NULL is good for who does not want to know: then nothing is counted.
 *
 * Times are in ms.
 */
enum metric_counter {
	METRIC_PROPOSALS,     /* by this leader */
	METRIC_WATCH_BYTES,   /* to clients: watches' events */
	METRIC_THROTTLED_OPS, /* that waited, and were told to come again */
	METRIC_STALE_REQUESTS_DROPPED,
	METRIC_LARGE_REQUESTS_REJECTED,
	METRIC_INSECURE_VISITS, /* without TLS, where the port for HTTP has it */
	METRIC_CONNECTIONS_REJECTED,
	METRIC_CLOSED_WITHOUT_SERVER, /* connections, as nobody led */
	METRIC_SESSIONLESS_EXPIRED,
	METRIC_LOOKING,             /* elections begun */
	METRIC_CONNECTIONS_DROPPED, /* ended, by either side */
	METRIC_LEARNER_PROPOSALS,   /* from the leader */
	METRIC_DIGEST_MISMATCHES,   /* the server itself keeps their number */
	METRIC_BYTES_RECEIVED,      /* from clients */
	METRIC_REQUEST_WAITS,       /* for fewer to be in process */
	METRIC_ENSEMBLE_RIGHT,      /* clients that named the right ensemble (scheme ensemble) */
	METRIC_LEARNER_COMMITS,     /* from the leader */
	METRIC_CONNECTION_REQUESTS, /* for a session, new or known */
	METRIC_RESPONSE_BYTES,      /* to clients, without watches' events */
	METRIC_ENSEMBLE_WRONG,      /* or the wrong one */
	METRIC_DIFFS_SENT,          /* to learners */
	METRIC_CONNECTION_REVALIDATIONS, /* requests for a known session */
	METRIC_SNAPSHOTS_SENT,           /* to learners */
	METRIC_HANDSHAKES_FAILED,        /* TLS */
	METRIC_COMMITS,                  /* by this leader */
	METRIC_SESSIONS_EXPIRED,
	METRIC_LOGGED,              /* transactions, by the thread that writes the log */
	METRIC_ENSEMBLE_ANY,        /* or there was nothing to compare */
	METRIC_HANDSHAKES_EXCEEDED, /* TLS, refused as too many others had not ended */
	METRIC_REVALIDATIONS,       /* of learners' sessions */
	METRIC_SNAPSHOT_ERRORS,     /* of the command over HTTP, as are the next */
	METRIC_SNAPSHOTS_LIMITED,
	METRIC_RESTORE_ERRORS,
	METRIC_RESTORES_LIMITED,
	METRIC_PLAIN_LOCAL,       /* connections without TLS, from this machine */
	METRIC_PLAIN_REMOTE,      /* and from others */
	METRIC_CLOSED_FOR_MEMORY, /* connections, as all together passed clientMemoryLimitMb */
	METRIC_CLOSED_FOR_LEASE,
	METRIC_FAILOVERS,
	METRIC_PLANNED_FAILOVERS,
	METRIC_HELD_WRITES,
	METRIC_READ_LEASES,
	METRIC_READ_LEASE_REVOCATIONS,
	METRIC_READ_LEASE_TIMEOUTS,
	METRIC_TTL_CREATED, /* znodes, on every server that applies the transaction */
	METRIC_TTL_DELETED,
	METRIC_OP_TOTAL, /* the sum of those that follow (operations.h) */
	METRIC_OP_ADD_WATCH,
	METRIC_OP_CHECK,
	METRIC_OP_CHECK_WATCHES,
	METRIC_OP_CLOSE_SESSION,
	METRIC_OP_CREATE,
	METRIC_OP_CREATE_SESSION,
	METRIC_OP_DELETE,
	METRIC_OP_EXISTS,
	METRIC_OP_GET_ACL,
	METRIC_OP_GET_ALL_CHILDREN_NUMBER,
	METRIC_OP_GET_CHILDREN,
	METRIC_OP_GET_DATA,
	METRIC_OP_GET_EPHEMERALS,
	METRIC_OP_MULTI,
	METRIC_OP_MULTI_READ,
	METRIC_OP_PING,
	METRIC_OP_RECONFIG,
	METRIC_OP_REMOVE_WATCHES,
	METRIC_OP_SET_ACL,
	METRIC_OP_SET_DATA,
	METRIC_OP_SET_WATCHES,
	METRIC_OP_SYNC,
	METRIC_OP_WHO_AM_I,
	METRIC_COUNTER_COUNT,

	/* The order is: Apache's older counters, our own, and those that are new in Apache 3.10. */
	METRIC_FIRST_OWN = METRIC_CLOSED_FOR_MEMORY,
	METRIC_FIRST_NEW = METRIC_TTL_CREATED,
};

/* A failover has one of these outcomes for each connection. zkfsd(8) explains them. */
enum failover_outcome {
	OUTCOME_OTHER,
	OUTCOME_KEPT,
	OUTCOME_MOVED,
	OUTCOME_LEASE,
	OUTCOME_AUTHENTICATED,
	OUTCOME_NO_SESSION,
	OUTCOME_TIMEOUT,
	OUTCOME_NO_QUORUM,
	OUTCOME_SNAPSHOT,
	OUTCOME_UNSUPPORTED,
	OUTCOME_OBSERVER_MASTER,
	OUTCOME_ROLE,
	OUTCOME_COUNT
};

enum metric_summary {
	METRIC_LEADER_UNAVAILABLE_TIME, /* until this server served as a leader */
	METRIC_CREATED_WATCHES, /* how many watchers an event had, as are those of the other types
				 */
	METRIC_TOKENS_MISSING,  /* with connection_throttle_tokens, whenever somebody took some */
	METRIC_DELETED_WATCHES,
	METRIC_LOG_LOAD_TIME,      /* of the log at the start, with applying its transactions */
	METRIC_FOLLOWER_SYNC_TIME, /* from the vote to serving */
	METRIC_FSYNC_TIME,
	METRIC_SNAPSHOTS_IN_FLIGHT, /* to learners, whenever one begins */
	METRIC_SNAPSHOT_TIME,       /* writing the tree's changes to its database */
	METRIC_UNAVAILABLE_TIME,    /* from the end of a role to the next that serves */
	METRIC_LOG_TRANSACTIONS,    /* of the log that were applied at the start */
	METRIC_LOAD_TIME,           /* of all data, at the start */
	METRIC_ELECTION_TIME,
	METRIC_BATCH_SIZE, /* transactions that one sync makes durable */
	METRIC_CHILDREN_WATCHES,
	METRIC_OBSERVER_SYNC_TIME,
	METRIC_CHANGED_WATCHES,
	METRIC_TREE_LOAD_TIME, /* at the start, without the log */
	METRIC_UPDATE_LATENCY, /* from a request's arrival to its answer, as is that of reads */
	METRIC_THROTTLE_TIME,  /* that requests waited, with request_throttle_max_requests */
	METRIC_READ_LATENCY,
	METRIC_QUORUM_ACK_LATENCY, /* from the proposal to the commit, at the leader */
	METRIC_COMMIT_LATENCY,     /* from the leader's proposal to its commit's arrival here */
	METRIC_LOGGED_LATENCY,     /* from the leader's proposal until this server has it on disk */
	METRIC_PROPOSAL_LATENCY,   /* from the leader's proposal to this server's log */
	METRIC_PROPAGATION_LATENCY, /* from the leader's proposal to this server's tree */
	METRIC_FLUSH_TIME,          /* METRIC_FSYNC_TIME, with quantiles */
	METRIC_RESTORE_TIME,
	METRIC_FAILOVER_ELECTION_TIME,
	METRIC_FAILOVER_SYNC_TIME,
	METRIC_FAILOVER_BARRIER_TIME,
	METRIC_SUMMARY_COUNT
};

/* How many quantiles Apache's server tells (MetricsContext.DetailLevel). */
enum metric_detail { METRIC_BASIC, METRIC_ADVANCED };

enum {
	METRICS_WINDOW_MS = 5 * 60 * 1000,
	/* Proposals whose latency is measured at once; of more, some are left out. */
	METRICS_PROPOSED_MAX = 4096,
};

/* When a transaction was proposed. */
struct metrics_proposed {
	int64_t zxid;
	msec_t at_ms;
};

/* How long a learner takes to have a proposal on its disk: ack_latency. */
struct metrics_acks {
	int64_t sid;
	struct summary summary;
	struct summary queued; /* packets that wait to leave for it: learner_handler_qp_size */
};

enum { METRICS_ACKS_MAX = 255 };

struct metrics {
	uint64_t counters[METRIC_COUNTER_COUNT];
	uint64_t failover_connections[OUTCOME_COUNT];
	struct summary summaries[METRIC_SUMMARY_COUNT];
	uint64_t sync_us; /* the sum of METRIC_FSYNC_TIME, not cut to milliseconds */
	msec_t window_ms; /* when the present window began; 0: none did */
	msec_t now_ms;
	struct metrics_proposed proposed[METRICS_PROPOSED_MAX]; /* by zxid modulo their number */
	struct metrics_acks *acks[METRICS_ACKS_MAX]; /* in the order of their first; then NULL */
	struct load load;
	bool counts_namespaces; /* set by the owner */
	struct map namespaces;  /* struct namespace_metrics */
	/* The owner sets these two before any other thread starts. */
	void (*on_limit)(const struct limit_hit *hit, void *data);
	void *limit_data;
};

struct metrics *metrics_new(void);
void metrics_free(struct metrics *metrics);

static inline void metrics_count(struct metrics *metrics, enum metric_counter counter,
				 uint64_t count)
{
	if (metrics)
		metrics->counters[counter] += count;
}

static inline void metrics_observe(struct metrics *metrics, enum metric_summary summary,
				   int64_t value)
{
	if (metrics)
		summary_observe(&metrics->summaries[summary], value);
}

/* Any thread may report a limit, but only the loop's thread may name a connection. */
static inline void metrics_report_limit(const struct metrics *metrics, const struct limit_hit *hit)
{
	if (metrics && metrics->on_limit)
		metrics->on_limit(hit, metrics->limit_data);
}

/* Once a turn of the loop: what is observed until the next is of that time. */
void metrics_tick(struct metrics *metrics, msec_t now_ms);

/* Proposed by another server, so long ago. */
void metrics_received(struct metrics *metrics, int64_t zxid, msec_t latency_ms);
/* All up to zxid is on this server's disk. */
void metrics_logged(struct metrics *metrics, int64_t zxid);
/* A leader's transaction, and its commit: METRIC_PROPOSALS, _COMMITS and _QUORUM_ACK_LATENCY. */
void metrics_proposed(struct metrics *metrics, int64_t zxid);
void metrics_committed(struct metrics *metrics, int64_t zxid);
/* A learner has logged all up to zxid. */
void metrics_acked(struct metrics *metrics, int64_t sid, int64_t zxid);
/* So many packets wait to leave for a learner. */
void metrics_queued(struct metrics *metrics, int64_t sid, uint64_t count);

/* Begin anew, as srst does. */
void metrics_reset(struct metrics *metrics);

/* Apache's names, in the order of its mntr; NULL: its server tells that number as a state. */
const char *metric_counter_name(enum metric_counter counter);
const char *metric_summary_name(enum metric_summary summary);
enum metric_detail metric_summary_detail(enum metric_summary summary);
const char *failover_outcome_name(enum failover_outcome outcome);

#endif
