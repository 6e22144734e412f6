/* Commands about clients: their connections, sessions and watches, and what is counted of them. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "replica/admin/access.h"
#include "replica/admin/commands.h"
#include "replica/admin/opcode_names.h"
#include "replica/admin/watch_list.h"
#include "src/base/mem.h"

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

/* ---- connections ---- */

static void write_session(struct json *json, const struct admin_connection *connection,
			  const struct server_connection_stats *stats)
{
	json_int(json, "session_id", stats->session_id);
	json_text(json, "last_operation", opcode_short_name(stats->last_opcode));
	json_int(json, "established", connection->opened_wall_ms);
	json_int(json, "session_timeout", stats->timeout_ms);
	json_int(json, "last_cxid", stats->last_xid);
	json_int(json, "last_zxid", stats->last_zxid);
	json_int(json, "last_response_time", stats->last_reply_ms);
	json_int(json, "last_latency", stats->last_latency_ms);
	json_int(json, "min_latency", stats->latency_min_ms);
	json_int(json, "avg_latency",
		 stats->latency_count ? (int64_t)(stats->latency_sum_ms / stats->latency_count)
				      : 0);
	json_int(json, "max_latency", stats->latency_max_ms);
}

/* ServerCnxn.getConnectionInfo */
static void write_connection(const struct command_call *call,
			     const struct admin_connection *connection, bool in_full)
{
	struct server *server = replica_server(call->view->replica);
	struct server_connection_stats stats = {0};
	struct json *json = call->json;

	/* A connection that the server has given up already keeps zeros. */
	(void)server_get_connection_stats(server, connection->id, &stats);
	json_begin_object(json, NULL);
	json_text(json, "remote_socket_address", connection->address);
	json_int(json, "interest_ops", connection->interest);
	json_int(json, "outstanding_requests", (int64_t)stats.outstanding);
	json_int(json, "packets_received", (int64_t)stats.packets_received);
	json_int(json, "packets_sent", (int64_t)stats.packets_sent);
	if (in_full && stats.session_id != 0)
		write_session(json, connection, &stats);
	json_end_object(json);
}

static void write_connections(const struct command_call *call, const char *key, bool is_secure,
			      bool in_full)
{
	const struct admin_view *view = call->view;
	struct admin_connection connection;
	const void *at = NULL;

	json_begin_array(call->json, key);
	while (view->sources->next_connection(view->owner, &at, &connection))
		if (connection.is_secure == is_secure)
			write_connection(call, &connection, in_full);
	json_end_array(call->json);
}

void command_connections(struct command_call *call)
{
	write_connections(call, "connections", false, true);
	write_connections(call, "secure_connections", true, true);
}

void command_stats(struct command_call *call)
{
	command_server_stats(call);
	write_connections(call, "connections", false, false);
	write_connections(call, "secure_connections", true, false);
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

/* ---- sessions ---- */

struct expiry {
	msec_t due_ms;
	session_id_t session_id;
};

static int compare_expiries(const void *a, const void *b)
{
	const struct expiry *one = a, *other = b;

	if (one->due_ms != other->due_ms)
		return one->due_ms < other->due_ms ? -1 : 1;
	return (one->session_id > other->session_id) - (one->session_id < other->session_id);
}

static void write_key(struct json *json, int64_t key)
{
	char text[24];

	(void)snprintf(text, sizeof(text), "%" PRId64, key); /* it fits */
	json_begin_array(json, text);
}

/* Where sessions are tracked: at a leader or a standalone; elsewhere local ones alone. */
static void write_expiries(struct json *json, const struct session_tracker *tracker)
{
	struct expiry *expiries = mem_alloc((tracker->sessions.count + 1) * sizeof(*expiries));
	size_t count = 0;

	map_for_each (&tracker->sessions, at) {
		const struct session *session = map_item(at, const struct session, entry);

		if (!session->closing)
			expiries[count++] = (struct expiry){.due_ms = session->expiry.key,
							    .session_id = session->id};
	}
	qsort(expiries, count, sizeof(*expiries), compare_expiries);
	json_begin_object(json, "expiry_time_to_session_ids");
	for (size_t i = 0; i < count; i++) {
		if (i == 0 || expiries[i].due_ms != expiries[i - 1].due_ms)
			write_key(json, expiries[i].due_ms);
		json_int(json, NULL, expiries[i].session_id);
		if (i + 1 == count || expiries[i].due_ms != expiries[i + 1].due_ms)
			json_end_array(json);
	}
	json_end_object(json);
	free(expiries);
}

void command_dump(struct command_call *call)
{
	const struct tree *tree = replica_tree(call->view->replica);
	const struct tree_session *session = NULL;
	struct json *json = call->json;

	write_expiries(json, server_sessions(replica_server(call->view->replica)));
	json_begin_object(json, "session_id_to_ephemeral_paths");
	while (tree && (session = tree_next_session(tree, session))) {
		if (session->ephemerals.count == 0)
			continue;
		write_key(json, session->id);
		map_for_each (&session->ephemerals, at)
			if (admin_may_name(call->view, &call->request->visitor, map_entry_key(at)))
				json_bytes(json, NULL, map_entry_key(at));
		json_end_array(json);
	}
	json_end_object(json);
}

/* ---- watches ---- */

void command_watch_summary(struct command_call *call)
{
	struct watch_summary summary;

	watch_summarize(replica_server(call->view->replica), &summary);
	json_int(call->json, "num_connections", (int64_t)summary.session_count);
	json_int(call->json, "num_paths", (int64_t)summary.path_count);
	json_int(call->json, "num_total_watches", (int64_t)summary.watch_count);
}

void command_watches(struct command_call *call)
{
	struct json *json = call->json;
	struct watch_list list;

	watch_list_init_by_session(&list, replica_server(call->view->replica));
	json_begin_object(json, "session_id_to_watched_paths");
	for (size_t i = 0; i < list.count; i++) {
		if (watch_list_begins_session(&list, i))
			write_key(json, list.rows[i].session_id);
		if (admin_may_name(call->view, &call->request->visitor, list.rows[i].path))
			json_bytes(json, NULL, list.rows[i].path);
		if (i + 1 == list.count || watch_list_begins_session(&list, i + 1))
			json_end_array(json);
	}
	json_end_object(json);
	watch_list_release(&list);
}

/* A path is no text that ends in '\0'. */
static void begin_path(struct json *json, struct bytes path)
{
	char *text = bytes_dup(path);

	json_begin_array(json, text);
	free(text);
}

void command_watches_by_path(struct command_call *call)
{
	struct json *json = call->json;
	struct watch_list list;
	bool is_shown = false;

	watch_list_init(&list, replica_server(call->view->replica));
	json_begin_object(json, "path_to_session_ids");
	for (size_t i = 0; i < list.count; i++) {
		if (watch_list_begins_path(&list, i)) {
			is_shown = admin_may_name(call->view, &call->request->visitor,
						  list.rows[i].path);
			if (is_shown)
				begin_path(json, list.rows[i].path);
		}
		if (is_shown)
			json_int(json, NULL, list.rows[i].session_id);
		if (is_shown && (i + 1 == list.count || watch_list_begins_path(&list, i + 1)))
			json_end_array(json);
	}
	json_end_object(json);
	watch_list_release(&list);
}
