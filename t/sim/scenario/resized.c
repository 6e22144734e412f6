#include "t/sim/scenario/resized.h"

#include "t/sim/scenario/life.h"
#include "t/sim/world/faults.h"

enum { CHANGES_MAX = 8, PAUSE_US_MAX = 2500 * 1000 };

static void pause_for_a_while(struct sim_ensemble *ensemble)
{
	sim_world_run_until(&ensemble->world,
			    ensemble->world.now_us + life_draw(ensemble, 0, PAUSE_US_MAX));
}

static void restart_with(struct sim_host *host, const struct members *members)
{
	if (host->world->has_failed)
		return;
	if (host->is_up)
		sim_host_crash(host, false);
	host->config.members = *members;
	sim_host_start(host);
}

static void begin_small(struct sim_ensemble *ensemble, const struct members *small)
{
	life_without_word(ensemble);
	for (size_t i = 0; i < small->count; i++)
		restart_with(ensemble->hosts[i], small);
	life_need(ensemble, sim_ensemble_has_leader, "the smaller ensemble has no leader");
	life_commit(ensemble, life_draw(ensemble, 1, LIFE_COMMITS_MAX));
}

/* As a rollout does that is rolled back now and then. */
static void change_lines(struct sim_ensemble *ensemble, const struct members *small)
{
	for (int64_t left = life_draw(ensemble, 0, CHANGES_MAX); left > 0; left--) {
		struct sim_host *host =
			ensemble->hosts[life_draw(ensemble, 1, (int64_t)small->count) - 1];
		bool goes_back = sim_one_in(&ensemble->chance, 3);

		restart_with(host, goes_back ? small : &ensemble->members);
		pause_for_a_while(ensemble);
	}
}

void sim_resized_tell(struct sim_ensemble *ensemble)
{
	int small_count = (int)life_draw(ensemble, 1, ensemble->voter_count - 1);
	bool breaks = sim_one_in(&ensemble->chance, 2);
	struct sim_faults faults;
	struct members small;

	sim_check_only_consequences(ensemble->check);
	sim_ensemble_members(&small, 1, small_count, small_count);
	begin_small(ensemble, &small);
	if (sim_one_in(&ensemble->chance, 2))
		sim_ensemble_start(ensemble);
	if (breaks) {
		sim_faults_init(&faults, ensemble, prng_next(&ensemble->chance));
		faults.keeps_disks = true;
	}
	pause_for_a_while(ensemble);
	change_lines(ensemble, &small);
	if (breaks && !ensemble->world.has_failed)
		sim_faults_stop(&faults);
	if (breaks)
		sim_faults_release(&faults);
	for (int i = 0; i < small_count; i++) {
		if (ensemble->hosts[i]->config.members.count == small.count)
			restart_with(ensemble->hosts[i], &ensemble->members);
		ensemble->hosts[i]->config.members = ensemble->members; /* also after a failure */
	}
	members_release(&small);
	sim_ensemble_start(ensemble);
	life_need(ensemble, sim_ensemble_is_whole, "not every server serves under the new lines");
	life_commit(ensemble, 1);
}
