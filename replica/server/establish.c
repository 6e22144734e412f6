#include "replica/server/establish.h"

#include <string.h>

#include "replica/metrics/operations.h"
#include "replica/server/forward.h"
#include "replica/server/grants.h"
#include "replica/server/keeper.h"
#include "replica/server/lease.h"
#include "replica/server/limiting.h"
#include "replica/server/local.h"
#include "replica/server/move.h"
#include "replica/server/proposal.h"
#include "replica/server/queue.h"
#include "replica/server/relay.h"
#include "replica/server/reply.h"
#include "replica/server/sync.h"
#include "replica/server/touch.h"
#include "src/base/assert.h"
#include "src/zk/caller.h"
#include "src/zk/record.h"

static void respond(struct server *server, struct connection *connection, bool is_valid)
{
	uint8_t password[ZK_PASSWORD_SIZE] = {0};
	struct zk_connect_response response = {
		.protocol_version = connection->has_xid_64 ? ZK_PROTOCOL_XID_64 : 0,
		.timeout_ms = is_valid ? connection->timeout_ms : 0,
		.session_id = is_valid ? connection->session_id : 0,
		.password = bytes_of(password, sizeof(password)),
		.has_read_only = connection->has_read_only,
		.read_only = connection->is_read_only,
	};

	if (connection->asks_about_caller && (keeper_features(server) & ZK_FEATURE(CALLER)))
		response.caller_frame_size_max = (int32_t)server->config.jute_maxbuffer;
	if (is_valid)
		grants_make_password(server, connection->session_id, password);
	zk_connect_response_write(reply_begin_bare(server, connection), &response);
	reply_end(server, connection);
}

static void welcome(struct server *server, struct connection *connection)
{
	const struct client_request request = {
		.opcode = ZK_OP_CREATE_SESSION,
		.received_ms = server->now_ms,
	};

	if (!lease_review(server, connection))
		return;
	connection->state = CONNECTION_ESTABLISHED;
	if (connection->failover == FAILOVER_AWAITS_OWN_MOVE)
		connection->failover = FAILOVER_READY;
	connection->stats.timeout_ms = connection->timeout_ms;
	respond(server, connection, true);
	reply_count(server, connection, &request);
	if (server->role.kind == SERVER_LEARNER)
		heap_insert(&server->role.learner->silences, &connection->silence,
			    server->now_ms + connection->timeout_ms);
	if (server->role.kind == SERVER_LEARNER || server->terms.has_leases)
		(void)touch_session(server, connection); /* it is alive */
}

/* "Not valid" is an answer, too: the client begins a new session. */
static void turn_away(struct server *server, struct connection *connection)
{
	respond(server, connection, false);
	if (connection->state != CONNECTION_CLOSED)
		connection_close(server, connection,
				 "its session has expired, or the password is wrong");
}

static void welcome_new(struct server *server, struct connection *connection)
{
	metrics_count_operation(server->config.metrics, ZK_OP_CREATE_SESSION);
	welcome(server, connection);
}

void establish_finish(struct server *server, struct connection *connection, bool is_valid)
{
	ASSERT(connection->state == CONNECTION_ESTABLISHING);
	if (is_valid)
		welcome_new(server, connection);
	else
		connection_close(server, connection, "the leader did not create its session");
}

void establish_revalidated(struct server *server, struct connection *connection, bool is_valid)
{
	ASSERT(connection->state == CONNECTION_REVALIDATING);
	connection->is_valid = is_valid || MUTATES(server, SERVER_MUTATION_REVALIDATE_ALWAYS);
	if (!connection->is_valid)
		turn_away(server, connection);
}

static bool is_owned_here(const struct server *server, session_id_t session_id)
{
	const struct session *session = session_find(&server->tracker, session_id);

	return session && !session->closing && session->owner == SESSION_OWNER_SELF;
}

bool establish_resume(struct server *server, struct connection *connection)
{
	struct queued *sync = queue_first(connection);

	ASSERT(connection->state == CONNECTION_REVALIDATING && sync);
	if (!connection->is_valid || sync->kind != QUEUED_ZXID || sync->zxid > role_applied(server))
		return false;
	queue_remove(server, sync);
	if (server->role.kind == SERVER_LEADER && !is_owned_here(server, connection->session_id))
		turn_away(server, connection);
	else
		welcome(server, connection);
	return true;
}

