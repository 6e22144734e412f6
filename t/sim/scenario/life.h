#ifndef T_SIM_SCENARIO_LIFE_H
#define T_SIM_SCENARIO_LIFE_H

#include <stdint.h>

#include "t/sim/world/ensemble.h"

/*
 * What a past is made of (scenario/past.h, scenario/strangers.h): how an ensemble lives before the
 * time that a story is about. What doesn't come as it must fails the run.
 */
enum {
	LIFE_COMMITS_MAX = 30,
	/* A server that ends after so many actions of forming an ensemble ends at any step of it.
	 */
	LIFE_FORMATION_ACTIONS_MAX = 80,
};

/* ---- chance ---- */

int64_t life_draw(struct sim_ensemble *ensemble, int64_t low, int64_t high);
struct sim_host *life_draw_voter(struct sim_ensemble *ensemble);

/* ---- time ---- */

/* For a while. */
void life_go_on(struct sim_ensemble *ensemble);
/* Until it is so; else the run fails with what. */
void life_need(struct sim_ensemble *ensemble, sim_condition_fn *condition, const char *what);
/* Until so many more transactions are committed. */
void life_commit(struct sim_ensemble *ensemble, int64_t more);

/* ---- an ensemble ---- */

/* New servers are one, and have written something. */
void life_begin(struct sim_ensemble *ensemble);
/* End count leaders, one after the other: epochs and histories grow. */
void life_change_leaders(struct sim_ensemble *ensemble, int64_t count);
/* Clients wait until everybody has everything. */
void life_rest(struct sim_ensemble *ensemble);
/* All begin to form one, and now and then a voter ends at some step of that, and comes back. */
void life_form(struct sim_ensemble *ensemble);
/* All are down, and start. For long nobody may serve with the disks as they are. */
void life_refuse(struct sim_ensemble *ensemble);

/* ---- servers ---- */

/* A voter is a standalone for a while, and stops. Its history goes on, or begins there. */
void life_alone(struct sim_ensemble *ensemble, struct sim_host *host);
/* No operator says that the empty ones may begin an ensemble. */
void life_without_word(struct sim_ensemble *ensemble);

#endif
