/* A single server with data grows into an ensemble, and nothing that it wrote alone is lost. */
#include "t/unit/lib/cmocka.h"
#include "t/unit/zab/zab-cluster.h"

static void grow_from_2(void)
{
	write_alone(2, "a");
	write_alone(2, "b");
}

static void one_with_data_and_two_without_serve_it(void **state)
{
	(void)state;
	grow_from_2();
	start_all();
	assert_int_equal(cluster_await(&cluster, 3), 2);
	propose(2, "c");
	for (int64_t sid = 1; sid <= 3; sid++) {
		assert_applied(sid, "a b c");
		assert_int_equal(node(sid)->disk.standing, ZAB_MEMBER);
	}
}

/* Otherwise it would come back as if nobody had its data, and begin without what they did since. */
static void data_of_one_is_given_away_only_when_its_disk_says_so(void **state)
{
	(void)state;
	grow_from_2();
	start_all();
	hold(2, true);
	for (int i = 0; i < 100 && node(1)->disk.valid.row_count == 0; i++) {
		assert_int_equal(node(3)->disk.valid.row_count, 0);
		run_for(100);
		if (node(1)->disk.valid.row_count == 0)
			sync_some(2, 1);
	}
	assert_int_equal(node(1)->disk.valid.row_count, 2);
	assert_int_equal(node(2)->disk.standing, ZAB_FORMING);
	hold(2, false);
	cluster_await(&cluster, 3);
}

static void data_of_one_waits_for_all_voters_and_says_so(void **state)
{
	(void)state;
	grow_from_2();
	start(1);
	start(2);
	run_for(20000);
	assert_int_equal(cluster_leader(&cluster, 1), 0);
	assert_true(times_said(2, "Server 3 can't be heard"));
	assert_int_equal(times_said(2, "Server 3 can't be heard"), 1);
	start(3);
	cluster_await(&cluster, 3);
	assert_applied(1, "a b");
}

static void who_was_told_to_begin_says_that_it_waits_for_data(void **state)
{
	(void)state;
	grow_from_2();
	node(1)->config.may_bootstrap = true;
	start(2);
	start(1);
	run_for(10000);
	assert_int_equal(cluster_leader(&cluster, 1), 0);
	assert_true(times_said(1, "server 2 has data for it"));
	assert_int_equal(times_said(1, "server 2 has data for it"), 1);
}

static void a_new_ensemble_is_not_begun_beside_data_that_has_no_ensemble(void **state)
{
	(void)state;
	grow_from_2();
	node(1)->config.may_bootstrap = true;
	node(3)->config.may_bootstrap = true;
	start_all();
	assert_int_equal(cluster_await(&cluster, 3), 2);
	assert_applied(3, "a b");
}

/* 1 and 3 were told to begin, and know of 2's data, which is away then, at any step. */
static void a_new_ensemble_is_not_begun_while_the_data_is_away(void **state)
{
	(void)state;
	for (size_t writes = 1; writes < 30; writes++) {
		tear_down(NULL);
		set_up(NULL);
		grow_from_2();
		node(1)->config.may_bootstrap = node(3)->config.may_bootstrap = true;
		for (int64_t sid = 1; sid <= 3; sid++)
			hold(sid, true);
		start_all();
		for (size_t i = 0; i < writes; i++) {
			run_for(50);
			sync_some((int64_t)(i * 7 / 3 % 3) + 1, 1);
		}
		crash(2);
		for (int64_t sid = 1; sid <= 3; sid++)
			hold(sid, false);
		run_for(5000);
		start(2);
		cluster_await(&cluster, 3);
		assert_applied(1, "a b");
	}
}

/* 1 and 3 end before they serve, and 2 with other data comes up beside them. */
static void an_ensemble_that_was_begun_is_not_stopped_by_other_data(void **state)
{
	(void)state;
	for (int64_t sid = 1; sid <= 3; sid += 2) {
		node(sid)->config.may_bootstrap = true;
		hold(sid, true);
		start(sid);
	}
	while (node(3)->disk.standing != ZAB_MEMBER) {
		run_for(10);
		sync_some(3, 1);
		if (node(1)->disk.accepted_epoch == 0)
			sync_some(1, 1);
	}
	assert_int_equal(node(1)->disk.standing, ZAB_EMPTY);
	crash_all();
	hold(1, false);
	hold(3, false);
	grow_from_2();
	start_all();
	propose(cluster_await(&cluster, 2), "new");
	assert_applied(1, "new");
	assert_applied(2, "a b");
}

