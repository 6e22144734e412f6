#ifndef REPLICA_DRIVER_BODY_H
#define REPLICA_DRIVER_BODY_H

#include <stdatomic.h>

#include "replica/http/http.h"

/*
 * The short body of an admin command. The HTTP thread delivers bodies only into files, so this one
 * goes to a file in memory. Each takes a descriptor, which limits how many may arrive at once. The
 * super user is exempt, so that others can't keep it out.
 */
enum { DRIVER_BODY_SIZE_MAX = 4096, DRIVER_BODIES_MAX = 4 };

struct driver_body {
	atomic_uint *count; /* of all open bodies; NULL if this one is not open */
	char *member;
};

/* On the HTTP thread, before the body arrives. False: it can't be received now. */
bool driver_body_open(struct driver_body *body, atomic_uint *count, struct http_exchange *exchange);
/* Sets request.member, once the body has arrived. */
void driver_body_read(struct driver_body *body, struct http_exchange *exchange, const char *name);
void driver_body_release(struct driver_body *body); /* takes a zeroed one */

#endif
