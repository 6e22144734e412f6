#include "replica/server/touch.h"

#include <errno.h>
#include <stdlib.h>

#include "replica/server/lease.h"
#include "replica/server/local.h"
#include "src/base/assert.h"
#include "src/base/mem.h"

/* The client of this session has made contact since the last PING. */
struct touched {
	struct map_entry entry;
	session_id_t id;
	int32_t timeout_ms;
};

static void forget_touched(struct server *server, struct touched *touched)
{
	map_remove(&server->role.learner->touched, &touched->entry);
	free(touched);
}

void touch_report(struct server *server, session_id_t session_id, int32_t timeout_ms)
{
	struct map_entry *entry =
		map_find(&server->role.learner->touched, bytes_of(&session_id, sizeof(session_id)));
	struct touched *touched;

	if (entry) {
		map_item(entry, struct touched, entry)->timeout_ms = timeout_ms;
		return;
	}
	touched = mem_zalloc(sizeof(*touched));
	touched->id = session_id;
	touched->timeout_ms = timeout_ms;
	map_insert(&server->role.learner->touched, &touched->entry,
		   bytes_of(&touched->id, sizeof(touched->id)));
}

static void report_once(struct server *server, struct connection *connection)
{
	if (connection->touch_round == server->role.learner->touch_round ||
	    MUTATES(server, SERVER_MUTATION_NO_TOUCH))
		return;
	connection->touch_round = server->role.learner->touch_round;
	touch_report(server, connection->session_id, connection->timeout_ms);
}

/* One table takes at most half of the largest packet. */
bool server_take_touched(struct server *server, struct buf *table)
{
	struct learner_role *learner = server->role.learner;
	size_t count_max = txn_size_max(server->config.jute_maxbuffer) / 2 / ZAB_SESSION_SIZE;

	ASSERT(server->role.kind == SERVER_LEARNER);
	map_for_each (&learner->touched, at) {
		struct touched *touched = map_item(at, struct touched, entry);
		const struct zab_session session = {.id = touched->id,
						    .timeout_ms = touched->timeout_ms};

		if (count_max-- == 0)
			break;
		zab_session_write(table, &session);
		forget_touched(server, touched);
	}
	learner->touch_round++;
	return learner->touched.count > 0;
}

void touch_forget_all(struct server *server)
{
	map_for_each (&server->role.learner->touched, at)
		forget_touched(server, map_item(at, struct touched, entry));
}

bool touch_renew(struct server *server, struct connection *connection)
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
	report_once(server, connection);
	return true;
}

bool touch_session(struct server *server, struct connection *connection)
{
	if (!touch_renew(server, connection))
		return false;
	if (connection->lease.touched_ms != server->now_ms)
		lease_touch(server, connection);
	return true;
}

void server_connection_heard(struct server *server, connection_id_t id)
{
	struct connection *connection = connection_find(server, id);

	if (!connection || connection->state != CONNECTION_ESTABLISHED)
		return;
	connection->heard_ms = server->now_ms;
	(void)touch_session(server, connection); /* a session that is closing stays so */
}

/* A follower passes the sessions of its observers on to the leader. */
static void touch(struct server *server, zab_link_t link, const struct zab_session *session)
{
	if (server->role.kind == SERVER_LEARNER)
		touch_report(server, session->id, session->timeout_ms);
	else
		session_extend(&server->tracker, session->id, session->timeout_ms, server->now_ms,
			       link);
}

int server_learner_touched(struct server *server, zab_link_t link, struct bytes table)
{
	const uint8_t *at = table.data;
	size_t left = bytes_size(table);

	if (bytes_is_null(table) || left % ZAB_SESSION_SIZE != 0)
		return -EBADMSG;
	for (; left > 0; left -= ZAB_SESSION_SIZE, at += ZAB_SESSION_SIZE) {
		struct zab_session session;
		int error = zab_session_read(bytes_of(at, ZAB_SESSION_SIZE), &session);

		ASSERT(!error);
		touch(server, link, &session);
	}
	return 0;
}

void server_learner_silent(struct server *server, zab_link_t link)
{
	session_grant_grace(&server->tracker, link);
}