/* 1 has promised the first epoch, and still follows 2 when that returns from a power cut. */
static void an_interrupted_first_start_is_completed(void **state)
{
	(void)state;
	for (int64_t sid = 1; sid <= 3; sid++)
		node(sid)->config.may_bootstrap = true;
	hold(2, true);
	start(1);
	start(2);
	for (int i = 0; i < 1000 && node(1)->disk.accepted_epoch == 0; i++)
		run_for(5);
	run_for(50);
	sim_net_cut(&cluster.net, 2, 1);
	hold(2, false);
	run_for(100);
	assert_int_equal(node(1)->disk.current_epoch, 0);
	assert_int_equal(node(2)->disk.current_epoch, 1);
	sim_host_crash(node(2), true);
	sim_net_mend(&cluster.net, 2, 1);
	start(2);
	run_for(60000);
	propose(cluster_await(&cluster, 2), "a");
	assert_applied(1, "a");
}

/* 3 has never run, but 1 can't tell that from a replaced disk which had writes that it lacks. */
static void an_initialized_server_that_comes_late_waits_for_a_leader(void **state)
{
	(void)state;
	for (int64_t sid = 1; sid <= 3; sid++)
		node(sid)->config.may_bootstrap = true;
	start(1);
	start(2);
	propose(cluster_await(&cluster, 2), "a");
	crash_all();
	node(1)->config.may_bootstrap = false;
	start(1);
	start(3);
	run_for(30000);
	assert_int_equal(cluster_leader(&cluster, 1), 0);
	start(2);
	cluster_await(&cluster, 3);
	assert_applied(3, "a");
}

static void new_servers_do_not_elect_one_that_waits_for_data(void **state)
{
	(void)state;
	for (int64_t waiting = 1; waiting <= 3; waiting++) {
		tear_down(NULL);
		set_up(NULL);
		node(waiting)->config.waits_for_data = true;
		start_all();
		assert_int_not_equal(cluster_await(&cluster, 3), waiting);
	}
}

/*
 * All five voters are new, and the first epoch needs promises of three. 1 and 2 never hear each
 * other, so they follow whom the others elect, but have no vote. 4 is started again before it could
 * promise, and has none either.
 */
static void a_leader_whose_followers_can_not_promise_elects_again(void **state)
{
	msec_t began_ms;

	(void)state;
	for (int64_t sid = 1; sid <= 5; sid++)
		node(sid)->config.may_bootstrap = false;
	sim_net_cut(&cluster.net, 1, 2);
	sim_net_cut(&cluster.net, 2, 1);
	hold(4, true);
	start_all();
	while (node(3)->disk.accepted_epoch == 0)
		run_for(10);
	assert_int_equal(node(5)->state, ZAB_LEADING);
	crash(4);
	hold(4, false);
	start(4);
	sim_net_mend(&cluster.net, 1, 2);
	sim_net_mend(&cluster.net, 2, 1);
	began_ms = cluster_now_ms(&cluster);
	cluster_await(&cluster, 5);
	assert_in_range(cluster_now_ms(&cluster) - began_ms, 0, 1000);
}

/*
 * The server asks every two seconds in the end, and a leader waits for one: they
 * may miss each other.
 */
static void who_waits_for_data_hears_at_once_of_a_leader(void **state)
{
	(void)state;
	for (int64_t held = 1; held <= 3; held++)
		for (msec_t ms = 5000; ms < 7000; ms += 100) {
			tear_down(NULL);
			set_up(NULL);
			grow_from_2();
			node(3)->config.waits_for_data = true;
			hold(held, true);
			start_all();
			run_for(ms);
			hold(held, false);
			cluster_await(&cluster, 3);
		}
}

static void new_servers_that_wait_for_data_form_nothing_by_themselves(void **state)
{
	(void)state;
	for (int64_t sid = 1; sid <= 3; sid++) {
		node(sid)->config.may_bootstrap = false;
		node(sid)->config.waits_for_data = true;
	}
	start_all();
	run_for(10000);
	for (int64_t sid = 1; sid <= 3; sid++)
		assert_false(node(sid)->is_serving);
	crash_all();
	node(1)->config.may_bootstrap = node(2)->config.may_bootstrap = true;
	start_all();
	propose(cluster_await(&cluster, 3), "new");
}

