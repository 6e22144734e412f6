/* Commands about what is counted of clients. */
#include "replica/admin/commands.h"

/* ---- server_stats ---- */

/* BufferStats: -1 before the first. */
static int64_t size_or_none(size_t size)
{
	return size == 0 ? -1 : (int64_t)size;
}

static void write_sizes(struct json *json, const char *key, int64_t last, int64_t min, int64_t max)
{
	json_begin_object(json, key);
	json_int(json, "last_buffer_size", last);
	json_int(json, "min_buffer_size", min);
	json_int(json, "max_buffer_size", max);
	json_end_object(json);
}

static void write_response_sizes(struct json *json, const char *key,
				 const struct server_stats *stats)
{
	write_sizes(json, key, size_or_none(stats->response_size),
		    size_or_none(stats->response_size_min), size_or_none(stats->response_size_max));
}

/* ServerStats, by its getters. */
static void write_stats(const struct admin_view *view, struct json *json)
{
	const struct monitor *monitor = &view->monitor;
	const struct server_stats *stats = &monitor->stats;
	const uint64_t *counters = monitor->metrics->counters;

	json_begin_object(json, "server_stats");
	json_int(json, "packets_sent", (int64_t)stats->packets_sent);
	json_int(json, "packets_received",
		 (int64_t)(stats->packets_received + monitor->word_count));
	json_int(json, "fsync_threshold_exceed_count", (int64_t)view->slow_sync_count);
	write_response_sizes(json, "client_response_stats", stats);
	json_bool(json, "provider_null", false);
	json_int(json, "data_dir_size", view->data_size);
	json_int(json, "log_dir_size", view->log_size);
	json_int(json, "last_processed_zxid", stats->zxid);
	json_int(json, "outstanding_requests", (int64_t)stats->outstanding);
	json_text(json, "server_state", monitor->mode);
	json_average(json, "avg_latency", stats->latency_sum_ms, stats->latency_count);
	json_int(json, "max_latency", stats->latency_max_ms);
	json_int(json, "min_latency", stats->latency_min_ms);
	json_int(json, "num_alive_client_connections", (int64_t)monitor->connection_count);
	json_int(json, "uptime", monitor->uptime_ms);
	json_int(json, "auth_failed_count", (int64_t)counters[METRIC_HANDSHAKES_FAILED]);
	json_int(json, "non_mtlsremote_conn_count", (int64_t)counters[METRIC_PLAIN_REMOTE]);
	json_int(json, "non_mtlslocal_conn_count", (int64_t)counters[METRIC_PLAIN_LOCAL]);
	json_end_object(json);
}

void command_server_stats(struct command_call *call)
{
	const struct monitor *monitor = &call->view->monitor;
	struct json *json = call->json;

	json_text(json, "version", monitor->version);
	json_bool(json, "read_only", replica_is_read_only(call->view->replica));
	write_stats(call->view, json);
	write_response_sizes(json, "client_response", &monitor->stats);
	if (monitor->is_leader)
		write_sizes(json, "proposal_stats", monitor->proposals.last, monitor->proposals.min,
			    monitor->proposals.max);
	json_int(json, "node_count", (int64_t)monitor->stats.znode_count);
}

/* ---- counting anew ---- */

void command_connection_stat_reset(struct command_call *call)
{
	server_reset_connection_stats(replica_server(call->view->replica));
}

void command_stat_reset(struct command_call *call)
{
	server_reset_stats(replica_server(call->view->replica));
	metrics_reset(call->view->metrics);
	*call->view->word_count = 0;
}

void command_observer_connection_stat_reset(struct command_call *call)
{
	call->view->sources->reset_learners(call->view->owner);
}

/* ---- watches ---- */

void command_watch_summary(struct command_call *call)
{
	struct watch_counts counts =
		watches_count_data(server_watches(replica_server(call->view->replica)));

	json_int(call->json, "num_connections", (int64_t)counts.watcher_count);
	json_int(call->json, "num_paths", (int64_t)counts.path_count);
	json_int(call->json, "num_total_watches", (int64_t)counts.watch_count);
}
