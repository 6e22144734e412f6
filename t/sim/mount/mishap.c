#include "t/sim/mount/mishap.h"

#include "src/base/number.h"
#include "t/sim/replica/replica.h"
#include "t/sim/run.h"

enum { BRIEF_MS_MAX = 300, FRAMES_MAX = 12, EXPIRY_MARGIN_MS = 700, OLD_COPY_EPOCHS = 100 };

static void note(struct sim_scene *scene, const char *what)
{
	sim_say(&scene->ensemble.world, "fault", "%s", what);
	sim_tally_add(scene->tally, what, 1);
}

static void pass_ms(struct sim_scene *scene, int64_t ms)
{
	struct sim_world *world = &scene->ensemble.world;

	sim_world_run_until(world, world->now_us + ms * 1000);
}

/* A fault is brief, or outlasts a read lease, or the session. */
static int64_t draw_ms(struct sim_scene *scene)
{
	int64_t timeout_ms = scene->machine.options.timeout_ms;

	switch (prng_below(&scene->chance, 5)) {
	case 0:
		return timeout_ms + sim_between(&scene->chance, 0, EXPIRY_MARGIN_MS);
	case 1:
	case 2:
		return sim_between(&scene->chance, ZK_READ_LEASE_MS, 2 * (int64_t)ZK_READ_LEASE_MS);
	default:
		return sim_between(&scene->chance, 1, BRIEF_MS_MAX);
	}
}

/* ---- the mount and its network ---- */

static void cut_off(struct sim_scene *scene, struct sim_obstacles *cuts, bool outward, bool inward)
{
	struct sim_net *net = &scene->ensemble.net;

	for (int sid = 1; sid <= scene->ensemble.count; sid++) {
		if (outward)
			sim_net_obstruct(net, cuts, SIM_CUT, SIM_MOUNT_NODE, sid);
		if (inward)
			sim_net_obstruct(net, cuts, SIM_CUT, sid, SIM_MOUNT_NODE);
	}
}

static void break_connection(struct sim_scene *scene)
{
	sim_net_break(&scene->ensemble.net, SIM_MOUNT_NODE, scene->machine.zkfs.conn.port);
}

static void lose_reply(struct sim_scene *scene)
{
	note(scene, "breaks in flight");
	scene->machine.zkfs.frames_left = (unsigned)sim_between(&scene->chance, 1, FRAMES_MAX);
	pass_ms(scene, sim_between(&scene->chance, 1, BRIEF_MS_MAX));
}

/* The comparison that follows may be interrupted, too. */
static void lose_network(struct sim_scene *scene)
{
	struct sim_obstacles cuts = {0};

	note(scene, "outages");
	break_connection(scene);
	cut_off(scene, &cuts, true, true);
	pass_ms(scene, draw_ms(scene));
	sim_net_clear(&scene->ensemble.net, &cuts);
	if (sim_one_in(&scene->chance, 4))
		lose_reply(scene);
}

static void fall_silent(struct sim_scene *scene)
{
	uint64_t directions = 1 + prng_below(&scene->chance, 3);
	struct sim_obstacles cuts = {0};

	note(scene, "silences");
	cut_off(scene, &cuts, directions & 1, directions & 2);
	pass_ms(scene, draw_ms(scene));
	if (sim_one_in(&scene->chance, 2))
		break_connection(scene);
	sim_net_clear(&scene->ensemble.net, &cuts);
}

static void pause_mount(struct sim_scene *scene)
{
	int64_t ms = draw_ms(scene);

	note(scene, "pauses");
	scene->machine.zkfs.task.paused_until_us = scene->ensemble.world.now_us + ms * 1000;
	pass_ms(scene, ms);
}

/* ---- servers ---- */

static struct sim_host *choose_server(struct sim_scene *scene)
{
	struct sim_host *leader = sim_ensemble_leader(&scene->ensemble);

	if (leader && sim_one_in(&scene->chance, 2))
		return leader;
	return sim_ensemble_host(&scene->ensemble, scene->machine.zkfs.conn.port);
}

static void crash_server(struct sim_scene *scene)
{
	note(scene, "crashes");
	sim_host_crash(choose_server(scene), sim_one_in(&scene->chance, 4));
	pass_ms(scene, draw_ms(scene) / 2);
	sim_ensemble_start(&scene->ensemble);
}

static void pause_server(struct sim_scene *scene)
{
	int64_t ms = draw_ms(scene) / 2;

	note(scene, "server pauses");
	sim_host_pause(choose_server(scene), scene->ensemble.world.now_us + ms * 1000);
	pass_ms(scene, ms);
}

/* ---- older data ---- */

