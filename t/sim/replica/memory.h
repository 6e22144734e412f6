#ifndef T_SIM_REPLICA_MEMORY_H
#define T_SIM_REPLICA_MEMORY_H

#include "t/sim/replica/replica.h"

/*
 * A replica whose host has a tree_size_max gets plans as from a budget (server/budget.h). The sizes
 * are so small that a few clients reach them, and those of the queues keep changing.
 */
void whole_memory_plan(struct whole_replica *replica);

/* A leader has just applied its transaction. If that created a persistent znode, the tree fits. */
void whole_memory_check(struct whole_replica *replica, struct bytes txn);

#endif
