#include "replica/server/proposal.h"

#include <stdlib.h>

#include "replica/server/action.h"
#include "replica/server/grants.h"
#include "replica/server/keeper.h"
#include "replica/server/limiting.h"
#include "replica/server/past.h"
#include "replica/server/queue.h"
#include "replica/server/usage.h"
#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/base/number.h"
#include "src/zk/opcode.h"
#include "src/zk/record.h"

enum { TXN_BUFFER_SIZE_KEPT = 64 * 1024 };
/* The expiry of a session without ephemerals costs about as much as so many deletes. */
enum { SESSION_WORK = 4 };
/* If a proposal changes many znodes, each adds this much to its size. */
enum { CHANGE_SIZE = 128, FREE_CHANGE_COUNT = 8 };

void proposal_begin_role(struct server *server)
{
	const struct prep_config prep = {
		.jute_maxbuffer = server->config.jute_maxbuffer,
		.digest_enabled = server->config.digest_enabled,
		.skip_acl = server->config.skip_acl,
		.auth = server->config.auth,
		.reconfig_enabled = server->config.reconfig_enabled,
		.local_sessions =
			server->config.local_sessions && server->role.kind == SERVER_LEADER,
		.server_id = server->config.server_id,
		.never_used_max_ms = server->config.never_used_max_ms,
		.enforce_quota = server->config.enforce_quota,
		.capacity = server->config.capacity,
		.reconfigure = server->config.reconfigure,
		.reconfigure_data = server->config.reconfigure_data,
		.removal_limits = keeper_removal_limits,
		.removal_data = server,
		.grants = server->config.grants,
		.timeout_max_ms = server->config.timeout_max_ms,
	};
	struct proposer *proposer = mem_zalloc(sizeof(*proposer));

	prep_init(&proposer->prep, &prep, server->tree, &server->tracker);
	if (server->config.names_authors)
		proposer->authors = authors_new(&server->config.auth);
	buf_init(&proposer->txn, 2 * (size_t)TXN_SIZE_MAX);
	spool_init(&proposer->txns, SPOOL_CHUNK_LARGE);
	list_init(&proposer->proposals);
	proposer->committed = server->role.proposed;
	server->role.proposer = proposer;
}

void proposal_end_role(struct server *server)
{
	struct proposer *proposer = server->role.proposer;

	list_for_each_safe (&proposer->proposals, at)
		proposal_forget(server, list_item(at, struct proposal, link));
	prep_release(&proposer->prep);
	authors_free(proposer->authors);
	buf_release(&proposer->txn);
	spool_release(&proposer->txns);
	free(proposer);
}

void proposal_forget(struct server *server, struct proposal *proposal)
{
	server->role.unapplied_size -= proposal->size;
	server->role.proposer->prep.proposed_size -= proposal->growth_size;
	server->role.proposer->expiry_work -= proposal->expiry_work;
	list_remove(&proposal->link);
	blob_unref(proposal->txn);
	spool_free(proposal);
}

/* The proposer's buffer has the transaction of the next zxid. */
static void propose(struct server *server, size_t walked_size)
{
	struct proposer *proposer = server->role.proposer;
	struct proposal *proposal = spool_alloc(&server->queues.others, sizeof(*proposal));
	struct server_action append = {.type = SERVER_APPEND};

	ASSERT(!proposer->txn.error);
	proposal->zxid = ++server->role.proposed;
	proposal->txn = blob_new_spooled(&proposer->txns, buf_bytes(&proposer->txn));
	proposal->expiry_work = 0;
	proposal->is_awaited = false;
	proposal->size = proposal->txn->size + walked_size;
	server->role.unapplied_size += proposal->size;
	proposal->growth_size = number_max(proposer->prep.overlay.growth.size, 0);
	proposer->prep.proposed_size += proposal->growth_size;
	list_append(&proposer->proposals, &proposal->link);
	append.zxid = proposal->zxid;
	append.txn = proposal->txn;
	action_emit(server, &append);
	if (proposer->txn.capacity > TXN_BUFFER_SIZE_KEPT)
		buf_release(&proposer->txn);
	buf_reset(&proposer->txn);
}

static void place(const struct server *server, struct prep_request *request)
{
	request->zxid = server->role.proposed + 1;
	request->time_ms = server->wall_ms;
}

