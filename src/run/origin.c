#include "src/run/origin.h"

#include "src/base/mount_table.h"
#include "src/base/proc.h"

enum {
	/* An unmount that propagates has removed the copy by then. */
	FOREIGN_MS = 1000,
	/* A service manager has restarted a zkfs in the same container by then. */
	UNKNOWN_MS = 10000,
};

/* The inode number of the host's mount namespace is fixed, or one of the first two dynamic ones. */
#define HOST_NAMESPACE_MAX 0xf0000001

/* The kernel reuses the ID of an unmounted mount. */
void origin_note(struct origin *origin, const struct target *target)
{
	if (!target->is_on_zkfs || (target->mount_id == origin->mount_id &&
				    (!target->namespace || target->namespace == origin->namespace)))
		return;
	origin->mount_id = target->mount_id;
	origin->namespace = target->namespace;
	origin->was_slave = proc_propagation_of(target->mount_id) == PROC_SLAVE;
}

/* When a mount is unmounted, its slaves vanish too, or they stay and lose their master. */
bool origin_is_cut_off(const struct origin *origin, long mount_id, msec_t dead_ms)
{
	uint64_t own = mount_table_namespace();
	enum proc_propagation propagation;

	if (origin->namespace ? origin->namespace == own : own <= HOST_NAMESPACE_MAX)
		return false;
	if (dead_ms < (origin->namespace ? FOREIGN_MS : UNKNOWN_MS))
		return false;
	propagation = proc_propagation_of(mount_id);
	return propagation == PROC_PRIVATE || (propagation == PROC_SHARED && origin->was_slave);
}
