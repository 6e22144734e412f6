#ifndef T_SIM_MOUNT_AUDIT_H
#define T_SIM_MOUNT_AUDIT_H

#include "t/sim/mount/vfs.h"

/*
 * A program that reads the mount's own account of its memory, in .zkfs/status. The kernel first
 * forgets all that it can. The mount may then keep only the inodes that the kernel still holds, and
 * the directories above them. Only those may make it exceed cache=.
 */
struct sim_audit {
	struct sim_thread thread;
	uint64_t lost_count;
	bool is_under_pressure; /* Over three quarters of cache= are used. */
};

/*
 * The mount must be idle. It may also keep a file for each write that has failed, to report that
 * later. The task ends by itself, and a breach fails the run.
 */
void sim_audit_start(struct sim_audit *audit, struct sim_kernel *kernel, uint64_t lost_count,
		     uint64_t seed);

#endif
