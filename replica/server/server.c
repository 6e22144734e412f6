#include "replica/server/server.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "replica/server/server_impl.h"
#include "src/base/assert.h"
#include "src/base/mem.h"

enum {
	TICK_MS_DEFAULT = 2000,
	OUTSTANDING_LIMIT_DEFAULT = 1000,
	SESSIONLESS_TIMEOUT_MS_DEFAULT = 10000,
	REMOVAL_INTERVAL_MS_DEFAULT = 60000,
	REMOVALS_PER_MINUTE_DEFAULT = 10000,
	LARGE_REQUESTS_SIZE_MAX_DEFAULT = 100 * 1024 * 1024,
};

void server_config_init(struct server_config *config)
{
	*config = (struct server_config){
		.server_id = 1,
		.tick_ms = TICK_MS_DEFAULT,
		.timeout_min_ms = 2 * TICK_MS_DEFAULT,
		.timeout_max_ms = 20 * TICK_MS_DEFAULT,
		.jute_maxbuffer = ZK_JUTE_MAXBUFFER_DEFAULT,
		.outstanding_limit = OUTSTANDING_LIMIT_DEFAULT,
		.sessionless_timeout_ms = SESSIONLESS_TIMEOUT_MS_DEFAULT,
		.large_requests_size_max = LARGE_REQUESTS_SIZE_MAX_DEFAULT,
		.output_size_max = CONNECTION_OUTPUT_SIZE_MAX,
		.memory_size_max = SIZE_MAX,
		.new_session_cost = 1,
		.resumed_session_cost = 1,
		.digest_enabled = true,
		.removal_interval_ms = REMOVAL_INTERVAL_MS_DEFAULT,
		.removals_per_minute = REMOVALS_PER_MINUTE_DEFAULT,
	};
}

/* ---- life ---- */

struct server *server_new(const struct server_config *config, struct tree *tree)
{
	struct server *server = mem_zalloc(sizeof(*server));

	ASSERT(config->extended_types == tree_extended_types(tree));
	server->config = *config;
	server->tree = tree;
	server->sizes = size_scan_new(tree);
	server->intake = true;
	server->is_fenced = true;
	watches_init(&server->watches);
	map_init_for_ids(&server->connections);
	map_init_for_ids(&server->by_session);
	list_init(&server->unestablished);
	list_init(&server->outgoing);
	list_init(&server->stalled);
	list_init(&server->writers);
	heap_init(&server->silences);
	heap_init(&server->leases);
	server->lease = (struct zab_lease){ZAB_NEVER_MS, ZAB_NEVER_MS};
	list_init(&server->proposals);
	spool_init(&server->in_process, SPOOL_CHUNK_SMALL);
	spool_init(&server->writes, SPOOL_CHUNK_LARGE);
	spool_init(&server->txns, SPOOL_CHUNK_LARGE);
	list_init(&server->syncs);
	list_init(&server->asked_syncs);
	list_init(&server->relayed);
	map_init(&server->relayed_sessions);
	map_init_for_ids(&server->touched);
	server->touch_round = 1;
	map_init_for_ids(&server->learners);
	list_init(&server->learner_waits);
	server_set_voter_count(server, 0);
	buf_init(&server->txn, 2 * txn_size_max(config->jute_maxbuffer));
	buf_init(&server->packets, SIZE_MAX);
	last_listing_init(&server->last_listing);
	return server;
}

void server_free_into(struct server *server, struct list *deferred_watches)
{
	if (!server)
		return;
	map_for_each (&server->connections, at)
		connection_free(server, map_item(at, struct connection, by_id));
	map_release(&server->connections);
	map_release(&server->by_session);
	heap_release(&server->silences);
	heap_release(&server->leases);
	if (server->started) {
		role_end(server);
		session_tracker_release(&server->tracker);
	}
	spool_release(&server->in_process);
	spool_release(&server->writes);
	size_scan_free(server->sizes);
	free(server->member_links);
	free(server->expiries);
	spool_release(&server->txns);
	apply_release(&server->apply);
	watches_release_into(&server->watches, deferred_watches);
	buf_release(&server->txn);
	buf_release(&server->packets);
	last_listing_release(&server->last_listing);
	free(server->steps);
	free(server);
}

void server_free(struct server *server)
{
	struct list deferred;

	list_init(&deferred);
	server_free_into(server, &deferred);
	watches_free_deferred(&deferred, SIZE_MAX);
}

