#include "replica/admin/monitor.h"

#include <stdio.h>
#include <string.h>

#include "replica/admin/json.h"

void monitor_look(struct monitor *monitor, struct replica *replica)
{
	const struct zab *zab = replica_zab(replica);

	monitor->mode = replica_mode(replica);
	if (monitor->mode)
		server_get_stats(replica_server(replica), &monitor->stats);
	monitor->tree = monitor->mode ? replica_tree(replica) : NULL;
	monitor->is_member = zab && monitor->mode && !replica_is_read_only(replica);
	if (zab)
		zab_get_status(zab, &monitor->status);
	monitor->is_leader = monitor->mode && strcmp(monitor->mode, "leader") == 0;
	monitor->voter_count = zab ? members_voter_count(zab_members(zab)) : 0;
}

/* ---- the list ---- */

struct visit {
	const struct monitor_visitor *visitor;
	void *data;
};

static void gauge(const struct visit *visit, const char *name, int64_t value)
{
	visit->visitor->number(visit->data, name, MONITOR_GAUGE, value);
}

/* BufferStats: -1 before the first. */
static int64_t size_or_none(size_t size)
{
	return size == 0 ? -1 : (int64_t)size;
}

static void ratio(const struct visit *visit, const char *name, uint64_t sum, uint64_t count)
{
	visit->visitor->ratio(visit->data, name, sum, count);
}

/* The gauges are in the order of Apache's mntr, which is a hash table's. */
static void visit_load(const struct monitor *monitor, const struct visit *visit)
{
	const struct server_stats *stats = &monitor->stats;

	gauge(visit, "ephemerals_count", (int64_t)stats->ephemeral_count);
	gauge(visit, "num_alive_connections", (int64_t)monitor->connection_count);
	ratio(visit, "avg_latency", stats->latency_sum_ms, stats->latency_count);
	if (monitor->is_leader)
		gauge(visit, "min_proposal_size", monitor->proposals.min);
	gauge(visit, "outstanding_requests", (int64_t)stats->outstanding);
	gauge(visit, "znode_count", (int64_t)stats->znode_count);
	gauge(visit, "global_sessions", (int64_t)stats->session_count);
	gauge(visit, "non_mtls_remote_conn_count",
	      (int64_t)monitor->metrics->counters[METRIC_PLAIN_REMOTE]);
	gauge(visit, "last_client_response_size", size_or_none(stats->response_size));
	gauge(visit, "packets_sent", (int64_t)stats->packets_sent);
	gauge(visit, "packets_received", (int64_t)(stats->packets_received + monitor->word_count));
	if (monitor->is_leader)
		gauge(visit, "max_proposal_size", monitor->proposals.max);
	gauge(visit, "max_client_response_size", size_or_none(stats->response_size_max));
	if (monitor->is_leader)
		gauge(visit, "synced_followers", (int64_t)monitor->status.synced_follower_count);
	ratio(visit, "connection_drop_probability", (uint64_t)stats->connection_drop_chance,
	      BUCKET_CERTAIN);
	gauge(visit, "watch_count", (int64_t)stats->watch_count);
}

static void visit_learners(const struct monitor *monitor, const struct visit *visit)
{
	bool is_follower = monitor->is_member && monitor->has_observers &&
			   monitor->status.state == ZAB_FOLLOWING;

	if (monitor->is_leader)
		gauge(visit, "synced_non_voting_followers", 0);
	if (monitor->is_leader || is_follower)
		gauge(visit, "synced_observers", (int64_t)monitor->status.synced_observer_count);
}

static void visit_process(const struct monitor *monitor, const struct visit *visit)
{
	const struct server_stats *stats = &monitor->stats;

	gauge(visit, "auth_failed_count",
	      (int64_t)monitor->metrics->counters[METRIC_HANDSHAKES_FAILED]);
	gauge(visit, "min_latency", stats->latency_min_ms);
	gauge(visit, "max_file_descriptor_count", (int64_t)monitor->process.open_files_max);
	gauge(visit, "approximate_data_size", (int64_t)stats->data_size);
	gauge(visit, "open_file_descriptor_count", (int64_t)monitor->process.open_files);
	if (!monitor->is_leader)
		return;
	gauge(visit, "last_proposal_size", monitor->proposals.last);
	gauge(visit, "pending_syncs", (int64_t)stats->pending_sync_count);
	gauge(visit, "leader_uptime", monitor->role_ms);
}

