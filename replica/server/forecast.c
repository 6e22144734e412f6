#include "replica/server/forecast.h"

#include "replica/server/holders.h"
#include "replica/server/proposal.h"
#include "replica/server/sides.h"
#include "src/base/number.h"

/* A promise is renewed when this many times its size is free. */
enum { RENEWAL_FACTOR = 4 };

static int32_t promise_of(const struct server *server, int32_t promised)
{
	int64_t free_size = prep_free_size(&server->role.proposer->prep);
	int64_t request_size = server->config.jute_maxbuffer;
	/* One request can hardly add more than twice its size. */
	int64_t size = promised == INT32_MAX ? 2 * request_size : promised;

	if (free_size / RENEWAL_FACTOR >= request_size)
		return INT32_MAX;
	if (free_size >= size && free_size / RENEWAL_FACTOR <= size)
		return promised;
	return (int32_t)number_min(number_max(free_size / 2, 0), INT32_MAX);
}

static struct readers_limits leader_limits(const struct server *server)
{
	struct readers_limits limits = server->readers.leader_limits;

	if (server->role.proposer) {
		limits.growth_max = promise_of(server, limits.growth_max);
		limits.enforces_quotas = server->config.enforce_quota;
	}
	return limits;
}

static struct zk_write_limits client_limits(const struct server *server)
{
	struct readers_limits limits = leader_limits(server);

	if (sides_are_mixed(server))
		return ZK_WRITE_LIMITS_UNKNOWN;
	return (struct zk_write_limits){
		.growth_max = limits.growth_max,
		.quota_serial = limits.enforces_quotas ? tree_quota_serial(server->tree) : 0,
	};
}

bool forecast_is_due(const struct server *server)
{
	return !zk_write_limits_equal(client_limits(server), server->readers.told_limits);
}

static void send_limits(struct server *server, struct connection *connection)
{
	holders_send_note(server, connection, role_applied(server),
			  (struct zk_lease_note){.kind = ZK_LEASE_LIMITS,
						 .path = BYTES_NULL,
						 .limits = server->readers.told_limits});
}

void forecast_review(struct server *server)
{
	sides_set_limits(server, leader_limits(server));
	if (!forecast_is_due(server))
		return;
	server->readers.told_limits = client_limits(server);
	list_for_each (&server->readers.subscribers, at)
		send_limits(server, list_item(at, struct connection, holder.subscriber));
}

void forecast_subscribe(struct server *server, struct connection *connection, bool assumes_none)
{
	if (list_is_linked(&connection->holder.subscriber))
		return;
	list_append(&server->readers.subscribers, &connection->holder.subscriber);
	if (!assumes_none ||
	    !zk_write_limits_equal(server->readers.told_limits, ZK_WRITE_LIMITS_NONE))
		send_limits(server, connection);
}
