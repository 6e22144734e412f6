/* A tick closes silent connections, expires sessions and starts the periodic work. */
#include "replica/server/action.h"
#include "replica/server/barrier.h"
#include "replica/server/intake.h"
#include "replica/server/lease.h"
#include "replica/server/limiting.h"
#include "replica/server/local.h"
#include "replica/server/past.h"
#include "replica/server/ping.h"
#include "replica/server/proposal.h"
#include "replica/server/queue.h"
#include "replica/server/removal.h"
#include "replica/server/shed.h"
#include "replica/server/sync.h"
#include "src/base/assert.h"

/*
 * Further sessions expire only after this much of expiry_work is applied. That bounds the turn that
 * proposes the expiries, and also the turn that applies them.
 */
enum { EXPIRY_WORK_MAX = 8192 };

static msec_t sessionless_end_ms(const struct server *server, const struct connection *connection)
{
	return connection->stats.opened_ms + server->config.sessionless_timeout_ms;
}

/* Without intake, the server itself delays the connect requests, so it closes none. */
static void close_sessionless(struct server *server)
{
	struct list *first;

	while (server->intake.is_open && (first = list_first(&server->connections.unestablished))) {
		struct connection *connection = list_item(first, struct connection, unestablished);

		if (sessionless_end_ms(server, connection) > server->now_ms)
			return;
		metrics_count(server->config.metrics, METRIC_SESSIONLESS_EXPIRED, 1);
		limiting_report(server, connection, NULL, LIMIT_SESSIONLESS_TIME,
				(uint64_t)server->config.sessionless_timeout_ms);
		connection_close(server, connection, "it did not request a session in time");
	}
}

/*
 * The end of a session closes its connection. But a learner does not see that end if the client has
 * moved, so it closes a connection that is silent for the session's timeout
 * (NIOServerCnxnFactory.ConnectionExpirerThread).
 */
static void close_silent(struct server *server)
{
	struct heap_entry *first;

	while (server->intake.is_open && (first = heap_first(&server->role.learner->silences)) &&
	       first->key <= server->now_ms) {
		struct connection *connection = list_item(first, struct connection, silence);
		/* A paused connection isn't read, so its silence means nothing. */
		msec_t heard_ms = connection->paused ? server->now_ms : connection->heard_ms;

		if (heard_ms + connection->timeout_ms <= server->now_ms)
			connection_close(server, connection,
					 "it was silent for its session timeout");
		else
			heap_update(&server->role.learner->silences, first,
				    heard_ms + connection->timeout_ms);
	}
}

/* The end of a session lists its ephemerals, up to two megabytes. It goes ahead of other writes. */
static bool may_expire(const struct server *server)
{
	const struct proposer *proposer = server->role.proposer;

	return server->intake.is_open && (!proposer || proposer->expiry_work < EXPIRY_WORK_MAX) &&
	       server->role.unapplied_size < 2 * server->config.unapplied_size_max;
}

static void expire_sessions(struct server *server)
{
	struct session *session;

	while (may_expire(server) &&
	       (session = session_next_expired(&server->tracker, server->now_ms))) {
		metrics_count(server->config.metrics, METRIC_SESSIONS_EXPIRED, 1);
		action_log(server, LOG_LEVEL_INFO,
			   "session 0x%llx has expired: its client was silent for more than %d ms",
			   (unsigned long long)session->id, (int)session->timeout_ms);
		if (session->is_local)
			local_end(server, session->id);
		else
			proposal_close_session(server, session->id);
	}
	session_clear_graves(&server->tracker, server->now_ms);
}

/* No work may stay overdue, because the driver would conclude that its loop is late. */
static void do_what_is_due(struct server *server)
{
	if (server->role.learner)
		close_silent(server);
	expire_sessions(server);
	if (role_makes_transactions(server))
		removal_tick(server);
}

static msec_t next_past_review_ms(const struct server *server)
{
	enum { INTERVAL_MS = 100 };

	if (server->queues.past_count == 0)
		return INT64_MAX;
	return msec_max(server->now_ms, server->past_reviewed_ms + INTERVAL_MS);
}

static void review_past(struct server *server)
{
	if (server->now_ms < next_past_review_ms(server))
		return;
	server->past_reviewed_ms = server->now_ms;
	map_for_each (&server->connections.by_id, at) {
		struct connection *connection = map_item(at, struct connection, by_id);

		if (past_fail_overdue(server, connection))
			intake_drain_after_past(server, connection);
	}
}

static void end_overdue_sheds(struct server *server)
{
	struct heap_entry *first;

	while ((first = heap_first(&server->sheds)) && first->key <= server->now_ms) {
		struct connection *connection = list_item(first, struct connection, shed);

		if (!shed_finish(server, connection))
			intake_resume(server, connection, PAUSE_SHED);
	}
}

void server_tick(struct server *server, msec_t now_ms, msec_t wall_ms)
{
	action_begin_event(server);
	ASSERT(now_ms >= server->now_ms);
	server->now_ms = now_ms;
	server->wall_ms = wall_ms;
	lease_tick(server);
	ping_tick(server);
	barrier_tick(server);
	review_past(server);
	end_overdue_sheds(server);
	close_sessionless(server);
	do_what_is_due(server);
	watches_sweep(&server->watches);
	last_listing_tick(&server->last_listing, now_ms);
	if (server->role.learner)
		sync_reclaim(server);
	if (server->config.audit_log && server->role.kind == SERVER_LEARNER)
		audit_log_tick(server->config.audit_log, now_ms);
	intake_unstall(server);
}

msec_t server_next_tick_ms(const struct server *server)
{
	struct list *first = list_first(&server->connections.unestablished);
	const struct heap_entry *silence =
		server->role.learner ? heap_first(&server->role.learner->silences) : NULL;
	const struct heap_entry *shed = heap_first(&server->sheds);
	msec_t due_ms = may_expire(server) ? session_next_expiry_ms(&server->tracker) : INT64_MAX;

	if (!list_is_empty(&server->intake.stalled) && queue_takes_requests(server))
		return server->now_ms;
	if (due_ms < server->now_ms || watches_need_sweep(&server->watches))
		return server->now_ms;
	due_ms = msec_min(due_ms, lease_next_tick_ms(server));
	due_ms = msec_min(due_ms, ping_next_tick_ms(server));
	due_ms = msec_min(due_ms, barrier_next_tick_ms(server));
	due_ms = msec_min(due_ms, next_past_review_ms(server));
	if (shed)
		due_ms = msec_min(due_ms, shed->key);
	if (!server->intake.is_open)
		return due_ms;
	if (silence)
		due_ms = msec_min(due_ms, silence->key);
	if (role_makes_transactions(server))
		due_ms = msec_min(due_ms, removal_next_tick_ms(server));
	if (first)
		due_ms = msec_min(due_ms,
				  sessionless_end_ms(server, list_item(first, struct connection,
								       unestablished)));
	return due_ms;
}

void server_set_intake(struct server *server, bool allowed)
{
	action_begin_event(server);
	if (server->intake.is_open == allowed)
		return;
	server->intake.is_open = allowed;
	if (!allowed)
		return;
	intake_unstall(server);
	do_what_is_due(server);
}
