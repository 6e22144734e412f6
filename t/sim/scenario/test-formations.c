/*
 * An ensemble is formed of servers that had no vote, and one of them ends at some
 * step of that: at every one, in turn. Then perhaps another ends. When all are back they serve,
 * with all data.
 */
#include <inttypes.h>
#include <stdlib.h>

#include "src/base/mem.h"
#include "t/sim/core/ensemble.h"
#include "t/sim/scenario/life.h"
#include "t/unit/lib/cmocka.h"

enum { WAIT_MS = 8000, VOTERS = 3, SEEDS = 12 };

static struct sim_ensemble *begin(uint64_t seed, int observers)
{
	struct sim_ensemble *ensemble = mem_zalloc(sizeof(*ensemble));
	struct sim_options options;

	sim_options_init(&options);
	options.seed = seed;
	options.voters = VOTERS;
	options.observers = observers;
	options.clients = 2;
	options.is_plain = true;
	options.is_tracing = getenv("SIM_TRACE") != NULL;
	sim_ensemble_init(ensemble, &sim_small_servers, &options);
	life_without_word(ensemble);
	return ensemble;
}

/* ---- what they hold ---- */

static void new_disks(struct sim_ensemble *ensemble)
{
	(void)ensemble;
}

static void data_of_one(struct sim_ensemble *ensemble)
{
	life_alone(ensemble, life_draw_voter(ensemble));
}

static void copies(struct sim_ensemble *ensemble)
{
	struct sim_disk_copy copy;

	life_alone(ensemble, ensemble->hosts[0]);
	sim_disk_save(&ensemble->hosts[0]->disk, &copy);
	for (int i = 0; i < VOTERS; i++)
		sim_disk_restore(&ensemble->hosts[i]->disk, &copy, ZAB_COPY);
	sim_disk_copy_release(&copy);
}

static void moved_members(struct sim_ensemble *ensemble)
{
	life_begin(ensemble);
	sim_ensemble_crash(ensemble);
	for (int i = 0; i < VOTERS; i++)
		ensemble->hosts[i]->disk.standing = ZAB_MOVED;
}

/* ---- and who ends when ---- */

/* False: it has formed the ensemble before it came to that. */
static bool end_one_at(struct sim_ensemble *ensemble, struct sim_host *host, uint64_t actions)
{
	int64_t until_us = ensemble->world.now_us + WAIT_MS * INT64_C(1000);

	sim_ensemble_start(ensemble);
	host->actions_left = actions;
	while (host->is_up && !sim_ensemble_is_whole(ensemble) &&
	       ensemble->world.now_us < until_us && sim_world_step(&ensemble->world))
		;
	host->actions_left = 0;
	return !host->is_up;
}

/* False: so late in it nobody ends any more. */
static bool form_with_ends(void (*prepare)(struct sim_ensemble *ensemble), int64_t sid,
			   uint64_t actions, uint64_t seed)
{
	struct sim_ensemble *ensemble = begin(seed, 0);
	bool has_ended;
	size_t count;

	prepare(ensemble);
	count = sim_check_count(ensemble->check);
	has_ended = end_one_at(ensemble, sim_ensemble_host(ensemble, sid), actions);
	/* Another server ends while the first comes back. */
	if (seed > 1)
		(void)end_one_at(ensemble, life_draw_voter(ensemble),
				 (uint64_t)life_draw(ensemble, 1, LIFE_FORMATION_ACTIONS_MAX));
	sim_ensemble_start(ensemble);
	life_need(ensemble, sim_ensemble_is_whole, "not every server serves");
	life_commit(ensemble, 1);
	life_rest(ensemble);
	if (ensemble->world.has_failed)
		fail_msg("seed %" PRIu64 ", server %" PRId64 " ended after %" PRIu64 " actions: %s",
			 seed, sid, actions, ensemble->world.failure);
	assert_true(sim_check_count(ensemble->check) > count);
	sim_ensemble_release(ensemble);
	free(ensemble);
	return has_ended;
}

static void form(void (*prepare)(struct sim_ensemble *ensemble))
{
	for (uint64_t seed = 1; seed <= SEEDS; seed++)
		for (int64_t sid = 1; sid <= VOTERS; sid++) {
			uint64_t actions = 1;

			while (form_with_ends(prepare, sid, actions, seed))
				actions++;
			assert_true(actions > 10);
		}
}

static void new_servers_begin_though_one_ends(void **state)
{
	(void)state;
	form(new_disks);
}

static void an_ensemble_grows_though_one_ends(void **state)
{
	(void)state;
	form(data_of_one);
}

static void copies_are_restored_though_one_ends(void **state)
{
	(void)state;
	form(copies);
}

static void an_ensemble_moves_though_one_ends(void **state)
{
	(void)state;
	form(moved_members);
}

static bool has_observer_joined(struct sim_ensemble *ensemble)
{
	return ensemble->hosts[VOTERS]->disk.standing == ZAB_MEMBER;
}

static void set_slowness_of_voters(struct sim_ensemble *ensemble, int64_t slowness)
{
	for (int i = 0; i < VOTERS; i++)
		sim_disk_set_slowness(&ensemble->hosts[i]->disk, slowness);
}

static void an_observer_that_joins_copies_first_returns_after_a_power_cut(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		struct sim_ensemble *ensemble = begin(seed, 1);

		copies(ensemble);
		set_slowness_of_voters(ensemble, 30);
		sim_ensemble_start(ensemble);
		life_need(ensemble, has_observer_joined, "the observer doesn't join");
		sim_ensemble_crash(ensemble);
		set_slowness_of_voters(ensemble, 1);
		sim_ensemble_start(ensemble);
		life_need(ensemble, sim_ensemble_is_whole, "not every server serves");
		if (ensemble->world.has_failed)
			fail_msg("seed %" PRIu64 ": %s", seed, ensemble->world.failure);
		sim_ensemble_release(ensemble);
		free(ensemble);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(new_servers_begin_though_one_ends),
		cmocka_unit_test(an_ensemble_grows_though_one_ends),
		cmocka_unit_test(copies_are_restored_though_one_ends),
		cmocka_unit_test(an_ensemble_moves_though_one_ends),
		cmocka_unit_test(an_observer_that_joins_copies_first_returns_after_a_power_cut),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
