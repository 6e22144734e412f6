#include "replica/server/relay.h"

#include <errno.h>
#include <stdlib.h>

#include "replica/server/action.h"
#include "replica/server/forward.h"
#include "replica/server/sync.h"
#include "replica/server/touch.h"
#include "src/base/mem.h"
#include "src/zk/opcode.h"

/* Where the client of a session is that has moved: at an observer, or here. */
struct relayed_session {
	struct map_entry entry;
	session_id_t id;
	session_owner_t owner;
};

/* A REVALIDATE that the leader has not answered. Several may be of the same session. */
struct relayed {
	struct list link;
	zab_link_t observer; /* SESSION_OWNER_SELF: this server has asked; NONE: the link is gone */
	struct zab_session session;
};

struct relay {
	bool has_observers;
	struct list revalidations; /* struct relayed, in their order */
	struct map sessions;       /* struct relayed_session */
};

void relay_begin_role(struct server *server)
{
	struct relay *relay = mem_zalloc(sizeof(*relay));

	list_init(&relay->revalidations);
	map_init(&relay->sessions);
	server->role.relay = relay;
}

/* ---- where the sessions' clients are ---- */

static struct relayed_session *find_session(const struct server *server, session_id_t id)
{
	struct map_entry *entry =
		map_find(&server->role.relay->sessions, bytes_of(&id, sizeof(id)));

	return entry ? map_item(entry, struct relayed_session, entry) : NULL;
}

static void move_session(struct server *server, session_id_t id, session_owner_t owner)
{
	struct relayed_session *session = find_session(server, id);

	if (!session) {
		session = mem_zalloc(sizeof(*session));
		session->id = id;
		map_insert(&server->role.relay->sessions, &session->entry,
			   bytes_of(&session->id, sizeof(session->id)));
	}
	session->owner = owner;
}

static bool has_moved(const struct server *server, session_id_t id, zab_link_t observer)
{
	const struct relayed_session *session = find_session(server, id);

	return session && session->owner != observer;
}

static void await_answer(struct server *server, zab_link_t observer,
			 const struct zab_session *session)
{
	struct relayed *relayed = mem_zalloc(sizeof(*relayed));

	relayed->observer = observer;
	relayed->session = *session;
	list_append(&server->role.relay->revalidations, &relayed->link);
}

void relay_take_session(struct server *server, session_id_t id)
{
	await_answer(server, SESSION_OWNER_SELF, &(struct zab_session){.id = id});
	if (server->role.relay->has_observers)
		move_session(server, id, SESSION_OWNER_SELF);
}

void relay_forget_session(struct server *server, session_id_t id)
{
	struct relayed_session *session = find_session(server, id);

	if (!session)
		return;
	map_remove(&server->role.relay->sessions, &session->entry);
	free(session);
}

/* ---- what observers send ---- */

/*
 * Apache's observers send on what their clients sent, whatever it is, and some of that is the end
 * of an Apache leader (forward.h). The client waits for a transaction, which only the leader can
 * make: so it gets one that fails, that of deleting the root.
 */
static void make_harmless(const struct server *server, struct zab_request *request,
			  const struct auth_ids *ids)
{
	static const uint8_t body[] = {0, 0, 0, 1, '/', 0xff, 0xff, 0xff, 0xff};

	if (request->opcode == ZK_OP_CREATE_SESSION || request->opcode == ZK_OP_CLOSE_SESSION ||
	    forward_is_harmless(server, request, ids ? ids : &AUTH_IDS_NONE))
		return;
	request->opcode = ZK_OP_DELETE;
	request->body = bytes_of(body, sizeof(body));
}

static void close_observer(struct server *server, zab_link_t observer)
{
	const struct server_action close = {
		.type = SERVER_CLOSE_LEARNER,
		.link = observer,
		.why = "sent a write for a session that has moved away: closing the connection",
	};

	relay_forget(server, observer);
	action_emit(server, &close);
}

void relay_request(struct server *server, zab_link_t observer, const struct zab_request *request,
		   const struct auth_ids *ids)
{
	struct zab_request copy = *request;

	server->role.relay->has_observers = true;
	/* The leader's answer names none, so each has to have one. */
	if (request->opcode == ZK_OP_SYNC) {
		sync_relay(server, observer, request, ids);
		return;
	}
	if (has_moved(server, request->session_id, observer)) {
		close_observer(server, observer);
		return;
	}
	make_harmless(server, &copy, ids);
	forward_send(server, &copy, ids);
}

void relay_revalidate(struct server *server, zab_link_t observer, const struct zab_session *session)
{
	struct connection *connection = connection_of_session(server, session->id);

	server->role.relay->has_observers = true;
	move_session(server, session->id, observer);
	if (connection)
		connection_close_moved(server, connection);
	await_answer(server, observer, session);
	forward_send_revalidate(server, session);
}

static void forget(struct relayed *relayed)
{
	list_remove(&relayed->link);
	free(relayed);
}

static void answer(struct server *server, const struct relayed *relayed, bool is_valid)
{
	if (is_valid)
		touch_report(server, relayed->session.id, relayed->session.timeout_ms);
	zab_revalidated_write(
		action_packet_begin(server, SERVER_TO_LEARNER, relayed->observer, ZAB_REVALIDATE),
		relayed->session.id, is_valid);
	action_packet_end(server, NULL);
}

bool relay_revalidated(struct server *server, session_id_t session_id, bool is_valid)
{
	list_for_each (&server->role.relay->revalidations, at) {
		struct relayed *relayed = list_item(at, struct relayed, link);
		bool is_own = relayed->observer == SESSION_OWNER_SELF;

		if (relayed->session.id != session_id)
			continue;
		if (!is_own && relayed->observer != ZAB_LINK_NONE)
			answer(server, relayed, is_valid);
		forget(relayed);
		return !is_own;
	}
	return false;
}

void relay_forget(struct server *server, zab_link_t observer)
{
	list_for_each (&server->role.relay->revalidations, at) {
		struct relayed *relayed = list_item(at, struct relayed, link);

		if (relayed->observer == observer)
			relayed->observer = ZAB_LINK_NONE;
	}
	sync_forget_observer(server, observer);
}

void relay_end_role(struct server *server)
{
	list_for_each_safe (&server->role.relay->revalidations, at)
		forget(list_item(at, struct relayed, link));
	map_for_each (&server->role.relay->sessions, at)
		relay_forget_session(server, map_item(at, struct relayed_session, entry)->id);
	map_release(&server->role.relay->sessions);
	free(server->role.relay);
}
