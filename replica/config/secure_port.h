#ifndef REPLICA_CONFIG_SECURE_PORT_H
#define REPLICA_CONFIG_SECURE_PORT_H

#include "replica/config/configuration.h"

/*
 * Sets the TLS client port and its address, as a part of config_check. secureClientPort, the
 * server's own line or a note (port_note.h) names them. self may be NULL.
 */
int secure_port_choose(struct config *config, const struct quorum_server *self);

#endif
