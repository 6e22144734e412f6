#ifndef FS_FAILOVER_H
#define FS_FAILOVER_H

#include "fs/core/fs.h"

/*
 * A mount that holds a lock leaves a silent server in time for the holder to keep it.
 *
 * A session waits two thirds of its timeout for a silent server, and a holder must stop at about
 * that time. But a move puts writes in doubt and interrupts events, and it gains nothing if the
 * whole ensemble is slow. So the session moves earlier only if all of this is true:
 *
 *  1. The mount holds a lock.
 *  2. The session has waited a sixth of its timeout for any answer. While a request waits, pings
 *     do not count, so a server without a leader is silent once a holder asks about its lock.
 *  3. Another server has then accepted a new session, a scout, and answered its sync. That server
 *     has a quorum, and accepts the mount's TLS and login.
 *  4. The session still has no answer a moment later. After an election, all answer at once.
 *
 * The same rules end a try to connect to a silent server.
 */
struct failover;

/* The options are those of fs->client. */
struct failover *failover_new(struct fs *fs, const struct client_options *options);
void failover_free(struct failover *failover);

#endif