/* The tracker of a learner knows no sessions, the tree those of all. */
static session_id_t next_session_id(struct server *server)
{
	session_id_t id;

	do
		id = session_tracker_next_id(&server->tracker);
	while (tree_find_session(server->tree, id));
	return id;
}

/*
 * A session that all servers are to know is a write, and answered like one: no client understands
 * that, but it tries another server then (ReadOnlyRequestProcessor).
 */
static void refuse_session(struct server *server, struct connection *connection)
{
	reply_code(server, connection, 0, ZK_NOTREADONLY);
	if (connection->state != CONNECTION_CLOSED)
		connection_close(server, connection,
				 "a read-only server can't create such a session");
}

void establish_create_session(struct server *server, const struct connection *connection)
{
	if (server->role.kind != SERVER_LEARNER)
		proposal_create_session(server, connection->session_id, connection->timeout_ms,
					SESSION_OWNER_SELF);
	else if (connection->failover != FAILOVER_HELD)
		forward_create_session(server, connection);
}

static bool has_memory_for_session(const struct server *server)
{
	return server_connections_size(server) <= server->config.connections_size_max &&
	       (!server->role.proposer ||
		prep_has_memory_for_session(&server->role.proposer->prep));
}

static void begin_session(struct server *server, struct connection *connection)
{
	session_id_t id = next_session_id(server);
	bool is_local = local_begins(server) || (connection->is_read_only && connection->is_own);

	if (server->role.kind == SERVER_READ_ONLY && !is_local) {
		refuse_session(server, connection);
		return;
	}
	if (!has_memory_for_session(server)) {
		limiting_close(server, connection, NULL, LIMIT_SESSION_MEMORY, 0);
		return;
	}
	connection_set_session(server, connection, id);
	if (is_local) {
		local_begin(server, id, connection->timeout_ms);
		welcome_new(server, connection);
		return;
	}
	connection->state = CONNECTION_ESTABLISHING;
	connection_pause(server, connection, PAUSE_CONNECT);
	establish_create_session(server, connection);
}

static void revalidate(struct server *server, struct connection *connection,
		       session_id_t session_id)
{
	connection->state = CONNECTION_REVALIDATING;
	if (!local_find(server, session_id))
		connection->failover = FAILOVER_AWAITS_OWN_MOVE;
	connection_set_session(server, connection, session_id);
	connection_pause(server, connection, PAUSE_CONNECT);
	connection->is_valid = server->role.kind == SERVER_LEADER || local_find(server, session_id);
	if (!connection->is_valid) {
		relay_take_session(server, session_id);
		forward_send_revalidate(
			server, &(struct zab_session){.id = session_id,
						      .timeout_ms = connection->timeout_ms});
	}
	sync_catch_up(server, connection);
}

static void take_over(struct server *server, struct connection *connection, session_id_t session_id)
{
	session_set_owner(&server->tracker, session_id, SESSION_OWNER_SELF);
	if (server->role.kind == SERVER_LEADER &&
	    (server->terms.has_leases || server->terms.can_hold)) {
		if (!local_find(server, session_id))
			move_log(server, session_id);
		revalidate(server, connection, session_id);
		return;
	}
	connection_set_session(server, connection, session_id);
	welcome(server, connection);
}

/*
 * A server that is cut off can't tell whether a session lives. Of one that it has never heard of it
 * says that it doesn't: its client has seen nothing newer, so it has lost no znode by that.
 */
static bool is_beyond_reach(const struct server *server, session_id_t session_id)
{
	const struct tree_session *session = tree_find_session(server->tree, session_id);

	return (server->role.kind == SERVER_READ_ONLY || server->hold.phase == HOLD_LEADERLESS) &&
	       session && session->open;
}

static void resume_session(struct server *server, struct connection *connection,
			   const struct zk_connect_request *request)
{
	struct connection *earlier = connection_of_session(server, request->session_id);

	if (is_beyond_reach(server, request->session_id)) {
		connection_close(server, connection, "its session can't be validated here");
		return;
	}
	/* Apache closes the earlier connection first, so any client can disconnect any other. */
	if (connection->granted.rank == ZK_RIGHT_REVOKED ||
	    !grants_is_password(server, request->session_id, request->password)) {
		turn_away(server, connection);
		return;
	}
	if (earlier)
		connection_close(server, earlier, "its session has a newer connection");
	if (server->role.kind == SERVER_LEARNER && server->hold.phase != HOLD_LEADERLESS)
		revalidate(server, connection, request->session_id);
	else if (session_touch(&server->tracker, request->session_id, connection->timeout_ms,
			       server->now_ms))
		take_over(server, connection, request->session_id);
	else if (server->role.kind == SERVER_LEADER &&
		 move_log_refusal(server, request->session_id))
		revalidate(server, connection, request->session_id);
	else
		turn_away(server, connection);
}

