/* What an operator sees of a server: its statistics, sessions and watches. */
#include "replica/server/learners.h"
#include "replica/server/usage.h"
#include "replica/tree/footprint.h"

void server_get_stats(const struct server *server, struct server_stats *ret_stats)
{
	*ret_stats = server->stats;
	ret_stats->outstanding = server->queues.count;
	ret_stats->connection_drop_chance = server->bucket.drop_chance;
	ret_stats->pending_sync_count = server->role.learners ? learners_pending_syncs(server) : 0;
	ret_stats->digest_mismatches = server->digest_mismatches;
	ret_stats->unfit_count = server->unfit_count;
	ret_stats->digest_mismatch_zxid = server->digest_mismatch_zxid;
	ret_stats->connection_count = server->connections.by_id.count;
	ret_stats->session_count = tree_session_count(server->tree);
	ret_stats->local_session_count = server->local_session_count;
	ret_stats->znode_count = tree_znode_count(server->tree) + 1;
	ret_stats->ephemeral_count = tree_ephemeral_count(server->tree);
	ret_stats->watch_count = watches_count(&server->watches);
	ret_stats->data_size = tree_data_size(server->tree);
	ret_stats->zxid =
		server->role.kind == SERVER_LEADER ? role_applied(server) : tree_zxid(server->tree);
	ret_stats->proposed = server->role.proposed;
}

void server_reset_stats(struct server *server)
{
	server->stats = (struct server_stats){0};
}

bool server_get_connection_stats(const struct server *server, connection_id_t id,
				 struct server_connection_stats *ret_stats)
{
	struct connection *connection = connection_find(server, id);

	if (!connection)
		return false;
	*ret_stats = connection->stats;
	ret_stats->outstanding = connection->queue_count;
	ret_stats->requests_per_minute = usage_per_minute(server, connection);
	ret_stats->watch_count = connection->watcher.watch_count;
	return true;
}

/* A connection keeps its identity and loses its counts. */
void server_reset_connection_stats(struct server *server)
{
	map_for_each (&server->connections.by_id, at) {
		struct server_connection_stats *stats =
			&map_item(at, struct connection, by_id)->stats;

		*stats = (struct server_connection_stats){
			.connection = stats->connection,
			.session_id = stats->session_id,
			.timeout_ms = stats->timeout_ms,
			.opened_ms = stats->opened_ms,
		};
	}
}

size_t server_memory_size(const struct server *server)
{
	return server->connections.size + server->watches.size;
}

size_t server_connections_size(const struct server *server)
{
	return server->connections.by_id.count * FOOTPRINT_CONNECTION +
	       server->local_session_count * FOOTPRINT_SESSION;
}

size_t server_connection_memory_size(const struct server *server, connection_id_t id)
{
	const struct connection *connection = connection_find(server, id);

	return connection ? connection->charged_size + connection->watcher.size : 0;
}

zxid_t server_applied(const struct server *server)
{
	return role_applied(server);
}

struct tree *server_tree(struct server *server)
{
	return server->tree;
}

session_id_t server_next_session_id(const struct server *server)
{
	return server->tracker.next_id;
}

const struct session_tracker *server_sessions(const struct server *server)
{
	return &server->tracker;
}

struct watches *server_watches(struct server *server)
{
	return &server->watches;
}

static const struct connection *connection_of(const struct watcher *watcher)
{
	const char *at = (const char *)watcher;

	return (const struct connection *)(const void *)(at - offsetof(struct connection, watcher));
}

struct auth_ids server_connection_ids(const struct server *server, connection_id_t id)
{
	const struct connection *connection = connection_find(server, id);

	return connection ? auth_get_ids(&connection->auth) : AUTH_IDS_NONE;
}

connection_id_t server_watcher_connection(const struct watcher *watcher)
{
	return connection_of(watcher)->id;
}

session_id_t server_watcher_session(const struct watcher *watcher)
{
	return connection_of(watcher)->session_id;
}
