#ifndef T_SIM_WORLD_FAULTS_H
#define T_SIM_WORLD_FAULTS_H

#include <stdint.h>

#include "t/sim/world/ensemble.h"

/*
 * The nemesis: it breaks what can break, several things at once, as the seed
 * says, and repairs each after a while. Half of what it does it does to the leader.
 *
 *  - a process crashes: at once, or between two actions; a word of it is heard or not
 *  - all voters crash at one moment (the power fails)
 *  - a partition in two halves; a server cut off; one direction of one path cut
 *  - a bridge, a ring, a blocked port, a name that fails or changes (shapes.h)
 *  - a link breaks
 *  - a disk is slow, or full, or stuck
 *  - a process pauses
 *  - a disk is lost, of one voter, when all others are members; the new one is empty, or has an
 *    older copy of what was on it or on another's
 *
 * Independently of the faults, an operator asks any server for a handover to any server.
 */
enum { SIM_FAULTS_MAX = 6 };

struct sim_fault {
	struct sim_faults *faults;
	bool is_active;
	int type;
	struct sim_host *host;
	struct sim_obstacles obstacles;
	struct sim_timer repair;
};

struct sim_faults {
	struct sim_ensemble *ensemble;
	struct prng chance;
	struct sim_timer next;
	int64_t pace_us_max;
	struct sim_timer next_handover;
	struct prng handover_chance;
	bool was_wiped;
	bool keeps_disks; /* none is lost */
	/* Of a member's disk, as a backup made it at some time; its epoch is 0 until then. */
	struct sim_disk_copy copy;
	struct sim_fault active[SIM_FAULTS_MAX];
};

void sim_faults_init(struct sim_faults *faults, struct sim_ensemble *ensemble, uint64_t seed);
/* No fault from here on; everything is repaired, and every process runs. */
void sim_faults_stop(struct sim_faults *faults);
void sim_faults_release(struct sim_faults *faults);

#endif
