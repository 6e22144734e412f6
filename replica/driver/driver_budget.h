#ifndef REPLICA_DRIVER_BUDGET_H
#define REPLICA_DRIVER_BUDGET_H

#include "replica/driver/driver_impl.h"
#include "replica/system/memory.h"
#include "src/base/heap_trim.h"
#include "src/base/memory_limit.h"

/*
 * The driver measures the memory for the budget (server/budget.h), and applies the plan.
 *
 * A large tree that a start finds may grow a little, because an earlier release may have served it.
 * That must not repeat at each restart. So once the tree takes half of the budget, the file
 * memory-baseline records how much of it was inherited, and the budget, in bytes. A third number is
 * what the server has left to its mount; 1.2.0 has none. A tree is inherited again when that grows.
 */
struct driver_budget {
	struct budget budget;
	struct memory_limits limits;
	int64_t mount_size; /* what the budget is smaller for the sake of the mount */
	struct memory_heap heap;
	struct heap_trim trim;
	int64_t trimmed_headroom; /* It is the highest since the last request for a trim. */
	msec_t planned_ms;
	msec_t measured_ms;
	bool has_baseline;
	bool is_short; /* The log has warned of it. */
};

/* Call this when the tree is loaded, and the others once in each turn. */
void driver_begin_budget(struct driver *driver);
void driver_tend_budget(struct driver *driver);
void driver_tend_heap(struct driver *driver);

#endif
