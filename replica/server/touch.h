#ifndef SERVER_TOUCH_H
#define SERVER_TOUCH_H

#include "replica/server/server_impl.h"

/* Each contact with a client renews its session, here or at the leader. */

/* The client is alive. Return false if its session is gone, or being closed. */
bool touch_session(struct server *server, struct connection *connection);
/* Renew the session as touch_session does, but without a new contact with its client. */
bool touch_renew(struct server *server, struct connection *connection);
/* A learner's next PING reports the session as alive. */
void touch_report(struct server *server, session_id_t session_id, int32_t timeout_ms);
void touch_forget_all(struct server *server);

#endif
