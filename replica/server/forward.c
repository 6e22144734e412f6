/*
 * What a learner can't decide: its clients' writes and syncs go to the leader as REQUEST, new
 * sessions as createSession, those that come back as REVALIDATE (FollowerRequestProcessor,
 * Learner).
 *
 * The link to the leader keeps their order, and so does the leader: a connection's transactions
 * come back in the order of its requests, each known by its session and cxid. Since xids can
 * begin anew with each connection, a transaction is a request's only if it was proposed after
 * that was sent: all that the session asked for over an earlier connection has to be known by
 * then. A leader of ours answers REVALIDATE behind that, but Apache's at once, when the session
 * has moved and what it asked for elsewhere may still be on its way through the request queue.
 * So a sync of the learner's own goes behind each REVALIDATE. Its SYNC comes behind everything
 * that was in that queue, proposed and committed (PrepRequestProcessor, Leader.processSync); the
 * INFORMs of it, too, which are all that an observer hears. The client is welcomed when both
 * answers are here and all that is known by then is applied. What its last server sends later is
 * refused with SESSIONMOVED, which ends the connection if it is taken for the client's.
 *
 * A local session (local.c) has the same sync, and no REVALIDATE.
 */
#include <stdlib.h>

#include "replica/server/answer.h"
#include "replica/server/server_impl.h"
#include "replica/tree/request.h"
#include "src/base/assert.h"
#include "src/base/endian.h"
#include "src/base/mem.h"
#include "src/zk/opcode.h"
#include "src/zk/record.h"

enum {
	/* What a sequential create has behind its path: "%010d" of an int. */
	SEQUENCE_SIZE_MAX = 11,
	/* A transaction has a header and a digest beyond its request, and a create a few fields. */
	TXN_GROWTH = 64,
	CREATE_GROWTH = 12,
	/* A leader needs about this much to store a REQUEST, beyond its body and ids. */
	BACKLOG_GROWTH = 128,
	/* The requests of closed connections are reclaimed when they have this size together. */
	ABANDONED_SIZE_MAX = 1 << 20,
};

static const uint8_t root[] = {0, 0, 0, 1, '/'}; /* a sync's body: a path */

/* ---- packets ---- */

void forward_send(struct server *server, const struct zab_request *request,
		  const struct auth_ids *ids)
{
	zab_request_write(action_packet_begin(server, SERVER_TO_LEADER, ZAB_LINK_NONE, ZAB_REQUEST),
			  request);
	action_packet_end(server, ids);
}

static void send_request(struct server *server, session_id_t session_id, int32_t cxid,
			 int32_t opcode, struct bytes body, const struct auth_ids *ids)
{
	const struct zab_request request = {
		.session_id = session_id, .cxid = cxid, .opcode = opcode, .body = body};

	forward_send(server, &request, ids);
}

static void send_for(struct server *server, const struct connection *connection, int32_t xid,
		     int32_t opcode, struct bytes body)
{
	const struct auth_ids ids = auth_get_ids(&connection->auth);

	send_request(server, connection->session_id, xid, opcode, body, &ids);
}

void forward_create_session(struct server *server, const struct connection *connection)
{
	uint8_t timeout[sizeof(uint32_t)];

	endian_put_u32(timeout, (uint32_t)connection->timeout_ms);
	send_request(server, connection->session_id, 0, ZK_OP_CREATE_SESSION,
		     bytes_of(timeout, sizeof(timeout)), NULL);
}

/* ---- writes ---- */

/* What the create adds to the paths of the session's ephemerals, if it succeeds. */
static size_t ephemeral_size_of(const struct request_create *create)
{
	size_t size = sizeof(int32_t) + bytes_size(create->path);

	if (!zk_create_is_ephemeral(create->flags))
		return 0;
	return create->flags == ZK_EPHEMERAL_SEQUENTIAL ? size + SEQUENCE_SIZE_MAX : size;
}

/*
 * Would the session's closeSession stay readable? An Apache leader doesn't ask. So what is on its
 * way counts as if it were there already.
 */
