/* Disks that an ensemble never had, or does not have yet: who leads, and what stays. */
#include <string.h>

#include "t/unit/lib/cmocka.h"
#include "t/unit/zab/zab-cluster.h"

/* ---- an old disk ---- */

/* Epochs 1 to count, each with a transaction. All are down then. */
static void live(size_t count, const char *text)
{
	for (size_t i = 0; i < count; i++) {
		start_all();
		propose(cluster_await(&cluster, 3), text);
		crash_all();
	}
}

static void an_old_disk_with_higher_epochs_ends_no_leader(void **state)
{
	int64_t leader;
	uint32_t epoch;

	(void)state;
	live(4, "old");
	leader = begin_anew_without_3();
	epoch = node(leader)->epoch;
	start(3);
	run_for(30000);
	assert_true(node(leader)->is_serving);
	assert_int_equal(node(leader)->epoch, epoch);
	assert_false(node(3)->is_serving);
	assert_applied(1, "new");
	assert_applied(2, "new");
	assert_true(times_said(3, "zkfs-1"));
	assert_true(times_said(leader, "server 3"));
	assert_true(times_said(leader, "zkfs-1"));
	assert_int_equal(times_said(leader, "zkfs-1"), 1);
	/* What they were told to do helps. */
	crash(3);
	sim_host_wipe(node(3));
	start(3);
	cluster_await(&cluster, 3);
	assert_applied(3, "new");
}

static void an_old_disk_wins_no_election_where_histories_can_be_compared(void **state)
{
	(void)state;
	live(4, "old");
	begin_anew_without_3();
	crash_all();
	start_all();
	for (int i = 0; i < 5; i++) {
		int64_t leader = cluster_await(&cluster, 2);

		assert_int_not_equal(leader, 3);
		propose(leader, "more");
		crash(leader);
		start(leader);
	}
	cluster_await(&cluster, 2);
	assert_applied(1, "new more more more more more");
	assert_false(node(3)->is_serving);
	assert_int_equal(node(3)->disk.valid.row_count, 4);
}

/* Nobody's log goes back to an epoch that both have: the first transactions are remembered. */
static void an_old_disk_is_known_when_the_logs_are_gone(void **state)
{
	(void)state;
	for (int64_t sid = 1; sid <= 3; sid++)
		node(sid)->disk.rows = SIM_ROWS_DROPPED;
	for (int i = 0; i < 4; i++) {
		start_all();
		propose(cluster_await(&cluster, 3), "old");
		for (int64_t sid = 1; sid <= 3; sid++)
			write_tree(sid);
		crash_all();
	}
	propose(begin_anew_without_3(), "newer");
	for (int i = 0; i < 2; i++) {
		for (int64_t sid = 1; sid <= 2; sid++)
			write_tree(sid);
		crash_all();
		start_all();
		assert_int_not_equal(cluster_await(&cluster, 2), 3);
		run_for(5000);
		assert_false(node(3)->is_serving);
	}
	assert_applied(1, "new newer");
	assert_applied(3, "old old old old");
}

/* The old disk's epochs are lower than the ensemble's by now. */
static void an_old_disk_does_not_follow_what_it_never_had(void **state)
{
	(void)state;
	live(1, "old");
	for (int64_t sid = 1; sid <= 2; sid++) {
		sim_host_wipe(node(sid));
		node(sid)->config.may_bootstrap = true;
	}
	for (int i = 0; i < 3; i++) {
		start(1);
		start(2);
		propose(cluster_await(&cluster, 2), "new");
		crash_all();
	}
	start_all();
	cluster_await(&cluster, 2);
	run_for(10000);
	assert_false(node(3)->is_serving);
	assert_int_equal(node(3)->disk.valid.row_count, 1);
	assert_applied(1, "new new new");
	assert_true(times_said(3, "server 1 has another history"));
	assert_true(times_said(1, "server 3 has another history"));
	assert_int_equal(times_said(3, "--recover"), 0);
}

static void a_voter_that_only_accepted_more_is_let_in(void **state)
{
	(void)state;
	live(2, "a");
	start(1);
	start(2);
	cluster_await(&cluster, 2);
	node(3)->disk.accepted_epoch = 9;
	start(3);
	cluster_await(&cluster, 3);
	assert_true(node(3)->epoch > 9);
	assert_applied(3, "a a");
}

