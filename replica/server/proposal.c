/*
 * Writes of a standalone or a leader. A request becomes a transaction when it comes in, against
 * everything proposed before; the transaction goes to the log (a leader's zab stands between);
 * committed, it is applied, and only then its client is answered.
 */
#include "replica/server/server_impl.h"
#include "src/base/assert.h"
#include "src/zk/opcode.h"
#include "src/zk/record.h"

enum { TXN_BUFFER_SIZE_KEPT = 64 * 1024 };

void proposal_forget(struct server *server, struct proposal *proposal)
{
	server->unapplied_size -= proposal->size;
	list_remove(&proposal->link);
	blob_unref(proposal->txn);
	spool_free(proposal);
}

void proposal_forget_all(struct server *server)
{
	list_for_each_safe (&server->proposals, at)
		proposal_forget(server, list_item(at, struct proposal, link));
}

/* server->txn holds the transaction of the next zxid. */
static void propose(struct server *server, size_t walked_size)
{
	struct proposal *proposal = spool_alloc(&server->in_process, sizeof(*proposal));
	struct server_action append = {.type = SERVER_APPEND};

	ASSERT(!server->txn.error);
	proposal->zxid = ++server->proposed;
	proposal->txn = blob_new_spooled(&server->txns, buf_bytes(&server->txn));
	proposal->is_awaited = false;
	proposal->size = proposal->txn->size + walked_size;
	server->unapplied_size += proposal->size;
	list_append(&server->proposals, &proposal->link);
	append.zxid = proposal->zxid;
	append.txn = proposal->txn;
	action_emit(server, &append);
	if (server->txn.capacity > TXN_BUFFER_SIZE_KEPT)
		buf_release(&server->txn);
	buf_reset(&server->txn);
}

static void place(const struct server *server, struct prep_request *request)
{
	request->zxid = server->proposed + 1;
	request->time_ms = server->wall_ms;
}

void proposal_refuse(struct server *server, struct prep_request *request, enum zk_code code)
{
	place(server, request);
	prep_refuse(&server->prep, request, code, &server->txn);
	propose(server, 0);
}

bool proposal_make(struct server *server, struct prep_request *request)
{
	place(server, request);
	if (prep_request(&server->prep, request, &server->txn))
		return false;
	if (server->prep.limit != PREP_LIMIT_NONE)
		limiting_report_prepared(server, request);
	usage_note_prepared(server, request);
	if (server->authors)
		authors_sign(server->authors, request, txn_size_max(server->config.jute_maxbuffer),
			     &server->txn);
	propose(server, server->prep.walked_size);
	return true;
}

void proposal_send_write(struct server *server, struct queued *queued,
			 const struct client_request *request)
{
	const struct connection *connection = queued->connection;
	struct prep_request prep = {
		.session_id = connection->session_id,
		.owner = SESSION_OWNER_SELF,
		.cxid = request->cxid,
		.opcode = request->opcode,
		.body = request->body,
		.ids = auth_get_ids(&connection->auth),
	};

	if (!proposal_make(server, &prep)) {
		queued->kind = QUEUED_FAILED;
		queued->err = ZK_MARSHALLINGERROR;
		return;
	}
	queued->kind = QUEUED_COMMIT;
	queued->zxid = server->proposed;
	if (server->config.audit_log)
		audit_log_note(server->config.audit_log, &server->config.auth, connection, request,
			       queued->zxid, queued->zxid);
}

void proposal_create_session(struct server *server, session_id_t session_id, int32_t timeout_ms,
			     session_owner_t owner)
{
	prep_create_session(&server->prep, session_id, timeout_ms, server->proposed + 1,
			    server->now_ms, server->wall_ms, &server->txn);
	session_set_owner(&server->tracker, session_id, owner);
	propose(server, 0);
}

void proposal_close_session(struct server *server, session_id_t session_id)
{
	struct prep_request request = {
		.session_id = session_id,
		.opcode = ZK_OP_CLOSE_SESSION,
		.body = bytes_of("", 0),
		.ids = AUTH_IDS_NONE,
	};
	bool is_proposed = proposal_make(server, &request);

	ASSERT(is_proposed);
}

bool proposal_remove(struct server *server, const struct znode *znode)
{
	if (!prep_remove(&server->prep, znode, server->proposed + 1, server->wall_ms, &server->txn))
		return false;
	propose(server, 0);
	return true;
}
