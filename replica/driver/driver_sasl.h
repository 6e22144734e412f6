#ifndef REPLICA_DRIVER_SASL_H
#define REPLICA_DRIVER_SASL_H

#include "replica/driver/clients.h"
#include "replica/driver/driver_impl.h"
#include "replica/peers/peers_links.h"
#include "src/sasl/login.h"

struct driver_sasl {
	struct login *client_login;    /* It is NULL if clients can't authenticate by SASL. */
	struct list stepped;           /* The replica has yet to learn of these clients' steps. */
	struct clients_notice failed;  /* It limits the log lines about failed logins. */
	struct peers_sasl_rules peers; /* Its accepts is NULL if servers don't authenticate. */
};

int driver_open_sasl(struct driver *driver, struct error *ret_error);
void driver_close_sasl(struct driver *driver);
/* Return how servers authenticate to each other, or NULL if they don't. */
const struct peers_sasl_rules *driver_peer_sasl(const struct driver *driver);
/* Perform a SERVER_SASL action. */
void driver_step_sasl(struct driver *driver, struct client_socket *client, struct bytes token);
/* Report one step to the replica. Return false if none was left. */
bool driver_report_sasl(struct driver *driver);

#endif
