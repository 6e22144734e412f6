#ifndef REPLICA_DRIVER_PORTS_H
#define REPLICA_DRIVER_PORTS_H

#include "replica/driver/driver_impl.h"
#include "replica/driver/fourletter.h"

/* The plain or the TLS client port. */
struct driver_port {
	struct listener *listener; /* It is NULL while the port is closed. */
	char *host;           /* The listener is bound to this host; NULL means all addresses. */
	int number;           /* It is -1 if there is no such port. */
	bool was_in_line;     /* The own line has named the port, so zoo.cfg may lack it. */
	msec_t move_due_ms;   /* The own line names another place, which is tried then; or 0. */
	bool has_failed_move; /* The log has reported that this place can't be used. */
};

/* The parts clients, listen, move and turn own these fields, and driver_words.c reports on them. */
struct driver_ports {
	struct driver_port plain;
	struct driver_port secure;
	struct listener *mount_listener; /* It serves the own mount, if there is one. */
	char *address;                   /* Clients on this machine reach the server here. */
	struct clients clients;
	struct conn_pool pool;   /* It keeps the connections that have requested a session. */
	struct http *lenders[2]; /* These HTTP ports, which may be NULL, lend descriptors to it. */
	struct list closing;     /* The replica has yet to learn that these clients are gone. */
	msec_t refused_ms;       /* A refused connection was last logged at this time. */
	uint64_t turn;           /* The loop had this turn_count when the waiting jobs last ran. */
	connection_id_t running; /* A job of this client is running; else it is 0. */
	int64_t job_end_us;      /* That job ends at this time. It is 0 before the first frame. */
	msec_t renewal_ms;       /* The sessions of waiting clients are renewed then; or it is 0. */
	struct group_check *group_check; /* At most one runs; NULL: no client waits for one. */
	struct fourletter fourletter;
	struct list listings; /* These long answers to words are being made, the oldest first. */
};

#endif