/* ---- copies, and survivors ---- */

/* Only 1 and 3 have stored b. Then 3 gets a new disk, on which a script creates initialize. */
static void an_initialized_disk_does_not_elect_a_member_that_lags(void **state)
{
	(void)state;
	live(1, "a");
	start(1);
	start(3);
	propose(cluster_await(&cluster, 2), "b");
	crash_all();
	sim_host_wipe(node(3));
	node(3)->config.may_bootstrap = true;
	start(3);
	run_for(2000);
	start(2);
	run_for(30000);
	assert_int_equal(cluster_leader(&cluster, 1), 0);
	assert_true(times_said(3, "Bring back a server with its data"));
	start(1);
	cluster_await(&cluster, 3);
	assert_applied(3, "a b");
}

static void copies_form_an_ensemble_from_the_newest(void **state)
{
	(void)state;
	live(2, "a");
	start(1);
	start(2);
	propose(cluster_await(&cluster, 2), "b");
	crash_all();
	for (int64_t sid = 1; sid <= 3; sid++) {
		node(sid)->disk.standing = ZAB_COPY;
		node(sid)->disk.accepted_epoch = node(sid)->disk.current_epoch;
	}
	start(3);
	start(1);
	run_for(5000);
	assert_int_equal(cluster_leader(&cluster, 1), 0);
	start(2);
	assert_int_equal(cluster_await(&cluster, 3), 2);
	assert_applied(3, "a a b");
}

/* The newest is gone at any step, and its server comes back with nothing: the others' stays. */
static void copies_are_not_given_up_for_one_that_is_gone(void **state)
{
	(void)state;
	for (size_t writes = 0; writes < 60; writes++) {
		tear_down(NULL);
		set_up(NULL);
		for (int64_t sid = 1; sid <= 3; sid++) {
			write_alone(sid, "a");
			if (sid == 2)
				write_alone(sid, "b");
			node(sid)->disk.standing = ZAB_COPY;
			hold(sid, true);
		}
		start_all();
		for (size_t i = 0; i < writes; i++) {
			run_for(20);
			sync_some((int64_t)(i * 7 / 3 % 3) + 1, 1);
		}
		crash(2);
		sim_host_wipe(node(2));
		for (int64_t sid = 1; sid <= 3; sid++)
			hold(sid, false);
		start_all();
		cluster_await(&cluster, 3);
		assert_memory_equal(applied(1).data, "a", 1);
	}
}

static void a_copy_among_members_is_replaced(void **state)
{
	int64_t leader;

	(void)state;
	live(2, "a");
	sim_host_wipe(node(3));
	write_alone(3, "elsewhere");
	node(3)->disk.standing = ZAB_COPY;
	node(3)->disk.accepted_epoch = node(3)->disk.current_epoch = 7;
	start_all();
	leader = cluster_await(&cluster, 3);
	assert_int_not_equal(leader, 3);
	assert_int_equal(node(3)->counts.installs, 1);
	assert_applied(3, "a a");
	assert_int_equal(node(3)->disk.standing, ZAB_MEMBER);
}

static void a_survivor_that_lags_is_not_taken_for_complete(void **state)
{
	(void)state;
	live(1, "a");
	start(1);
	start(2);
	propose(cluster_await(&cluster, 2), "committed without 3");
	crash_all();
	sim_host_wipe(node(1));
	sim_host_wipe(node(2));
	start_all();
	run_for(20000);
	assert_int_equal(cluster_leader(&cluster, 1), 0);
}

/* ---- a leader that is left, or stuck ---- */

/* Elected, and not established, as no disk writes; initLimit is 200 s. */
static int64_t elect_only(void)
{
	int64_t leader = 0;

	live(1, "a");
	for (int64_t sid = 1; sid <= 3; sid++) {
		node(sid)->config.init_limit = 1000;
		hold(sid, true);
	}
	start_all();
	run_for(500);
	for (int64_t sid = 1; sid <= 3; sid++)
		if (node(sid)->state == ZAB_LEADING)
			leader = sid;
	assert_int_not_equal(leader, 0);
	assert_false(node(leader)->is_serving);
	for (int64_t sid = 1; sid <= 3; sid++)
		hold(sid, false);
	return leader;
}