#ifdef WITH_MUTATIONS
void server_set_mutation(struct server *server, enum server_mutation mutation)
{
	server->mutation = mutation;
}
#endif

void server_set_digest_mismatches(struct server *server, uint64_t count)
{
	server->digest_mismatches = count;
}

void server_set_voter_count(struct server *server, size_t count)
{
	server->outstanding_limit = server->config.outstanding_limit;
	if (count > 2)
		server->outstanding_limit /= (uint32_t)count - 1;
}

void server_set_fenced(struct server *server, bool is_fenced)
{
	server->is_fenced = is_fenced;
}

uint64_t server_digest_mismatches(const struct server *server)
{
	return server->digest_mismatches;
}

/* ---- connections ---- */

void server_resume(struct server *server, struct connection *connection, enum pause_reason reason)
{
	const struct server_action resume = {.type = SERVER_RESUME, .connection = connection->id};

	if (!(connection->paused & reason) || connection->state == CONNECTION_CLOSED)
		return;
	connection->paused &= ~(unsigned)reason;
	if (connection->paused != 0)
		return;
	connection->heard_ms = server->now_ms;
	action_emit(server, &resume);
	intake_take_backlog(server, connection);
}

size_t server_take_expiries(struct server *server, const struct server_expiry **ret_expiries)
{
	size_t count = server->expiry_count;

	*ret_expiries = server->expiries;
	server->expiry_count = 0;
	return count;
}

const char *server_take_warning(struct server *server)
{
	struct buf *warning = &server->prep.warning;
	bool is_new = warning->size > 0;

	buf_reset(warning);
	return is_new ? (const char *)warning->data : NULL;
}

/* ---- events ---- */

static msec_t sessionless_end_ms(const struct server *server, const struct connection *connection)
{
	return connection->stats.opened_ms + server->config.sessionless_timeout_ms;
}

bool server_renew(struct server *server, struct connection *connection)
{
	int32_t timeout_ms = connection->timeout_ms;

	if (MUTATES(server, SERVER_MUTATION_EXPIRE_EARLY))
		timeout_ms /= 2;
	if (connection->is_closing)
		return false;
	if (role_makes_transactions(server) || local_find(server, connection->session_id))
		return session_touch(&server->tracker, connection->session_id, timeout_ms,
				     server->now_ms);
	if (connection->state != CONNECTION_ESTABLISHED)
		return false;
	forward_touch(server, connection);
	return true;
}

bool server_touch(struct server *server, struct connection *connection)
{
	if (!server_renew(server, connection))
		return false;
	if (connection->lease.touched_ms != server->now_ms)
		lease_touch(server, connection);
	return true;
}

