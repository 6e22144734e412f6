#ifndef SERVER_ESTABLISH_H
#define SERVER_ESTABLISH_H

#include "replica/server/server_impl.h"

/*
 * A connect request begins or resumes a session (ZooKeeperServer.processConnectRequest). If the
 * answer has to wait, the connection gets PAUSE_CONNECT, which the caller lifts after the answer.
 */

/* Return whether the connect request begins a read-only session, which needs no transaction. */
bool establish_begins_reader(const struct server *server, const struct connection *connection,
			     struct bytes frame);
void establish_connect(struct server *server, struct connection *connection, struct bytes frame);
/* Propose or forward the createSession of the connection's session. */
void establish_create_session(struct server *server, const struct connection *connection);

/* The createSession was applied, or the leader has refused it. */
void establish_finish(struct server *server, struct connection *connection, bool is_valid);
/* The leader has answered the REVALIDATE. */
void establish_revalidated(struct server *server, struct connection *connection, bool is_valid);
/* Answer a connection that is REVALIDATING; or return false if it still has to wait. */
bool establish_resume(struct server *server, struct connection *connection);

#endif
