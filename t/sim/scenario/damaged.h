#ifndef T_SIM_SCENARIO_DAMAGED_H
#define T_SIM_SCENARIO_DAMAGED_H

#include "t/sim/world/ensemble.h"

/* These tell the stories of damaged disks (scenario/story.h). */
void sim_damaged_minority(struct sim_ensemble *ensemble);
void sim_damaged_majority(struct sim_ensemble *ensemble);
void sim_damaged_tail(struct sim_ensemble *ensemble);

#endif