/* Every crash of all, after so many durable writes of so many servers, ends with the data. */
static void an_interrupted_formation_goes_on(void **state)
{
	(void)state;
	for (size_t writes = 0; writes < 40; writes++) {
		tear_down(NULL);
		set_up(NULL);
		grow_from_2();
		for (int64_t sid = 1; sid <= 3; sid++)
			hold(sid, true);
		start_all();
		for (size_t i = 0; i < writes; i++) {
			run_for(50);
			sync_some((int64_t)(i * 7 / 3 % 3) + 1, 1);
		}
		crash_all();
		for (int64_t sid = 1; sid <= 3; sid++)
			hold(sid, false);
		start_all();
		cluster_await(&cluster, 3);
		assert_applied(1, "a b");
		assert_applied(2, "a b");
		assert_applied(3, "a b");
	}
}

/* 2 leads the first epoch, and nobody has its history yet. */
static void interrupt_formation(void)
{
	grow_from_2();
	start_all();
	hold(1, true);
	hold(3, true);
	for (int i = 0; i < 200 && node(2)->disk.standing != ZAB_FORMING; i++) {
		run_for(10);
		/* The promises, and no more. */
		for (int64_t sid = 1; sid <= 3; sid += 2)
			if (node(sid)->disk.accepted_epoch == 0)
				sync_some(sid, 1);
	}
	assert_int_equal(node(2)->disk.standing, ZAB_FORMING);
	crash_all();
	hold(1, false);
	hold(3, false);
}

/*
 * All three have the history, and its leader has not stored that they do: it comes back to an
 * ensemble that went on, and is a member. The others got a SNAP: no log of theirs goes back to its
 * end.
 */
static void end_founder_before_it_knows(void)
{
	start_all();
	while (node(2)->disk.standing != ZAB_FORMING) {
		hold(2, true);
		cluster_settle(&cluster);
		sync_some(2, 1);
		if (node(2)->disk.standing != ZAB_FORMING)
			run_for(10);
	}
	cluster_settle(&cluster);
	assert_int_equal(node(1)->disk.standing, ZAB_MEMBER);
	assert_int_equal(node(3)->disk.standing, ZAB_MEMBER);
	assert_int_equal(node(1)->counts.installs, 1);
	crash(2);
	assert_int_equal(node(2)->disk.standing, ZAB_FORMING);
	hold(2, false);
}

static void who_formed_an_ensemble_comes_back_to_it(void **state)
{
	(void)state;
	grow_from_2();
	put_tree(2, 2, "a b");
	node(2)->disk.valid.base = 2;
	end_founder_before_it_knows();
	propose(cluster_await(&cluster, 2), "c");
	start(2);
	cluster_await(&cluster, 3);
	assert_applied(2, "a b c");
	assert_int_equal(node(2)->disk.standing, ZAB_MEMBER);
}

/* Without the third. Each leads once, and has the other's word for it at most. */
static void lead_in_turns(int64_t a, int64_t b)
{
	for (int turn = 0; turn < 2; turn++) {
		propose(cluster_await(&cluster, 2), "c");
		write_tree(a);
		write_tree(b);
		crash_all();
		start(a);
		start(b);
	}
	cluster_await(&cluster, 2);
}

/* The founder ends anywhere while it catches up, and the others' logs go on without it. */
static void who_formed_an_ensemble_and_ends_while_it_catches_up_comes_back(void **state)
{
	(void)state;
	for (size_t writes = 0; writes < 8; writes++) {
		tear_down(NULL);
		set_up(NULL);
		for (int64_t sid = 1; sid <= 3; sid++)
			node(sid)->disk.rows = SIM_ROWS_DROPPED;
		grow_from_2();
		put_tree(2, 2, "a b");
		node(2)->disk.valid.base = 2;
		end_founder_before_it_knows();
		for (int i = 0; i < 5; i++)
			propose(cluster_await(&cluster, 2), "c");
		hold(2, true);
		start(2);
		for (size_t i = 0; i < writes; i++) {
			run_for(500);
			sync_some(2, 1);
		}
		crash(2);
		hold(2, false);
		lead_in_turns(1, 3);
		start(2);
		cluster_await(&cluster, 3);
		assert_applied(2, "a b c c c c c c c");
	}
}