/* Without intake, the server itself delays the connect requests, so it closes none. */
static void close_sessionless(struct server *server)
{
	struct list *first;

	while (server->intake && (first = list_first(&server->unestablished))) {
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
 * Whoever says nothing for its session's timeout is gone. The end of the session closes its
 * connection, but not on a learner, if the session lives on elsewhere: the client has moved, and
 * this end of its old connection never heard of that
 * (NIOServerCnxnFactory.ConnectionExpirerThread).
 */
static void close_silent(struct server *server)
{
	struct heap_entry *first;

	while (server->intake && (first = heap_first(&server->silences)) &&
	       first->key <= server->now_ms) {
		struct connection *connection = list_item(first, struct connection, silence);
		/* A paused connection isn't read, so its silence means nothing. */
		msec_t heard_ms = connection->paused ? server->now_ms : connection->heard_ms;

		if (heard_ms + connection->timeout_ms <= server->now_ms)
			connection_close(server, connection,
					 "it was silent for its session timeout");
		else
			heap_update(&server->silences, first, heard_ms + connection->timeout_ms);
	}
}

/* The end of a session lists its ephemerals, up to two megabytes. It goes ahead of other writes. */
static bool may_expire(const struct server *server)
{
	return server->intake && server->unapplied_size < 2 * (size_t)SERVER_UNAPPLIED_SIZE_MAX;
}

static void expire_sessions(struct server *server)
{
	struct session *session;

	while (may_expire(server) &&
	       (session = session_next_expired(&server->tracker, server->now_ms))) {
		metrics_count(server->config.metrics, METRIC_SESSIONS_EXPIRED, 1);
		server->expiries = mem_grow(server->expiries, server->expiry_count,
					    &server->expiry_capacity, sizeof(*server->expiries));
		server->expiries[server->expiry_count++] =
			(struct server_expiry){session->id, session->timeout_ms};
		if (session->is_local)
			local_end(server, session->id);
		else
			proposal_close_session(server, session->id);
	}
	session_clear_graves(&server->tracker, server->now_ms);
}

/* Nothing of this is due any more behind it: a driver that finds work overdue takes itself for
 * late. */
static void do_what_is_due(struct server *server)
{
	close_silent(server);
	expire_sessions(server);
	if (role_makes_transactions(server))
		removal_tick(server);
}

void server_tick(struct server *server, msec_t now_ms, msec_t wall_ms)
{
	action_begin_event(server);
	ASSERT(now_ms >= server->now_ms);
	server->now_ms = now_ms;
	server->wall_ms = wall_ms;
	lease_tick(server);
	close_sessionless(server);
	do_what_is_due(server);
	watches_sweep(&server->watches);
	last_listing_tick(&server->last_listing, now_ms);
	forward_reclaim(server);
	if (server->config.audit_log && server->role == SERVER_LEARNER)
		audit_log_tick(server->config.audit_log, now_ms);
	intake_unstall(server);
}

msec_t server_next_tick_ms(const struct server *server)
{
	struct list *first = list_first(&server->unestablished);
	const struct heap_entry *silence = heap_first(&server->silences);
	msec_t due_ms = may_expire(server) ? session_next_expiry_ms(&server->tracker) : INT64_MAX;

	if (!list_is_empty(&server->stalled) && queue_takes_requests(server))
		return server->now_ms;
	if (watches_need_sweep(&server->watches))
		return server->now_ms;
	due_ms = msec_min(due_ms, lease_next_tick_ms(server));
	if (!server->intake)
		return due_ms;
	if (silence)
		due_ms = msec_min(due_ms, silence->key);
	if (role_makes_transactions(server))
		due_ms = msec_min(due_ms,
				  msec_min(server->removal.due_ms, server->ttl_removal.due_ms));
	if (first)
		due_ms = msec_min(due_ms,
				  sessionless_end_ms(server, list_item(first, struct connection,
								       unestablished)));
	return due_ms;
}

void server_connection_opened(struct server *server, connection_id_t id, const char *address)
{
	action_begin_event(server);
	connection_open(server, id, address);
}

void server_connection_certified(struct server *server, connection_id_t id, const char *subject)
{
	struct connection *connection = connection_find(server, id);

	ASSERT(connection);
	auth_add_certificate(&connection->auth, &server->config.auth, bytes_of_text(subject));
}

void server_connection_is_own(struct server *server, connection_id_t id)
{
	struct connection *connection = connection_find(server, id);

	ASSERT(connection);
	connection->is_own = true;
}

void server_frame(struct server *server, connection_id_t id, struct bytes frame)
{
	struct connection *connection = connection_find(server, id);

	action_begin_event(server);
	ASSERT(connection);
	server->sender = connection;
	intake_frame(server, connection, frame, server->now_ms);
	server_charge(server, connection);
	intake_unstall(server);
}

void server_connection_heard(struct server *server, connection_id_t id)
{
	struct connection *connection = connection_find(server, id);

	if (!connection || connection->state != CONNECTION_ESTABLISHED)
		return;
	connection->heard_ms = server->now_ms;
	(void)server_touch(server, connection); /* a session that is closing stays so */
}

void server_sasl_stepped(struct server *server, connection_id_t id,
			 const struct server_sasl_step *step)
{
	struct connection *connection = connection_find(server, id);

	action_begin_event(server);
	if (connection && connection->state != CONNECTION_CLOSED)
		authentication_take_sasl_step(server, connection, step);
}

/* The driver knows of the end: there is nothing to tell it. Who waited for its requests' end goes
 * on with the next event. */
void server_connection_closed(struct server *server, connection_id_t id)
{
	struct connection *connection = connection_find(server, id);

	action_begin_event(server);
	ASSERT(connection);
	connection_free(server, connection);
	server->step_count = 0;
}

/* Watchers that passed a maximum while events were delivered. */
static void close_full(struct server *server)
{
	list_for_each_safe (&server->outgoing, at) {
		struct connection *connection = list_item(at, struct connection, outgoing);

		if (connection->is_full && connection->state != CONNECTION_CLOSED)
			reply_refuse(server, connection);
	}
}

void server_committed(struct server *server, zxid_t zxid)
{
	action_begin_event(server);
	ASSERT(role_makes_transactions(server));
	ASSERT(zxid >= server->committed && zxid <= server->proposed);
	server->committed = zxid;
	proposal_apply(server);
	close_full(server);
	intake_unstall(server);
}

bool server_take_action(struct server *server, struct server_action *ret_action)
{
	while (!action_take(server, ret_action)) {
		if (!server->is_applying)
			return false;
		server_committed(server, server->committed);
	}
	return true;
}

static void begin_learner_event(struct server *server, zab_link_t link)
{
	action_begin_event(server);
	ASSERT(server->role == SERVER_LEADER || server->role == SERVER_LEARNER);
	ASSERT(link != SESSION_OWNER_NONE && link != SESSION_OWNER_SELF);
}

void server_learner_request(struct server *server, zab_link_t link,
			    const struct zab_request *request, const struct auth_ids *ids)
{
	begin_learner_event(server, link);
	if (server->role == SERVER_LEADER)
		learners_take_request(server, link, request, ids);
	else
		relay_request(server, link, request, ids);
}

void server_learner_revalidate(struct server *server, zab_link_t link,
			       const struct zab_session *session)
{
	begin_learner_event(server, link);
	if (server->role == SERVER_LEADER)
		learners_revalidate(server, link, session);
	else
		relay_revalidate(server, link, session);
}

void server_learner_closed(struct server *server, zab_link_t link)
{
	begin_learner_event(server, link);
	if (server->role == SERVER_LEADER)
		learners_forget(server, link);
	else
		relay_forget(server, link);
}

void server_deliver(struct server *server, zxid_t zxid, struct bytes bytes)
{
	struct txn txn;
	int error = txn_decode(bytes, &txn);

	action_begin_event(server);
	ASSERT(server->role == SERVER_LEARNER);
	ASSERT(!error && txn.header.zxid == zxid);
	server_note_proposed(server, zxid);
	server->committed = zxid;
	commit_apply(server, &txn);
	close_full(server);
	intake_unstall(server);
}

bool server_synced(struct server *server)
{
	bool is_known;

	action_begin_event(server);
	ASSERT(server->role == SERVER_LEARNER || server->role == SERVER_LEADER);
	is_known = forward_synced(server);
	intake_unstall(server);
	return is_known;
}

void server_revalidated(struct server *server, session_id_t session_id, bool is_valid)
{
	action_begin_event(server);
	ASSERT(server->role == SERVER_LEARNER);
	if (!is_valid)
		relay_forget_session(server, session_id);
	if (!relay_revalidated(server, session_id, is_valid))
		establish_revalidated(server, session_id, is_valid);
}

void server_set_intake(struct server *server, bool allowed)
{
	action_begin_event(server);
	if (server->intake == allowed)
		return;
	server->intake = allowed;
	if (!allowed)
		return;
	intake_unstall(server);
	do_what_is_due(server);
}

/* ---- server_check ---- */

static void check_proposals(const struct server *server)
{
	zxid_t zxid = role_applied(server);

	list_for_each (&server->proposals, at)
		ASSERT(list_item(at, struct proposal, link)->zxid == ++zxid);
	ASSERT(zxid == server->proposed || !role_makes_transactions(server));
	ASSERT(zxid <= server->proposed);
	ASSERT(server->abandoned_size <= server->unapplied_size);
	ASSERT(server->committed <= server->proposed);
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
	check_proposals(server);
	if (server->role != SERVER_LEADER)
		ASSERT(server->learners.count == 0 && list_is_empty(&server->learner_waits));
	if (server->role != SERVER_LEARNER)
		ASSERT(server->touched.count == 0 && server->silences.count == 0);
	if (server->role != SERVER_LEADER && server->role != SERVER_LEARNER)
		ASSERT(list_is_empty(&server->asked_syncs));
	map_for_each (&server->connections, at) {
		const struct connection *connection = map_item(at, struct connection, by_id);

		connection_check(connection);
		check_owner(server, connection);
		outstanding += connection->queue_count;
		list_for_each (&connection->queue, queued)
			large_size += list_item(queued, struct queued, link)->large_size;
		with_session += connection->session_id != 0;
	}
	ASSERT(outstanding == server->outstanding);
	ASSERT(large_size == server->large_size);
	ASSERT(with_session == server->by_session.count);
}
