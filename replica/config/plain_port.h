#ifndef REPLICA_CONFIG_PLAIN_PORT_H
#define REPLICA_CONFIG_PLAIN_PORT_H

#include "replica/config/configuration.h"

/*
 * The plain client port, which clientPort, the server's own line or a note (port_note.h) names.
 *
 * The port is fixed if the note says "none", or if a read-only zoo.cfg is TLS-only. Then clientPort
 * alone opens it, and removing that key closes it again.
 */

/* Call it with the own line, or NULL, before the members in dataDir replace those of zoo.cfg. */
void plain_port_read_own_line(struct config *config, const struct quorum_server *self);

/* Sets the client port and its address, after secure_port_choose. self may be NULL. */
int plain_port_choose(struct config *config, const struct quorum_server *self);

#endif
