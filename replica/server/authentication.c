#include "replica/server/authentication.h"

#include "replica/server/action.h"
#include "replica/server/grants.h"
#include "replica/server/limiting.h"
#include "replica/server/reply.h"
#include "src/base/assert.h"
#include "src/zk/opcode.h"
#include "src/zk/record.h"

/* EnsembleAuthenticationProvider */
static void count_ensemble(const struct server *server, struct bytes payload, enum zk_code code)
{
	enum metric_counter counter = METRIC_ENSEMBLE_RIGHT;

	if (code != ZK_OK)
		counter = METRIC_ENSEMBLE_WRONG;
	else if (bytes_size(payload) == 0 || !server->config.auth.ensemble_names)
		counter = METRIC_ENSEMBLE_ANY;
	metrics_count(server->config.metrics, counter, 1);
}

/* A learner sends the ids with every write, and Apache's leader reads no string beyond this size.
 */
static size_t ids_size_max(const struct server *server)
{
	size_t forwarded_max = txn_size_max(server->config.jute_maxbuffer);

	return server->role.kind == SERVER_LEARNER && forwarded_max < AUTH_SIZE_MAX ? forwarded_max
										    : AUTH_SIZE_MAX;
}

/* Report the limit and return false if the connection's ids are too large. */
static bool check_ids_size(const struct server *server, const struct connection *connection)
{
	if (!auth_is_full(&connection->auth) &&
	    connection->auth.encoded.size <= ids_size_max(server))
		return true;
	limiting_report(server, connection, NULL, LIMIT_CREDENTIALS, ids_size_max(server));
	return false;
}

static void take_auth(struct server *server, struct connection *connection, int64_t xid,
		      struct bytes body)
{
	struct zk_auth_packet packet;
	struct jute_reader reader;
	enum zk_code code = ZK_BADARGUMENTS;

	jute_reader_init(&reader, body.data, bytes_size(body), bytes_size(body));
	zk_auth_packet_read(&reader, &packet);
	if (!reader.error)
		code = auth_add(&connection->auth, &server->config.auth, packet.scheme,
				packet.auth);
	if (code != ZK_BADARGUMENTS && !check_ids_size(server, connection))
		code = ZK_AUTHFAILED;
	if (code == ZK_OK && !grants_review(server, connection))
		code = ZK_AUTHFAILED;
	if (!reader.error && bytes_equal_text(packet.scheme, "ensemble") &&
	    auth_has_scheme(&server->config.auth, "ensemble"))
		count_ensemble(server, packet.auth, code);
	if (code == ZK_BADARGUMENTS) {
		connection_close(
			server, connection,
			"its authentication request is malformed, or names another ensemble");
		return;
	}
	(void)reply_begin_at(server, connection, xid, 0, code); /* the header is all */
	reply_end(server, connection);
	if (code != ZK_OK && connection->state != CONNECTION_CLOSED)
		connection_close(server, connection, "its authentication failed");
}

/* ---- SASL ---- */

static void answer_sasl(struct server *server, struct connection *connection, int64_t xid,
			enum zk_code code, struct bytes token)
{
	const struct zk_sasl_token record = {.token = token};

	zk_sasl_token_write(reply_begin_at(server, connection, xid, 0, code), &record);
	reply_end(server, connection);
	if (code != ZK_OK && connection->state != CONNECTION_CLOSED)
		connection_close(server, connection, "its SASL login failed");
}

static void take_sasl(struct server *server, struct connection *connection, int64_t xid,
		      struct bytes body)
{
	struct zk_sasl_token record;
	struct jute_reader reader;

	jute_reader_init(&reader, body.data, bytes_size(body), bytes_size(body));
	zk_sasl_token_read(&reader, &record);
	if (reader.error || bytes_is_null(record.token)) {
		connection_close(server, connection, "its SASL request is malformed");
		return;
	}
	/* Without any configuration for SASL Java answers with a null token, and goes on. */
	if (!server->config.has_sasl) {
		answer_sasl(server, connection, xid, ZK_OK, BYTES_NULL);
		return;
	}
	connection->sasl_xid = xid;
	buf_append(&connection->sasl_token, record.token.data, bytes_size(record.token));
	connection_pause(server, connection, PAUSE_SASL);
	action_emit(server, &(struct server_action){.type = SERVER_SASL,
						    .connection = connection->id,
						    .bytes = buf_bytes(&connection->sasl_token)});
}

static bool is_sasl_required(const struct server *server)
{
	const char *schemes = server->config.enforced_schemes;

	return schemes && auth_names_have(schemes, bytes_of_text("sasl"));
}

static bool is_sasl_super_user(const struct server *server, struct bytes id)
{
	const char *const *user = server->config.sasl_super_users;

	while (user && *user && !bytes_equal_text(id, *user))
		user++;
	return user && *user;
}

void authentication_take_sasl_step(struct server *server, struct connection *connection,
				   const struct server_sasl_step *step)
{
	int64_t xid = connection->sasl_xid;

	ASSERT(connection->paused & PAUSE_SASL);
	buf_release(&connection->sasl_token);
	if (step->has_failed && (is_sasl_required(server) || !server->config.keeps_sasl_failed)) {
		answer_sasl(server, connection, xid,
			    is_sasl_required(server) ? ZK_SESSIONCLOSEDREQUIRESASLAUTH
						     : ZK_AUTHFAILED,
			    BYTES_NULL);
		return;
	}
	if (!bytes_is_null(step->id)) {
		auth_add_id(&connection->auth, "sasl", step->id);
		if (is_sasl_super_user(server, step->id))
			auth_add_id(&connection->auth, "super", bytes_of("", 0));
	}
	if (!check_ids_size(server, connection) || !grants_review(server, connection)) {
		answer_sasl(server, connection, xid, ZK_AUTHFAILED, BYTES_NULL);
		return;
	}
	answer_sasl(server, connection, xid, ZK_OK, step->token);
}

/* ---- who must be somebody ---- */

/* AuthenticationHelper: false, and the connection ends. */
static bool check_enforced(struct server *server, struct connection *connection, int64_t xid)
{
	const char *schemes = server->config.enforced_schemes;
	struct auth_ids ids = auth_get_ids(&connection->auth);
	struct auth_id id;

	if (!schemes)
		return true;
	for (size_t at = 0; auth_ids_next(&ids, &at, &id);)
		if (auth_names_have(schemes, id.scheme))
			return true;
	(void)reply_begin_at(server, connection, xid, 0, ZK_SESSIONCLOSEDREQUIRESASLAUTH);
	reply_end(server, connection);
	if (connection->state != CONNECTION_CLOSED)
		connection_close(server, connection,
				 "it has not authenticated as the server requires");
	return false;
}

bool authentication_take(struct server *server, struct connection *connection,
			 const struct client_request *request)
{
	if (request->opcode == ZK_OP_AUTH)
		take_auth(server, connection, request->xid, request->body);
	else if (request->opcode == ZK_OP_SASL)
		take_sasl(server, connection, request->xid, request->body);
	else
		return !check_enforced(server, connection, request->xid);
	return true;
}

bool authentication_permits(const struct server *server, const struct connection *connection,
			    const struct zk_acls *acls, int32_t perms)
{
	struct auth_ids ids = auth_get_ids(&connection->auth);

	return server->config.skip_acl || auth_permits(&server->config.auth, &ids, acls, perms);
}
