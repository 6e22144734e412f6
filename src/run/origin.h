#ifndef RUN_ORIGIN_H
#define RUN_ORIGIN_H

#include "src/run/target.h"

/*
 * Where a mount comes from, and so whether it can return after its zkfs has ended. A dead mount is
 * replaced by the next zkfs in the same mount namespace, or by propagation from another one. A bind
 * mount of the mount point gets neither.
 *
 * Zero is the state before any mount was seen.
 */
struct origin {
	long mount_id;
	uint64_t namespace; /* of the zkfs process; 0: unknown */
	bool was_slave;
};

/* Call this after each target_find. */
void origin_note(struct origin *origin, const struct target *target);
/* Whether that mount, which has been dead for so long, will not be replaced. */
bool origin_is_cut_off(const struct origin *origin, long mount_id, msec_t dead_ms);

#endif