/* Whether the leader and the others hear of each other. */
static void connect_to_others(int64_t leader, bool is_connected)
{
	void (*change)(struct sim_net *, int64_t, int64_t) =
		is_connected ? sim_net_mend : sim_net_cut;

	for (int64_t sid = 1; sid <= 3; sid++)
		if (sid != leader) {
			change(&cluster.net, leader, sid);
			change(&cluster.net, sid, leader);
		}
}

static void a_leader_whose_voters_look_again_does_not_wait_for_them(void **state)
{
	int64_t leader = elect_only();
	msec_t since_ms;

	(void)state;
	connect_to_others(leader, false);
	for (int64_t sid = 1; sid <= 3; sid++)
		if (sid != leader) {
			crash(sid);
			start(sid);
		}
	assert_int_not_equal(cluster_await(&cluster, 2), leader);
	connect_to_others(leader, true);
	since_ms = cluster_now_ms(&cluster);
	cluster_await(&cluster, 3);
	assert_true(cluster_now_ms(&cluster) - since_ms < 1000);
}

static void a_leader_whose_voters_are_down_looks_again_within_ticks(void **state)
{
	int64_t leader = elect_only();
	msec_t since_ms = cluster_now_ms(&cluster);

	(void)state;
	for (int64_t sid = 1; sid <= 3; sid++)
		if (sid != leader)
			crash(sid);
	assert_int_equal(node(leader)->state, ZAB_LEADING);
	while (node(leader)->state == ZAB_LEADING)
		run_for(1);
	assert_true(cluster_now_ms(&cluster) - since_ms <= 1000);
}

static void a_leader_whose_log_is_stuck_gives_up_the_lead(void **state)
{
	int64_t leader, next;

	(void)state;
	start_all();
	leader = cluster_await(&cluster, 3);
	propose(leader, "a");
	hold(leader, true);
	propose(leader, "b");
	run_for(node(leader)->config.tick_ms * node(leader)->config.sync_limit * 2);
	assert_false(node(leader)->is_serving);
	next = cluster_await(&cluster, 2);
	assert_int_not_equal(next, leader);
	propose(next, "c");
	assert_applied(next, "a b c");
	hold(leader, false);
	cluster_await(&cluster, 3);
	assert_applied(leader, "a b c");
}

static void a_leader_whose_disk_is_slow_but_moves_on_stays(void **state)
{
	msec_t sync_limit_ms;
	int64_t leader;

	(void)state;
	start_all();
	leader = cluster_await(&cluster, 3);
	sync_limit_ms = node(leader)->config.tick_ms * node(leader)->config.sync_limit;
	propose(leader, "a"); /* behind the first of an epoch its mark is written, too */
	run_for(100);
	hold(leader, true);
	for (int i = 0; i < 6; i++)
		propose(leader, "a");
	for (int i = 0; i < 5; i++) {
		run_for(sync_limit_ms * 3 / 4);
		sync_some(leader, 1);
	}
	assert_true(node(leader)->is_serving);
	run_for(sync_limit_ms * 2);
	assert_false(node(leader)->is_serving);
	hold(leader, false);
	cluster_await(&cluster, 3);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(an_old_disk_with_higher_epochs_ends_no_leader),
		TEST(an_old_disk_wins_no_election_where_histories_can_be_compared),
		TEST(an_old_disk_is_known_when_the_logs_are_gone),
		TEST(an_old_disk_does_not_follow_what_it_never_had),
		TEST(a_voter_that_only_accepted_more_is_let_in),
		TEST(an_initialized_disk_does_not_elect_a_member_that_lags),
		TEST(copies_form_an_ensemble_from_the_newest),
		TEST(copies_are_not_given_up_for_one_that_is_gone),
		TEST(a_copy_among_members_is_replaced),
		TEST(a_survivor_that_lags_is_not_taken_for_complete),
		TEST(a_leader_whose_voters_look_again_does_not_wait_for_them),
		TEST(a_leader_whose_voters_are_down_looks_again_within_ticks),
		TEST(a_leader_whose_log_is_stuck_gives_up_the_lead),
		TEST(a_leader_whose_disk_is_slow_but_moves_on_stays),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
