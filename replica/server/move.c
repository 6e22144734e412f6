#include "replica/server/move.h"

#include "replica/server/proposal.h"
#include "src/zk/opcode.h"

enum { MOVE_CXID = ZK_XID_NOTIFICATION };

void move_log(struct server *server, session_id_t session_id)
{
	struct prep_request request = {.session_id = session_id, .cxid = MOVE_CXID};

	if (server->terms.can_hold && !MUTATES(server, SERVER_MUTATION_MOVE_UNLOGGED))
		proposal_refuse(server, &request, ZK_SESSIONMOVED);
}

/* It may be a local session of another member, whose client has given up its connection. */
bool move_log_refusal(struct server *server, session_id_t session_id)
{
	if (!server->terms.can_hold || !server->config.local_sessions)
		return false;
	move_log(server, session_id);
	return true;
}

void move_note_error(struct server *server, const struct txn *txn)
{
	struct connection *connection = connection_of_session(server, txn->header.session_id);

	if (!connection || txn->header.cxid != MOVE_CXID ||
	    txn->record.error.err != ZK_SESSIONMOVED)
		return;
	/* One move before the welcome is the connection's own. Of two, it may be the first. */
	if (connection->failover == FAILOVER_AWAITS_OWN_MOVE)
		connection->failover = FAILOVER_READY;
	else if (connection->failover != FAILOVER_HELD)
		connection->failover = FAILOVER_MAY_HAVE_MOVED;
	else
		connection_close_moved(server, connection);
}
