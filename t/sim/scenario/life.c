#include "t/sim/scenario/life.h"

#include "t/sim/run.h"

enum {
	LIFE_US_MAX = 400 * 1000,
	/* How long nobody may serve. */
	REFUSAL_TICKS = 60,
	ENDS_MAX = 4,
	RELOADS_MAX = 3,
};

int64_t life_draw(struct sim_ensemble *ensemble, int64_t low, int64_t high)
{
	return sim_between(&ensemble->chance, low, high);
}

struct sim_host *life_draw_voter(struct sim_ensemble *ensemble)
{
	return ensemble->hosts[life_draw(ensemble, 0, ensemble->voter_count - 1)];
}

void life_go_on(struct sim_ensemble *ensemble)
{
	sim_world_run_until(&ensemble->world,
			    ensemble->world.now_us + life_draw(ensemble, 0, LIFE_US_MAX));
}

/* The time starts again after each of a few reloads that the simulator has delayed. */
void life_need(struct sim_ensemble *ensemble, sim_condition_fn *condition, const char *what)
{
	struct sim_world *world = &ensemble->world;
	int64_t began_us = world->now_us;

	for (int reloads = 0; reloads <= RELOADS_MAX; reloads++) {
		if (sim_ensemble_wait(ensemble, condition,
				      SIM_RECOVERY_MS_MAX + (began_us - world->now_us) / 1000))
			return;
		if (began_us < world->reloaded_us)
			began_us = world->reloaded_us;
	}
	sim_fail(world, "%s in time", what);
}

/* The deadline leaves out the time in which no client asks for anything. */
static void await_commit(struct sim_ensemble *ensemble)
{
	const struct sim_kind *kind = ensemble->kind;
	struct sim_world *world = &ensemble->world;
	size_t before = sim_check_count(ensemble->check);
	int64_t end_us = world->now_us + SIM_RECOVERY_MS_MAX * INT64_C(1000);

	while (sim_check_count(ensemble->check) == before && world->now_us < end_us) {
		bool is_rest = kind->is_everybody_resting && kind->is_everybody_resting(ensemble);
		int64_t step_us = world->now_us;

		if (!sim_world_step(world))
			break;
		if (is_rest)
			end_us += world->now_us - step_us;
	}
	if (sim_check_count(ensemble->check) == before)
		sim_fail(world, "no write commits in time");
}

/* Each commit has a deadline of its own. */
void life_commit(struct sim_ensemble *ensemble, int64_t more)
{
	size_t count = sim_check_count(ensemble->check) + (size_t)more;

	while (sim_check_count(ensemble->check) < count && !ensemble->world.has_failed)
		await_commit(ensemble);
}

/* Let epochs and histories grow, by leaders that end. */
void life_change_leaders(struct sim_ensemble *ensemble, int64_t count)
{
	while (count-- > 0 && !ensemble->world.has_failed) {
		struct sim_host *leader = sim_ensemble_leader(ensemble);

		if (leader) {
			sim_host_crash(leader, false);
			if (ensemble->voter_count < 3)
				sim_host_start(leader);
		}
		life_need(ensemble, sim_ensemble_has_leader, "no other leader");
		life_commit(ensemble, life_draw(ensemble, 0, 5));
		sim_ensemble_start(ensemble);
		life_need(ensemble, sim_ensemble_is_whole, "not every server is back");
	}
}

/* Clients wait, and everybody has everything. */
void life_rest(struct sim_ensemble *ensemble)
{
	ensemble->kind->let_ask(ensemble, false);
	life_need(ensemble, sim_ensemble_is_current, "not every server has the whole history");
	ensemble->kind->let_ask(ensemble, true);
}

/* New servers are an ensemble, and have written something. */
void life_begin(struct sim_ensemble *ensemble)
{
	sim_ensemble_start(ensemble);
	life_need(ensemble, sim_ensemble_is_whole, "not every server serves");
	life_commit(ensemble, life_draw(ensemble, 1, LIFE_COMMITS_MAX));
}

/* Nobody may serve with the disks as they are; but for that, they all work. */
void life_refuse(struct sim_ensemble *ensemble)
{
	for (int i = 0; i < ensemble->count; i++)
		ensemble->hosts[i]->must_not_serve = true;
	sim_ensemble_begin_anew(ensemble);
	sim_ensemble_start(ensemble);
	for (int i = 0; i < REFUSAL_TICKS && !ensemble->world.has_failed; i++) {
		int victim = (int)prng_below(&ensemble->chance, (uint64_t)ensemble->count * 8);

		sim_world_run_until(&ensemble->world,
				    ensemble->world.now_us +
					    ensemble->hosts[0]->config.tick_ms * 1000);
		if (victim < ensemble->count && ensemble->hosts[victim]->is_up)
			sim_host_crash(ensemble->hosts[victim], false);
		sim_ensemble_start(ensemble);
	}
}

/* All begin to form an ensemble, and now and then one ends at some step of that, and comes back. */
void life_form(struct sim_ensemble *ensemble)
{
	sim_ensemble_start(ensemble);
	for (int64_t ends = life_draw(ensemble, 0, ENDS_MAX);
	     ends > 0 && !ensemble->world.has_failed; ends--) {
		struct sim_host *host = life_draw_voter(ensemble);

		host->actions_left = (uint64_t)life_draw(ensemble, 1, LIFE_FORMATION_ACTIONS_MAX);
		life_go_on(ensemble);
		host->actions_left = 0;
		sim_ensemble_start(ensemble);
	}
}

/* One of the voters is a standalone for a while, with a history that begins there. */
void life_alone(struct sim_ensemble *ensemble, struct sim_host *host)
{
	struct members alone;

	sim_ensemble_members(&alone, (int)host->sid, (int)host->sid, ensemble->voter_count);
	host->config.members = alone;
	sim_check_set_members(ensemble->check, &alone);
	for (int64_t lives = life_draw(ensemble, 1, 3); lives > 0 && !ensemble->world.has_failed;
	     lives--) {
		sim_host_start(host);
		life_need(ensemble, sim_ensemble_has_leader, "a standalone doesn't serve");
		life_commit(ensemble, life_draw(ensemble, 1, LIFE_COMMITS_MAX));
		sim_host_crash(host, false);
	}
	host->disk.standing = ZAB_ALONE;
	host->config.members = ensemble->members;
	sim_check_set_members(ensemble->check, &ensemble->members);
	members_release(&alone);
}

void life_without_word(struct sim_ensemble *ensemble)
{
	for (int i = 0; i < ensemble->count; i++)
		ensemble->hosts[i]->config.may_bootstrap = false;
}
