#ifndef SERVER_LIMITING_H
#define SERVER_LIMITING_H

#include "replica/server/server_impl.h"

/* These functions name the client and the request that reached a limit (metrics/limit.h). */

/* Report that the connection has reached a limit whose value is max. request may be NULL. */
void limiting_report(const struct server *server, const struct connection *connection,
		     const struct client_request *request, enum limit limit, uint64_t max);
/* Report it, and close the connection. */
void limiting_close(struct server *server, struct connection *connection,
		    const struct client_request *request, enum limit limit, uint64_t max);
/* Report it for a client of another server. ids may be NULL. */
void limiting_report_forwarded(const struct server *server, const struct zab_request *request,
			       const struct auth_ids *ids, enum limit limit, uint64_t max);
/* Report prep->limit, for a client of any server. */
void limiting_report_prepared(const struct server *server, const struct prep *prep,
			      const struct prep_request *request);

#endif
