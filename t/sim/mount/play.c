#include "t/sim/mount/play.h"

#include <stdlib.h>
#include <string.h>

#include "src/base/mem.h"
#include "src/base/number.h"
#include "t/sim/mount/mishap.h"

enum {
	ROUNDS = 5,
	STEPS_MAX = 10,
	MISHAPS_MAX = 2,
	SMALL_ENSEMBLE_ONE_IN = 2,
	EMPTY_BACKUP_ONE_IN = 8
};

static int64_t draw(struct sim_scene *scene, int64_t low, int64_t high)
{
	return sim_between(&scene->chance, low, high);
}

static bool one_in(struct sim_scene *scene, uint64_t count)
{
	return sim_one_in(&scene->chance, count);
}

/* ---- conditions ---- */

static bool has_leader(const struct sim_scene *scene)
{
	return sim_ensemble_is_whole((struct sim_ensemble *)&scene->ensemble);
}

static bool is_mounted(const struct sim_scene *scene)
{
	return scene->machine.is_mounted;
}

static bool are_writers_idle(const struct sim_scene *scene)
{
	for (int i = 0; i < SIM_WRITER_COUNT; i++)
		if (!sim_writer_is_idle(&scene->writers[i]))
			return false;
	return true;
}

static bool is_all_answered(const struct sim_scene *scene)
{
	for (int i = 0; i < SIM_USER_COUNT; i++)
		if (scene->users[i].is_busy)
			return false;
	return list_is_empty(&scene->machine.kernel.callers);
}

static bool is_watcher_idle(const struct sim_scene *scene)
{
	return sim_watcher_is_idle(&scene->watcher) && list_is_empty(&scene->machine.notifier.jobs);
}

static bool is_watcher_right(const struct sim_scene *scene)
{
	return is_watcher_idle(scene) && sim_watcher_find_error(&scene->watcher) < 0;
}

static bool is_audited(const struct sim_scene *scene)
{
	return scene->audit.thread.task.has_ended;
}

static bool have_programs_ended(const struct sim_scene *scene)
{
	for (int i = 0; i < SIM_USER_COUNT; i++)
		if (!scene->users[i].thread.task.has_ended)
			return false;
	return scene->watcher.thread.task.has_ended;
}

static bool has_machine_stopped(const struct sim_scene *scene)
{
	return sim_machine_has_stopped(&scene->machine);
}

/* ---- the beginning ---- */

static void start_machine(struct sim_scene *scene)
{
	struct sim_mount_options options = {.server_count = scene->ensemble.count};

	options.timeout_s = (int)draw(scene, 2, 5);
	options.cache_size = one_in(scene, 2) ? "16k" : "64m";
	options.watches_nodes = one_in(scene, 2);
	options.can_prune = !one_in(scene, 4);
	sim_tally_add(scene->tally, "seeds with watch=nodes", options.watches_nodes);
	sim_machine_start(&scene->machine, &scene->ensemble.net, SIM_MOUNT_NODE, &options,
			  &scene->chance);
}

static void start_programs(struct sim_scene *scene)
{
	struct sim_kernel *kernel = &scene->machine.kernel;

	sim_watcher_start(&scene->watcher, kernel, &scene->truth, prng_next(&scene->chance));
	for (int i = 0; i < SIM_USER_COUNT; i++)
		sim_user_start(&scene->users[i], kernel, &scene->truth, i == 0 ? "user1" : "user2",
			       prng_next(&scene->chance));
	scene->users[0].watcher = one_in(scene, 3) ? &scene->watcher : NULL;
	scene->users[1].thread.gets_signals = true;
	scene->changes_acls = one_in(scene, 2);
	sim_scene_start_writers(scene);
	scene->users[1].lists_ballast = scene->writers[0].must_add_ballast = one_in(scene, 4);
}

