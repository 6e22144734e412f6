#ifndef RUN_SLOTS_H
#define RUN_SLOTS_H

#include "src/run/target.h"

/*
 * The slots of a semaphore are the lock files NAME, NAME.2, NAME.3 and so on. A plain lock has only
 * the first. A waiter queues for all slots at once, and withdraws from the others when it gets one.
 */

/*
 * Returns a descriptor that holds the lock of one slot, or a negative errno. -EBUSY means that all
 * are taken, and the options forbid waiting. A lazy unmount ends the wait with -ENOTCONN.
 */
int slots_lock(const struct run_options *options, const struct target *target, int mounts_fd);

#endif
