#include "t/sim/scenario/failovers.h"

#include "t/sim/run.h"
#include "t/sim/scenario/life.h"

enum { SYNC_TICKS = 24, SHORT_TICKS = 5, ROUNDS = 10 };

static int64_t draw_sid(struct sim_ensemble *ensemble)
{
	return life_draw(ensemble, 1, ensemble->count);
}

static void run_up_to(struct sim_ensemble *ensemble, int64_t ticks)
{
	int64_t us_max = ticks * ensemble->hosts[0]->config.tick_ms * 1000;

	sim_world_run_until(&ensemble->world,
			    ensemble->world.now_us + life_draw(ensemble, 0, us_max));
}

/* The two servers, which may be the same, reach only each other. */
static void cut_off(struct sim_ensemble *ensemble, int64_t one, int64_t other,
		    struct sim_obstacles *obstacles)
{
	enum sim_obstacle obstacle =
		sim_one_in(&ensemble->chance, 2) ? SIM_CUT : SIM_QUORUM_BLOCKED;

	for (int64_t from = 1; from <= ensemble->count; from++)
		for (int64_t to = 1; to <= ensemble->count; to++)
			if ((from == one || from == other) != (to == one || to == other))
				sim_net_obstruct(&ensemble->net, obstacles, obstacle, from, to);
}

static void fail_over(struct sim_ensemble *ensemble)
{
	struct sim_host *leader = sim_ensemble_leader(ensemble);
	int64_t victim =
		leader && sim_one_in(&ensemble->chance, 2) ? leader->sid : draw_sid(ensemble);
	struct sim_obstacles obstacles = {0};

	cut_off(ensemble, victim, sim_one_in(&ensemble->chance, 2) ? victim : draw_sid(ensemble),
		&obstacles);
	run_up_to(ensemble, sim_one_in(&ensemble->chance, 3) ? SYNC_TICKS : SHORT_TICKS);
	leader = sim_ensemble_leader(ensemble);
	if (leader && sim_one_in(&ensemble->chance, 2))
		sim_host_hand_over(leader, draw_sid(ensemble));
	run_up_to(ensemble, 1);
	sim_net_clear(&ensemble->net, &obstacles);
}

/* A learner comes back to the same leader while its requests wait for the others' disks. */
static void break_link(struct sim_ensemble *ensemble)
{
	int64_t victim = draw_sid(ensemble);

	for (int i = 0; i < ensemble->count; i++)
		sim_disk_set_stuck(&ensemble->hosts[i]->disk, i + 1 != victim);
	run_up_to(ensemble, 1);
	for (int64_t sid = 1; sid <= ensemble->count; sid++)
		sim_net_break(&ensemble->net, victim, sid);
	run_up_to(ensemble, 2);
	for (int i = 0; i < ensemble->count; i++)
		sim_disk_set_stuck(&ensemble->hosts[i]->disk, false);
}

/* A learner's last reports are lost, and its disk then delays its return. */
static void stall_return(struct sim_ensemble *ensemble)
{
	int64_t victim = draw_sid(ensemble);
	struct sim_disk *disk = &sim_ensemble_host(ensemble, victim)->disk;
	struct sim_obstacles obstacles = {0};

	for (int64_t sid = 1; sid <= ensemble->count; sid++)
		sim_net_obstruct(&ensemble->net, &obstacles, SIM_CUT, victim, sid);
	run_up_to(ensemble, 2 * (int64_t)SHORT_TICKS);
	sim_disk_set_stuck(disk, true);
	for (int64_t sid = 1; sid <= ensemble->count; sid++)
		sim_net_break(&ensemble->net, victim, sid);
	sim_net_clear(&ensemble->net, &obstacles);
	run_up_to(ensemble, SYNC_TICKS);
	sim_disk_set_stuck(disk, false);
}

void sim_failovers_tell(struct sim_ensemble *ensemble)
{
	struct sim_world *world = &ensemble->world;
	bool has_masters = sim_one_in(&ensemble->chance, 3);

	for (int i = 0; i < ensemble->count; i++) {
		ensemble->hosts[i]->config.sync_limit = SYNC_TICKS;
		ensemble->hosts[i]->config.has_observer_masters = has_masters;
	}
	life_begin(ensemble);
	for (int round = 0; round < ROUNDS && !world->has_failed; round++) {
		if (sim_one_in(&ensemble->chance, 4))
			break_link(ensemble);
		else if (sim_one_in(&ensemble->chance, 6))
			stall_return(ensemble);
		else
			fail_over(ensemble);
		run_up_to(ensemble, SHORT_TICKS);
	}
	life_need(ensemble, sim_ensemble_is_whole, "not every server serves");
	if (!world->has_failed)
		ensemble->kind->recover(ensemble,
					world->now_us + SIM_RECOVERY_MS_MAX * INT64_C(1000));
}