static int32_t clamp_timeout(const struct server *server, int32_t timeout_ms)
{
	if (timeout_ms < server->config.timeout_min_ms)
		return server->config.timeout_min_ms;
	if (timeout_ms > server->config.timeout_max_ms)
		return server->config.timeout_max_ms;
	return timeout_ms;
}

/* Return why the client is not served, or NULL. */
static const char *find_refusal(const struct server *server,
				const struct zk_connect_request *request)
{
	if (request->last_zxid_seen > role_applied(server))
		return "it has seen a newer zxid";
	if (server->role.kind == SERVER_READ_ONLY && !request->read_only)
		return "this server is read-only, and the client is not";
	if (request->has_xid_64 && !(keeper_features(server) & ZK_FEATURE(XID_64)))
		return "it asks for 64-bit xids, which are disabled";
	/* ClickHouse then connects again without it. */
	if (request->wants_compression)
		return "it asks for compression";
	return NULL;
}

static bool has_token(struct server *server, const struct zk_connect_request *request)
{
	int32_t cost = request->session_id == 0 ? server->config.new_session_cost
						: server->config.resumed_session_cost;
	const struct bucket *bucket = &server->bucket;

	if (!bucket_take(&server->bucket, cost, server->now_ms))
		return false;
	if (bucket->config.size > 0)
		metrics_observe(server->config.metrics, METRIC_TOKENS_MISSING,
				bucket->config.size - bucket->tokens);
	return true;
}

/* The mount's port of a standalone server may be that of all its clients. */
static bool is_read_only(const struct server *server, const struct connection *connection,
			 const struct zk_connect_request *request)
{
	return server->role.kind == SERVER_READ_ONLY ||
	       (connection->is_own && request->read_only && server->role.kind != SERVER_STANDALONE);
}

bool establish_begins_reader(const struct server *server, const struct connection *connection,
			     struct bytes frame)
{
	struct zk_connect_request request;
	struct jute_reader reader;

	jute_reader_init(&reader, frame.data, bytes_size(frame), bytes_size(frame));
	zk_connect_request_read(&reader, &request);
	return !reader.error && request.session_id == 0 &&
	       is_read_only(server, connection, &request);
}

/*
 * A client that has seen more than we have must not see time go back: it tries another server.
 * Of an epoch nothing is seen before its first transaction, but Java's leader shows its zxid.
 */
void establish_connect(struct server *server, struct connection *connection, struct bytes frame)
{
	struct zk_connect_request request;
	struct jute_reader reader;
	const char *refusal;

	jute_reader_init(&reader, frame.data, bytes_size(frame), bytes_size(frame));
	zk_connect_request_read(&reader, &request);
	if (MUTATES(server, SERVER_MUTATION_ACCEPT_AHEAD))
		request.last_zxid_seen = 0;
	if (!reader.error && request.last_zxid_seen > role_applied(server))
		connection->seen_zxid = request.last_zxid_seen;
	refusal =
		reader.error ? "its connect request is malformed" : find_refusal(server, &request);
	if (refusal) {
		connection_close(server, connection, refusal);
		return;
	}
	metrics_count(server->config.metrics, METRIC_CONNECTION_REQUESTS, 1);
	if (!has_token(server, &request)) {
		metrics_count(server->config.metrics, METRIC_CONNECTIONS_REJECTED, 1);
		limiting_close(server, connection, NULL, LIMIT_CONNECTION_RATE,
			       (uint64_t)server->bucket.config.size);
		return;
	}
	list_remove(&connection->unestablished);
	(void)grants_review(server, connection); /* A revoked client gets NOAUTH for everything. */
	connection->has_xid_64 = request.has_xid_64;
	connection->asks_about_caller = bytes_equal_text(request.password, ZK_CALLER_QUESTION);
	connection->has_read_only = request.has_read_only;
	connection->is_read_only = is_read_only(server, connection, &request);
	connection->timeout_ms = clamp_timeout(server, request.timeout_ms);
	lease_request(server, connection);
	if (request.session_id == 0) {
		begin_session(server, connection);
	} else {
		metrics_count(server->config.metrics, METRIC_CONNECTION_REVALIDATIONS, 1);
		resume_session(server, connection, &request);
	}
}
