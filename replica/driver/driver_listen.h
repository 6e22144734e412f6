#ifndef REPLICA_DRIVER_LISTEN_H
#define REPLICA_DRIVER_LISTEN_H

#include "replica/driver/driver_ports.h"

int driver_listen(struct driver *driver, struct error *ret_error);
void driver_unlisten(struct driver *driver); /* idempotent */
/* Listen there from now on. If that fails, log an error, keep the old port and try again later. */
void driver_move_clients(struct driver *driver, const char *host, int port);
/* Call it once a turn. */
void driver_move_clients_if_due(struct driver *driver);

/* Logs the addresses that the client ports are bound to. */
void driver_log_ports(const struct driver *driver);

#endif
