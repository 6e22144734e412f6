#ifndef REPLICA_IO_DRIVER_H
#define REPLICA_IO_DRIVER_H

#include "replica/config/configuration.h"
#include "src/base/error.h"
#include "src/io/loop.h"

/*
 * One replica as it runs: the driver that puts the pure server on a loop, a
 * store and client connections.
 *
 * What the server wants done (replica/server/server.h, actions) becomes writes
 * to connections and appends to the log; what the log has made durable becomes
 * server_committed; and behind it the tree follows, in batches, on the disk.
 *
 * One turn of the loop reads from all connections that have something, hands
 * what they proposed to the log worker as one group, and sends each
 * connection's replies in one write.
 *
 *	driver_open(&loop, &config, &driver, &error)	it serves
 *	loop_run(&loop);
 *	status = driver_close(driver);
 *
 * driver_stop (from a signal, or a pipe that ended) lets loop_run return once
 * everything is on disk; a store that fails lets it return at once.
 */
struct driver;

/*
 * 0 when it serves. Otherwise a negative errno and in *ret_error a sentence. The config must
 * outlive the driver.
 */
int driver_open(struct loop *loop, const struct config *config, struct driver **ret_driver,
		struct error *ret_error);

/*
 * What driver_open would return once the old server has stopped. It changes nothing and does not
 * disturb a running server. Remarks go to notes, as comment lines.
 */
int driver_check(struct loop *loop, const struct config *config, struct buf *notes,
		 struct error *ret_error);

/* Call it when the log level has changed: the pure server cannot read that itself. */
void driver_follow_log_level(struct driver *driver);

/* No new work; finish what was begun, write the tree out, stop the loop. Idempotent. */
void driver_stop(struct driver *driver);

/* Release everything. 0 if it was stopped in order, else -EIO: the store had failed. */
int driver_close(struct driver *driver);

/*
 * "host:port" where clients of this machine reach it, an IPv6 address in brackets, and behind it,
 * with commas, where clients reach the other servers of its ensemble: the client part of a server's
 * line, or the own client port on its host. For a mount with TLS these are the secure ports, and
 * the first address is that of --mount-fd, as it is without a plain port. The caller frees it.
 */
char *driver_addresses(const struct driver *driver);

#endif
