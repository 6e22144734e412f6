#include "t/sim/replica/memory.h"

enum { RESERVE_SIZE = 2000, QUEUE_SIZE_MAX = 2000 };

void whole_memory_plan(struct whole_replica *replica)
{
	struct sim_host *host = &replica->host;
	const struct budget none = {.clients_size_max = replica->server.memory_size_max};
	struct budget_plan plan;

	if (host->tree_size_max == 0)
		return;
	plan = budget_divide(&none, &(struct budget_use){0});
	plan.capacity.bulk_size_max = host->tree_size_max;
	plan.capacity.size_max = host->tree_size_max + RESERVE_SIZE;
	plan.unapplied_size_max = (size_t)sim_between(&host->chance, 1, QUEUE_SIZE_MAX);
	plan.cache_size_max = (size_t)sim_between(&host->chance, 1, QUEUE_SIZE_MAX);
	replica_set_checkup(replica->replica,
			    &(struct ensemble_checkup){.capacity = plan.capacity});
	replica_limit_memory(replica->replica, plan);
}
