#ifndef REPLICA_DRIVER_BUDGET_H
#define REPLICA_DRIVER_BUDGET_H

#include "replica/driver/driver_impl.h"
#include "replica/system/memory.h"
#include "replica/system/memory_watch.h"
#include "src/base/heap_trim.h"
#include "src/base/memory_limit.h"

/*
 * The driver measures the memory for the budget (server/budget.h), and applies the plan. It follows
 * the limits of the system, which can change while the server runs.
 *
 * A large tree that a start finds may grow a little, because an earlier release may have served it.
 * That must not repeat at each restart. So once the tree takes half of the budget, the file
 * memory-baseline records how much of it was inherited, the budget, and withheld_size, in bytes.
 * A file that 1.2.0 has stored lacks the last. A tree is inherited again when it grows.
 */
struct driver_budget {
	struct budget budget;
	struct memory_limits limits; /* without the share of the server's own mount */
	size_t process_size;         /* the budget's size, also if the budget is turned off */
	/* The budget is this much below the hard limits, because of soft ones and the mount. */
	int64_t withheld_size;
	int64_t logged_size;        /* the budget at the start, or in the last log line about it */
	struct memory_watch *watch; /* or NULL */
	int logged_error;           /* of the watch */
	struct memory_heap heap;
	struct heap_trim trim;
	int64_t trimmed_headroom; /* It is the highest since the last request for a trim. */
	msec_t planned_ms;
	msec_t measured_ms;
	bool has_baseline;
	bool is_baseline_outdated;
	bool is_short; /* The log has warned of it. */
};

/* Call this when the tree is loaded, and the others once in each turn. */
void driver_begin_budget(struct driver *driver);
void driver_tend_budget(struct driver *driver);
void driver_tend_heap(struct driver *driver);

#endif
