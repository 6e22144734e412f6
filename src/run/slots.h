#ifndef RUN_SLOTS_H
#define RUN_SLOTS_H

#include "src/run/target.h"

/*
 * The slots of a semaphore are the lock files NAME, NAME.2, NAME.3 and so on. A plain lock has only
 * the first. A waiter queues for all slots at once, and withdraws from the others when it gets one.
 */

/* Returns the locked descriptor of a slot, -EBUSY if none is free, or another negative errno. */
int slots_try(const struct run_options *options, const struct target *target);
/* The same, but it waits for a slot. A lazy unmount ends the wait with -ENOTCONN. */
int slots_await(const struct run_options *options, const struct target *target, int mounts_fd);

/* Visit the first 16 holders that can be read. Each is a text such as "host1 pid 42". */
typedef void (*slots_holder_fn)(const char *holder, void *data);
void slots_list_holders(const struct run_options *options, const struct target *target,
			slots_holder_fn visit, void *data);

#endif
