/* server_check recomputes the invariants, for the tests and the simulators. */
#include "replica/server/proposal.h"
#include "replica/server/queue.h"
#include "src/base/assert.h"

static void check_proposals(const struct server *server)
{
	zxid_t zxid = role_applied(server);

	list_for_each (&server->role.proposer->proposals, at)
		ASSERT(list_item(at, struct proposal, link)->zxid == ++zxid);
	ASSERT(zxid == server->role.proposed);
	ASSERT(server->role.proposer->committed <= server->role.proposed);
}

/* A session that moved away took its connection with it. */
static void check_owner(const struct server *server, const struct connection *connection)
{
	const struct session *session;

	if (!role_makes_transactions(server) || connection->state != CONNECTION_ESTABLISHED)
		return;
	session = session_find(&server->tracker, connection->session_id);
	if (session)
		ASSERT(session->owner == SESSION_OWNER_SELF);
}

static void check_hold(const struct server *server)
{
	size_t barrier_count = 0;

	list_for_each (&server->role.asked_syncs, at)
		barrier_count += list_item(at, struct asked_sync, link)->is_barrier;
	ASSERT(barrier_count == (server->hold.phase == HOLD_BARRIER_SENT));
	if (server->hold.phase != HOLD_NONE)
		ASSERT(server->role.kind == SERVER_LEARNER && server->terms.can_hold);
	if (server->hold.phase == HOLD_LEADERLESS)
		ASSERT(list_is_empty(&server->role.asked_syncs));
	if (server->hold.phase == HOLD_BARRIER_KNOWN)
		ASSERT(server->hold.barrier_zxid > role_applied(server));
}

static void check_failover(const struct server *server, const struct connection *connection)
{
	bool is_established = connection->state == CONNECTION_ESTABLISHED;
	bool has_lease = connection->lease.entry.index != HEAP_NOWHERE;

	ASSERT(has_lease == (is_established && server->terms.has_leases));
	ASSERT(!has_lease || connection->lease.entry.key > server->now_ms);
	ASSERT((connection->silence.index != HEAP_NOWHERE) ==
	       (is_established && server->role.learner));
	if (connection->failover == FAILOVER_HELD && connection->state != CONNECTION_CLOSED)
		ASSERT(is_established && server->hold.phase != HOLD_NONE);
	if (is_established && server->hold.phase == HOLD_LEADERLESS)
		ASSERT(connection->failover == FAILOVER_HELD || connection->is_read_only);
}

static void check_local_sessions(const struct server *server)
{
	size_t count = 0;

	map_for_each (&server->tracker.sessions, at)
		count += map_item(at, struct session, entry)->is_local;
	ASSERT(count == server->local_session_count);
	ASSERT(role_makes_transactions(server) || count == server->tracker.sessions.count);
}

void server_check(const struct server *server)
{
	size_t outstanding = 0;
	size_t large_size = 0;
	size_t with_session = 0;

	tree_check(server->tree);
	watches_check(&server->watches);
	session_tracker_check(&server->tracker);
	check_local_sessions(server);
	check_hold(server);
	ASSERT(role_applied(server) <= server->role.proposed);
	if (server->role.proposer)
		check_proposals(server);
	if (server->role.learner)
		ASSERT(server->role.learner->abandoned_size <= server->role.unapplied_size);
	if (server->role.kind != SERVER_LEADER && server->role.kind != SERVER_LEARNER)
		ASSERT(list_is_empty(&server->role.asked_syncs));
	map_for_each (&server->connections.by_id, at) {
		const struct connection *connection = map_item(at, struct connection, by_id);

		connection_check(connection);
		check_owner(server, connection);
		check_failover(server, connection);
		outstanding += connection->queue_count;
		list_for_each (&connection->queue, link) {
			const struct queued *queued = list_item(link, struct queued, link);

			large_size += queued->large_size;
			if (queued->kind == QUEUED_FORWARDED || queued->kind == QUEUED_ASKED)
				ASSERT((queued->sent_size > 0) ==
				       (server->role.kind == SERVER_LEARNER));
		}
		with_session += connection->session_id != 0;
	}
	ASSERT(outstanding == server->queues.count);
	ASSERT(large_size == server->queues.large_size);
	ASSERT(with_session == server->connections.by_session.count);
}