/* Before 3.6 the learners were the followers, and there are scripts that still look for these. */
static void visit_rest(const struct monitor *monitor, const struct visit *visit)
{
	const struct server_stats *stats = &monitor->stats;

	gauge(visit, "local_sessions", (int64_t)stats->local_session_count);
	gauge(visit, "uptime", monitor->uptime_ms);
	gauge(visit, "max_latency", stats->latency_max_ms);
	gauge(visit, "outstanding_tls_handshake", (int64_t)monitor->handshake_count);
	if (monitor->is_leader) {
		gauge(visit, "learners", (int64_t)monitor->status.learner_count);
		gauge(visit, "followers", (int64_t)monitor->status.learner_count);
	}
	gauge(visit, "min_client_response_size", size_or_none(stats->response_size_min));
	gauge(visit, "non_mtls_local_conn_count",
	      (int64_t)monitor->metrics->counters[METRIC_PLAIN_LOCAL]);
	if (monitor->is_member)
		gauge(visit, "quorum_size", (int64_t)monitor->voter_count);
	gauge(visit, "tree_memory_bytes", monitor->tree_memory_size);
	gauge(visit, "tree_memory_limit_bytes", monitor->tree_memory_size_max);
	gauge(visit, "client_memory_bytes", (int64_t)monitor->client_memory_size);
	gauge(visit, "client_memory_limit_bytes", (int64_t)monitor->client_memory_size_max);
	gauge(visit, "client_descriptors", (int64_t)monitor->client_descriptor_count);
	gauge(visit, "client_descriptors_limit", (int64_t)monitor->client_descriptor_count_max);
}

static enum monitor_kind kind_of(enum metric_counter counter)
{
	if (counter >= METRIC_FIRST_NEW)
		return MONITOR_NEW_COUNTER;
	return counter >= METRIC_FIRST_OWN ? MONITOR_OWN_COUNTER : MONITOR_COUNTER;
}

static void visit_counters(const struct monitor *monitor, const struct visit *visit)
{
	for (int i = 0; i < METRIC_COUNTER_COUNT; i++) {
		uint64_t value = monitor->metrics->counters[i];

		if (i == METRIC_DIGEST_MISMATCHES)
			value = monitor->stats.digest_mismatches;
		else if (i == METRIC_INSECURE_VISITS)
			value = monitor->insecure_visit_count;
		if (metric_counter_name(i))
			visit->visitor->number(visit->data, metric_counter_name(i), kind_of(i),
					       (int64_t)value);
	}
}

static void keyed_counter(const struct visit *visit, const char *set, const char *key,
			  uint64_t count)
{
	char name[64];

	if (visit->visitor->keyed) {
		visit->visitor->keyed(visit->data, set, MONITOR_OWN_COUNTER, key, (int64_t)count);
		return;
	}
	(void)snprintf(name, sizeof(name), "%s_%s", key, set); /* it fits */
	visit->visitor->number(visit->data, name, MONITOR_OWN_COUNTER, (int64_t)count);
}

static void visit_keyed_counters(const struct monitor *monitor, const struct visit *visit)
{
	for (enum limit limit = 0; limit < LIMIT_COUNT; limit++)
		keyed_counter(visit, limit_only_delays(limit) ? "limit_delays" : "limit_refusals",
			      limit_name(limit), monitor->limit_counts[limit]);
	for (enum failover_outcome outcome = 0; outcome < OUTCOME_COUNT; outcome++)
		keyed_counter(visit, "failover_connections", failover_outcome_name(outcome),
			      monitor->metrics->failover_connections[outcome]);
}

static void visit_summaries(const struct metrics *metrics, const struct visit *visit)
{
	struct monitor_summary summary = {0};
	char key[24];

	for (int i = 0; i < METRIC_SUMMARY_COUNT; i++) {
		summary = (struct monitor_summary){.name = metric_summary_name(i),
						   .detail = metric_summary_detail(i),
						   .summary = &metrics->summaries[i]};
		visit->visitor->summary(visit->data, &summary);
	}
	for (size_t i = 0; i < METRICS_ACKS_MAX && metrics->acks[i]; i++) {
		(void)snprintf(key, sizeof(key), "%lld", (long long)metrics->acks[i]->sid);
		summary = (struct monitor_summary){.name = "ack_latency",
						   .key = key,
						   .detail = METRIC_ADVANCED,
						   .summary = &metrics->acks[i]->summary};
		visit->visitor->summary(visit->data, &summary);
	}
	for (size_t i = 0; i < METRICS_ACKS_MAX && metrics->acks[i]; i++) {
		(void)snprintf(key, sizeof(key), "%lld", (long long)metrics->acks[i]->sid);
		summary = (struct monitor_summary){.name = "learner_handler_qp_size",
						   .key = key,
						   .detail = METRIC_BASIC,
						   .summary = &metrics->acks[i]->queued};
		visit->visitor->summary(visit->data, &summary);
	}
}

