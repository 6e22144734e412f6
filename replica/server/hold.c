#include "replica/server/hold.h"

#include "replica/server/action.h"
#include "replica/server/establish.h"
#include "replica/server/forward.h"
#include "replica/server/intake.h"
#include "replica/server/local.h"
#include "replica/server/proposal.h"
#include "replica/server/queue.h"
#include "replica/server/role.h"
#include "replica/server/sync.h"
#include "replica/server/touch.h"
#include "src/base/assert.h"
#include "src/zk/opcode.h"

/* ---- the leader is lost ---- */

static void hold_request(struct queued *queued)
{
	if (queued->kind == QUEUED_COMMIT) {
		queued->kind = QUEUED_FORWARDED;
		queued->zxid--;
		queued->connection->is_closing |= queued->request.opcode == ZK_OP_CLOSE_SESSION;
	} else if (queued->kind == QUEUED_ASKED || queued->kind == QUEUED_ZXID) {
		queue_detach_sync(queued);
		queued->kind = QUEUED_ASKED;
	}
}

/* A leader drops the requests of a session that it expires, so that queue has gaps. */
static bool has_session(const struct server *server, const struct connection *connection)
{
	const struct session *session = session_find(&server->tracker, connection->session_id);

	return connection->state == CONNECTION_ESTABLISHED &&
	       (!session || !session->closing || connection->is_closing);
}

static void hold_connection(struct server *server, struct connection *connection)
{
	list_for_each (&connection->queue, at)
		hold_request(list_item(at, struct queued, link));
	if (connection->failover == FAILOVER_MAY_HAVE_MOVED) {
		connection_close_as(server, connection, OUTCOME_MOVED,
				    "its session may have moved");
	} else if (!has_session(server, connection)) {
		connection_close_as(server, connection, OUTCOME_NO_SESSION,
				    "this server has stopped serving in its role");
	} else {
		connection->failover = FAILOVER_HELD;
	}
}

/* The leader may not have heard of the client's last contact. */
static void report_again(struct server *server, struct connection *connection)
{
	(void)touch_renew(server, connection); /* a session that is closing stays so */
}

/* A learner and a leader keep different accounts of their connections. */
static void adopt(struct server *server, struct connection *connection)
{
	if (connection->state != CONNECTION_ESTABLISHED)
		return;
	connection->touch_round = 0;
	if (server->role.kind == SERVER_LEARNER)
		heap_insert(&server->role.learner->silences, &connection->silence,
			    server->now_ms + connection->timeout_ms);
	else
		session_set_owner(&server->tracker, connection->session_id, SESSION_OWNER_SELF);
	list_for_each (&connection->queue, at) {
		struct queued *queued = list_item(at, struct queued, link);

		queued->sent_size = 0;
		if (server->role.kind == SERVER_LEARNER &&
		    (queued->kind == QUEUED_FORWARDED || queued->kind == QUEUED_ASKED))
			forward_count_sent(server, queued);
	}
	if (server->hold.phase != HOLD_LEADERLESS)
		report_again(server, connection);
}

static void for_each_open(struct server *server,
			  void (*visit)(struct server *server, struct connection *connection))
{
	map_for_each (&server->connections.by_id, at) {
		struct connection *connection = map_item(at, struct connection, by_id);

		if (connection->state != CONNECTION_CLOSED)
			visit(server, connection);
	}
}

static void change_role(struct server *server, enum server_role role, uint32_t epoch)
{
	role_end(server);
	role_begin(server, role, epoch);
	for_each_open(server, adopt);
}

void server_hold(struct server *server)
{
	action_begin_event(server);
	ASSERT(server->terms.can_hold && server->hold.phase != HOLD_LEADERLESS);
	server->hold = (struct server_hold){.phase = HOLD_LEADERLESS};
	for_each_open(server, hold_connection);
	change_role(server, SERVER_LEARNER, zxid_epoch(server->role.epoch_zxid));
}

/* ---- there is a leader again ---- */

void server_report_again(struct server *server)
{
	if (!MUTATES(server, SERVER_MUTATION_REPORT_ONCE))
		for_each_open(server, report_again);
}

/* A write must not get the ids that its connection has added since. */
static bool has_same_ids(const struct connection *connection)
{
	list_for_each (&connection->queue, at) {
		const struct queued *queued = list_item(at, struct queued, link);

		if (queued->kind == QUEUED_FORWARDED &&
		    queued->ids_size != connection->auth.encoded.size)
			return false;
	}
	return true;
}

static void send_again(struct server *server, struct queued *queued)
{
	if (queued->kind == QUEUED_ASKED)
		sync_send(server, queued, queued->request.body);
	if (queued->kind != QUEUED_FORWARDED)
		return;
	server->hold.write_count++;
	action_log(server, LOG_LEVEL_DEBUG, "session 0x%llx: sending the held %s with cxid %d",
		   (unsigned long long)queued->connection->session_id,
		   zk_opcode_name(queued->request.opcode), (int)queued->request.cxid);
	if (server->config.audit_log)
		audit_log_withdraw(server->config.audit_log, queued->connection->session_id,
				   queued->request.cxid, queued->zxid + 1);
	if (server->role.kind == SERVER_LEARNER)
		forward_send_write(server, queued, &queued->request);
	else
		proposal_send_write(server, queued, &queued->request);
}

static void release(struct server *server, struct connection *connection)
{
	if (connection->failover != FAILOVER_HELD)
		return;
	connection->failover = FAILOVER_READY;
	if (!has_same_ids(connection)) {
		connection_close_as(server, connection, OUTCOME_AUTHENTICATED,
				    "it has authenticated while its writes were held");
		return;
	}
	/* The end of a session closes its connection, so this is the upgrade of a local one. */
	if (!local_find(server, connection->session_id) &&
	    !tree_find_session(server->tree, connection->session_id))
		establish_create_session(server, connection);
	list_for_each (&connection->queue, at)
		send_again(server, list_item(at, struct queued, link));
	intake_drain(server, connection);
}

static void release_all(struct server *server)
{
	server->hold.phase = HOLD_NONE;
	for_each_open(server, release);
	role_begin_audit(server);
}

void hold_note_applied(struct server *server)
{
	if (server->hold.phase == HOLD_BARRIER_KNOWN &&
	    server->hold.barrier_zxid <= role_applied(server))
		release_all(server);
}

void hold_note_barrier(struct server *server)
{
	ASSERT(server->hold.phase == HOLD_BARRIER_SENT);
	server->hold.phase = HOLD_BARRIER_KNOWN;
	server->hold.barrier_zxid = server->role.proposed;
	action_log(server, LOG_LEVEL_DEBUG, "the barrier is at 0x%llx, and 0x%llx is applied",
		   (unsigned long long)server->role.proposed,
		   (unsigned long long)role_applied(server));
	hold_note_applied(server);
}

void server_rejoin(struct server *server, enum server_role role, uint32_t epoch, zxid_t proposed)
{
	action_begin_event(server);
	ASSERT(server->hold.phase == HOLD_LEADERLESS);
	server->hold.phase = HOLD_BARRIER_SENT;
	change_role(server, role, epoch);
	if (role == SERVER_LEARNER)
		server_note_proposed(server, proposed);
	if (role == SERVER_LEARNER && !MUTATES(server, SERVER_MUTATION_NO_BARRIER))
		sync_send_barrier(server);
	else
		release_all(server);
	intake_unstall(server);
}

bool server_has_released(const struct server *server, size_t *ret_write_count)
{
	*ret_write_count = server->hold.write_count;
	return server->hold.phase == HOLD_NONE;
}
