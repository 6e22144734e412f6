#include "replica/metrics/metrics.h"

#include <stdlib.h>
#include <string.h>

#include "src/base/mem.h"

static const char *const counter_names[METRIC_COUNTER_COUNT] = {
	[METRIC_PROPOSALS] = "proposal_count",
	[METRIC_WATCH_BYTES] = "watch_bytes",
	[METRIC_THROTTLED_OPS] = "throttled_ops",
	[METRIC_STALE_REQUESTS_DROPPED] = "stale_requests_dropped",
	[METRIC_LARGE_REQUESTS_REJECTED] = "large_requests_rejected",
	[METRIC_CLOSED_FOR_MEMORY] = "client_memory_closed_connections",
	[METRIC_CLOSED_FOR_LEASE] = "lease_closed_connections",
	[METRIC_FAILOVERS] = "failovers",
	[METRIC_PLANNED_FAILOVERS] = "planned_failovers",
	[METRIC_HELD_WRITES] = "failover_held_writes",
	[METRIC_READ_LEASES] = "read_leases",
	[METRIC_READ_LEASE_REVOCATIONS] = "read_lease_revocations",
	[METRIC_READ_LEASE_TIMEOUTS] = "read_lease_timeouts",
	[METRIC_INSECURE_VISITS] = "insecure_admin_count",
	[METRIC_CONNECTIONS_REJECTED] = "connection_rejected",
	[METRIC_CLOSED_WITHOUT_SERVER] = "cnxn_closed_without_zk_server_running",
	[METRIC_SESSIONLESS_EXPIRED] = "sessionless_connections_expired",
	[METRIC_LOOKING] = "looking_count",
	[METRIC_CONNECTIONS_DROPPED] = "connection_drop_count",
	[METRIC_LEARNER_PROPOSALS] = "learner_proposal_received_count",
	[METRIC_DIGEST_MISMATCHES] = "digest_mismatches_count",
	[METRIC_BYTES_RECEIVED] = "bytes_received_count",
	[METRIC_REQUEST_WAITS] = "request_throttle_wait_count",
	[METRIC_ENSEMBLE_RIGHT] = "ensemble_auth_success",
	[METRIC_LEARNER_COMMITS] = "learner_commit_received_count",
	[METRIC_CONNECTION_REQUESTS] = "connection_request_count",
	[METRIC_RESPONSE_BYTES] = "response_bytes",
	[METRIC_ENSEMBLE_WRONG] = "ensemble_auth_fail",
	[METRIC_DIFFS_SENT] = "diff_count",
	[METRIC_CONNECTION_REVALIDATIONS] = "connection_revalidate_count",
	[METRIC_SNAPSHOTS_SENT] = "snap_count",
	[METRIC_HANDSHAKES_FAILED] = "unsuccessful_handshake",
	[METRIC_COMMITS] = "commit_count",
	[METRIC_SESSIONS_EXPIRED] = "stale_sessions_expired",
	[METRIC_LOGGED] = "sync_processor_request_queued",
	[METRIC_ENSEMBLE_ANY] = "ensemble_auth_skip",
	[METRIC_HANDSHAKES_EXCEEDED] = "tls_handshake_exceeded",
	[METRIC_REVALIDATIONS] = "revalidate_count",
	[METRIC_SNAPSHOT_ERRORS] = "snapshot_error_count",
	[METRIC_SNAPSHOTS_LIMITED] = "snapshot_rate_limited_count",
	[METRIC_RESTORE_ERRORS] = "restore_error_count",
	[METRIC_RESTORES_LIMITED] = "restore_rate_limited_count",
	[METRIC_TTL_CREATED] = "ttl_node_created_count",
	[METRIC_TTL_DELETED] = "ttl_node_deleted_count",
	[METRIC_OP_TOTAL] = "op_count_total",
	[METRIC_OP_ADD_WATCH] = "op_count_add_watch",
	[METRIC_OP_CHECK] = "op_count_check",
	[METRIC_OP_CHECK_WATCHES] = "op_count_check_watches",
	[METRIC_OP_CLOSE_SESSION] = "op_count_close_session",
	[METRIC_OP_CREATE] = "op_count_create",
	[METRIC_OP_CREATE_SESSION] = "op_count_create_session",
	[METRIC_OP_DELETE] = "op_count_delete",
	[METRIC_OP_EXISTS] = "op_count_exists",
	[METRIC_OP_GET_ACL] = "op_count_get_acl",
	[METRIC_OP_GET_ALL_CHILDREN_NUMBER] = "op_count_get_all_children_number",
	[METRIC_OP_GET_CHILDREN] = "op_count_get_children",
	[METRIC_OP_GET_DATA] = "op_count_get_data",
	[METRIC_OP_GET_EPHEMERALS] = "op_count_get_ephemerals",
	[METRIC_OP_MULTI] = "op_count_multi",
	[METRIC_OP_MULTI_READ] = "op_count_multi_read",
	[METRIC_OP_PING] = "op_count_ping",
	[METRIC_OP_RECONFIG] = "op_count_reconfig",
	[METRIC_OP_REMOVE_WATCHES] = "op_count_remove_watches",
	[METRIC_OP_SET_ACL] = "op_count_set_acl",
	[METRIC_OP_SET_DATA] = "op_count_set_data",
	[METRIC_OP_SET_WATCHES] = "op_count_set_watches",
	[METRIC_OP_SYNC] = "op_count_sync",
	[METRIC_OP_WHO_AM_I] = "op_count_who_am_i",
};

