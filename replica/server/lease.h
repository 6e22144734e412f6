#ifndef SERVER_LEASE_H
#define SERVER_LEASE_H

#include "replica/server/server_impl.h"

/*
 * A member closes a connection before its session can expire, so that the client stops relying on
 * its ephemeral znodes in time. Two leaders could expire the session:
 *
 *  - The current one waits for the connection's timeout after it last heard of the client. The last
 *    contact that is known to have reached it is the connection's renewed_ms.
 *  - A successor waits for the timeout that the tree has, from its own start. No successor had
 *    started at the lease's backed_ms.
 *
 * A member cannot tell a short outage from a long one, so it closes late: after nine tenths of
 * those times. The client still has time to keep its session at another member, because a leader
 * adds a tick for the sessions of a silent learner, and a successor waits for a silent leader.
 *
 * No leader adds time if a link has simply ended, as it does when a process dies, or if the member
 * follows an observer master. During such a hold, the member closes after two thirds.
 */

/* The connect request goes to the leader now. A welcome shows that a quorum has confirmed it. */
void lease_request(const struct server *server, struct connection *connection);
/* Set the time of the next review; or close the connection, and return false. */
bool lease_review(struct server *server, struct connection *connection);
void lease_touch(const struct server *server, struct connection *connection);
void lease_tick(struct server *server);
msec_t lease_next_tick_ms(const struct server *server);

#endif
