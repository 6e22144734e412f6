#include "t/sim/mount/scene.h"

#include <stdlib.h>

#include "src/base/mem.h"
#include "t/sim/replica/replica.h"

enum { PATIENCE_MS = 40 * 1000, TIMEOUT_MS_MAX = 10 * 1000 };

bool sim_scene_need(struct sim_scene *scene, bool (*condition)(const struct sim_scene *scene),
		    const char *missing)
{
	struct sim_world *world = &scene->ensemble.world;
	int64_t until_us = world->now_us + PATIENCE_MS * INT64_C(1000);

	while (!world->has_failed && !condition(scene)) {
		if (world->now_us < until_us && sim_world_step(world))
			continue;
		if (missing)
			sim_fail(world, "%s", missing);
		return false;
	}
	return !world->has_failed;
}

/* ---- the writers ---- */

void sim_scene_start_writers(struct sim_scene *scene)
{
	for (int i = 0; i < SIM_WRITER_COUNT; i++) {
		struct sim_writer *writer = &scene->writers[i];

		sim_writer_start(writer, &scene->ensemble.net, SIM_MOUNT_NODE + 1 + i,
				 scene->machine.options.source, prng_next(&scene->chance));
		writer->truth = &scene->truth;
		writer->watcher = &scene->watcher;
		writer->changes_acls = scene->changes_acls;
		writer->counts = &scene->writer_counts;
	}
}

static bool have_writers_ended(const struct sim_scene *scene)
{
	for (int i = 0; i < SIM_WRITER_COUNT; i++)
		if (!scene->writers[i].process.task.has_ended)
			return false;
	return true;
}

void sim_scene_stop_writers(struct sim_scene *scene)
{
	for (int i = 0; i < SIM_WRITER_COUNT; i++)
		sim_writer_stop(&scene->writers[i]);
	if (!sim_scene_need(scene, have_writers_ended, "a writer does not end"))
		return;
	for (int i = 0; i < SIM_WRITER_COUNT; i++)
		sim_process_release(&scene->writers[i].process);
}

/* ---- the servers ---- */

static struct sim_host *new_host(struct sim_ensemble *ensemble, const struct zab_config *config,
				 uint64_t seed)
{
	struct whole_replica *replica = mem_alloc(sizeof(*replica));
	struct server_config server;

	server_config_init(&server);
	server.tick_ms = (int32_t)config->tick_ms;
	server.timeout_min_ms = 2 * server.tick_ms;
	server.timeout_max_ms = TIMEOUT_MS_MAX;
	whole_replica_init(replica, &ensemble->world, &ensemble->net, config, &server, seed);
	replica->hold_ms = config->tick_ms * sim_between(&ensemble->chance, 0, 20);
	return &replica->host;
}

static void free_host(struct sim_host *host)
{
	whole_replica_release(whole_replica_of(host));
	free(whole_replica_of(host));
}

/* Every server knows read leases. Only the tree is checked, as that survives a restore. */
static void begin(struct sim_ensemble *ensemble)
{
	struct sim_scene *scene = list_item(ensemble, struct sim_scene, ensemble);
	struct whole_check *model = whole_check_new(&ensemble->world, NULL);

	whole_check_trust_order(model);
	sim_check_free(ensemble->check);
	ensemble->check = NULL;
	for (int i = 0; i < ensemble->count; i++) {
		struct sim_host *host = ensemble->hosts[i];

		host->check = NULL;
		host->has_stalls = host->has_plain_links = false;
		whole_replica_of(host)->check = model;
	}
	scene->truth.world = &ensemble->world;
	sim_truth_begin(&scene->truth, model);
}

static void end(struct sim_ensemble *ensemble)
{
	whole_check_free(list_item(ensemble, struct sim_scene, ensemble)->truth.model);
}

const struct sim_kind sim_mounted_replicas = {
	.reads_streams = true,
	.new_host = new_host,
	.free_host = free_host,
	.begin = begin,
	.end = end,
	.client_count_max = 2,
};
