#include "replica/server/ping.h"

#include "replica/metrics/operations.h"
#include "replica/server/queue.h"
#include "replica/server/reply.h"
#include "src/zk/opcode.h"

enum { REVIEW_INTERVAL_MS = 100 };

/* A client may conclude from a ping's zxid that its watches have reported every change up to it. */
static struct queued *find_ping(const struct connection *connection)
{
	list_for_each (&connection->queue, at) {
		struct queued *queued = list_item(at, struct queued, link);
		int32_t opcode = queued->request.opcode;

		if (opcode == ZK_OP_SET_WATCHES || opcode == ZK_OP_SET_WATCHES2)
			break;
		if (opcode == ZK_OP_PING && queued->kind == QUEUED_READ)
			return queued;
	}
	return NULL;
}

/* Java's client waits two thirds of its timeout for any reply, and kazoo a third for a ping's. */
static bool is_due(const struct server *server, const struct queued *ping)
{
	const struct connection *connection = ping->connection;

	return server->now_ms - connection->stats.last_reply_ms >= connection->timeout_ms / 2 ||
	       server->now_ms - ping->request.received_ms >= connection->timeout_ms / 6;
}

void ping_review(struct server *server, struct connection *connection)
{
	const struct queued *first = queue_first(connection);
	struct client_request request;
	struct queued *ping;

	if (connection->ping_count == 0 || !server->terms.has_leases ||
	    connection->state != CONNECTION_ESTABLISHED ||
	    server->now_ms - first->request.received_ms >= server->pings.patience_ms)
		return;
	ping = find_ping(connection);
	if (!ping || !is_due(server, ping))
		return;
	request = ping->request;
	queue_remove(server, ping);
	reply_code(server, connection, ZK_XID_PING, ZK_OK);
	reply_count(server, connection, &request);
	metrics_count_operation(server->config.metrics, ZK_OP_PING);
}

msec_t ping_next_tick_ms(const struct server *server)
{
	if (server->queues.ping_count == 0 || !server->terms.has_leases)
		return INT64_MAX;
	return msec_max(server->now_ms, server->pings.reviewed_ms + REVIEW_INTERVAL_MS);
}

void ping_tick(struct server *server)
{
	if (server->now_ms < ping_next_tick_ms(server))
		return;
	server->pings.reviewed_ms = server->now_ms;
	map_for_each (&server->connections.by_id, at)
		ping_review(server, map_item(at, struct connection, by_id));
}

void server_set_patience(struct server *server, msec_t patience_ms)
{
	server->pings.patience_ms = patience_ms;
}
