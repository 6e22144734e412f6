#ifndef T_SIM_SCENARIO_MISDIRECTED_H
#define T_SIM_SCENARIO_MISDIRECTED_H

#include "t/sim/world/ensemble.h"

/*
 * The links of one server lead to another ensemble (world/neighbor.h), while both ensembles lose
 * their leaders. The server accepts no epoch from there, and is offered none unless that ensemble
 * has Apache's links. It serves again when its addresses are right.
 */
void sim_misdirected_tell(struct sim_ensemble *ensemble);

#endif
