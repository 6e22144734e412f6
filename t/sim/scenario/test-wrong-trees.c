/*
 * A whole replica's tree goes wrong in silence, while clients write. All checks of the simulator
 * stay on, except that they skip a corrupt tree. WRONG_TREE_SEEDS sets the number of seeds, and
 * SIM_TRACE names one to trace. An argument is a pattern for the names of the tests.
 */
#include <inttypes.h>
#include <stdlib.h>

#include "src/base/mem.h"
#include "t/sim/replica/ensemble.h"
#include "t/sim/replica/replica.h"
#include "t/sim/scenario/life.h"
#include "t/sim/world/faults.h"
#include "t/unit/lib/cmocka.h"

enum { SEEDS = 40, WAIT_MS = 60000, LIFE_MS = 1500, SERVED_TICKS_MAX = 4 };

static struct whole_replica *replica_at(struct sim_ensemble *ensemble, int index)
{
	return whole_replica_of(ensemble->hosts[index]);
}

static void live(struct sim_ensemble *ensemble, int64_t ms)
{
	sim_world_run_until(&ensemble->world, ensemble->world.now_us + ms * 1000);
}

static void need(struct sim_ensemble *ensemble, sim_condition_fn *condition, const char *missing)
{
	(void)sim_ensemble_need(ensemble, condition,
				ensemble->world.now_us + WAIT_MS * INT64_C(1000), missing);
}

static void expect(struct sim_ensemble *ensemble, bool is_true, const char *otherwise)
{
	if (!is_true)
		sim_fail(&ensemble->world, "%s", otherwise);
}

static void suffer_faults(struct sim_ensemble *ensemble)
{
	struct sim_faults faults;

	sim_faults_init(&faults, ensemble, prng_next(&ensemble->chance));
	faults.keeps_disks = true;
	live(ensemble, ensemble->options.chaos_ms);
	if (!ensemble->world.has_failed)
		sim_faults_stop(&faults);
	sim_faults_release(&faults);
}

/* ---- conditions ---- */

static bool serves_no_corrupt_tree(struct sim_ensemble *ensemble)
{
	for (int i = 0; i < ensemble->count; i++)
		if (ensemble->hosts[i]->is_serving &&
		    whole_replica_is_corrupt(replica_at(ensemble, i)))
			return false;
	return true;
}

static bool is_called_healthy(struct sim_ensemble *ensemble)
{
	struct sim_host *leader = sim_ensemble_leader(ensemble);
	struct ensemble_view view = {0};

	if (leader)
		replica_get_ensemble(whole_replica_of(leader)->replica, &view);
	ensemble_view_release(&view);
	return view.grade == ENSEMBLE_HEALTHY;
}

static bool sees_diverged(struct sim_host *host, const struct sim_host *other)
{
	struct ensemble_view view;
	bool has_diverged;

	replica_get_ensemble(whole_replica_of(host)->replica, &view);
	has_diverged = ensemble_find(&view, other->sid)->state == ENSEMBLE_DIVERGED;
	ensemble_view_release(&view);
	return has_diverged;
}

static bool is_repaired(struct sim_ensemble *ensemble)
{
	return sim_ensemble_is_whole(ensemble) && serves_no_corrupt_tree(ensemble) &&
	       is_called_healthy(ensemble);
}

/* ---- what goes wrong ---- */

static void corrupt_learner(struct sim_ensemble *ensemble)
{
	int index = (int)life_draw(ensemble, 0, ensemble->count - 1);

	if (ensemble->hosts[index]->state == ZAB_LEADING)
		index = (index + 1) % ensemble->count;
	whole_replica_corrupt(replica_at(ensemble, index));
}

/* A serving leader would notice that its own predictions fail, so this happens just before. */
static bool corrupt_elected(struct sim_ensemble *ensemble)
{
	for (int i = 0; i < ensemble->count; i++) {
		if (ensemble->hosts[i]->state == ZAB_LEADING && !ensemble->hosts[i]->is_serving) {
			whole_replica_corrupt(replica_at(ensemble, i));
			return true;
		}
	}
	return false;
}

