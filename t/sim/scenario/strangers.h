#ifndef T_SIM_SCENARIO_STRANGERS_H
#define T_SIM_SCENARIO_STRANGERS_H

#include "t/sim/world/ensemble.h"

/*
 * How the stories of disks with another history than the ensemble's make them (scenario/story.h).
 * Each begins with all servers down and all disks empty, and ends when an ensemble works beside
 * them; the last one when it has shown that there is none.
 */
void sim_strangers_earlier(struct sim_ensemble *ensemble);
void sim_strangers_left_out(struct sim_ensemble *ensemble);
void sim_strangers_two_alone(struct sim_ensemble *ensemble);

/* False: a disk is kept out only by its epoch, so nothing is promised after further elections. */
bool sim_strangers_stay_apart(const struct sim_ensemble *ensemble);

#endif
