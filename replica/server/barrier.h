#ifndef SERVER_BARRIER_H
#define SERVER_BARRIER_H

#include "replica/server/server_impl.h"

/*
 * The barrier at which writers wait for the holders of read leases (readers.h). It joins the
 * holders of this server with those of the other sides. A server without config.readers grants no
 * lease, and its barrier is an ordinary sync.
 */

void barrier_begin_role(struct server *server);
void barrier_end_role(struct server *server);

/* ---- a client's requests ---- */

/* A sync has come, and has not been sent on yet. Return whether it must wait in the queue. */
bool barrier_take_sync(struct server *server, struct connection *connection,
		       const struct client_request *request);
/* The request is the first in its queue, and complete. Return whether it may be answered. */
bool barrier_passes(struct server *server, struct connection *connection,
		    const struct client_request *request);
/* Return a connection for which that has become true, or NULL. */
struct connection *barrier_take_released(struct server *server);
/* Append the end of the reply to a sync of ZK_READ_LEASE_PATH. */
void barrier_write_grant(struct server *server, struct connection *connection, struct buf *out);
/* A write has been proposed or forwarded. */
void barrier_take_write(struct server *server, const struct connection *connection);
/* Answer a getData of ZK_VISIBLE_PATH. */
enum zk_code barrier_subscribe(struct server *server, struct connection *connection);

/* ---- transactions and time ---- */

void barrier_before_apply(struct server *server, const struct txn *txn);
/* Call it before the writer's reply, so that VISIBLE comes first if nobody has to confirm. */
void barrier_after_apply(struct server *server, const struct txn *txn);
/* Do what is due. Call it at the end of an event. */
void barrier_review(struct server *server);
void barrier_tick(struct server *server);
msec_t barrier_next_tick_ms(const struct server *server);

#endif
