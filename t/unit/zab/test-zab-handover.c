/* The leadership moves to the server that is asked for, or stays where it is. */
#include "t/unit/lib/cmocka.h"
#include "t/unit/zab/zab-cluster.h"

/* Far less than any timer of an election. */
enum { AT_ONCE_MS = 20 };

/* The highest voter wins the first election. */
static void begin(void)
{
	start_all();
	assert_int_equal(cluster_await(&cluster, cluster.count), cluster.voter_count);
	propose(cluster.voter_count, "a");
}

static void assert_refused(int64_t leader, int64_t target, const char *why)
{
	uint32_t epoch = node(leader)->epoch;

	sim_host_hand_over(node(leader), target);
	run_for(AT_ONCE_MS);
	assert_int_equal(times_said(leader, why), 1);
	assert_int_equal(node(leader)->epoch, epoch);
	assert_true(zab_can_propose(core(leader)->zab));
}

static void any_member_moves_it_to_any_voter_at_once(void **state)
{
	begin();
	for (int64_t asked = 1; asked <= 4; asked++) {
		for (int64_t target = 1; target <= 3; target++) {
			sim_host_hand_over(node(asked), target);
			run_for(AT_ONCE_MS);
			assert_int_equal(cluster_leader(&cluster, 4), target);
		}
	}
	propose(3, "b");
	for (int64_t sid = 1; sid <= 4; sid++)
		assert_applied(sid, "a b");
}

static void it_works_with_a_bare_quorum_and_the_others_rejoin(void **state)
{
	begin();
	crash(2);
	run_for(AT_ONCE_MS);
	start(2);
	cluster_await(&cluster, 5);
	crash(3);
	crash(4);
	run_for(AT_ONCE_MS);
	sim_host_hand_over(node(5), 1);
	run_for(AT_ONCE_MS);
	assert_int_equal(cluster_leader(&cluster, 3), 1);
	start_all();
	assert_int_equal(cluster_await(&cluster, 5), 1);
}

static void what_is_proposed_is_committed_first(void **state)
{
	begin();
	hold(3, true);
	begin_propose(3, "b");
	sim_host_hand_over(node(3), 1);
	run_for(AT_ONCE_MS);
	assert_int_equal(cluster_leader(&cluster, 3), 3);
	assert_false(zab_can_propose(core(3)->zab));
	hold(3, false);
	run_for(AT_ONCE_MS);
	assert_int_equal(cluster_leader(&cluster, 3), 1);
	assert_applied(1, "a b");
}

static void a_target_with_a_stuck_disk_stops_no_write(void **state)
{
	for (int64_t sid = 1; sid <= 3; sid++)
		node(sid)->config.sync_limit = 30;
	begin();
	hold(1, true);
	sim_host_hand_over(node(3), 1);
	run_for(AT_ONCE_MS);
	propose(3, "b");
	assert_applied(2, "a b");
	assert_refused(3, 2, "another handover is in progress");
	run_for(3100);
	assert_int_equal(times_said(3, "has not answered in time"), 1);
	hold(1, false);
	run_for(1000);
	assert_int_equal(cluster_leader(&cluster, 3), 3);
}

/* One of the three crashes after each possible number of steps. */
static void a_crash_at_any_moment_loses_nothing(void **state)
{
	for (int64_t victim = 1; victim <= 3; victim++) {
		for (int steps = 0; steps < 60; steps++) {
			set_up(state);
			begin();
			sim_host_hand_over(node(2), 1);
			for (int i = 0; i < steps; i++)
				(void)cluster_step(&cluster);
			crash(victim);
			run_for(2000);
			propose(cluster_await(&cluster, 2), "b");
			assert_applied(victim % 3 + 1, "a b");
			tear_down(state);
		}
	}
}

static void a_follower_that_comes_late_does_not_wait_for_a_dead_target(void **state)
{
	for (int64_t sid = 1; sid <= 3; sid++)
		node(sid)->config.sync_limit = 30;
	begin();
	hold(2, true);
	propose(3, "b");
	sim_host_hand_over(node(3), 1);
	run_for(AT_ONCE_MS);
	assert_int_equal(cluster_leader(&cluster, 2), 1);
	crash(1);
	run_for(AT_ONCE_MS);
	hold(2, false);
	run_for(1500);
	assert_int_equal(cluster_leader(&cluster, 2), 3);
	assert_applied(2, "a b");
}

static void it_is_refused_for_who_cannot_lead(void **state)
{
	begin();
	assert_refused(3, 4, "server 4 is an observer");
	assert_refused(3, 9, "server 9 is not a member");
	assert_refused(3, 3, "server 3 is the leader already");
	crash(1);
	run_for(AT_ONCE_MS);
	assert_refused(3, 1, "server 1 is not in sync: it is unreachable");
}

static void an_apache_server_cannot_take_over_but_finds_the_new_leader(void **state)
{
	node(2)->is_reticent = true;
	begin();
	assert_refused(3, 2, "cannot take over");
	sim_host_hand_over(node(3), 1);
	run_for(1000);
	assert_int_equal(cluster_leader(&cluster, 3), 1);
}

static void apache_servers_must_not_be_needed_for_the_quorum(void **state)
{
	for (int64_t sid = 2; sid <= 4; sid++)
		node(sid)->is_reticent = true;
	begin();
	assert_refused(5, 1, "too few voters");
}

int main(void)
{
#define WITH(set_up, name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		WITH(set_up_observer, any_member_moves_it_to_any_voter_at_once),
		WITH(set_up_five, it_works_with_a_bare_quorum_and_the_others_rejoin),
		WITH(set_up, what_is_proposed_is_committed_first),
		WITH(set_up, a_target_with_a_stuck_disk_stops_no_write),
		cmocka_unit_test(a_crash_at_any_moment_loses_nothing),
		WITH(set_up, a_follower_that_comes_late_does_not_wait_for_a_dead_target),
		WITH(set_up_observer, it_is_refused_for_who_cannot_lead),
		WITH(set_up, an_apache_server_cannot_take_over_but_finds_the_new_leader),
		WITH(set_up_five, apache_servers_must_not_be_needed_for_the_quorum),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
