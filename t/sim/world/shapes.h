#ifndef T_SIM_WORLD_SHAPES_H
#define T_SIM_WORLD_SHAPES_H

#include <stdint.h>

#include "t/sim/world/ensemble.h"

/*
 * Networks that are broken in other ways than into two halves. Each concerns one or two voters,
 * the victims:
 *
 *	alone		they reach only each other
 *	bridge		they reach one other voter, which reaches all
 *	deaf, mute	packets to them are lost, or packets from them
 *	quorum port	it is blocked between them and the others, or only their own is
 *	election port	it is blocked between them and the others
 *	name fails	nobody can make a new connection to them
 *	name changes	the same, and their links break
 *
 * or all voters:
 *
 *	ring		each reaches two neighbors
 *	tangle		each pair has an obstacle of its own, or none
 */

/* A set of servers: bit N is server N. */
typedef uint32_t sim_servers_t;

/*
 * Breaks the network in a shape that chance draws, and notes the obstacles in own. The server
 * victim is among the victims. Nothing comes between two servers in spared.
 */
void sim_shape_draw(struct sim_ensemble *ensemble, struct prng *chance, int64_t victim,
		    sim_servers_t spared, struct sim_obstacles *own);
/* Like sim_shape_draw, but the shape is always a bridge. */
void sim_shape_bridge(struct sim_ensemble *ensemble, struct prng *chance, int64_t victim,
		      sim_servers_t spared, struct sim_obstacles *own);
/* Each voter reaches two neighbors, in an order that chance draws. */
void sim_shape_ring(struct sim_ensemble *ensemble, struct prng *chance, struct sim_obstacles *own);
/* Each voter reaches only the hub. */
void sim_shape_star(struct sim_ensemble *ensemble, int64_t hub, struct sim_obstacles *own);

#endif
