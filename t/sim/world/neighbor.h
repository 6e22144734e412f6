#ifndef T_SIM_WORLD_NEIGHBOR_H
#define T_SIM_WORLD_NEIGHBOR_H

#include "t/sim/world/ensemble.h"

/*
 * A neighbor is a second ensemble, with the same server numbers and a world of its own. One server
 * of the home ensemble can have wrong addresses. A tunnel then carries its links to the neighbor:
 *
 *	server --> entrance (a node at home) ... exit (a node of the neighbor) --> leader or master
 *
 * The neighbor's time advances with the time at home, and its failure fails the run. A test may
 * also run the neighbor alone.
 */
struct sim_neighbor {
	struct sim_ensemble ensemble;
	struct sim_ensemble *home;
	struct sim_timer step;
	uint64_t entrance_link; /* 0: it is closed */
	uint64_t exit_link;
	struct buf greeting; /* The learner's first packet waits here for the exit link. */

	unsigned visits;   /* The neighbor got so many FOLLOWERINFOs and OBSERVERINFOs. */
	unsigned offers;   /* It sent so many LEADERINFOs with an epoch. */
	unsigned promises; /* The learner sent so many ACKEPOCHs. */
};

/* The neighbor has three voters, which are down. */
void sim_neighbor_init(struct sim_neighbor *neighbor, struct sim_ensemble *home);
void sim_neighbor_release(struct sim_neighbor *neighbor);

/* Decide whether the new links of server sid lead to the neighbor. */
void sim_neighbor_misdirect(struct sim_neighbor *neighbor, int64_t sid, bool is_misdirected);

#endif
