#include "replica/server/local.h"

#include "replica/tree/request.h"
#include "src/base/assert.h"

bool local_begins(const struct server *server)
{
	return server->config.local_sessions && server->role.kind != SERVER_STANDALONE;
}

struct session *local_find(const struct server *server, session_id_t id)
{
	struct session *session = NULL;

	if (server->local_session_count > 0)
		session = session_find(&server->tracker, id);
	return session && session->is_local ? session : NULL;
}

void local_begin(struct server *server, session_id_t id, int32_t timeout_ms)
{
	struct session *session = session_track(&server->tracker, id, timeout_ms, server->now_ms);

	session->is_local = true;
	session->owner = SESSION_OWNER_SELF;
	server->local_session_count++;
}

static void forget(struct server *server, session_id_t id)
{
	session_forget(&server->tracker, id);
	server->local_session_count--;
}

void local_end(struct server *server, session_id_t id)
{
	struct connection *connection = connection_of_session(server, id);

	ASSERT(local_find(server, id));
	forget(server, id);
	if (connection)
		connection_close(server, connection, "its local session has ended");
}

bool local_upgrade(struct server *server, const struct connection *connection,
		   const struct client_request *request)
{
	struct session *session = local_find(server, connection->session_id);

	if (!session || !server->config.upgrades_sessions ||
	    !request_makes_ephemeral(request->opcode, request->body))
		return false;
	if (server->role.kind == SERVER_LEARNER) {
		forget(server, session->id);
	} else {
		session->is_local = false;
		server->local_session_count--;
	}
	return true;
}
