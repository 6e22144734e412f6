#ifndef T_SIM_SCENARIO_SEVERED_H
#define T_SIM_SCENARIO_SEVERED_H

#include "t/sim/world/ensemble.h"

/*
 * Liveness on a network that stays broken. Several times, the network takes a shape
 * (world/shapes.h) in which a quorum of voters is connected, and servers may crash at the same
 * moment. For as long as the shape lasts, the time without a write must not exceed
 *
 *	syncLimit ticks + 2 s			if all servers served before
 *	... + 1 s				if some make no claims: leaders wait longer for
 *those
 *	... + initLimit + syncLimit ticks	after other faults, which may have hit a sync
 *	... + 0.7 s for each voter		in a star, where any voter but the hub fails first
 *
 * plus the time that this world's messages and disks take, and the drift of its clocks.
 *
 * Where the kind of ensemble has a probe, the writes are those of the probe. Elsewhere clients
 * may rest for seconds: there the limit is for a leader that serves with a quorum that it reaches,
 * and a client's write must then commit before the network is repaired.
 */
void sim_severed_tell(struct sim_ensemble *ensemble);

#endif
