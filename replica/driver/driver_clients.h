#ifndef REPLICA_DRIVER_CLIENTS_H
#define REPLICA_DRIVER_CLIENTS_H

#include "replica/driver/driver_ports.h"

/* A client port listens with these options and this callback, whose data is the driver. */
struct conn_options driver_client_options(const struct driver *driver, bool takes_tls,
					  bool takes_plain);
void driver_accept_client(struct listener *listener, struct conn *conn, void *data);
/* Call it once at the start. It warns if the limit on open files is too low. */
void driver_budget_descriptors(struct driver *driver);
/* Call it every second. The HTTP ports get back the descriptors that clients no longer use. */
void driver_return_descriptors(struct driver *driver);
/* Call it once a turn. It closes connections that asked for no session in time. */
void driver_drop_sessionless(struct driver *driver);
/* Call it once a turn. It reads again from the clients that were clogged, and runs the jobs. */
void driver_update_clients(struct driver *driver);
void driver_perform_client(struct driver *driver, const struct server_action *action);
/* Enforce the memory limit. Report one closed connection to the replica; false if none was left. */
bool driver_report_closed(struct driver *driver);
/* Close the connections without TLS, except those of the own mount. Their sessions go on. */
void driver_close_plain_clients(struct driver *driver);
/* Close all connections without a report to the replica. */
void driver_close_clients(struct driver *driver);

#endif