void monitor_visit(const struct monitor *monitor, const struct monitor_visitor *visitor, void *data)
{
	const struct visit visit = {.visitor = visitor, .data = data};

	/* Apache's server has its gauges while it serves. */
	if (monitor->mode) {
		visit_load(monitor, &visit);
		visit_learners(monitor, &visit);
		visit_process(monitor, &visit);
		visit_rest(monitor, &visit);
	}
	visit_counters(monitor, &visit);
	visit_keyed_counters(monitor, &visit);
	visit_summaries(monitor->metrics, &visit);
}

const char *monitor_peer_state(const struct monitor *monitor)
{
	if (!monitor->is_member)
		return NULL;
	switch (monitor->status.state) {
	case ZAB_LEADING:
		return "leading - broadcast";
	case ZAB_FOLLOWING:
		return "following - broadcast";
	case ZAB_OBSERVING:
		return "observing - broadcast";
	default:
		return NULL;
	}
}

/* ---- mntr ---- */

static void word_number(void *data, const char *name, enum monitor_kind kind, int64_t value)
{
	buf_printf(data, "zk_%s\t%lld\n", name, (long long)value);
}

static void word_ratio(void *data, const char *name, uint64_t sum, uint64_t count)
{
	buf_printf(data, "zk_%s\t", name);
	print_average(data, sum, count);
	buf_append_text(data, "\n");
}

/* AvgMinMaxPercentileCounter; 0 where there is none. */
static const struct {
	const char *name;
	unsigned thousandths;
} percentiles[] = {{"p50", 500}, {"p95", 950}, {"p99", 990}, {"p999", 999}};

/* "avg_NAME", or "avg_KEY_NAME" */
static const char *name_part(const struct monitor_summary *summary, const char *part, char *name,
			     size_t size)
{
	const char *key = summary->key ? summary->key : "";

	(void)snprintf(name, size, "%s_%s%s%s", part, key, *key ? "_" : "",
		       summary->name); /* it fits */
	return name;
}

void monitor_visit_summary(const struct monitor_summary *summary,
			   const struct monitor_visitor *visitor, void *data)
{
	const struct summary *values = summary->summary;
	const struct {
		const char *name;
		uint64_t value;
	} parts[] = {{"min", (uint64_t)values->min},
		     {"max", (uint64_t)values->max},
		     {"cnt", values->count},
		     {"sum", values->sum}};
	char name[96];

	visitor->ratio(data, name_part(summary, "avg", name, sizeof(name)), values->sum,
		       values->count);
	for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]); i++)
		visitor->number(data, name_part(summary, parts[i].name, name, sizeof(name)),
				MONITOR_GAUGE, (int64_t)parts[i].value);
	for (size_t i = 0; summary->detail == METRIC_ADVANCED && i < 4; i++) {
		int64_t value = summary_quantile(values, percentiles[i].thousandths);

		visitor->number(data, name_part(summary, percentiles[i].name, name, sizeof(name)),
				MONITOR_GAUGE, value < 0 ? 0 : value);
	}
}

static void word_summary(void *data, const struct monitor_summary *summary);

static const struct monitor_visitor words = {word_number, word_ratio, word_summary, NULL};

static void word_summary(void *data, const struct monitor_summary *summary)
{
	monitor_visit_summary(summary, &words, data);
}

void monitor_write_words(const struct monitor *monitor, struct buf *text)
{
	const char *state = monitor_peer_state(monitor);

	buf_printf(text, "zk_version\t%s\nzk_server_state\t%s\n", monitor->version, monitor->mode);
	if (state)
		buf_printf(text, "zk_peer_state\t%s\n", state);
	if (monitor->status.state == ZAB_OBSERVING && monitor->is_member)
		word_number(text, "observer_master_id", MONITOR_GAUGE, monitor->status.leader);
	monitor_visit(monitor, &words, text);
}