static enum zk_code judge_size(const struct server *server, const struct connection *connection,
			       const struct client_request *request, size_t ephemeral_size)
{
	size_t size_max = txn_ephemeral_size_max(server->config.jute_maxbuffer);
	const struct tree_session *session =
		tree_find_session(server->tree, connection->session_id);
	size_t present_size = session ? session->ephemeral_size : 0;

	if (ephemeral_size == 0 ||
	    present_size + connection->ephemeral_size + ephemeral_size <= size_max)
		return ZK_OK;
	limiting_report(server, connection, request, LIMIT_EPHEMERALS, size_max);
	return ZK_BADARGUMENTS;
}

static enum zk_code judge_multi(struct bytes body, size_t *ret_ephemeral_size)
{
	struct request_multi multi;
	struct request part;

	if (!request_multi_has_only(body, ZK_OPCODE_IN_MULTI))
		return ZK_MARSHALLINGERROR;
	request_multi_init(&multi, body);
	while (request_multi_next(&multi, &part))
		if (zk_opcode_is_create(part.opcode))
			*ret_ephemeral_size += ephemeral_size_of(&part.create);
	return ZK_OK;
}

/*
 * Would a Java leader survive it? It hangs at what does not decode, and every server ends at a
 * createTTL that has no ttl. deleteContainer is no client's to ask for.
 */
static enum zk_code judge(int32_t opcode, struct bytes body, size_t *ret_ephemeral_size)
{
	struct request request;

	if (opcode == ZK_OP_DELETE_CONTAINER)
		return ZK_BADARGUMENTS;
	if (opcode == ZK_OP_MULTI)
		return judge_multi(body, ret_ephemeral_size);
	if (!request_read(opcode, body, &request))
		return ZK_MARSHALLINGERROR;
	if (!zk_opcode_is_create(opcode))
		return ZK_OK;
	if (opcode == ZK_OP_CREATE_TTL &&
	    (!zk_create_has_ttl(request.create.flags) || request.create.ttl_ms <= 0 ||
	     request.create.ttl_ms > ZNODE_TTL_MS_MAX))
		return ZK_BADARGUMENTS;
	*ret_ephemeral_size = ephemeral_size_of(&request.create);
	return ZK_OK;
}

static size_t growth_of(const struct server *server, const struct request *request,
			const struct auth_ids *ids)
{
	if (zk_opcode_is_create(request->opcode))
		return CREATE_GROWTH +
		       auth_acls_growth(&server->config.auth, ids, &request->create.acls);
	if (request->opcode == ZK_OP_SET_ACL)
		return auth_acls_growth(&server->config.auth, ids, &request->set_acl.acls);
	return 0;
}

/*
 * Apache's leader proposes a transaction of any size, and every follower that can't read it drops
 * its link. The request must decode.
 */
static bool fits_in_txn(const struct server *server, int32_t opcode, struct bytes body,
			const struct auth_ids *ids)
{
	size_t size_max = txn_size_max(server->config.jute_maxbuffer);
	size_t size = TXN_GROWTH + bytes_size(body);
	struct request_multi multi;
	struct request request;

	/* Most are far too small: 16 bytes of "auth" become less than twice the ids. */
	if ((uint64_t)size * (4 + bytes_size(ids->encoded) / 8) <= size_max)
		return true;
	/* A leader that knows Keeper's writes checks the size itself. */
	if (request_features(opcode, body) != 0)
		return true;
	if (opcode != ZK_OP_MULTI)
		return request_read(opcode, body, &request) &&
		       size + growth_of(server, &request, ids) <= size_max;
	request_multi_init(&multi, body);
	while (size <= size_max && request_multi_next(&multi, &request))
		size += growth_of(server, &request, ids);
	return size <= size_max;
}

