#include "replica/server/lease.h"

#include "replica/server/action.h"
#include "replica/server/local.h"

static bool is_short(const struct server *server)
{
	return server->hold.phase == HOLD_LEADERLESS && server->hold.has_short_leases;
}

/* A tenth of the timeout is left for the drift of clocks, and for the close to reach the client. */
static msec_t length_ms(const struct server *server, msec_t timeout_ms)
{
	return timeout_ms - timeout_ms / (is_short(server) ? 3 : 10);
}

static void settle(const struct server *server, struct connection_lease *lease)
{
	if (lease->touched_ms < server->leases.confirmed.reported_ms ||
	    MUTATES(server, SERVER_MUTATION_RENEW_UNCONFIRMED))
		lease->pending_ms = lease->touched_ms;
	else if (lease->pending_ms >= server->leases.confirmed.reported_ms)
		return;
	lease->renewed_ms = lease->pending_ms;
	lease->pending_ms = lease->touched_ms;
}

static msec_t backing_end_ms(const struct server *server, const struct connection *connection)
{
	const struct tree_session *session =
		tree_find_session(server->tree, connection->session_id);
	msec_t timeout_ms = connection->timeout_ms;

	if (MUTATES(server, SERVER_MUTATION_DEPOSED_RENEWS))
		return INT64_MAX;
	if (session && session->open)
		timeout_ms = msec_min(timeout_ms, session->timeout_ms);
	return msec_max(server->leases.confirmed.backed_ms, connection->lease.connected_ms) +
	       length_ms(server, timeout_ms);
}

/* No leader expires a local session, but it may be upgraded at any time. */
static msec_t end_ms(const struct server *server, struct connection *connection)
{
	msec_t due_ms;

	if (local_find(server, connection->session_id))
		return server->now_ms + 1 + connection->timeout_ms / 3;
	settle(server, &connection->lease);
	due_ms = msec_min(connection->lease.renewed_ms + length_ms(server, connection->timeout_ms),
			  backing_end_ms(server, connection));
	action_log(server, LOG_LEVEL_DEBUG,
		   "session 0x%llx: its lease has %lld ms left, and was renewed %lld ms ago",
		   (unsigned long long)connection->session_id, (long long)(due_ms - server->now_ms),
		   (long long)(server->now_ms - connection->lease.renewed_ms));
	return due_ms;
}

static void close_lapsed(struct server *server, struct connection *connection)
{
	bool is_silent = connection->lease.renewed_ms == connection->lease.touched_ms &&
			 backing_end_ms(server, connection) > server->now_ms && !is_short(server) &&
			 connection->state == CONNECTION_ESTABLISHED;

	if (is_silent) {
		connection_close(server, connection, "it was silent for its session timeout");
		return;
	}
	server->leases.lapsed_count++;
	metrics_count(server->config.metrics, METRIC_CLOSED_FOR_LEASE, 1);
	connection_close_as(server, connection, OUTCOME_LEASE,
			    "no leader has renewed its session in time");
}

void lease_request(const struct server *server, struct connection *connection)
{
	struct connection_lease *lease = &connection->lease;

	lease->connected_ms = server->now_ms;
	lease->renewed_ms = lease->pending_ms = lease->touched_ms = server->now_ms;
}

bool lease_review(struct server *server, struct connection *connection)
{
	msec_t due_ms;

	if (!server->terms.has_leases)
		return true;
	due_ms = end_ms(server, connection);
	if (due_ms <= server->now_ms) {
		close_lapsed(server, connection);
		return false;
	}
	heap_update(&server->leases.reviews, &connection->lease.entry, due_ms);
	return true;
}

void lease_touch(const struct server *server, struct connection *connection)
{
	struct connection_lease *lease = &connection->lease;

	settle(server, lease);
	lease->touched_ms = server->now_ms;
	if (lease->pending_ms == lease->renewed_ms)
		lease->pending_ms = server->now_ms;
}

msec_t lease_next_tick_ms(const struct server *server)
{
	const struct heap_entry *first = heap_first(&server->leases.reviews);

	return first ? first->key : INT64_MAX;
}

void lease_tick(struct server *server)
{
	struct heap_entry *first;

	/* Either outcome takes the connection from the top of the heap. */
	while ((first = heap_first(&server->leases.reviews)) && first->key <= server->now_ms)
		(void)lease_review(server, list_item(first, struct connection, lease.entry));
}

void server_set_lease(struct server *server, struct zab_lease lease)
{
	server->leases.confirmed.reported_ms =
		msec_max(server->leases.confirmed.reported_ms, lease.reported_ms);
	server->leases.confirmed.backed_ms =
		msec_max(server->leases.confirmed.backed_ms, lease.backed_ms);
}

/* The next tick reviews them all. */
void server_shorten_leases(struct server *server)
{
	server->hold.has_short_leases = true;
	map_for_each (&server->connections.by_id, at) {
		struct heap_entry *entry = &map_item(at, struct connection, by_id)->lease.entry;

		if (entry->index != HEAP_NOWHERE)
			heap_update(&server->leases.reviews, entry, server->now_ms + 1);
	}
}

void server_pause_expiries(struct server *server, msec_t until_ms, msec_t delay_max_ms)
{
	server->tracker.delay_max_ms = delay_max_ms;
	server->tracker.paused_until_ms = msec_max(server->tracker.paused_until_ms, until_ms);
}

size_t server_take_lapsed(struct server *server)
{
	size_t count = server->leases.lapsed_count;

	server->leases.lapsed_count = 0;
	return count;
}
