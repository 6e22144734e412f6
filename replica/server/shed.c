#include "replica/server/shed.h"

#include "replica/server/action.h"
#include "replica/server/touch.h"
#include "src/base/assert.h"

static bool can_move(const struct server *server, const struct connection *connection)
{
	return tree_find_session(server->tree, connection->session_id) &&
	       connection->failover != FAILOVER_HELD && !connection->is_own;
}

static void shed(struct server *server, struct connection *connection)
{
	/* The client gets its whole timeout to find a server, unless its session is closing. */
	(void)touch_renew(server, connection);
	connection_close(server, connection, "an operator has shed it");
}

struct zk_shed_result shed_connections(struct server *server, int32_t percentage,
				       const struct connection *asker)
{
	struct zk_shed_result result = {0};
	int32_t due = 50; /* hundredths of a connection; this start rounds to the nearest */

	ASSERT(percentage >= 0 && percentage <= 100);
	map_for_each (&server->connections.by_id, at) {
		struct connection *connection = map_item(at, struct connection, by_id);

		if (connection == asker || connection->state != CONNECTION_ESTABLISHED)
			continue;
		if (!can_move(server, connection)) {
			result.fixed_count++;
			continue;
		}
		result.movable_count++;
		due += percentage;
		if (due < 100)
			continue;
		due -= 100;
		result.closed_count++;
		shed(server, connection);
	}
	if (percentage > 0)
		action_log(
			server, LOG_LEVEL_INFO,
			"shed %d of %d connections (%d%%) at the request of %s; %d more can't move",
			result.closed_count, result.movable_count, percentage,
			asker ? asker->usage.address : "an HTTP client", result.fixed_count);
	return result;
}
