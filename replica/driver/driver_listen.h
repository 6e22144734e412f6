#ifndef REPLICA_DRIVER_LISTEN_H
#define REPLICA_DRIVER_LISTEN_H

#include "replica/driver/driver_ports.h"

int driver_listen(struct driver *driver, struct error *ret_error);
void driver_unlisten(struct driver *driver); /* idempotent */

/* Opens the port at that address, in place of its present listener, which stays on a failure. */
int driver_listen_at(struct driver *driver, struct driver_port *port, const char *host, int number,
		     struct error *ret_error);
bool driver_listens_at(const struct driver_port *port, const char *host, int number);
/* Closes the listener. The port keeps its address. */
void driver_close_port(struct driver_port *port);
/* Records in dataDir where clients on this machine reach the server. */
int driver_tell_address(struct driver *driver, const char *host, int port, struct error *ret_error);

/* Logs the addresses that the client ports are bound to. */
void driver_log_ports(const struct driver *driver);

#endif
