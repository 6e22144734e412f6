#ifndef T_SIM_SCENARIO_OPERATOR_H
#define T_SIM_SCENARIO_OPERATOR_H

#include "t/sim/world/ensemble.h"

/*
 * An operator who reconfigures the ensemble again and again, as the seed says: servers leave and
 * join, voters become observers, the leader is removed.
 */
struct sim_operator {
	struct sim_ensemble *ensemble;
	struct prng chance;
	struct sim_timer timer;
	bool is_done; /* everybody is to be a voter again, and then nothing changes any more */
};

void sim_operator_init(struct sim_operator *admin, struct sim_ensemble *ensemble, uint64_t seed);
void sim_operator_release(struct sim_operator *admin);

/* When it is done: every server is a voter again, and no other configuration is on its way. */
sim_condition_fn sim_operator_is_content;

#endif
