#ifndef SERVER_LOCAL_H
#define SERVER_LOCAL_H

#include "replica/server/server_impl.h"

/*
 * Only the server that a client is connected to knows its local session (LocalSessionTracker,
 * UpgradeableSessionTracker). The session begins and ends without a transaction, and a client that
 * moves to another server needs a new one.
 *
 * A local session can write: the leader takes an unknown session for a local one of a learner
 * (prep.c). But ephemerals need a session in the tree, so a createSession upgrades the session
 * before the first request that creates one.
 */

/* Return whether new sessions are local. */
bool local_begins(const struct server *server);
/* Return the session if it is local, or else NULL. */
struct session *local_find(const struct server *server, session_id_t id);
void local_begin(struct server *server, session_id_t id, int32_t timeout_ms);
/* The session has expired, or its client has closed it. Its connection ends. */
void local_end(struct server *server, session_id_t id);
/* Return true if the request upgrades a local session. The caller then creates the session. */
bool local_upgrade(struct server *server, const struct connection *connection,
		   const struct client_request *request);

#endif
