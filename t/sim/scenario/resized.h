#ifndef T_SIM_SCENARIO_RESIZED_H
#define T_SIM_SCENARIO_RESIZED_H

#include "t/sim/world/ensemble.h"

/* SIM_STORY_RESIZED (scenario/story.h). At its end all servers have the lines of all. */
void sim_resized_tell(struct sim_ensemble *ensemble);

#endif