void sim_mishap_back_up(struct sim_scene *scene)
{
	const struct sim_host *leader = sim_ensemble_leader(&scene->ensemble);

	if (!leader)
		return;
	sim_disk_copy_release(&scene->backup);
	sim_disk_save(&leader->disk, &scene->backup);
}

static uint32_t highest_epoch(const struct sim_scene *scene)
{
	int64_t epoch = zxid_epoch(scene->machine.zkfs.heard_zxid);

	for (int i = 0; i < scene->ensemble.count; i++)
		epoch = number_max(epoch, scene->ensemble.hosts[i]->disk.accepted_epoch);
	return (uint32_t)epoch;
}

/* All servers start from the backup, and elect a leader of the epoch after this one. */
static void go_back(struct sim_scene *scene, uint32_t epoch)
{
	struct sim_ensemble *ensemble = &scene->ensemble;
	struct sim_disk_copy copy = scene->backup;
	struct whole_check *model = whole_check_fork(scene->truth.model, copy.valid.tree_zxid);

	copy.accepted_epoch = copy.current_epoch = epoch;
	for (int i = 0; i < ensemble->count; i++) {
		sim_disk_restore(&ensemble->hosts[i]->disk, &copy, ZAB_MEMBER);
		whole_replica_of(ensemble->hosts[i])->check = model;
	}
	sim_watcher_change_history(&scene->watcher, whole_check_last(model));
	sim_truth_begin(&scene->truth, model);
	sim_ensemble_start(ensemble);
}

static bool has_no_session(const struct sim_scene *scene)
{
	return sim_ensemble_has_leader((struct sim_ensemble *)&scene->ensemble) &&
	       !whole_check_has_sessions(scene->truth.model);
}

static bool has_mount_caught_up(const struct sim_scene *scene)
{
	return scene->machine.zkfs.heard_zxid > 0;
}

/*
 * zkfsd --restore skips epochs, and drops the sessions. An old copy does neither, and the mount
 * finds out because the servers stay behind what it has seen. Servers that overtake it with an old
 * copy are left out: only their history would show that, and the simulated ones have none.
 */
static void restore(struct sim_scene *scene)
{
	uint32_t backup_epoch = scene->backup.current_epoch;
	struct sim_obstacles cuts = {0};
	bool is_old_copy;

	if (backup_epoch == 0)
		return;
	sim_scene_stop_writers(scene);
	sim_ensemble_crash(&scene->ensemble);
	is_old_copy = zxid_epoch(scene->machine.zkfs.heard_zxid) > backup_epoch + OLD_COPY_EPOCHS;
	note(scene, is_old_copy ? "old copies" : "restores");
	cut_off(scene, &cuts, true, true);
	go_back(scene, is_old_copy ? backup_epoch : highest_epoch(scene) + RESTORE_EPOCH_MARGIN);
	(void)sim_scene_need(scene, has_no_session, "the restored sessions do not expire");
	sim_net_clear(&scene->ensemble.net, &cuts);
	scene->machine.zkfs.heard_zxid = 0;
	sim_scene_start_writers(scene);
	(void)sim_scene_need(scene, has_mount_caught_up, "the mount stays away from older data");
	if (!is_old_copy)
		return;
	/* A second start from this copy would use the same zxids again. */
	sim_disk_copy_release(&scene->backup);
	scene->backup = (struct sim_disk_copy){0};
}

/* ---- the kernel ---- */

static void reclaim(void *data)
{
	struct sim_scene *scene = data;
	struct prng *chance = &scene->chance;

	sim_dcache_shrink(&scene->machine.kernel, chance, (uint64_t)sim_between(chance, 1, 3));
	sim_mishap_reclaim(scene, scene->reclaim_us_max);
}

void sim_mishap_reclaim(struct sim_scene *scene, int64_t pause_us_max)
{
	struct sim_world *world = &scene->ensemble.world;

	if (scene->reclaim_us_max > 0)
		sim_timer_stop(world, &scene->reclaim);
	scene->reclaim_us_max = pause_us_max;
	sim_timer_init(&scene->reclaim, reclaim, scene);
	if (pause_us_max > 0)
		sim_timer_set(world, &scene->reclaim,
			      world->now_us + sim_between(&scene->chance, 1, pause_us_max));
}

void sim_mishap_strike(struct sim_scene *scene)
{
	static void (*const mishaps[])(struct sim_scene * scene) = {
		lose_reply,  lose_reply,  lose_network, lose_network, lose_network, fall_silent,
		fall_silent, pause_mount, crash_server, pause_server, restore,
	};

	mishaps[prng_below(&scene->chance, sizeof(mishaps) / sizeof(*mishaps))](scene);
}