bool forward_is_harmless(const struct server *server, const struct zab_request *request,
			 const struct auth_ids *ids)
{
	size_t ignored = 0;

	if (request->opcode == ZK_OP_CHECK ||
	    !keeper_leader_knows(server, request->opcode, request->body) ||
	    judge(request->opcode, request->body, &ignored) != ZK_OK)
		return false;
	if (fits_in_txn(server, request->opcode, request->body, ids))
		return true;
	limiting_report_forwarded(server, request, ids, LIMIT_TRANSACTION_SIZE,
				  txn_size_max(server->config.jute_maxbuffer));
	return false;
}

void forward_count_sent(struct server *server, struct queued *queued)
{
	queued->sent_size =
		(uint32_t)(queued->size + queued->connection->auth.encoded.size + BACKLOG_GROWTH);
	server->unapplied_size += queued->sent_size;
}

void forward_send_write(struct server *server, struct queued *queued,
			const struct client_request *request)
{
	struct connection *connection = queued->connection;
	bool is_close = request->opcode == ZK_OP_CLOSE_SESSION;

	queued->zxid = server->proposed;
	if (server->config.audit_log)
		audit_log_note(server->config.audit_log, &server->config.auth, connection, request,
			       queued->zxid + 1,
			       zxid_make(zxid_epoch(server->epoch_zxid), UINT32_MAX));
	/* Java drops what comes behind it, and so do we. */
	connection->is_closing |= is_close;
	if (connection->failover != FAILOVER_HELD)
		send_for(server, connection, request->cxid, request->opcode,
			 is_close ? bytes_of("", 0) : request->body);
}

void forward_write(struct server *server, struct connection *connection,
		   const struct client_request *request)
{
	const struct auth_ids ids = auth_get_ids(&connection->auth);
	size_t ephemeral_size = 0;
	enum zk_code code = judge(request->opcode, request->body, &ephemeral_size);
	struct queued *queued;

	if (code == ZK_OK && !fits_in_txn(server, request->opcode, request->body, &ids)) {
		limiting_report(server, connection, request, LIMIT_TRANSACTION_SIZE,
				txn_size_max(server->config.jute_maxbuffer));
		code = ZK_BADARGUMENTS;
	}
	if (code == ZK_OK)
		code = judge_size(server, connection, request, ephemeral_size);
	if (code != ZK_OK) {
		intake_refuse(server, connection, request, code);
		return;
	}
	queued = queue_add(server, connection, request, server->terms.can_hold);
	queued->ephemeral_size = ephemeral_size;
	connection->ephemeral_size += ephemeral_size;
	queued->kind = QUEUED_FORWARDED;
	forward_count_sent(server, queued);
	if (ephemeral_size > 0 && local_find(server, connection->session_id))
		queued->err = ZK_EPHEMERALONLOCALSESSION;
	forward_send_write(server, queued, request);
	if (MUTATES(server, SERVER_MUTATION_ANSWER_EARLY) && request->opcode == ZK_OP_DELETE) {
		queued->kind = QUEUED_FAILED;
		queued->err = ZK_OK;
		intake_drain(server, connection);
	}
}

bool forward_is_answer(const struct queued *queued, const struct txn_header *header)
{
	/* A session that expires is closed with cxid 0, which can be a client's xid, too. */
	if (header->type == ZK_OP_CLOSE_SESSION && queued->request.opcode != ZK_OP_CLOSE_SESSION)
		return false;
	/* So has what a local session becomes everybody's by. */
	if (header->type == ZK_OP_CREATE_SESSION)
		return false;
	return header->cxid == queued->request.cxid && header->zxid > queued->zxid;
}

/* ---- sync ---- */

static bool is_sync(struct bytes body)
{
	struct zk_path_record record;
	struct jute_reader reader;

	jute_reader_init(&reader, body.data, bytes_size(body), bytes_size(body));
	zk_path_record_read(&reader, &record);
	return !reader.error;
}

static struct asked_sync *add_asked(struct server *server)
{
	struct asked_sync *asked = mem_zalloc(sizeof(*asked));

	list_append(&server->asked_syncs, &asked->link);
	return asked;
}

