#ifndef T_UNIT_CLUSTER_H
#define T_UNIT_CLUSTER_H

#include "t/sim/world/ensemble.h"

/*
 * An ensemble in the simulated world (t/sim/world) that does what a test says, and nothing else:
 * hardly anything takes time, all disks write, nobody ends. What must hold in every run still ends
 * the test.
 */

/* All are down. */
void cluster_init(struct sim_ensemble *cluster, const struct sim_kind *kind, int voters,
		  int observers, uint64_t seed);

/* One thing happens, hardly taking time. False: there is none. */
bool cluster_step(struct sim_ensemble *cluster);
/* Until there is none. */
void cluster_settle(struct sim_ensemble *cluster);
void cluster_run(struct sim_ensemble *cluster, msec_t ms);
/* Within limit_ms, and settled; whether it came true. */
bool cluster_wait(struct sim_ensemble *cluster, msec_t limit_ms, sim_condition_fn *condition);
/* A leader that serves, as do so many servers, it included; its sid, or 0. */
int64_t cluster_leader(struct sim_ensemble *cluster, int count);
/* Run until then; ends the test if it doesn't come. */
int64_t cluster_await(struct sim_ensemble *cluster, int count);

msec_t cluster_now_ms(const struct sim_ensemble *cluster);

#endif
