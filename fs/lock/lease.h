#ifndef FS_LEASE_H
#define FS_LEASE_H

#include "fs/core/fs.h"

/*
 * Return for how long from now no leader can expire the mount's current session, or 0 if that is
 * not known. src/zk/client_lease.c has the proof and its assumptions.
 *
 * The call never waits. It begins a renewal if one is due, and nothing else does, so callers poll.
 * A renewal takes two round trips through the leader, and leaves more than half of the timeout.
 */
msec_t lease_remaining_ms(struct fs *fs);

#endif
