#ifndef REPLICA_DRIVER_CLIENTS_H
#define REPLICA_DRIVER_CLIENTS_H

#include "replica/driver/driver_ports.h"

int driver_listen(struct driver *driver, struct error *ret_error);
void driver_unlisten(struct driver *driver); /* idempotent */
/* Listen there from now on. If that fails, log an error, keep the old port and try again later. */
void driver_move_clients(struct driver *driver, const char *host, int port);
/* Call these two once a turn. The second closes connections that asked for no session in time. */
void driver_move_clients_if_due(struct driver *driver);
void driver_drop_sessionless(struct driver *driver);
/* Call it once a turn. It reads again from the clients that were clogged or have yielded. */
void driver_update_clients(struct driver *driver);
/* Return whether the next turn has work, so that the loop must not block. */
bool driver_clients_have_work(const struct driver *driver);
void driver_perform_client(struct driver *driver, const struct server_action *action);
/* Enforce the memory limit. Report one closed connection to the replica; false if none was left. */
bool driver_report_closed(struct driver *driver);
/* Close all connections without a report to the replica. */
void driver_close_clients(struct driver *driver);

/* Logs the addresses that the client ports are bound to. */
void driver_log_ports(const struct driver *driver);

#endif