void forward_relay_sync(struct server *server, zab_link_t observer,
			const struct zab_request *request, const struct auth_ids *ids)
{
	add_asked(server)->observer = observer;
	forward_send(server, request, ids);
}

void forward_send_sync(struct server *server, struct queued *queued, struct bytes body)
{
	const struct server_action own = {.type = SERVER_SYNC, .link = ZAB_LINK_NONE};

	if (queued->connection->failover == FAILOVER_HELD)
		return;
	queued->asked = add_asked(server);
	queued->asked->queued = queued;
	queued->zxid = server->proposed;
	if (server->role == SERVER_LEADER)
		action_emit(server, &own);
	else
		send_for(server, queued->connection, queued->request.cxid, ZK_OP_SYNC, body);
}

static void ask_sync(struct server *server, struct queued *queued, struct bytes body)
{
	queued->kind = QUEUED_ASKED;
	if (server->role == SERVER_LEARNER)
		forward_count_sent(server, queued);
	forward_send_sync(server, queued, body);
}

/* The sync belongs to no session. */
static struct asked_sync *ask_own_sync(struct server *server)
{
	send_request(server, 0, 0, ZK_OP_SYNC, bytes_of(root, sizeof(root)), &AUTH_IDS_NONE);
	return add_asked(server);
}

void forward_send_barrier(struct server *server)
{
	ask_own_sync(server)->is_barrier = true;
}

/*
 * A client must not get around the limit on unapplied requests by closing its connection. Nobody
 * waits for the answers then, so one sync of no session finds out when the leader has handled them.
 */
void forward_reclaim(struct server *server)
{
	if (server->abandoned_size < ABANDONED_SIZE_MAX || server->hold.phase == HOLD_LEADERLESS)
		return;
	ask_own_sync(server)->abandoned_size = server->abandoned_size;
	server->abandoned_size = 0;
}

void forward_sync(struct server *server, struct connection *connection,
		  const struct client_request *request)
{
	struct queued *queued = queue_add(server, connection, request, true);

	if (is_sync(request->body)) {
		ask_sync(server, queued, request->body);
		return;
	}
	/* The request fails in its turn. */
	queued->kind = QUEUED_READ;
	intake_drain(server, connection);
}

void forward_send_revalidate(struct server *server, const struct zab_session *session)
{
	zab_session_write(
		action_packet_begin(server, SERVER_TO_LEADER, ZAB_LINK_NONE, ZAB_REVALIDATE),
		session);
	action_packet_end(server, NULL);
}

void forward_catch_up(struct server *server, struct connection *connection)
{
	const struct client_request request = {
		.opcode = ZK_OP_CREATE_SESSION,
		.received_ms = server->now_ms,
	};
	struct queued *queued = queue_add(server, connection, &request, false);

	ask_sync(server, queued, bytes_of(root, sizeof(root)));
}

void forward_revalidate(struct server *server, struct connection *connection)
{
	const struct zab_session session = {.id = connection->session_id,
					    .timeout_ms = connection->timeout_ms};

	relay_take_session(server, session.id);
	forward_send_revalidate(server, &session);
	forward_catch_up(server, connection);
}

static void forget_sync(struct asked_sync *asked)
{
	list_remove(&asked->link);
	free(asked);
}

/*
 * The leader's commits came before it on the link, but not all may be logged here yet. What is
 * proposed now includes them. A leader itself knows what was proposed before the sync.
 */
bool forward_synced(struct server *server)
{
	struct list *first = list_first(&server->asked_syncs);
	struct asked_sync *asked = first ? list_item(first, struct asked_sync, link) : NULL;
	struct queued *queued;

	if (!asked)
		return false;
	queued = asked->queued;
	server->unapplied_size -= asked->abandoned_size;
	/* What it was to wait for went to the observer before. */
	if (asked->observer != ZAB_LINK_NONE)
		action_send_sync(server, asked->observer);
	if (asked->is_barrier)
		hold_note_barrier(server);
	forget_sync(asked);
	if (!queued)
		return true;
	queued->asked = NULL;
	queued->kind = QUEUED_ZXID;
	if (server->role == SERVER_LEARNER)
		queued->zxid = server->proposed;
	if (queued->zxid > role_applied(server))
		list_append(&server->syncs, &queued->sync);
	else
		intake_drain(server, queued->connection);
	return true;
}

