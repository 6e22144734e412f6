#ifndef SERVER_PING_H
#define SERVER_PING_H

#include "replica/server/server_impl.h"

/*
 * A ping normally waits for the requests before it. But a client hangs up if it gets no reply, and
 * then cannot tell what became of its write. So a ping overtakes before that happens. Clients
 * recognize its reply by the xid, in any order.
 *
 * Not every client gains. Apache's C client sends no ping while it waits, Java's sends none while
 * it keeps sending requests, and the pings of a paused connection are not read.
 *
 * server_set_patience limits this, and the lease (lease.h) still closes the connection in time.
 */

/* Answer the first ping of the connection, if that is due. */
void ping_review(struct server *server, struct connection *connection);
void ping_tick(struct server *server);
msec_t ping_next_tick_ms(const struct server *server);

#endif
