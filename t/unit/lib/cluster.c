#include "t/unit/lib/cluster.h"

#include <stdlib.h>

#include "t/unit/lib/cmocka.h"

enum {
	/* What is under way arrives within this time (sim_options.is_scripted). */
	SETTLED_US = 250,
	AWAIT_MS = 60 * 1000,
};

void cluster_init(struct sim_ensemble *cluster, const struct sim_kind *kind, int voters,
		  int observers, uint64_t seed)
{
	const struct sim_options options = {
		.seed = seed,
		.voters = voters,
		.observers = observers,
		.is_scripted = true,
		.is_tracing = getenv("SIM_TRACE") != NULL,
	};

	sim_ensemble_init(cluster, kind, &options);
	for (int i = 0; i < cluster->count; i++)
		cluster->hosts[i]->survivors = 0;
}

msec_t cluster_now_ms(const struct sim_ensemble *cluster)
{
	return cluster->world.now_us / 1000;
}

static void assert_good(const struct sim_ensemble *cluster)
{
	if (cluster->world.has_failed)
		fail_msg("%s", cluster->world.failure);
}

bool cluster_step(struct sim_ensemble *cluster)
{
	struct sim_world *world = &cluster->world;
	const struct heap_entry *next = heap_first(&world->timers);

	return next && next->key <= world->now_us + SETTLED_US && sim_world_step(world);
}

void cluster_settle(struct sim_ensemble *cluster)
{
	while (cluster_step(cluster))
		;
	assert_good(cluster);
}

void cluster_run(struct sim_ensemble *cluster, msec_t ms)
{
	sim_world_run_until(&cluster->world, cluster->world.now_us + ms * 1000);
	cluster_settle(cluster);
}

bool cluster_wait(struct sim_ensemble *cluster, msec_t limit_ms, sim_condition_fn *condition)
{
	msec_t until_ms = cluster_now_ms(cluster) + limit_ms;

	cluster_settle(cluster);
	while (!condition(cluster)) {
		if (cluster_now_ms(cluster) >= until_ms || !sim_world_step(&cluster->world))
			return false;
		cluster_settle(cluster);
	}
	return true;
}

int64_t cluster_leader(struct sim_ensemble *cluster, int count)
{
	const struct sim_host *leader = sim_ensemble_leader(cluster);

	for (int i = 0; leader && i < cluster->count; i++)
		count -= cluster->hosts[i]->is_serving && cluster->hosts[i]->epoch == leader->epoch;
	return leader && count <= 0 ? leader->sid : 0;
}

int64_t cluster_await(struct sim_ensemble *cluster, int count)
{
	msec_t until_ms = cluster_now_ms(cluster) + AWAIT_MS;
	int64_t leader;

	cluster_settle(cluster);
	while (!(leader = cluster_leader(cluster, count))) {
		if (cluster_now_ms(cluster) >= until_ms)
			fail_msg("%d servers do not come to serve", count);
		(void)sim_world_step(&cluster->world); /* cluster_settle looks at it */
		cluster_settle(cluster);
	}
	return leader;
}
