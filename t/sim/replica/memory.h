#ifndef T_SIM_REPLICA_MEMORY_H
#define T_SIM_REPLICA_MEMORY_H

#include "t/sim/replica/replica.h"

/*
 * A replica whose host has a tree_size_max gets plans as from a budget (server/budget.h). The sizes
 * are so small that a few clients reach them, and those of the queues keep changing.
 */
void whole_memory_plan(struct whole_replica *replica);

#endif
