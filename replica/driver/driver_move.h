#ifndef REPLICA_DRIVER_MOVE_H
#define REPLICA_DRIVER_MOVE_H

#include "replica/config/port_note.h"
#include "replica/driver/driver_ports.h"

/*
 * The client ports follow the server's own line when a reconfig changes it.
 *
 * 1. A port moves to the address of its part of the line. If that fails, it stays where it is, and
 *    the move is tried again.
 * 2. A port that the line has named closes when the line names only the other port, and that is
 *    open. It stays if the node's own mount needs it.
 * 3. A server that started without a plain port opens none.
 */

/* Call it once at the start, when driver->self is known. */
void driver_begin_moves(struct driver *driver);
/* Call it when driver->self has replaced that line. Returns whether a client part has changed. */
bool driver_follow_own_line(struct driver *driver, const struct quorum_server *old_self);
/* Return when a failed move is tried again, or 0. */
msec_t driver_move_due_ms(const struct driver *driver);
/* Tries the failed moves again. Returns whether one has ended, so that the notes are outdated. */
bool driver_move_clients(struct driver *driver);
/* Closes the client ports that the own line needs for peers, so that the server can still vote. */
void driver_make_way_for_peers(struct driver *driver);
/* The notes with which the next start opens the present ports. The caller releases them. */
struct port_notes driver_port_notes(const struct driver *driver);

#endif
