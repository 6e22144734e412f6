#ifndef SERVER_REMOVAL_H
#define SERVER_REMOVAL_H

#include "replica/server/server_impl.h"

/*
 * A server that makes transactions removes the containers that have lost their last child, and the
 * TTL znodes that have expired (ContainerManager).
 *
 * A check visits each of them once, and removes them one by one: a thousand deletes at once would
 * delay the clients, and wake all watchers at the same moment. A nested container comes after its
 * parent, so the parent goes with the next check.
 *
 * With znode.ttl.checkIntervalMs, a second check looks at the TTL znodes alone. It is meant to be
 * punctual, so it removes a few in each millisecond.
 */

void removal_begin_role(struct server *server);
void removal_end_role(struct server *server);

msec_t removal_next_tick_ms(const struct server *server);
void removal_tick(struct server *server);

#endif
