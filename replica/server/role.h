#ifndef SERVER_ROLE_H
#define SERVER_ROLE_H

#include "replica/server/server_impl.h"

/* A server's role begins and ends. Connections, watches and local sessions can survive it. */

void role_begin(struct server *server, enum server_role role, uint32_t epoch);
/* Tell the audit log that the unanswered writes of earlier roles will not be sent again. */
void role_begin_audit(struct server *server);
/* Forget everything of the role but the connections and the local sessions. */
void role_end(struct server *server);

#endif