static struct queued *first_forwarded(const struct connection *connection)
{
	list_for_each (&connection->queue, at) {
		struct queued *queued = list_item(at, struct queued, link);

		if (queued->kind == QUEUED_FORWARDED)
			return queued;
	}
	return NULL;
}

/* A sync needs to wait no more. */
static void settle(struct queued *queued)
{
	if (queued->kind != QUEUED_ASKED && queued->kind != QUEUED_ZXID)
		return;
	queue_detach_sync(queued);
	queued->kind = QUEUED_READ;
}

/*
 * The leader had the sync before the write behind it, so what the sync is to wait for was
 * proposed before the write, and is applied: the answer needs no SYNC, which can come later
 * than the COMMIT. Nor may it wait: the write's turn is now.
 *
 * A refusal for a session that has moved proves nothing: it may be that of an older request with
 * the same cxid. It ends the connection in either case.
 */
void forward_settle_syncs(struct server *server, const struct txn *txn)
{
	const struct txn_header *header = &txn->header;
	struct connection *connection = connection_of_session(server, header->session_id);
	struct queued *write = connection ? first_forwarded(connection) : NULL;

	if (!write || !forward_is_answer(write, header))
		return;
	if (answer_is_refused(txn, ZK_SESSIONMOVED)) {
		connection_close(server, connection, "its session has moved to another server");
		return;
	}
	list_for_each (&connection->queue, at) {
		if (at == &write->link)
			break;
		settle(list_item(at, struct queued, link));
	}
	intake_drain(server, connection);
}

/* ---- sessions that are alive ---- */

static void forget_touched(struct server *server, struct touched *touched)
{
	map_remove(&server->touched, &touched->entry);
	free(touched);
}

void forward_note_touched(struct server *server, session_id_t session_id, int32_t timeout_ms)
{
	struct map_entry *entry =
		map_find(&server->touched, bytes_of(&session_id, sizeof(session_id)));
	struct touched *touched;

	if (entry) {
		map_item(entry, struct touched, entry)->timeout_ms = timeout_ms;
		return;
	}
	touched = mem_zalloc(sizeof(*touched));
	touched->id = session_id;
	touched->timeout_ms = timeout_ms;
	map_insert(&server->touched, &touched->entry, bytes_of(&touched->id, sizeof(touched->id)));
}

void forward_touch(struct server *server, struct connection *connection)
{
	if (connection->touch_round == server->touch_round ||
	    MUTATES(server, SERVER_MUTATION_NO_TOUCH))
		return;
	connection->touch_round = server->touch_round;
	forward_note_touched(server, connection->session_id, connection->timeout_ms);
}

/* A table that takes more than half of the largest packet goes on in the next. */
bool server_take_touched(struct server *server, struct buf *table)
{
	size_t count_max = txn_size_max(server->config.jute_maxbuffer) / 2 / ZAB_SESSION_SIZE;

	ASSERT(server->role == SERVER_LEARNER);
	map_for_each (&server->touched, at) {
		struct touched *touched = map_item(at, struct touched, entry);
		const struct zab_session session = {.id = touched->id,
						    .timeout_ms = touched->timeout_ms};

		if (count_max-- == 0)
			break;
		zab_session_write(table, &session);
		forget_touched(server, touched);
	}
	server->touch_round++;
	return server->touched.count > 0;
}

void forward_forget_all(struct server *server)
{
	list_for_each_safe (&server->asked_syncs, at)
		forget_sync(list_item(at, struct asked_sync, link));
	map_for_each (&server->touched, at)
		forget_touched(server, map_item(at, struct touched, entry));
	map_release(&server->touched);
	server->touch_round++;
}
