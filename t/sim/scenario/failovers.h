#ifndef T_SIM_SCENARIO_FAILOVERS_H
#define T_SIM_SCENARIO_FAILOVERS_H

#include "t/sim/world/ensemble.h"

/*
 * Servers lose their leader again and again, while they keep running and their clients still reach
 * them. syncLimit is longer than any session, so only heartbeats and leases can help in time.
 */
void sim_failovers_tell(struct sim_ensemble *ensemble);

#endif
