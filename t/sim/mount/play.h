#ifndef T_SIM_MOUNT_PLAY_H
#define T_SIM_MOUNT_PLAY_H

#include "t/sim/run.h"

/* Play one seed of a scene (scene.h). A failure frees nothing, as tasks are in mid-call. */
void sim_play(const struct sim_kind *kind, const struct sim_options *options,
	      struct sim_outcome *ret_outcome);

#endif
