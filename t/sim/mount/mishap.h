#ifndef T_SIM_MOUNT_MISHAP_H
#define T_SIM_MOUNT_MISHAP_H

#include "t/sim/mount/scene.h"

/*
 * What goes wrong for a mount. replicasim has the faults that only the servers have to survive.
 *
 *  - its connection breaks, at any time or with a request in flight
 *  - its network is silent in one direction or both, briefly or until its session expires
 *  - zkfs is stopped for a while, and the kernel goes on answering from its cache
 *  - its server or the leader crashes or pauses
 *  - all servers are restored from a backup, or start from an old copy of their data
 *  - the kernel forgets inodes
 */

/* Let one of these happen, and run the world until it is repaired. */
void sim_mishap_strike(struct sim_scene *scene);
/* Copy the data of a server for a later restore. All is quiet. */
void sim_mishap_back_up(struct sim_scene *scene);
/* From now on the kernel forgets inodes, after pauses of up to that length. 0: it does not. */
void sim_mishap_reclaim(struct sim_scene *scene, int64_t pause_us_max);

#endif
