#ifndef T_SIM_SCENARIO_MOVED_H
#define T_SIM_SCENARIO_MOVED_H

#include "t/sim/world/ensemble.h"

/* These tell the stories of copied directories and missing logs (scenario/story.h). */
void sim_moved_old_copy(struct sim_ensemble *ensemble);
void sim_moved_voters(struct sim_ensemble *ensemble);
void sim_moved_logs(struct sim_ensemble *ensemble);

#endif