static void corrupt_leader(struct sim_ensemble *ensemble)
{
	life_rest(ensemble);
	sim_ensemble_crash(ensemble);
	sim_ensemble_start(ensemble);
	ensemble->kind->let_ask(ensemble, true);
	need(ensemble, corrupt_elected, "nobody is elected");
	need(ensemble, sim_ensemble_has_leader, "nobody leads");
}

static void restart_flagged(struct sim_host *host)
{
	if (host->is_up)
		sim_host_crash(host, false);
	whole_replica_of(host)->is_flagged = true;
	sim_host_start(host);
}

/* ---- the stories ---- */

static void expect_quick_verdict(struct sim_ensemble *ensemble)
{
	expect(ensemble, !serves_no_corrupt_tree(ensemble), "no tree is corrupt");
	expect(ensemble,
	       sim_ensemble_wait(ensemble, serves_no_corrupt_tree,
				 SERVED_TICKS_MAX * ensemble->hosts[0]->config.tick_ms),
	       "a wrong tree is served for too long");
}

static void tell_learner(struct sim_ensemble *ensemble)
{
	corrupt_learner(ensemble);
	expect_quick_verdict(ensemble);
	suffer_faults(ensemble);
}

static void tell_leader(struct sim_ensemble *ensemble)
{
	corrupt_leader(ensemble);
	expect_quick_verdict(ensemble);
	suffer_faults(ensemble);
}

static void tell_takeover(struct sim_ensemble *ensemble)
{
	int sound = (int)life_draw(ensemble, 0, ensemble->voter_count - 1);

	sim_ensemble_crash(ensemble);
	for (int i = 0; i < ensemble->count; i++) {
		if (i == sound || sim_one_in(&ensemble->chance, 4))
			continue;
		replica_at(ensemble, i)->loads_corrupt_tree = true;
		restart_flagged(ensemble->hosts[i]);
	}
	sim_ensemble_start(ensemble);
	suffer_faults(ensemble);
}

static void tell_all_flagged(struct sim_ensemble *ensemble)
{
	sim_ensemble_crash(ensemble);
	for (int i = 0; i < ensemble->count; i++)
		restart_flagged(ensemble->hosts[i]);
	suffer_faults(ensemble);
}

/* The first voter's files may hold the only right tree, so the operator has to choose. */
static void flag_the_others(struct sim_ensemble *ensemble)
{
	restart_flagged(ensemble->hosts[1]);
	restart_flagged(ensemble->hosts[2]);
	sim_ensemble_start(ensemble);
	expect(ensemble, !sim_ensemble_wait(ensemble, sim_ensemble_has_leader, WAIT_MS / 4),
	       "a suspect serves beside a voter that lacks its data");
	sim_ensemble_crash(ensemble);
	for (int i = 0; i < ensemble->count; i++)
		replica_at(ensemble, i)->is_flagged = false;
	sim_ensemble_start(ensemble);
}

static void tell_damaged(struct sim_ensemble *ensemble)
{
	sim_ensemble_crash(ensemble);
	sim_host_damage(ensemble->hosts[0]);
	flag_the_others(ensemble);
}

static void tell_logless(struct sim_ensemble *ensemble)
{
	sim_ensemble_crash(ensemble);
	sim_disk_lose_log(&ensemble->hosts[0]->disk);
	flag_the_others(ensemble);
}

/* One of two servers is wrong, and the third has lost its disk. */
static void tell_dispute(struct sim_ensemble *ensemble)
{
	int leader = (int)sim_ensemble_leader(ensemble)->sid - 1;
	struct sim_host *right = ensemble->hosts[leader];
	struct sim_host *wrong = ensemble->hosts[(leader + 1) % 3];
	struct sim_host *empty = ensemble->hosts[(leader + 2) % 3];

	sim_host_crash(empty, false);
	sim_host_wipe(empty);
	live(ensemble, LIFE_MS);
	whole_replica_corrupt(whole_replica_of(wrong));
	live(ensemble, LIFE_MS);
	sim_disk_restore(&empty->disk, &(struct sim_disk_copy){.current_epoch = 1}, ZAB_COPY);
	sim_host_start(empty);
	live(ensemble, LIFE_MS);
	expect(ensemble, right->is_serving && wrong->is_serving, "a dispute has ended the service");
	expect(ensemble, sees_diverged(right, wrong) && sees_diverged(wrong, right),
	       "the view hides a dispute");
	expect(ensemble, !empty->is_serving, "a disputed tree was copied");
	if (sim_one_in(&ensemble->chance, 2)) {
		restart_flagged(wrong);
		return;
	}
	/* After a restart, a copy can be made before the first comparison. It is no witness. */
	for (int i = 0; i < ensemble->count; i++)
		replica_at(ensemble, i)->may_copy_corrupt_tree = true;
	ensemble->kind->let_ask(ensemble, false);
	live(ensemble, LIFE_MS);
	sim_ensemble_crash(ensemble);
	sim_ensemble_start(ensemble);
	live(ensemble, LIFE_MS);
	expect(ensemble, !is_called_healthy(ensemble), "a dispute is called healthy");
	sim_ensemble_crash(ensemble);
	if (empty->disk.standing == ZAB_MEMBER)
		restart_flagged(empty);
	restart_flagged(wrong);
	sim_ensemble_start(ensemble);
	ensemble->kind->let_ask(ensemble, true);
}

