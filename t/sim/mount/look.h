#ifndef T_SIM_MOUNT_LOOK_H
#define T_SIM_MOUNT_LOOK_H

#include "t/sim/mount/truth.h"
#include "t/sim/mount/vfs.h"

/*
 * The reads of a program on the mount, each judged by the truth. They return false after an error
 * that says nothing about the path, such as a timeout.
 */
bool sim_look_at_attrs(struct sim_thread *thread, struct sim_truth *truth, int path,
		       struct sim_sight *ret_sight);
bool sim_look_at_value(struct sim_thread *thread, struct sim_truth *truth, int path,
		       struct sim_sight *ret_sight);
/* If the sight is that of a directory, ret_names says which of its children are listed. */
bool sim_look_at_names(struct sim_thread *thread, struct sim_truth *truth, int path,
		       struct sim_sight *ret_sight, bool ret_names[SIM_PATH_COUNT]);

#endif
