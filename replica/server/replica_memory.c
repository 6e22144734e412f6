/* The replica reports what it uses of the memory budget, and passes the limits on to its parts. */
#include "replica/server/replica_impl.h"
#include "replica/tree/watch.h"
#include "replica/zab/memory.h"

struct budget_use replica_memory_use(const struct replica *replica)
{
	struct budget_use use = {0};

	if (!replica->tree)
		return use;
	use.tree_size = (int64_t)tree_footprint(replica->tree);
	use.excess_ephemeral_count = (int64_t)tree_excess_ephemeral_count(replica->tree);
	if (!replica->server)
		return use;
	use.watches_size = (int64_t)server_watches(replica->server)->size;
	use.connections_size = (int64_t)server_connections_size(replica->server);
	use.buffers_size = (int64_t)server_memory_size(replica->server) - use.watches_size;
	return use;
}

void replica_limit_memory(struct replica *replica, struct budget_plan plan)
{
	recall_log_limit(&replica->recall, plan.cache_size_max);
	if (replica->zab) {
		zab_limit_history(replica->zab, plan.cache_size_max);
		zab_set_tree_size(replica->zab,
				  replica->tree ? (int64_t)tree_footprint(replica->tree) : 0);
		plan.capacity = zab_shared_capacity(replica->zab, plan.capacity);
	}
	server_config_limit_memory(&replica->config.server, &plan);
	if (replica->server)
		server_limit_memory(replica->server, &plan);
}
