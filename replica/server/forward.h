#ifndef SERVER_FORWARD_H
#define SERVER_FORWARD_H

#include "replica/server/queue.h"

/*
 * A learner sends its clients' writes and syncs to the leader as REQUEST, new sessions as
 * createSession, and resumed ones as REVALIDATE (FollowerRequestProcessor, Learner).
 *
 * A connection's transactions come back in the order of its requests, each known by its session and
 * cxid. A new connection may use the same xids again, so a transaction answers a request only if it
 * was proposed after the request was sent. The learner must therefore know all transactions of the
 * session's earlier connections before it welcomes the client.
 *
 * Our leader answers REVALIDATE after those transactions, but Apache's answers at once, while they
 * may still be in its request queue. So the learner sends a sync after each REVALIDATE. The SYNC
 * follows the commits and INFORMs of that whole queue (PrepRequestProcessor, Leader.processSync).
 * The client is welcomed when both answers are here, and all known transactions are applied. The
 * leader refuses later requests of the old server with SESSIONMOVED, which ends the new connection
 * if the cxid matches one of its requests.
 *
 * A local session (local.h) has the same sync, and no REVALIDATE.
 */

/* Queue the write and send it; or return why it is refused. */
enum zk_code forward_write(struct server *server, struct connection *connection,
			   const struct client_request *request);
/* Send a write that is in its queue, unless its connection is held. */
void forward_send_write(struct server *server, struct queued *queued,
			const struct client_request *request);
/* The request counts in unapplied_size until it is answered. */
void forward_count_sent(struct server *server, struct queued *queued);
/* Return whether the transaction is that of the forwarded request. */
bool forward_is_answer(const struct queued *queued, const struct txn_header *header);
/* Return whether Apache's leader would survive the request. */
bool forward_is_harmless(const struct server *server, const struct zab_request *request,
			 const struct auth_ids *ids);

void forward_create_session(struct server *server, const struct connection *connection);
void forward_send(struct server *server, const struct zab_request *request,
		  const struct auth_ids *ids);
void forward_send_for(struct server *server, const struct connection *connection, int32_t xid,
		      int32_t opcode, struct bytes body);
void forward_send_revalidate(struct server *server, const struct zab_session *session);

#endif
