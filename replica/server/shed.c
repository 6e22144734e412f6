#include "replica/server/shed.h"

#include "replica/server/action.h"
#include "replica/server/author.h"
#include "replica/server/touch.h"
#include "src/base/assert.h"

/* The wait for a busy connection ends before its client can miss the answer to a ping. */
enum { TIMEOUT_SHARE = 6 };

/* The connections of one kind, of which chosen_count are to go. */
struct group {
	int32_t count;
	int32_t chosen_count;
	int32_t due; /* in parts of count */
};

static bool can_move(const struct server *server, const struct connection *connection)
{
	return tree_find_session(server->tree, connection->session_id) &&
	       connection->failover != FAILOVER_HELD && !connection->is_own;
}

bool shed_finish(struct server *server, struct connection *connection)
{
	heap_remove(&server->sheds, &connection->shed);
	if (connection->queue_count > 0 || !can_move(server, connection)) {
		action_log(server, LOG_LEVEL_INFO,
			   "session 0x%llx is not shed, because it waits for the ensemble",
			   (unsigned long long)connection->session_id);
		return false;
	}
	/* The client gets its whole timeout to find a server, unless its session is closing. */
	(void)touch_renew(server, connection);
	connection_close(server, connection, "an operator has shed it");
	return true;
}

static void shed(struct server *server, struct connection *connection)
{
	if (connection->queue_count == 0) {
		(void)shed_finish(server, connection); /* it can move */
		return;
	}
	connection_pause(server, connection, PAUSE_SHED);
	heap_insert(&server->sheds, &connection->shed,
		    server->now_ms + connection->timeout_ms / TIMEOUT_SHARE);
}

/* ---- who asks ---- */

bool server_may_shed(const struct server *server, const struct server_asker *asker)
{
	const struct auth_rules *rules = &server->config.auth;
	struct zk_acls acls = acl_list_acls(tree_find(server->tree, bytes_of_text("/"))->acls);
	struct granted granted = granted_to(server->grants.table, &asker->ids);

	if (granted.is_closed)
		return granted_is_admin(&granted);
	return (server->config.skip_acl || auth_permits_all(rules, &asker->ids, &acls)) &&
	       (asker->is_local || auth_is_super(&asker->ids) ||
		auth_is_named(rules, &asker->ids, &acls));
}

static void log_shed(struct server *server, int32_t percentage, const struct server_asker *asker,
		     const struct zk_shed_result *result)
{
	struct buf names;

	buf_init(&names, AUTHOR_SIZE_MAX);
	author_append_ids(&server->config.auth, &asker->ids, &names);
	if (names.size == 0)
		buf_append_text(&names, "no login");
	action_log(
		server, LOG_LEVEL_INFO,
		"shed %d of %d connections (%d%%) at the request of %s (%.*s); %d more can't move",
		result->closed_count, result->movable_count, percentage, asker->address,
		(int)names.size, (const char *)names.data, result->fixed_count);
	buf_release(&names);
}

/* ---- the choice ---- */

static bool is_counted(const struct connection *connection, const struct connection *spared)
{
	return connection != spared && connection->state == CONNECTION_ESTABLISHED &&
	       !(connection->paused & PAUSE_SHED);
}

static void plan(struct group *group, int32_t wanted_count)
{
	group->chosen_count = wanted_count < group->count ? wanted_count : group->count;
	group->due = group->count / 2;
}

static bool chooses_next(struct group *group)
{
	group->due += group->chosen_count;
	if (group->due < group->count)
		return false;
	group->due -= group->count;
	return true;
}

struct zk_shed_result shed_connections(struct server *server, int32_t percentage,
				       const struct server_asker *asker,
				       const struct connection *spared)
{
	struct zk_shed_result result = {0};
	struct group idle = {0}, busy = {0};

	ASSERT(percentage >= 0 && percentage <= 100);
	map_for_each (&server->connections.by_id, at) {
		const struct connection *connection = map_item(at, struct connection, by_id);

		if (!is_counted(connection, spared))
			continue;
		if (can_move(server, connection))
			(connection->queue_count == 0 ? &idle : &busy)->count++;
		else
			result.fixed_count++;
	}
	result.movable_count = idle.count + busy.count;
	result.closed_count = (int32_t)(((int64_t)result.movable_count * percentage + 50) / 100);
	plan(&idle, result.closed_count);
	plan(&busy, result.closed_count - idle.chosen_count);
	map_for_each (&server->connections.by_id, at) {
		struct connection *connection = map_item(at, struct connection, by_id);

		if (is_counted(connection, spared) && can_move(server, connection) &&
		    chooses_next(connection->queue_count == 0 ? &idle : &busy))
			shed(server, connection);
	}
	if (percentage > 0)
		log_shed(server, percentage, asker, &result);
	return result;
}