static const struct {
	const char *name;
	enum metric_detail detail;
} summaries[METRIC_SUMMARY_COUNT] = {
	[METRIC_LEADER_UNAVAILABLE_TIME] = {"leader_unavailable_time", METRIC_BASIC},
	[METRIC_CREATED_WATCHES] = {"node_created_watch_count", METRIC_BASIC},
	[METRIC_TOKENS_MISSING] = {"connection_token_deficit", METRIC_BASIC},
	[METRIC_DELETED_WATCHES] = {"node_deleted_watch_count", METRIC_BASIC},
	[METRIC_LOG_LOAD_TIME] = {"startup_txns_load_time", METRIC_BASIC},
	[METRIC_FOLLOWER_SYNC_TIME] = {"follower_sync_time", METRIC_BASIC},
	[METRIC_FSYNC_TIME] = {"fsynctime", METRIC_BASIC},
	[METRIC_SNAPSHOTS_IN_FLIGHT] = {"inflight_snap_count", METRIC_BASIC},
	[METRIC_SNAPSHOT_TIME] = {"snapshottime", METRIC_BASIC},
	[METRIC_UNAVAILABLE_TIME] = {"unavailable_time", METRIC_BASIC},
	[METRIC_LOG_TRANSACTIONS] = {"startup_txns_loaded", METRIC_BASIC},
	[METRIC_LOAD_TIME] = {"dbinittime", METRIC_BASIC},
	[METRIC_ELECTION_TIME] = {"election_time", METRIC_BASIC},
	[METRIC_BATCH_SIZE] = {"sync_processor_batch_size", METRIC_BASIC},
	[METRIC_CHILDREN_WATCHES] = {"node_children_watch_count", METRIC_BASIC},
	[METRIC_OBSERVER_SYNC_TIME] = {"observer_sync_time", METRIC_BASIC},
	[METRIC_CHANGED_WATCHES] = {"node_changed_watch_count", METRIC_BASIC},
	[METRIC_TREE_LOAD_TIME] = {"startup_snap_load_time", METRIC_BASIC},
	[METRIC_UPDATE_LATENCY] = {"updatelatency", METRIC_ADVANCED},
	[METRIC_THROTTLE_TIME] = {"request_throttle_queue_time_ms", METRIC_ADVANCED},
	[METRIC_READ_LATENCY] = {"readlatency", METRIC_ADVANCED},
	[METRIC_QUORUM_ACK_LATENCY] = {"quorum_ack_latency", METRIC_ADVANCED},
	[METRIC_COMMIT_LATENCY] = {"commit_propagation_latency", METRIC_ADVANCED},
	[METRIC_LOGGED_LATENCY] = {"proposal_ack_creation_latency", METRIC_ADVANCED},
	[METRIC_PROPOSAL_LATENCY] = {"proposal_latency", METRIC_ADVANCED},
	[METRIC_PROPAGATION_LATENCY] = {"propagation_latency", METRIC_ADVANCED},
	[METRIC_FLUSH_TIME] = {"sync_processor_queue_flush_time_ms", METRIC_ADVANCED},
	[METRIC_RESTORE_TIME] = {"restore_time", METRIC_BASIC},
	[METRIC_FAILOVER_ELECTION_TIME] = {"failover_election_time", METRIC_BASIC},
	[METRIC_FAILOVER_SYNC_TIME] = {"failover_sync_time", METRIC_BASIC},
	[METRIC_FAILOVER_BARRIER_TIME] = {"failover_barrier_time", METRIC_BASIC},
};

struct metrics *metrics_new(void)
{
	struct metrics *metrics = mem_zalloc(sizeof(*metrics));

	load_init(&metrics->load);
	map_init(&metrics->namespaces);
	return metrics;
}

static void free_acks(struct metrics *metrics)
{
	for (size_t i = 0; i < METRICS_ACKS_MAX && metrics->acks[i]; i++) {
		free(metrics->acks[i]);
		metrics->acks[i] = NULL;
	}
}

void metrics_free(struct metrics *metrics)
{
	if (!metrics)
		return;
	free_acks(metrics);
	load_release(&metrics->load);
	namespaces_clear(&metrics->namespaces);
	map_release(&metrics->namespaces);
	free(metrics);
}