/* The end of its history came behind the SNAP, and then the others' logs went on without it. */
static void who_formed_an_ensemble_is_known_when_the_logs_are_gone(void **state)
{
	(void)state;
	for (int64_t sid = 1; sid <= 3; sid++)
		node(sid)->disk.rows = SIM_ROWS_DROPPED;
	grow_from_2();
	put_tree(2, 1, "a");
	node(2)->disk.valid.rows[1].committed = 1;
	end_founder_before_it_knows();
	lead_in_turns(1, 3);
	start(2);
	cluster_await(&cluster, 3);
	assert_applied(2, "a b c c");
}

static void a_disk_that_was_lost_since_ends_the_formation(void **state)
{
	(void)state;
	interrupt_formation();
	sim_host_wipe(node(3));
	start_all();
	run_for(10000);
	assert_int_equal(cluster_leader(&cluster, 1), 0);
	assert_true(times_said(2, "Server 3 has a new or an older disk"));
	/* The operator of server 2 says that its data counts. */
	crash(2);
	write_alone(2, "c");
	start(2);
	cluster_await(&cluster, 3);
	assert_applied(3, "a b c");
}

static void an_ensemble_that_was_begun_without_the_data_does_not_replace_it(void **state)
{
	(void)state;
	interrupt_formation();
	begin_anew_without_3();
	crash(1);
	crash(2);
	/* 2 has the data of before, 1 and 3 another ensemble. */
	tear_down(NULL);
	set_up(NULL);
	for (int64_t sid = 1; sid <= 3; sid += 2) {
		node(sid)->config.may_bootstrap = true;
		start(sid);
	}
	propose(cluster_await(&cluster, 2), "new");
	grow_from_2();
	start(2);
	run_for(10000);
	assert_false(node(2)->is_serving);
	assert_applied(2, "a b");
	assert_int_equal(node(2)->disk.standing, ZAB_ALONE);
	assert_true(times_said(2, "zkfs-1"));
	assert_applied(1, "new");
	assert_applied(3, "new");
}

static void two_that_have_written_alone_are_not_mixed(void **state)
{
	(void)state;
	grow_from_2();
	write_alone(3, "x");
	start_all();
	run_for(10000);
	assert_int_equal(cluster_leader(&cluster, 1), 0);
	assert_applied(2, "a b");
	assert_applied(3, "x");
	assert_true(times_said(2, "server 3 has another history"));
	assert_true(times_said(3, "server 2 has another history"));
	crash(3);
	sim_host_wipe(node(3));
	start(3);
	cluster_await(&cluster, 3);
	assert_applied(3, "a b");
}

/* One server's directory was copied to the others, at different times. */
static void the_same_data_on_all_is_one_history(void **state)
{
	(void)state;
	grow_from_2();
	write_alone(1, "a");
	write_alone(3, "a");
	write_alone(3, "b");
	start_all();
	assert_int_equal(cluster_await(&cluster, 3), 3);
	assert_applied(1, "a b");
	assert_applied(2, "a b");
}

/* The tree has all that was written, as an import leaves it. */
static void lose_log(int64_t sid, const char *texts)
{
	put_tree(sid, sim_disk_logged(&node(sid)->disk), texts);
	node(sid)->disk.rows = SIM_ROWS_DROPPED;
}

static void write_without_log(int64_t sid, const char *text)
{
	write_alone(sid, text);
	lose_log(sid, text);
}

/*
 * Voters compare what other voters say of their disks. Here nobody does so, and only the zxids
 * would seem to fit.
 */
static void join_with_other_data(void)
{
	write_alone(2, "a");
	write_alone(2, "b");
	write_alone(2, "c");
	write_alone(4, "x");
	write_alone(4, "y");
	lose_log(4, "x y");
	start(4);
	start_all();
	propose(cluster_await(&cluster, 3), "d");
	run_for(10000);
	assert_false(node(4)->is_serving);
	assert_applied(4, "x y");
	assert_applied(2, "a b c d");
	assert_true(times_said(4, "without the data that this server wrote alone"));
}

static void an_observer_that_has_written_alone_is_not_mixed(void **state)
{
	(void)state;
	join_with_other_data();
}

