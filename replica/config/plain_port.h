#ifndef REPLICA_CONFIG_PLAIN_PORT_H
#define REPLICA_CONFIG_PLAIN_PORT_H

#include "replica/config/configuration.h"

/*
 * The plain client port, which clientPort or the server's own line names.
 *
 * A reconfig can give a server a line that it does not obey: the server is TLS-only, it can't
 * listen there, or it would have no client port left. The stored lines must equal the ensemble's,
 * so the server begins its dynamic file with a note, which other programs take for a comment:
 *
 *	# server 4 keeps its plain client port: none
 *	# server 4 keeps its plain client port: 2181 at 0.0.0.0
 *
 * At a start, the note takes the place of the line's client part. A line in a file without a note
 * was written by an operator, or was obeyed when it was stored.
 *
 * The port is fixed if the note says "none", or if a read-only zoo.cfg is TLS-only. Then clientPort
 * alone opens it, and removing that key closes it again.
 */

/* The note with its newline, which the caller frees. The port is -1 for none. */
char *plain_port_note(int64_t myid, const char *host, int port);
void plain_port_read_note(struct config *config, const char *text, size_t size);
/* Call it with the own line, or NULL, before the members in dataDir replace those of zoo.cfg. */
void plain_port_read_own_line(struct config *config, const struct quorum_server *self);

/* Sets the client port and its address, as a part of config_check. self may be NULL. */
int plain_port_choose(struct config *config, const struct quorum_server *self);

#endif
