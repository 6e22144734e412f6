/* A leader with a slow disk hands over, but only if that helps. */
#include "t/unit/lib/cmocka.h"
#include "t/unit/zab/zab-cluster.h"

enum { AT_ONCE_MS = 20, SYNC_LIMIT_MS = 10000 };

static int begin(void **state)
{
	set_up(state);
	for (int64_t sid = 1; sid <= 3; sid++)
		node(sid)->config.sync_limit = (int32_t)(SYNC_LIMIT_MS / node(sid)->config.tick_ms);
	start_all();
	assert_int_equal(cluster_await(&cluster, 3), 3);
	propose(3, "a");
	return 0;
}

/* Only the leader's disk takes so long. */
static void delay_one_write(msec_t delay_ms)
{
	int64_t leader = cluster_await(&cluster, 3);

	hold(leader, true);
	begin_propose(leader, "b");
	run_for(delay_ms);
	hold(leader, false);
	run_for(AT_ONCE_MS);
}

static size_t handover_count(void)
{
	size_t count = 0;

	for (int64_t sid = 1; sid <= 3; sid++)
		count += times_said(sid, "so it hands over");
	return count;
}

static void a_leader_with_a_stuck_disk_commits_until_synclimit(void **state)
{
	hold(3, true);
	propose(3, "b");
	assert_applied(1, "a b");
	assert_applied(3, "a");
	run_for(SYNC_LIMIT_MS - 500);
	assert_true(zab_can_propose(core(3)->zab));
	run_for(1500);
	assert_int_equal(times_said(3, "within syncLimit: stepping down"), 1);
	assert_in_range(cluster_leader(&cluster, 2), 1, 2);
	propose(cluster_leader(&cluster, 2), "c");
	hold(3, false);
	assert_int_not_equal(cluster_await(&cluster, 3), 3);
	assert_applied(3, "a b c");
}

static void a_leader_whose_every_sync_is_slow_stays(void **state)
{
	for (int i = 0; i < 20; i++)
		delay_one_write(900);
	assert_int_equal(handover_count(), 0);
	assert_int_equal(cluster_await(&cluster, 3), 3);
}

static void a_slow_leader_stays_if_the_others_need_it(void **state)
{
	crash(1);
	zab_set_tree_behind(core(3)->zab, true);
	run_for(11000);
	assert_int_equal(times_said(3, "no follower can take over"), 1);
	assert_int_equal(cluster_leader(&cluster, 2), 3);
}

static void a_stuck_tree_moves_the_leadership_only_to_a_sound_one(void **state)
{
	for (int64_t sid = 1; sid <= 3; sid++)
		zab_set_tree_behind(core(sid)->zab, true);
	run_for(15000);
	assert_int_equal(cluster_leader(&cluster, 3), 3);
	for (int64_t sid = 1; sid <= 2; sid++)
		zab_set_tree_behind(core(sid)->zab, false);
	run_for(6000);
	assert_in_range(cluster_leader(&cluster, 3), 1, 2);
}

static void report_damage(int64_t sid)
{
	struct ensemble_checkup checkup = {.freshness = ENSEMBLE_CURRENT};

	ensemble_add_warning(&checkup, bytes_of_text(ENSEMBLE_KIND_DAMAGE), bytes_of_text("x"));
	zab_set_checkup(core(sid)->zab, &checkup);
	run_for(5000);
}

static void a_leader_that_cannot_send_its_data_hands_over_to_a_sound_member(void **state)
{
	report_damage(1);
	report_damage(3);
	assert_int_equal(cluster_leader(&cluster, 3), 3);
	zab_note_unreadable(core(3)->zab);
	run_for(2000);
	assert_int_equal(cluster_leader(&cluster, 3), 2);
	report_damage(2);
	for (int i = 0; i < 5; i++) {
		zab_note_unreadable(core(2)->zab);
		run_for(1000);
	}
	assert_int_equal(times_said(2, "no follower can take over"), 1);
	assert_int_equal(cluster_leader(&cluster, 3), 2);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_leader_with_a_stuck_disk_commits_until_synclimit),
		TEST(a_leader_whose_every_sync_is_slow_stays),
		TEST(a_slow_leader_stays_if_the_others_need_it),
		TEST(a_stuck_tree_moves_the_leadership_only_to_a_sound_one),
		TEST(a_leader_that_cannot_send_its_data_hands_over_to_a_sound_member),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