/* ---- the seeds ---- */

static void run_seed(void (*tell)(struct sim_ensemble *ensemble), struct sim_options options)
{
	struct sim_ensemble *ensemble = mem_zalloc(sizeof(*ensemble));
	const char *traced = getenv("SIM_TRACE");

	options.is_tracing = traced && strtoull(traced, NULL, 10) == options.seed;
	sim_ensemble_init(ensemble, &sim_whole_replicas, &options);
	for (int i = 0; i < ensemble->count; i++) {
		ensemble->hosts[i]->config.history_count_max = 1000;
		ensemble->hosts[i]->config.history_size_max = 1000000;
		ensemble->hosts[i]->disk.rows = SIM_ROWS_KEPT;
	}
	sim_ensemble_start(ensemble);
	need(ensemble, sim_ensemble_is_whole, "not every server serves");
	live(ensemble, LIFE_MS);
	need(ensemble, is_called_healthy, "the ensemble is not healthy");
	tell(ensemble);
	need(ensemble, is_repaired, "the ensemble is not repaired");
	if (!ensemble->world.has_failed)
		ensemble->kind->recover(ensemble, ensemble->world.now_us + WAIT_MS * INT64_C(1000));
	if (ensemble->world.has_failed)
		fail_msg("seed %" PRIu64 ": %s", options.seed, ensemble->world.failure);
	sim_ensemble_release(ensemble);
	free(ensemble);
}

static void run(void (*tell)(struct sim_ensemble *ensemble), int voters, int observers)
{
	const char *seeds = getenv("WRONG_TREE_SEEDS");
	struct sim_options options;

	sim_options_init(&options);
	options.is_plain = true;
	options.voters = voters;
	options.observers = observers;
	for (; options.seed <= (seeds ? strtoull(seeds, NULL, 10) : SEEDS); options.seed++)
		run_seed(tell, options);
}

static void a_wrong_learner_is_outvoted(void **state)
{
	run(tell_learner, 0, -1);
}

static void a_wrong_leader_is_outvoted(void **state)
{
	run(tell_leader, 0, -1);
}

static void one_sound_voter_repairs_all_suspects(void **state)
{
	run(tell_takeover, 0, -1);
	run(tell_takeover, 2, 0);
}

static void suspects_alone_lose_nothing_and_serve(void **state)
{
	run(tell_all_flagged, 0, -1);
	run(tell_all_flagged, 1, 1);
}

static void a_dispute_waits_for_the_operator(void **state)
{
	run(tell_dispute, 3, 0);
}

static void suspects_wait_beside_a_damaged_voter(void **state)
{
	run(tell_damaged, 3, 0);
}

static void suspects_wait_beside_a_voter_without_its_log(void **state)
{
	run(tell_logless, 3, 0);
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_wrong_learner_is_outvoted),
		cmocka_unit_test(a_wrong_leader_is_outvoted),
		cmocka_unit_test(one_sound_voter_repairs_all_suspects),
		cmocka_unit_test(suspects_alone_lose_nothing_and_serve),
		cmocka_unit_test(a_dispute_waits_for_the_operator),
		cmocka_unit_test(suspects_wait_beside_a_damaged_voter),
		cmocka_unit_test(suspects_wait_beside_a_voter_without_its_log),
	};

	if (argc > 1)
		cmocka_set_test_filter(argv[1]);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
