#include "replica/server/server.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "replica/server/action.h"
#include "replica/server/authentication.h"
#include "replica/server/commit.h"
#include "replica/server/establish.h"
#include "replica/server/grants.h"
#include "replica/server/hold.h"
#include "replica/server/intake.h"
#include "replica/server/learners.h"
#include "replica/server/past.h"
#include "replica/server/proposal.h"
#include "replica/server/relay.h"
#include "replica/server/reply.h"
#include "replica/server/role.h"
#include "replica/server/shed.h"
#include "replica/server/sides.h"
#include "replica/server/sync.h"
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
		.connections_size_max = SIZE_MAX,
		.unapplied_size_max = SERVER_UNAPPLIED_SIZE_MAX,
		.removal_size_max = SIZE_MAX,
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
	server->intake.is_open = true;
	server->is_fenced = true;
	watches_init(&server->watches);
	map_init_for_ids(&server->connections.by_id);
	map_init_for_ids(&server->connections.by_session);
	list_init(&server->connections.unestablished);
	list_init(&server->actions.outgoing);
	list_init(&server->intake.stalled);
	list_init(&server->intake.writers);
	list_init(&server->readers.holders);
	list_init(&server->readers.listeners);
	list_init(&server->readers.subscribers);
	list_init(&server->readers.writers);
	list_init(&server->readers.released);
	server->readers.told_limits = ZK_WRITE_LIMITS_NONE;
	server->readers.leader_limits.growth_max = INT32_MAX;
	heap_init(&server->sheds);
	heap_init(&server->leases.reviews);
	server->leases.confirmed = (struct zab_lease){ZAB_NEVER_MS, ZAB_NEVER_MS};
	spool_init(&server->queues.others, SPOOL_CHUNK_SMALL);
	spool_init(&server->queues.writes, SPOOL_CHUNK_LARGE);
	server_set_voter_count(server, 0);
	buf_init(&server->actions.packets, SIZE_MAX);
	last_listing_init(&server->last_listing);
	grants_init(server);
	return server;
}

void server_free_into(struct server *server, struct list *deferred_watches)
{
	if (!server)
		return;
	map_for_each (&server->connections.by_id, at)
		connection_free(server, map_item(at, struct connection, by_id));
	map_release(&server->connections.by_id);
	map_release(&server->connections.by_session);
	heap_release(&server->sheds);
	heap_release(&server->leases.reviews);
	if (server->started) {
		role_end(server);
		session_tracker_release(&server->tracker);
	}
	spool_release(&server->queues.others);
	spool_release(&server->queues.writes);
	size_scan_free(server->sizes);
	apply_release(&server->apply);
	watches_release_into(&server->watches, deferred_watches);
	buf_release(&server->actions.packets);
	last_listing_release(&server->last_listing);
	grants_release(server);
	free(server->actions.steps);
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
	server->queues.count_max = server->config.outstanding_limit;
	if (count > 2)
		server->queues.count_max /= (uint32_t)count - 1;
}

void server_set_fenced(struct server *server, bool is_fenced)
{
	server->is_fenced = is_fenced;
}

void server_set_tracing(struct server *server, bool traces)
{
	server->config.traces = traces;
}

uint64_t server_digest_mismatches(const struct server *server)
{
	return server->digest_mismatches;
}

/* ---- events ---- */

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

void server_connection_set_user(struct server *server, connection_id_t id, uint32_t uid)
{
	struct connection *connection = connection_find(server, id);
	char *text = mem_printf("%u", uid);

	ASSERT(connection);
	auth_add_id(&connection->auth, "user", bytes_of_text(text));
	free(text);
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
	server->connections.sender = connection;
	intake_frame(server, connection, frame, server->now_ms);
	server_charge(server, connection);
	intake_unstall(server);
}

void server_sasl_stepped(struct server *server, connection_id_t id,
			 const struct server_sasl_step *step)
{
	struct connection *connection = connection_find(server, id);

	action_begin_event(server);
	if (!connection || connection->state == CONNECTION_CLOSED)
		return;
	authentication_take_sasl_step(server, connection, step);
	intake_resume(server, connection, PAUSE_SASL);
}

void server_past_answered(struct server *server, connection_id_t id, struct bytes replies)
{
	struct connection *connection = connection_find(server, id);

	action_begin_event(server);
	if (!connection || connection->state == CONNECTION_CLOSED)
		return;
	past_answer(server, connection, replies);
	/* The pings of a paused connection are not read. */
	if (connection->paused)
		server_connection_heard(server, id);
	intake_drain_after_past(server, connection);
	intake_unstall(server);
}

/* The driver knows of the end: there is nothing to tell it. Who waited for its requests' end goes
 * on with the next event. */
void server_connection_closed(struct server *server, connection_id_t id)
{
	struct connection *connection = connection_find(server, id);

	action_begin_event(server);
	ASSERT(connection);
	connection_free(server, connection);
	server->actions.count = 0;
}

