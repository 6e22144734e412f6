#include "replica/server/commit.h"

#include "replica/metrics/operations.h"
#include "replica/server/answer.h"
#include "replica/server/barrier.h"
#include "replica/server/establish.h"
#include "replica/server/forward.h"
#include "replica/server/grants.h"
#include "replica/server/hold.h"
#include "replica/server/intake.h"
#include "replica/server/learners.h"
#include "replica/server/local.h"
#include "replica/server/move.h"
#include "replica/server/proposal.h"
#include "replica/server/queue.h"
#include "replica/server/relay.h"
#include "replica/server/reply.h"
#include "replica/server/sync.h"
#include "replica/server/usage.h"
#include "replica/server/watching.h"
#include "replica/tree/prefetch.h"
#include "replica/tree/tree_digest.h"
#include "src/base/assert.h"
#include "src/zk/opcode.h"

/* ---- answers ---- */

static void answer(struct server *server, struct connection *connection, const struct txn *txn,
		   const struct queued *queued)
{
	struct answer reply = answer_of(txn, &server->apply);
	enum zk_code err = answer_code(&reply);

	reply.request = queued->request.body;
	/* The leader knows no more than that it doesn't know the session. */
	if (err != ZK_OK && queued->err != ZK_OK)
		err = queued->err;
	answer_write(&reply, reply_begin(server, connection, queued->request.xid, err));
	reply_count(server, connection, &queued->request);
	if (err == ZK_OK)
		metrics_count_operation(server->config.metrics, queued->request.opcode);
	reply_end(server, connection);
}

static bool is_answer(const struct queued *queued, const struct txn_header *header)
{
	if (queued->kind == QUEUED_FORWARDED)
		return forward_is_answer(queued, header);
	return queued->kind == QUEUED_COMMIT && queued->zxid == header->zxid;
}

/* The request that made this transaction stands at the head of its queue, if its client is still
 * here. */