void metrics_tick(struct metrics *metrics, msec_t now_ms)
{
	metrics->now_ms = now_ms;
	load_tick(&metrics->load, now_ms);
	if (metrics->window_ms == 0)
		metrics->window_ms = now_ms;
	if (now_ms - metrics->window_ms < METRICS_WINDOW_MS)
		return;
	metrics->window_ms = now_ms;
	for (size_t i = 0; i < METRIC_SUMMARY_COUNT; i++)
		summary_turn(&metrics->summaries[i]);
	for (size_t i = 0; i < METRICS_ACKS_MAX && metrics->acks[i]; i++)
		summary_turn(&metrics->acks[i]->summary);
	namespaces_turn(&metrics->namespaces);
}

static void note_proposed(struct metrics *metrics, int64_t zxid, msec_t at_ms)
{
	metrics->proposed[(uint64_t)zxid % METRICS_PROPOSED_MAX] =
		(struct metrics_proposed){.zxid = zxid, .at_ms = at_ms};
}

/* How long ago that was. */
static void observe_since(struct metrics *metrics, int64_t zxid, enum metric_summary summary)
{
	const struct metrics_proposed *proposed =
		&metrics->proposed[(uint64_t)zxid % METRICS_PROPOSED_MAX];

	if (proposed->zxid == zxid)
		metrics_observe(metrics, summary, metrics->now_ms - proposed->at_ms);
}

void metrics_received(struct metrics *metrics, int64_t zxid, msec_t latency_ms)
{
	if (!metrics)
		return;
	metrics->counters[METRIC_LEARNER_PROPOSALS]++;
	metrics_observe(metrics, METRIC_PROPOSAL_LATENCY, latency_ms);
	note_proposed(metrics, zxid, metrics->now_ms - (latency_ms > 0 ? latency_ms : 0));
}

void metrics_logged(struct metrics *metrics, int64_t zxid)
{
	if (metrics)
		observe_since(metrics, zxid, METRIC_LOGGED_LATENCY);
}

void metrics_proposed(struct metrics *metrics, int64_t zxid)
{
	if (!metrics)
		return;
	metrics->counters[METRIC_PROPOSALS]++;
	note_proposed(metrics, zxid, metrics->now_ms);
}

void metrics_committed(struct metrics *metrics, int64_t zxid)
{
	if (!metrics)
		return;
	metrics->counters[METRIC_COMMITS]++;
	observe_since(metrics, zxid, METRIC_QUORUM_ACK_LATENCY);
}

/* NULL: there are too many. */
static struct metrics_acks *find_acks(struct metrics *metrics, int64_t sid)
{
	size_t i = 0;

	while (i < METRICS_ACKS_MAX && metrics->acks[i] && metrics->acks[i]->sid != sid)
		i++;
	if (i < METRICS_ACKS_MAX && !metrics->acks[i]) {
		metrics->acks[i] = mem_zalloc(sizeof(*metrics->acks[i]));
		metrics->acks[i]->sid = sid;
	}
	return i < METRICS_ACKS_MAX ? metrics->acks[i] : NULL;
}

void metrics_acked(struct metrics *metrics, int64_t sid, int64_t zxid)
{
	const struct metrics_proposed *proposed;
	struct metrics_acks *acks;

	if (!metrics)
		return;
	proposed = &metrics->proposed[(uint64_t)zxid % METRICS_PROPOSED_MAX];
	acks = proposed->zxid == zxid ? find_acks(metrics, sid) : NULL;
	if (acks)
		summary_observe(&acks->summary, metrics->now_ms - proposed->at_ms);
}

void metrics_queued(struct metrics *metrics, int64_t sid, uint64_t count)
{
	struct metrics_acks *acks = metrics ? find_acks(metrics, sid) : NULL;

	if (acks)
		summary_observe(&acks->queued, (int64_t)count);
}

void metrics_reset(struct metrics *metrics)
{
	free_acks(metrics);
	namespaces_clear(&metrics->namespaces);
	memset(metrics->counters, 0, sizeof(metrics->counters));
	memset(metrics->failover_connections, 0, sizeof(metrics->failover_connections));
	memset(metrics->summaries, 0, sizeof(metrics->summaries));
	metrics->sync_us = 0;
}

const char *metric_counter_name(enum metric_counter counter)
{
	return counter_names[counter];
}

const char *metric_summary_name(enum metric_summary summary)
{
	return summaries[summary].name;
}

enum metric_detail metric_summary_detail(enum metric_summary summary)
{
	return summaries[summary].detail;
}

const char *failover_outcome_name(enum failover_outcome outcome)
{
	static const char *const names[OUTCOME_COUNT] = {
		[OUTCOME_OTHER] = "other",
		[OUTCOME_KEPT] = "kept",
		[OUTCOME_MOVED] = "moved",
		[OUTCOME_LEASE] = "lease",
		[OUTCOME_AUTHENTICATED] = "authenticated",
		[OUTCOME_NO_SESSION] = "no_session",
		[OUTCOME_TIMEOUT] = "timeout",
		[OUTCOME_NO_QUORUM] = "no_quorum",
		[OUTCOME_SNAPSHOT] = "snapshot",
		[OUTCOME_UNSUPPORTED] = "unsupported",
		[OUTCOME_OBSERVER_MASTER] = "observer_master",
		[OUTCOME_ROLE] = "role",
	};

	return names[outcome];
}