struct zk_shed_result server_shed(struct server *server, int32_t percentage,
				  const struct server_asker *asker)
{
	struct zk_shed_result result;

	action_begin_event(server);
	result = shed_connections(server, percentage, asker, NULL);
	intake_unstall(server);
	return result;
}

/* Watchers that passed a maximum while events were delivered. */
static void close_full(struct server *server)
{
	list_for_each_safe (&server->actions.outgoing, at) {
		struct connection *connection = list_item(at, struct connection, outgoing);

		if (connection->is_full && connection->state != CONNECTION_CLOSED)
			reply_refuse(server, connection);
	}
}

void server_committed(struct server *server, zxid_t zxid)
{
	action_begin_event(server);
	ASSERT(role_makes_transactions(server));
	ASSERT(zxid >= server->role.proposer->committed && zxid <= server->role.proposed);
	server->role.proposer->committed = zxid;
	commit_apply_proposals(server);
	close_full(server);
	intake_unstall(server);
}

bool server_take_action(struct server *server, struct server_action *ret_action)
{
	while (!action_take(server, ret_action)) {
		if (!server->role.proposer || !server->role.proposer->is_applying)
			return false;
		server_committed(server, server->role.proposer->committed);
	}
	return true;
}

static void begin_learner_event(struct server *server, zab_link_t link)
{
	action_begin_event(server);
	ASSERT(server->role.kind == SERVER_LEADER || server->role.kind == SERVER_LEARNER);
	ASSERT(link != SESSION_OWNER_NONE && link != SESSION_OWNER_SELF);
}

void server_learner_request(struct server *server, zab_link_t link,
			    const struct zab_request *request, const struct auth_ids *ids)
{
	begin_learner_event(server, link);
	if (server->role.kind == SERVER_LEADER)
		learners_take_request(server, link, request, ids);
	else
		relay_request(server, link, request, ids);
}

void server_learner_revalidate(struct server *server, zab_link_t link,
			       const struct zab_session *session)
{
	begin_learner_event(server, link);
	if (server->role.kind == SERVER_LEADER)
		learners_revalidate(server, link, session);
	else
		relay_revalidate(server, link, session);
}

void server_learner_closed(struct server *server, zab_link_t link)
{
	begin_learner_event(server, link);
	if (server->role.kind == SERVER_LEADER)
		learners_forget(server, link);
	else
		relay_forget(server, link);
	if (server->readers.sides)
		sides_forget(server, link);
}

void server_deliver(struct server *server, zxid_t zxid, struct bytes bytes)
{
	struct txn txn;
	int error = txn_decode(bytes, &txn);

	action_begin_event(server);
	ASSERT(server->role.kind == SERVER_LEARNER);
	ASSERT(!error && txn.header.zxid == zxid);
	server_note_proposed(server, zxid);
	commit_apply(server, &txn);
	close_full(server);
	intake_unstall(server);
}

bool server_synced(struct server *server)
{
	struct sync_answer answer = {0};
	bool is_known;

	action_begin_event(server);
	ASSERT(server->role.kind == SERVER_LEARNER || server->role.kind == SERVER_LEADER);
	is_known = sync_take_answer(server, &answer);
	if (answer.is_barrier)
		hold_note_barrier(server);
	if (answer.ready)
		intake_drain(server, answer.ready);
	intake_unstall(server);
	return is_known;
}

void server_revalidated(struct server *server, session_id_t session_id, bool is_valid)
{
	struct connection *connection = connection_of_session(server, session_id);

	action_begin_event(server);
	ASSERT(server->role.kind == SERVER_LEARNER);
	if (!is_valid)
		relay_forget_session(server, session_id);
	if (relay_revalidated(server, session_id, is_valid) || !connection ||
	    connection->state != CONNECTION_REVALIDATING)
		return;
	establish_revalidated(server, connection, is_valid);
	intake_drain(server, connection);
}

void server_config_limit_memory(struct server_config *config, const struct budget_plan *plan)
{
	config->memory_size_max = plan->clients_size_max;
	config->output_size_max = plan->clients_size_max / 2;
	config->connections_size_max = plan->connections_size_max;
	config->unapplied_size_max = plan->unapplied_size_max < SERVER_UNAPPLIED_SIZE_MAX
					     ? plan->unapplied_size_max
					     : SERVER_UNAPPLIED_SIZE_MAX;
	config->removal_size_max = plan->removal_size_max;
	config->capacity = plan->capacity;
}

void server_limit_memory(struct server *server, const struct budget_plan *plan)
{
	server_config_limit_memory(&server->config, plan);
	if (server->role.proposer)
		prep_set_capacity(&server->role.proposer->prep, plan->capacity);
}

struct growth_refusal server_get_refusal(const struct server *server)
{
	if (!server->role.proposer)
		return (struct growth_refusal){.scope = GROWTH_REFUSES_NOTHING};
	return prep_get_refusal(&server->role.proposer->prep);
}
