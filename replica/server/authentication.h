#ifndef SERVER_AUTHENTICATION_H
#define SERVER_AUTHENTICATION_H

#include "replica/server/server_impl.h"

/* Authentication requests concern only their connection, so they overtake its queue. */

/* Return false if the request is of another kind, and may be carried out. */
bool authentication_take(struct server *server, struct connection *connection,
			 const struct client_request *request);
/* This implements server_sasl_stepped. The caller lifts PAUSE_SASL. */
void authentication_take_sasl_step(struct server *server, struct connection *connection,
				   const struct server_sasl_step *step);
bool authentication_permits(const struct server *server, const struct connection *connection,
			    const struct zk_acls *acls, int32_t perms);

#endif
