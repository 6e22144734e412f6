#ifndef REPLICA_DRIVER_LISTEN_H
#define REPLICA_DRIVER_LISTEN_H

#include "replica/driver/driver_ports.h"

int driver_listen(struct driver *driver, struct error *ret_error);
void driver_unlisten(struct driver *driver); /* idempotent */
/*
 * Listen at the client address of the own line, unless the server is TLS-only. If that fails, log
 * an error, keep the old port and set ports->move_due_ms.
 */
void driver_move_clients(struct driver *driver);
/* Closes the client ports that the own line needs for peers, so that the server can still vote. */
void driver_make_way_for_peers(struct driver *driver);

/* Logs the addresses that the client ports are bound to. */
void driver_log_ports(const struct driver *driver);

#endif
