#ifndef REPLICA_DRIVER_CLIENTS_H
#define REPLICA_DRIVER_CLIENTS_H

#include "replica/driver/driver_impl.h"
#include "replica/driver/fourletter.h"

struct driver_ports {
	struct listener *listener;        /* It is NULL while there is no plain port. */
	struct listener *secure_listener; /* It listens on secureClientPort. */
	struct listener *mount_listener;  /* It serves the own mount, if there is one. */
	char *client_host;      /* The listener is bound to this host; NULL means all addresses. */
	int client_port;        /* It is -1 if there is no plain port. */
	int secure_client_port; /* It is -1 if there is no secure port. */
	char *address;          /* Clients on this machine reach the server here. */
	msec_t move_due_ms;     /* A failed move of the port is tried again then; else it is 0. */
	struct clients clients;
	struct list closing; /* The replica has yet to learn that these clients are gone. */
	msec_t refused_ms;   /* A refused connection was last logged at this time. */
	uint64_t turn;       /* The loop had this turn_count when clients last stopped yielding. */
	connection_id_t reader; /* This client's frames are being handled; 0 in a new turn. */
	msec_t reader_ms;       /* The first of them was handled at this time. */
	struct fourletter fourletter;
};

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
/* Fill in everything that monitoring asks for, except the figures of the process. */
void driver_monitor(const struct driver *driver, struct monitor *monitor);

#endif
