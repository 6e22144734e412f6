#include "replica/server/forward.h"

#include "replica/server/action.h"
#include "replica/server/keeper.h"
#include "replica/server/limiting.h"
#include "replica/server/local.h"
#include "replica/server/past.h"
#include "replica/server/queue.h"
#include "replica/tree/request.h"
#include "src/base/endian.h"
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
};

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

void forward_send_for(struct server *server, const struct connection *connection, int32_t xid,
		      int32_t opcode, struct bytes body)
{
	const struct auth_ids ids = past_ids_for(connection, opcode, body);

	send_request(server, connection->session_id, xid, opcode, body, &ids);
}

void forward_send_revalidate(struct server *server, const struct zab_session *session)
{
	zab_session_write(
		action_packet_begin(server, SERVER_TO_LEADER, ZAB_LINK_NONE, ZAB_REVALIDATE),
		session);
	action_packet_end(server, NULL);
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
	server->role.unapplied_size += queued->sent_size;
}

void forward_send_write(struct server *server, struct queued *queued,
			const struct client_request *request)
{
	struct connection *connection = queued->connection;
	bool is_close = request->opcode == ZK_OP_CLOSE_SESSION;

	queued->zxid = server->role.proposed;
	if (server->config.audit_log)
		audit_log_note(server->config.audit_log, &server->config.auth, connection, request,
			       queued->zxid + 1,
			       zxid_make(zxid_epoch(server->role.epoch_zxid), UINT32_MAX));
	/* Java drops what comes behind it, and so do we. */
	connection->is_closing |= is_close;
	if (connection->failover != FAILOVER_HELD)
		forward_send_for(server, connection, request->cxid, request->opcode,
				 is_close ? bytes_of("", 0) : request->body);
}

enum zk_code forward_write(struct server *server, struct connection *connection,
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
	if (code != ZK_OK)
		return code;
	queued = queue_add(server, connection, request, server->terms.can_hold);
	queued->ephemeral_size = ephemeral_size;
	connection->ephemeral_size += ephemeral_size;
	queued->kind = QUEUED_FORWARDED;
	forward_count_sent(server, queued);
	if (ephemeral_size > 0 && local_find(server, connection->session_id))
		queued->err = ZK_EPHEMERALONLOCALSESSION;
	forward_send_write(server, queued, request);
	if (MUTATES(server, SERVER_MUTATION_ANSWER_EARLY) && request->opcode == ZK_OP_DELETE)
		queued->kind = QUEUED_FAILED;
	return ZK_OK;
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
