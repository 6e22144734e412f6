#ifndef T_SIM_SCENARIO_SEVERED_H
#define T_SIM_SCENARIO_SEVERED_H

#include "t/sim/world/ensemble.h"

/*
 * Liveness on a network that stays broken. Several times, the network takes a shape
 * (world/shapes.h) in which a quorum of voters is connected, and servers may crash at the same
 * moment. For as long as the shape lasts, the time without a write must not exceed
 *
 *	syncLimit ticks + 2 s			if all servers served before
 *	... + 1 s				if some make no claims, as leaders wait longer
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

/*
 * A second shape is added before any server has noticed the first, so followers lose their leader
 * at different times. Writes must resume within the same limit after the first shape, or within
 * half of syncLimit + 2 s after the second. Ticks are long here: with short ones, two waits of
 * syncLimit would fit into the limit. All servers make claims.
 */
void sim_severed_twice_tell(struct sim_ensemble *ensemble);

#endif