static bool begin(struct sim_scene *scene, struct sim_options options)
{
	prng_init(&scene->chance, ~options.seed);
	if (options.voters == 0) {
		options.voters = one_in(scene, SMALL_ENSEMBLE_ONE_IN) ? 1 : 3;
		options.observers = 0;
	}
	sim_ensemble_init(&scene->ensemble, &sim_mounted_replicas, &options);
	sim_ensemble_start(&scene->ensemble);
	if (!sim_scene_need(scene, has_leader, "the servers do not start"))
		return false;
	start_machine(scene);
	if (!sim_scene_need(scene, is_mounted, "the mount does not start"))
		return false;
	if (one_in(scene, EMPTY_BACKUP_ONE_IN))
		sim_mishap_back_up(scene);
	start_programs(scene);
	return true;
}

/* ---- a round ---- */

/* Anything from a storm to a trickle. */
static int64_t draw_pause_ms(struct sim_scene *scene)
{
	static const int64_t pauses_ms[] = {2, 20, 100, 400};

	return pauses_ms[draw(scene, 0, 3)];
}

static void set_off(struct sim_scene *scene)
{
	int64_t pause_ms = draw_pause_ms(scene);

	for (int i = 0; i < SIM_WRITER_COUNT; i++)
		sim_writer_go(&scene->writers[i], (int)draw(scene, i == 0, STEPS_MAX), pause_ms);
	for (int i = 0; i < SIM_USER_COUNT; i++)
		if (!one_in(scene, 3))
			sim_user_go(&scene->users[i], draw(scene, 20, 200) * 1000);
	if (one_in(scene, 2))
		sim_mishap_reclaim(scene, number_max(draw_pause_ms(scene), 10) * 1000);
	sim_world_run_until(&scene->ensemble.world,
			    scene->ensemble.world.now_us + draw(scene, 0, 3 * pause_ms * 1000));
}

static void audit(struct sim_scene *scene)
{
	sim_audit_start(&scene->audit, &scene->machine.kernel, scene->users[0].counts.lost_writes,
			prng_next(&scene->chance));
	if (!sim_scene_need(scene, is_audited, "the status of the mount can't be read"))
		return;
	sim_thread_release(&scene->audit.thread);
	sim_tally_add(scene->tally, "audits", 1);
	sim_tally_add(scene->tally, "audits of a full cache", scene->audit.is_under_pressure);
}

/* The users stop early, as their reads could make up for a lost event. */
static bool calm_down(struct sim_scene *scene)
{
	struct sim_world *world = &scene->ensemble.world;
	int64_t written_us;

	if (!sim_scene_need(scene, are_writers_idle, "a writer gets no answer"))
		return false;
	written_us = world->now_us;
	for (int i = 0; i < SIM_USER_COUNT; i++)
		scene->users[i].is_active = false;
	if (!sim_scene_need(scene, has_leader, "not every server serves") ||
	    !sim_scene_need(scene, is_all_answered, "a FUSE request gets no answer"))
		return false;
	if (!sim_scene_need(scene, is_watcher_right, NULL) && !is_watcher_idle(scene))
		sim_fail(world, "the watcher never comes to rest");
	sim_watcher_check(&scene->watcher);
	scene->recovery_us = number_max(scene->recovery_us, world->now_us - written_us);
	sim_mishap_reclaim(scene, 0);
	return !world->has_failed;
}

static bool play_round(struct sim_scene *scene)
{
	sim_say(&scene->ensemble.world, "round", "begins");
	set_off(scene);
	for (int64_t left = draw(scene, 0, MISHAPS_MAX); left > 0; left--)
		if (!scene->ensemble.world.has_failed)
			sim_mishap_strike(scene);
	if (!calm_down(scene))
		return false;
	if (scene->backup.current_epoch == 0 || one_in(scene, 4))
		sim_mishap_back_up(scene);
	if (one_in(scene, 3))
		audit(scene);
	return !scene->ensemble.world.has_failed;
}

/* ---- the end ---- */