void proposal_refuse(struct server *server, struct prep_request *request, enum zk_code code)
{
	struct proposer *proposer = server->role.proposer;

	place(server, request);
	prep_refuse(&proposer->prep, request, code, &proposer->txn);
	propose(server, 0);
}

/* Further removals wait while those in progress take a quarter of the memory for clients. */
static size_t weigh_removals(const struct server *server, const struct prep *prep)
{
	uint64_t weight;

	if (prep->removal_cost == 0)
		return 0;
	weight = (uint64_t)prep->removal_cost * server->config.unapplied_size_max /
		 (server->config.memory_size_max / 4 + 1);
	return weight > prep->walked_size ? (size_t)weight : prep->walked_size;
}

bool proposal_make(struct server *server, struct prep_request *request)
{
	struct proposer *proposer = server->role.proposer;
	size_t entry_count = proposer->prep.overlay.entries.count;

	place(server, request);
	request->all_offer_set_acl_if = request->opcode == ZK_OP_SET_ACL &&
					keeper_all_offer(server, ZK_FEATURE(SET_ACL_IF));
	if (prep_request(&proposer->prep, request, &proposer->txn))
		return false;
	if (proposer->prep.limit != PREP_LIMIT_NONE)
		limiting_report_prepared(server, &proposer->prep, request);
	if (proposer->prep.missing.right != ZK_RIGHT_NONE)
		grants_log_missing(server, &request->ids, proposer->prep.missing);
	usage_note_prepared(server, request, buf_bytes(&proposer->txn));
	if (proposer->authors)
		authors_sign(proposer->authors, request, proposer->prep.parts.size_max,
			     &proposer->txn);
	entry_count = proposer->prep.overlay.entries.count - entry_count;
	propose(server, weigh_removals(server, &proposer->prep) +
				(entry_count > FREE_CHANGE_COUNT ? entry_count * CHANGE_SIZE : 0));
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
		.ids = past_ids_for(connection, request->opcode, request->body),
	};

	if (!proposal_make(server, &prep)) {
		queued->kind = QUEUED_FAILED;
		queued->err = ZK_MARSHALLINGERROR;
		return;
	}
	queued->kind = QUEUED_COMMIT;
	queued->zxid = server->role.proposed;
	if (server->config.audit_log)
		audit_log_note(server->config.audit_log, &server->config.auth, connection, request,
			       queued->zxid, queued->zxid);
}

void proposal_create_session(struct server *server, session_id_t session_id, int32_t timeout_ms,
			     session_owner_t owner)
{
	struct proposer *proposer = server->role.proposer;

	prep_create_session(&proposer->prep, session_id, timeout_ms, server->role.proposed + 1,
			    server->now_ms, server->wall_ms, &proposer->txn);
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
	const struct tree_session *session = tree_find_session(server->tree, session_id);
	struct proposer *proposer = server->role.proposer;
	bool is_proposed = proposal_make(server, &request);
	struct proposal *proposal;

	ASSERT(is_proposed);
	proposal = list_item(proposer->proposals.prev, struct proposal, link);
	proposal->expiry_work = SESSION_WORK + (session ? (uint32_t)session->ephemerals.count : 0);
	proposer->expiry_work += proposal->expiry_work;
}

bool proposal_remove(struct server *server, const struct znode *znode)
{
	struct proposer *proposer = server->role.proposer;

	if (!prep_remove(&proposer->prep, znode, server->role.proposed + 1, server->wall_ms,
			 &proposer->txn))
		return false;
	propose(server, 0);
	return true;
}

void proposal_store_grants(struct server *server)
{
	struct proposer *proposer = server->role.proposer;

	if (!server->config.grants.initial || granted_find_table(server->tree))
		return;
	if (prep_first_table(&proposer->prep, server->role.proposed + 1, server->wall_ms,
			     &proposer->txn) == ZK_OK)
		propose(server, 0);
	else
		action_log(server, LOG_LEVEL_WARN,
			   "a client has created " ZK_GRANTS_PATH
			   ", so the initial grants cannot be "
			   "stored; delete that znode");
}

const char *server_take_warning(struct server *server)
{
	struct proposer *proposer = server->role.proposer;

	if (!proposer || proposer->prep.warning.size == 0)
		return NULL;
	buf_reset(&proposer->prep.warning);
	return (const char *)proposer->prep.warning.data;
}
