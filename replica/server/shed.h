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
 * The choice is not random. It takes the exact share, idle connections first, spread evenly over
 * old and new ones.
 *
 * No reply is dropped, because the next server may be one that can't recall it (src/zk/recall.h).
 * A busy connection gets PAUSE_SHED, and is closed when the requests in its queue are answered. It
 * stays after all if that takes a sixth of its session's timeout, or if it is held by then. What a
 * client sends after the shed has no effect, but only a zkfsd can always tell it so.
 */

/* This implements server_shed. The spared connection is not counted either; it may be NULL. */
struct zk_shed_result shed_connections(struct server *server, int32_t percentage,
				       const struct server_asker *asker,
				       const struct connection *spared);

/* The queue is empty, or the wait is over. False: the connection stays, so end its PAUSE_SHED. */
bool shed_finish(struct server *server, struct connection *connection);

#endif
