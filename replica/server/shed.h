#ifndef SERVER_SHED_H
#define SERVER_SHED_H

#include "replica/server/server_impl.h"

/*
 * An operator sheds connections so that their clients choose another member. A connection stays if
 * its session could not survive that, or if its client would only come back:
 *
 *  - A local session exists only here. This includes all sessions of a read-only server.
 *  - During a hold, no member may be able to take the session.
 *  - The node's own mount returns to this server by itself.
 *
 * The choice is not random. It takes the exact share, spread evenly over old and new connections.
 */

/* This implements server_shed. The asker's connection stays and is not counted; it may be NULL. */
struct zk_shed_result shed_connections(struct server *server, int32_t percentage,
				       const struct connection *asker);

#endif
