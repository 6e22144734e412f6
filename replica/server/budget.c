#include "replica/server/budget.h"

#include "replica/tree/growth.h"
#include "src/base/number.h"

enum {
	PROGRAM_SIZE = 16 << 20,
	RESERVE_SIZE = 48 << 20,
	RESERVE_SHARE = 8,
	/* Clients always have this share of the reserve. */
	CLIENTS_SHARE = 6,
	/* An inherited tree may grow by this share of the budget. */
	ALLOWANCE_SHARE = 32,
	/* The fixed limits of all queues fit into this much. */
	PLENTY_SIZE = 1 << 30,
	/* A write in progress is copied for the log and each learner, and has overlay entries. */
	UNAPPLIED_SHARE = 32,
	CACHE_SHARE = 16,
	LINK_SHARE = 8,
	DISK_SHARE = 8,
	HISTORY_SHARE = 6,
	HEADROOM_SHARE = 3,
	/* A smaller tree than this share of the budget is not what exhausts the heap. */
	STOP_SHARE = 8,
	/* A delete takes this much in the overlay, the write-out and history. */
	DELETE_SIZE = 512,
	/* The capacity falls in steps of ephemerals. One session can have 16 steps. */
	EPHEMERALS_STEP = 8192,
	EPHEMERALS_STEPS_MAX = 16,
};

static int64_t reserve_of(const struct budget *budget)
{
	return number_min(RESERVE_SIZE + budget->size / RESERVE_SHARE, budget->size / 2);
}

/* An earlier release may have served a larger tree, whose usual writes must still work. */
static int64_t allowance_of(const struct budget *budget)
{
	if (budget->inherited_size <= budget->size / 2)
		return 0;
	return budget->inherited_size + budget->size / ALLOWANCE_SHARE;
}

/* Locks and sessions may exceed the allowance by their reserve. */
bool budget_is_inherited(const struct budget *budget, int64_t tree_size)
{
	return tree_size <= growth_capacity(allowance_of(budget)).size_max;
}

static int64_t closing_size_of(const struct budget *budget, const struct budget_use *use)
{
	int64_t steps =
		number_min(use->excess_ephemeral_count / EPHEMERALS_STEP, EPHEMERALS_STEPS_MAX);

	return number_min(steps * EPHEMERALS_STEP * DELETE_SIZE, budget->size / 4);
}

/* Clients must be able to read and replace the largest value, also when the tree is full. */
static int64_t requests_size_of(const struct budget *budget)
{
	return number_min(2 * budget->request_size_max, budget->size / 4);
}

static struct ensemble_capacity capacity_of(const struct budget *budget,
					    const struct budget_use *use)
{
	int64_t reserve = reserve_of(budget);
	int64_t excess_size = number_max(requests_size_of(budget) - 2 * reserve / CLIENTS_SHARE, 0);
	int64_t kept_size = number_min(reserve + excess_size, budget->size / 2);
	int64_t usable_size = budget->size - kept_size - closing_size_of(budget, use);
	int64_t size = number_max(usable_size, allowance_of(budget));
	int64_t lasting_size = use->watches_size + use->connections_size;
	int64_t left_size = usable_size + reserve / CLIENTS_SHARE / 2 - lasting_size;
	struct ensemble_capacity capacity;

	if (budget->stop_size > 0)
		size = number_min(size, budget->stop_size);
	capacity = growth_capacity(size);
	/* Bulk growth stops before it would displace watches and connections. */
	capacity.bulk_size_max =
		number_min(size, number_max(number_max(left_size, allowance_of(budget)), 1));
	return capacity;
}

static void limit_clients(const struct budget *budget, const struct budget_use *use,
			  struct budget_plan *plan)
{
	int64_t least = reserve_of(budget) / CLIENTS_SHARE;
	int64_t kept = budget_is_inherited(budget, use->tree_size) ? 2 * (int64_t)PROGRAM_SIZE
								   : reserve_of(budget) - least;
	int64_t size = number_max(budget->size - kept - use->tree_size, least);
	int64_t affordable = number_max(size - use->connections_size, least) + least;
	int64_t needed = number_max(least / 2, number_min(requests_size_of(budget), affordable));
	size_t rest_size = (size_t)number_max(size - use->connections_size, needed);

	plan->connections_size_max = (size_t)(size - least / 4);
	if (rest_size < plan->clients_size_max)
		plan->clients_size_max = rest_size;
}

static void limit_queues(const struct budget *budget, const struct budget_use *use,
			 struct budget_plan *plan)
{
	int64_t least = reserve_of(budget) / 2;
	int64_t size = budget->size - PROGRAM_SIZE - use->tree_size - use->watches_size -
		       use->connections_size - use->buffers_size;

	plan->history_size_max = (size_t)number_max(size, least) / HISTORY_SHARE;
	size -= use->history_size;
	/* The rest of the free memory may be in holes that are too small for a queue. */
	if (budget->measured_tree_size > 0)
		size = number_min(size, budget->headroom);
	if (size >= PLENTY_SIZE)
		return;
	plan->removal_size_max = (size_t)number_max(size, least / 4) / 3 * 2;
	size = number_max(size, least);
	plan->unapplied_size_max = (size_t)size / UNAPPLIED_SHARE;
	plan->cache_size_max = (size_t)size / CACHE_SHARE;
	plan->link_size_max = (size_t)size / LINK_SHARE;
	plan->disk_size_max = (size_t)size / DISK_SHARE;
}

struct budget_plan budget_divide(const struct budget *budget, const struct budget_use *use)
{
	struct budget_plan plan = {
		.clients_size_max = budget->clients_size_max,
		.connections_size_max = SIZE_MAX,
		.unapplied_size_max = SIZE_MAX,
		.cache_size_max = SIZE_MAX,
		.disk_size_max = SIZE_MAX,
		.link_size_max = SIZE_MAX,
		.removal_size_max = SIZE_MAX,
		.history_size_max = SIZE_MAX,
	};
	struct budget_use counted = *use;

	if (budget->size == 0)
		return plan;
	plan.capacity = capacity_of(budget, use);
	if (!budget_is_inherited(budget, use->tree_size))
		counted.tree_size += closing_size_of(budget, use);
	/* Nobody can use the holes that have stopped the tree. */
	if (budget->stop_size > 0)
		counted.tree_size +=
			number_max(budget->size - reserve_of(budget) - budget->stop_size, 0);
	limit_clients(budget, &counted, &plan);
	limit_queues(budget, &counted, &plan);
	return plan;
}

bool budget_is_tight(const struct budget *budget, int64_t headroom)
{
	return headroom < reserve_of(budget) / 2;
}

/* A heap rarely shrinks, so low headroom stops only growth that makes it lower still. */
void budget_note_headroom(struct budget *budget, int64_t headroom, int64_t tree_size)
{
	int64_t needed = reserve_of(budget) / HEADROOM_SHARE;
	bool has_grown =
		tree_size > number_max(budget->measured_tree_size, budget->size / STOP_SHARE);

	if (budget_is_inherited(budget, tree_size))
		needed /= HEADROOM_SHARE;

	if (headroom >= needed + needed / 2 ||
	    tree_size < budget->stop_size - budget->stop_size / 4)
		budget->stop_size = 0;
	if (headroom < needed && headroom < budget->lowest_headroom && has_grown &&
	    budget->stop_size == 0)
		budget->stop_size = tree_size;
	if (headroom >= needed || headroom < budget->lowest_headroom ||
	    budget->measured_tree_size == 0)
		budget->lowest_headroom = headroom;
	budget->headroom = headroom;
	budget->measured_tree_size = tree_size;
}
