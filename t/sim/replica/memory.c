#include "t/sim/replica/memory.h"

#include <inttypes.h>

#include "replica/tree/txn.h"
#include "src/zk/opcode.h"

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
			    &(struct ensemble_checkup){.freshness = ENSEMBLE_CURRENT,
						       .capacity = plan.capacity});
	replica_limit_memory(replica->replica, plan);
}

void whole_memory_check(struct whole_replica *replica, struct bytes txn)
{
	const struct sim_host *host = &replica->host;
	const struct tree *tree = replica_tree(replica->replica);
	/* The tree already has the ACLs of later proposals. */
	int64_t size = (int64_t)(tree_footprint(tree) - tree_acls_footprint(tree));
	struct txn last;

	if (host->tree_size_max == 0 || size <= host->tree_size_max || txn_decode(txn, &last))
		return;
	if (last.header.type == ZK_OP_CREATE2 && !last.record.create.ephemeral)
		sim_fail(host->world, "0x%" PRIx64 " makes the tree too large", last.header.zxid);
}
