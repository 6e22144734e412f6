#ifndef FS_REPLICA_H
#define FS_REPLICA_H

#include <stdint.h>

#include "fs/host/options.h"
#include "fs/host/report.h"
#include "src/base/buf.h"
#include "src/client/client.h"
#include "src/io/loop.h"

/*
 * The replica of this mount, where SOURCE is a data directory or a zoo.cfg:
 * zkfsd as a child process (fs/server/child.h). It ends with zkfs, however that ends.
 *
 * If it ends earlier, it is restarted after a pause. The pause doubles from REPLICA_PAUSE_MIN_MS
 * to REPLICA_PAUSE_MAX_MS, and is reset by a replica that has served for REPLICA_STEADY_MS.
 *
 * The replica's log lines become lines of this process, with their level and area. A node in the
 * background keeps the log file and the pid file that zkServer.sh would keep.
 */
struct replica;

enum { REPLICA_PAUSE_MIN_MS = 250, REPLICA_PAUSE_MAX_MS = 30000, REPLICA_STEADY_MS = 60000 };

/*
 * Start the replica, and run the loop until it serves. If the replica of an earlier mount still
 * holds the data, zkfsd waits for its end. Returns 0, FS_EXIT_CONFIG or FS_EXIT_MOUNT.
 */
int replica_start(struct loop *loop, const struct fs_options *options, struct report *report,
		  struct replica **ret_replica, struct error *ret_error);

/* With clientPort=0, each start has another port. This client is given the new one. */
void replica_set_client(struct replica *replica, struct client *client);

/*
 * Call it after the log level has changed. The replica's own level is never below info: its lines
 * show that a slow start makes progress, and this process filters them.
 */
void replica_follow_log_level(struct replica *replica);

/* End the replica, run the loop until it is gone, and free it. NULL is fine. */
void replica_stop(struct replica *replica);

/* "127.0.0.1:2181,zk2:2181": where the mount reaches its replica, then the other servers. */
const char *replica_servers(const struct replica *replica);
/* The loopback port on which the replica serves this mount, also without a quorum. */
uint16_t replica_mount_port(const struct replica *replica);

/* The replica's last warning about its ensemble, such as why it finds no leader; or NULL. */
const char *replica_warning(const struct replica *replica);
void replica_forget_warning(struct replica *replica);

/* Append its lines of .zkfs/status. */
void replica_print_status(const struct replica *replica, struct buf *buf);

#endif