static void who_takes_itself_for_a_voter_and_has_written_alone_is_not_mixed(void **state)
{
	struct members members;

	(void)state;
	sim_ensemble_members(&members, 1, 4, 4);
	node(4)->config.members = members;
	join_with_other_data();
	members_release(&members);
}

static void the_same_trees_without_logs_are_one_history(void **state)
{
	(void)state;
	for (int64_t sid = 1; sid <= 3; sid++)
		write_without_log(sid, "a");
	start_all();
	cluster_await(&cluster, 3);
}

static void different_trees_without_logs_are_not_mixed(void **state)
{
	(void)state;
	write_without_log(1, "a");
	write_without_log(2, "b");
	start_all();
	run_for(10000);
	assert_int_equal(cluster_leader(&cluster, 1), 0);
	assert_true(times_said(2, "server 1 has another history"));
}

/* 1 ends before it has stored that it follows, and comes back when the logs have gone on. */
static void the_same_data_comes_late_and_is_known(void **state)
{
	(void)state;
	for (int64_t sid = 1; sid <= 3; sid++) {
		write_alone(sid, "a");
		write_alone(sid, "b");
		node(sid)->disk.rows = SIM_ROWS_DROPPED;
	}
	hold(1, true);
	start_all();
	run_for(100);
	sync_some(1, 1);
	cluster_await(&cluster, 2);
	crash(1);
	assert_int_equal(node(1)->disk.standing, ZAB_ALONE);
	hold(1, false);
	lead_in_turns(2, 3);
	start(1);
	cluster_await(&cluster, 3);
	assert_applied(1, "a b c c");
}

/* 3 has the highest id, and does not know the end of the data. */
static void a_copy_does_not_lead_beside_the_same_data(void **state)
{
	(void)state;
	grow_from_2();
	write_alone(3, "a");
	write_alone(3, "b");
	lose_log(3, "a b");
	node(3)->disk.standing = ZAB_COPY;
	start_all();
	assert_int_equal(cluster_await(&cluster, 3), 2);
	assert_applied(3, "a b");
}

#define TEST(name)          cmocka_unit_test_setup_teardown(name, set_up, tear_down)
#define TEST_FIVE(name)     cmocka_unit_test_setup_teardown(name, set_up_five, tear_down)
#define TEST_OBSERVER(name) cmocka_unit_test_setup_teardown(name, set_up_observer, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(one_with_data_and_two_without_serve_it),
		TEST(data_of_one_is_given_away_only_when_its_disk_says_so),
		TEST(data_of_one_waits_for_all_voters_and_says_so),
		TEST(who_was_told_to_begin_says_that_it_waits_for_data),
		TEST(a_new_ensemble_is_not_begun_beside_data_that_has_no_ensemble),
		TEST(a_new_ensemble_is_not_begun_while_the_data_is_away),
		TEST(an_ensemble_that_was_begun_is_not_stopped_by_other_data),
		TEST(an_interrupted_first_start_is_completed),
		TEST(an_initialized_server_that_comes_late_waits_for_a_leader),
		TEST(new_servers_do_not_elect_one_that_waits_for_data),
		TEST_FIVE(a_leader_whose_followers_can_not_promise_elects_again),
		TEST(who_waits_for_data_hears_at_once_of_a_leader),
		TEST(new_servers_that_wait_for_data_form_nothing_by_themselves),
		TEST(an_interrupted_formation_goes_on),
		TEST(who_formed_an_ensemble_comes_back_to_it),
		TEST(who_formed_an_ensemble_and_ends_while_it_catches_up_comes_back),
		TEST(who_formed_an_ensemble_is_known_when_the_logs_are_gone),
		TEST(a_disk_that_was_lost_since_ends_the_formation),
		TEST(an_ensemble_that_was_begun_without_the_data_does_not_replace_it),
		TEST(two_that_have_written_alone_are_not_mixed),
		TEST(the_same_data_on_all_is_one_history),
		TEST_OBSERVER(an_observer_that_has_written_alone_is_not_mixed),
		TEST_OBSERVER(who_takes_itself_for_a_voter_and_has_written_alone_is_not_mixed),
		TEST(the_same_trees_without_logs_are_one_history),
		TEST(different_trees_without_logs_are_not_mixed),
		TEST(the_same_data_comes_late_and_is_known),
		TEST(a_copy_does_not_lead_beside_the_same_data),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
