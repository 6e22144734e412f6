#ifndef T_SIM_MOUNT_SCENE_H
#define T_SIM_MOUNT_SCENE_H

#include "t/sim/mount/audit.h"
#include "t/sim/mount/machine.h"
#include "t/sim/mount/user.h"
#include "t/sim/mount/watcher.h"
#include "t/sim/mount/writer.h"
#include "t/sim/world/ensemble.h"

/*
 * A seed of mountsim. The real mount runs between whole replicas and a model of the kernel:
 *
 *	users, the watcher, the helpers     threads that make system calls
 *	              |
 *	          the kernel                kernel.h
 *	              |
 *	            zkfs       writers      machine.h, writer.h: processes (process.h)
 *	              |           |
 *	           one or three servers     replica/replica.h
 *
 * A seed has several rounds. In each, the writers change the tree and the users read it, while one
 * or two things break (mishap.h). Then all is repaired. These must hold:
 *
 *  1. No read is old (truth.h).
 *  2. After each round, the watcher gets the true tree from the events alone (watcher.h).
 *  3. Each FUSE request gets one answer, and never a second.
 *  4. The mount stays within cache=, and keeps no inode that the kernel has forgotten (audit.h).
 *  5. The invariants of fs/check.h hold, and zkfs ends in order after SIGTERM.
 */
enum { SIM_WRITER_COUNT = 2, SIM_USER_COUNT = 2, SIM_MOUNT_NODE = SIM_NODES_MAX };

struct sim_scene {
	struct sim_ensemble ensemble;
	struct prng chance;
	struct sim_truth truth;
	struct sim_machine machine;
	struct sim_watcher watcher;
	struct sim_user users[SIM_USER_COUNT];
	struct sim_writer writers[SIM_WRITER_COUNT];
	struct sim_writer_counts writer_counts;
	struct sim_audit audit;
	bool changes_acls;
	struct sim_tally *tally;
	int64_t recovery_us; /* the longest time from the last write of a round to a true copy */

	/* mishap.c */
	struct sim_disk_copy backup; /* Its epoch is 0 until there is one. */
	struct sim_timer reclaim;
	int64_t reclaim_us_max;
};

/* The ensemble of a scene. */
extern const struct sim_kind sim_mounted_replicas;

/* Run the world until the condition holds. If that takes too long, fail with a sentence, if any. */
bool sim_scene_need(struct sim_scene *scene, bool (*condition)(const struct sim_scene *scene),
		    const char *missing);
void sim_scene_start_writers(struct sim_scene *scene);
void sim_scene_stop_writers(struct sim_scene *scene);

#endif
