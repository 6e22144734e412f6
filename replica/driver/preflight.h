#ifndef REPLICA_DRIVER_PREFLIGHT_H
#define REPLICA_DRIVER_PREFLIGHT_H

#include "replica/config/configuration.h"
#include "src/base/buf.h"
#include "src/base/error.h"
#include "src/io/loop.h"

/*
 * Whether the machine can give a server its directories and ports. Nothing is created or changed.
 * The functions return 0 or a negative errno.
 */

/* Return the key of the first directory that is on tmpfs or ramfs, or NULL. */
const char *preflight_find_volatile(const struct config *config);

/*
 * The directories can be made or written to, and no two of the server's ports collide. A directory
 * that is not durable is logged.
 */
int preflight_check(struct loop *loop, const struct config *config, struct error *ret_error);

/*
 * For a check without a start: binds each port without listening, so a server that uses it is not
 * disturbed. A port that is in use is no error, since the check precedes the stop of the old
 * server; it gets a comment line in notes. Peer ports that other hosts can't reach are logged.
 */
int preflight_try_ports(struct loop *loop, const struct config *config, struct buf *notes,
			struct error *ret_error);

/* Whether a client port collides with a quorum or election port of this line. */
bool preflight_is_peer_port(struct loop *loop, const struct config *config,
			    const struct quorum_server *self, const char *host, int port);

#endif
