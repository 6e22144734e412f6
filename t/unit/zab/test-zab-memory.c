/* A leader that is short of memory hands over, but only if that helps, and never in a circle. */
#include "replica/zab/memory.h"
#include "t/unit/lib/cmocka.h"
#include "t/unit/zab/zab-cluster.h"

enum { UNKNOWN = 0, SETTLE_MS = 5000, HOUR_MS = 3600 * 1000 };

static int begin(void **state)
{
	set_up(state);
	start_all();
	assert_int_equal(cluster_await(&cluster, 3), 3);
	propose(3, "a");
	return 0;
}

static void set_limit(int64_t sid, int64_t size)
{
	const struct ensemble_checkup checkup = {
		.freshness = ENSEMBLE_CURRENT,
		.capacity = {.bulk_size_max = size, .size_max = size}};

	zab_set_checkup(core(sid)->zab, &checkup);
}

/* The reports reach the leader before the tree has grown. */
static void set_limits(int64_t first, int64_t second, int64_t third)
{
	set_limit(1, first);
	set_limit(2, second);
	set_limit(3, third);
	run_for(SETTLE_MS);
}

static void set_tree_size(int64_t size)
{
	for (int64_t sid = 1; sid <= 3; sid++)
		zab_set_tree_size(core(sid)->zab, size);
	run_for(SETTLE_MS);
}

static size_t handover_count(void)
{
	size_t count = 0;

	for (int64_t sid = 1; sid <= 3; sid++)
		count += times_said(sid, "short of memory");
	return count;
}

static void the_only_small_member_hands_over_before_its_limit(void **state)
{
	set_limits(2000, 2000, 800);
	set_tree_size(699);
	assert_int_equal(handover_count(), 0);
	set_tree_size(700);
	assert_in_range(cluster_await(&cluster, 3), 1, 2);
	set_tree_size(2000);
	assert_int_equal(handover_count(), 1);
	assert_applied(3, "a");
}

static void a_small_difference_causes_no_handover(void **state)
{
	set_limits(999, 999, 800);
	set_tree_size(800);
	assert_int_equal(handover_count(), 0);
	set_limits(1000, 1000, 800);
	assert_int_equal(handover_count(), 1);
}

static void the_others_need_memory_beyond_the_present_tree(void **state)
{
	set_limits(1030, 1030, 400);
	set_tree_size(1000);
	assert_int_equal(handover_count(), 0);
	set_limits(1031, 1031, 400);
	assert_int_equal(handover_count(), 1);
}

static void one_large_member_is_no_quorum(void **state)
{
	set_limits(800, 9000, 800);
	set_tree_size(800);
	assert_int_equal(handover_count(), 0);
}

static void the_leader_stays_while_the_quorum_needs_it(void **state)
{
	set_limits(9000, 9000, 800);
	crash(1);
	run_for(SETTLE_MS);
	zab_set_tree_size(core(3)->zab, 800);
	run_for(SETTLE_MS);
	assert_int_equal(handover_count(), 0);
	start(1);
	set_limits(9000, 9000, 800);
	assert_in_range(cluster_await(&cluster, 3), 1, 2);
}

static void a_member_of_unknown_size_is_not_chosen(void **state)
{
	set_limits(UNKNOWN, UNKNOWN, 800);
	set_tree_size(800);
	assert_int_equal(handover_count(), 0);
	set_limits(UNKNOWN, 9000, 800);
	assert_int_equal(cluster_await(&cluster, 3), 2);
}

static void a_small_member_passes_the_leadership_on_and_not_back(void **state)
{
	set_limits(9000, 9000, 800);
	set_tree_size(800);
	for (size_t count = 2; count < 5; count++) {
		int64_t leader = cluster_await(&cluster, 3);

		zab_hand_over(core(leader)->zab, 3);
		run_for((msec_t)3 * SETTLE_MS);
		assert_int_equal(handover_count(), count);
		assert_int_equal(cluster_await(&cluster, 3), leader == 1 ? 2 : 1);
	}
}

static void starve_leader(void)
{
	int64_t leader = cluster_await(&cluster, 3);

	set_limits(leader == 1 ? 800 : 9000, leader == 2 ? 800 : 9000, leader == 3 ? 800 : 9000);
}

static void the_leadership_comes_to_rest_if_leading_takes_the_memory(void **state)
{
	set_tree_size(800);
	for (int i = 0; i < 20; i++)
		starve_leader();
	assert_int_equal(handover_count(), 2);
	run_for(HOUR_MS);
	assert_int_equal(handover_count(), 3);
}

static void a_member_that_has_restarted_is_chosen_again(void **state)
{
	set_tree_size(800);
	for (int i = 0; i < 3; i++)
		starve_leader();
	assert_int_equal(handover_count(), 2);
	assert_int_equal(times_said(cluster_await(&cluster, 3), "no follower that is known"), 1);
	crash(3);
	start(3);
	starve_leader();
	assert_int_equal(cluster_await(&cluster, 3), 3);
}

static void a_target_that_declines_is_not_the_only_one_tried(void **state)
{
	for (int64_t slow = 1; slow <= 2; slow++) {
		tear_down(state);
		begin(state);
		zab_set_tree_behind(core(slow)->zab, true);
		set_limits(9000, 9000, 800);
		set_tree_size(800);
		run_for(SETTLE_MS);
		assert_int_equal(cluster_await(&cluster, 3), 3 - slow);
	}
}

static void failed_attempts_become_rare(void **state)
{
	zab_set_tree_behind(core(1)->zab, true);
	zab_set_tree_behind(core(2)->zab, true);
	set_limits(9000, 9000, 800);
	set_tree_size(800);
	run_for(300000);
	assert_int_equal(cluster_leader(&cluster, 3), 3);
	assert_in_range(handover_count(), 5, 7);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(the_only_small_member_hands_over_before_its_limit),
		TEST(a_small_difference_causes_no_handover),
		TEST(the_others_need_memory_beyond_the_present_tree),
		TEST(one_large_member_is_no_quorum),
		TEST(the_leader_stays_while_the_quorum_needs_it),
		TEST(a_member_of_unknown_size_is_not_chosen),
		TEST(a_small_member_passes_the_leadership_on_and_not_back),
		TEST(the_leadership_comes_to_rest_if_leading_takes_the_memory),
		TEST(a_member_that_has_restarted_is_chosen_again),
		TEST(a_target_that_declines_is_not_the_only_one_tried),
		TEST(failed_attempts_become_rare),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