static void answer_origin(struct server *server, const struct txn *txn)
{
	const struct txn_header *header = &txn->header;
	struct connection *connection = connection_of_session(server, header->session_id);
	struct queued *first = connection ? queue_first(connection) : NULL;
	bool is_end;

	if (!first || !is_answer(first, header))
		return;
	/* The session has moved to another server. Closing this connection tells the client. */
	if (answer_is_refused(txn, ZK_SESSIONMOVED)) {
		connection_close_moved(server, connection);
		return;
	}
	is_end = first->request.opcode == ZK_OP_CLOSE_SESSION;
	answer(server, connection, txn, first);
	if (is_end && connection->state != CONNECTION_CLOSED)
		connection_close(server, connection, "it closed its session");
	if (connection->state == CONNECTION_CLOSED)
		return;
	queue_remove(server, first);
	intake_drain(server, connection);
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
static void settle_syncs(struct server *server, const struct txn *txn)
{
	const struct txn_header *header = &txn->header;
	struct connection *connection = connection_of_session(server, header->session_id);
	struct queued *write = connection ? first_forwarded(connection) : NULL;

	if (!write || !forward_is_answer(write, header))
		return;
	if (answer_is_refused(txn, ZK_SESSIONMOVED)) {
		connection_close_moved(server, connection);
		return;
	}
	list_for_each (&connection->queue, at) {
		if (at == &write->link)
			break;
		settle(list_item(at, struct queued, link));
	}
	intake_drain(server, connection);
}

static void answer_syncs(struct server *server)
{
	struct connection *connection;

	while ((connection = sync_take_applied(server)))
		intake_drain(server, connection);
}

/* ---- applying ---- */

static void begin_session(struct server *server, session_id_t session_id, bool is_valid)
{
	struct connection *connection = connection_of_session(server, session_id);

	if (!connection || connection->state != CONNECTION_ESTABLISHING)
		return;
	establish_finish(server, connection, is_valid);
	intake_resume(server, connection, PAUSE_CONNECT);
}

/*
 * With local sessions a leader takes who is unknown to it for one of a learner's. But a learner
 * that is behind can still send what a session asked for that has expired: it stays known as
 * closing for longer than that can take.
 */
static void end_session(struct server *server, session_id_t session_id)
{
	struct connection *connection = connection_of_session(server, session_id);

	if (server->role.kind == SERVER_LEADER && server->config.local_sessions)
		session_bury(&server->tracker, session_id,
			     server->now_ms + server->config.timeout_max_ms);
	else
		session_forget(&server->tracker, session_id);
	if (server->role.relay)
		relay_forget_session(server, session_id);
	if (connection)
		connection_close(server, connection, "its session has ended");
}

/* An own proposal leads to the tree that was predicted; what others proposed may be wrong about
 * it, and is counted. */
static void check_digest(struct server *server, const struct txn *txn)
{
	bool differs = txn_contradicts_digest(txn, tree_digest(server->tree));

	if (server->role.kind != SERVER_LEARNER) {
		ASSERT(!differs);
		return;
	}
	tree_check_txn(&server->apply, txn);
	/* A transaction that does not fit the tree shows a difference without any digest. */
	if (!(differs && server->config.digest_enabled) && !apply_find_failure(&server->apply))
		return;
	server->unfit_count += !txn_has_known_digest(txn);
	server->digest_mismatches++;
	server->digest_mismatch_zxid = txn->header.zxid;
}

/* The leader had no memory to upgrade a local session, which this server has forgotten by now. */
static void end_refused_upgrade(struct server *server, session_id_t session_id)
{
	struct connection *connection = connection_of_session(server, session_id);

	if (connection && !local_find(server, session_id) &&
	    !tree_find_session(server->tree, session_id))
		connection_close(server, connection, "the leader did not upgrade its session");
}

static void follow_session(struct server *server, const struct txn *txn)
{
	const struct txn_header *header = &txn->header;

	switch (header->type) {
	case ZK_OP_CREATE_SESSION:
		begin_session(server, header->session_id, true);
		break;
	case ZK_OP_CLOSE_SESSION:
		end_session(server, header->session_id);
		break;
	case ZK_OP_ERROR:
		/* Until it is there a session asks for nothing but itself. */
		begin_session(server, header->session_id, false);
		if (header->cxid == 0 && txn->record.error.err == ZK_SYSTEMERROR)
			end_refused_upgrade(server, header->session_id);
		break;
	default:
		break;
	}
}

static void apply_counted(struct server *server, const struct txn *txn)
{
	struct tree_ttl_counts before = tree_ttl_counts(server->tree), after;

	apply_txn(&server->apply, txn);
	after = tree_ttl_counts(server->tree);
	metrics_count(server->config.metrics, METRIC_TTL_CREATED, after.added - before.added);
	metrics_count(server->config.metrics, METRIC_TTL_DELETED, after.removed - before.removed);
}

void commit_apply(struct server *server, const struct txn *txn)
{
	bool changes_grants;

	if (server->role.kind == SERVER_LEARNER)
		settle_syncs(server, txn);
	if (MUTATES(server, SERVER_MUTATION_CLOSE_UNAPPLIED) &&
	    server->role.kind == SERVER_LEARNER && txn->header.type == ZK_OP_CLOSE_SESSION &&
	    !connection_of_session(server, txn->header.session_id)) {
		tree_set_zxid(server->tree, txn->header.zxid);
		return;
	}
	if (server->role.kind == SERVER_LEARNER)
		metrics_observe(server->config.metrics, METRIC_COMMIT_LATENCY,
				server->wall_ms - txn->header.time);
	if (server->config.audit_log && txn->header.type == ZK_OP_CLOSE_SESSION)
		audit_log_session_end(server->config.audit_log,
				      tree_find_session(server->tree, txn->header.session_id),
				      server->config.audit_user);
	barrier_before_apply(server, txn);
	apply_counted(server, txn);
	changes_grants = grants_note_applied(server, txn);
	if (txn->header.type == ZK_OP_SET_ACL)
		server->acl_zxid = txn->header.zxid;
	watching_count_told(server);
	usage_note_applied(server, txn);
	metrics_observe(server->config.metrics, METRIC_PROPAGATION_LATENCY,
			server->wall_ms - txn->header.time);
	check_digest(server, txn);
	tree_mark_digest(server->tree);
	if (server->role.proposer)
		prep_applied(&server->role.proposer->prep, txn->header.zxid);
	if (server->config.recall)
		recall_log_add(server->config.recall, txn, &server->apply);
	if (server->config.audit_log)
		audit_log_applied(server->config.audit_log, txn, &server->apply);
	if (txn->header.type == ZK_OP_ERROR)
		move_note_error(server, txn);
	barrier_after_apply(server, txn);
	answer_origin(server, txn);
	if (changes_grants)
		grants_close_outdated(server);
	if (changes_grants && server->role.proposer)
		proposal_store_grants(server);
	follow_session(server, txn);
	answer_syncs(server);
	if (server->role.learners)
		learners_answer(server, txn->header.zxid);
	hold_note_applied(server);
}

/* ---- the server's own proposals ---- */

static void apply_proposal(struct server *server, const struct proposal *proposal)
{
	struct txn txn;
	int error = txn_decode(blob_bytes(proposal->txn), &txn);

	ASSERT(!error && txn.header.zxid == proposal->zxid);
	commit_apply(server, &txn);
}

static void prefetch(const struct server *server)
{
	const struct blob *txns[PREFETCH_COUNT];
	size_t count = 0;

	list_for_each (&server->role.proposer->proposals, at) {
		txns[count++] = list_item(at, struct proposal, link)->txn;
		if (count == PREFETCH_COUNT)
			break;
	}
	prefetch_txns(server->tree, txns, count);
}

void commit_apply_proposals(struct server *server)
{
	struct proposer *proposer = server->role.proposer;
	struct list *first;

	proposer->is_applying = false;
	while ((first = list_first(&proposer->proposals))) {
		struct proposal *proposal = list_item(first, struct proposal, link);

		if (proposal->zxid > proposer->committed)
			return;
		/* The driver takes a large output first, so that it can close the worst connection.
		 */
		if (server->actions.output_size > server->config.output_size_max / 8) {
			proposer->is_applying = true;
			return;
		}
		if (prefetch_is_due(proposal->zxid))
			prefetch(server);
		apply_proposal(server, proposal);
		proposal_forget(server, proposal);
	}
}