static bool end(struct sim_scene *scene)
{
	sim_scene_stop_writers(scene);
	sim_watcher_stop(&scene->watcher);
	for (int i = 0; i < SIM_USER_COUNT; i++)
		sim_user_stop(&scene->users[i]);
	if (!sim_scene_need(scene, have_programs_ended, "a FUSE request gets no answer"))
		return false;
	audit(scene);
	sim_machine_stop(&scene->machine);
	return sim_scene_need(scene, has_machine_stopped, "zkfs does not end");
}

static void release(struct sim_scene *scene)
{
	sim_thread_release(&scene->watcher.thread);
	for (int i = 0; i < SIM_USER_COUNT; i++)
		sim_thread_release(&scene->users[i].thread);
	sim_machine_release(&scene->machine);
	sim_disk_copy_release(&scene->backup);
	sim_ensemble_release(&scene->ensemble);
	free(scene);
}

static void count(const struct sim_scene *scene, struct sim_tally *tally)
{
	const struct sim_kernel *kernel = &scene->machine.kernel;

	sim_tally_add(tally, "steps", scene->ensemble.world.steps);
	sim_tally_add(tally, "creates", scene->writer_counts.creates);
	sim_tally_add(tally, "sets", scene->writer_counts.sets);
	sim_tally_add(tally, "deletes", scene->writer_counts.deletes);
	sim_tally_add(tally, "ACL changes", scene->writer_counts.acls);
	sim_tally_add(tally, "own changes", scene->users[0].counts.changes);
	sim_tally_add(tally, "barriers", scene->truth.counts.barriers);
	sim_tally_add(tally, "barrier timeouts", scene->writer_counts.timeouts);
	sim_tally_add(tally, "connections", scene->machine.zkfs.counts.connections);
	sim_tally_add(tally, "expiries", scene->machine.zkfs.counts.sessions - 1);
	sim_tally_add(tally, "server requests", scene->machine.zkfs.counts.requests);
	sim_tally_add(tally, "FUSE requests", kernel->counts.requests);
	sim_tally_add(tally, "interrupts", kernel->counts.interrupts);
	sim_tally_add(tally, "cached names", kernel->counts.cached_names);
	sim_tally_add(tally, "cached attributes", kernel->counts.cached_attrs);
	sim_tally_add(tally, "retries", kernel->counts.retries);
	sim_tally_add(tally, "invalidations", kernel->counts.invalidations);
	sim_tally_add(tally, "forgets", kernel->counts.forgets);
	sim_tally_add(tally, "prunes", kernel->counts.prunes);
	sim_tally_add(tally, "events", kernel->counts.events);
	sim_tally_add(tally, "reads judged", scene->truth.counts.judged);
	sim_tally_add(tally, "reads excused", scene->truth.counts.unjudged);
	sim_tally_add(tally, "reads failed", scene->truth.counts.failed);
	sim_tally_add(tally, "copies compared", scene->watcher.counts.compared);
	sim_tally_add(tally, "copies excused", scene->watcher.counts.excused);
}

void sim_play(const struct sim_kind *kind, const struct sim_options *options,
	      struct sim_outcome *ret_outcome)
{
	static struct sim_scene *scene; /* A failed one stays reachable for the leak check. */
	const struct sim_world *world;
	bool goes_on;

	*ret_outcome = (struct sim_outcome){0};
	scene = mem_zalloc(sizeof(*scene));
	scene->tally = &ret_outcome->tally;
	world = &scene->ensemble.world;
	goes_on = begin(scene, *options);
	for (int round = 0; goes_on && round < ROUNDS; round++)
		goes_on = play_round(scene);
	ret_outcome->is_good = goes_on && end(scene);
	ret_outcome->trace_hash = world->trace_hash;
	ret_outcome->virtual_ms = world->now_us / 1000;
	ret_outcome->recovery_ms = scene->recovery_us / 1000;
	memcpy(ret_outcome->failure, world->failure, sizeof(world->failure));
	count(scene, &ret_outcome->tally);
	if (ret_outcome->is_good)
		release(scene);
}
