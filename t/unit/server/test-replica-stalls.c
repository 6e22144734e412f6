/* A stalled disk costs clients neither their connections nor their sessions. */
#include "t/unit/server/hold-fixture.h"

enum { LOG_WAIT_MS = 250, PATIENCE_MS = 12000 };

/* ---- one disk (replica/zab/delivery.h) ---- */

static void expect_write_to_wait_for_the_log(struct fixture *f)
{
	fake_set_data(f->driver, CLIENT, "/", "", -1);
	cluster_run(&f->cluster, LOG_WAIT_MS - 10);
	fake_expect_nothing(f->driver, CLIENT);
	cluster_run(&f->cluster, 20);
	assert_int_equal(fake_take_code(f->driver, CLIENT), ZK_OK);
}

static void expect_delivery_to_run_ahead(struct fixture *f, int64_t sid)
{
	for (int stall = 0; stall < 2; stall++) {
		cluster_stick(&f->cluster, sid, true);
		expect_write_to_wait_for_the_log(f);
		fake_set_data(f->driver, CLIENT, "/", "", -1);
		cluster_run(&f->cluster, 10);
		assert_int_equal(fake_take_code(f->driver, CLIENT), ZK_OK);
		cluster_stick(&f->cluster, sid, false);
		cluster_run(&f->cluster, 10);
	}
}

static void test_a_follower_answers_writes_without_its_disk(void **state)
{
	struct fixture *f = *state;

	begin(f);
	expect_delivery_to_run_ahead(f, f->home);
}

static void test_a_leader_does_so_too(void **state)
{
	struct fixture *f = *state;

	begin(f);
	connect_to(f, f->leader);
	expect_delivery_to_run_ahead(f, f->leader);
}

static void test_such_a_write_survives_a_crash_of_all_members(void **state)
{
	struct fixture *f = *state;

	begin(f);
	connect_to(f, f->leader);
	cluster_stick(&f->cluster, f->leader, true);
	expect_write_to_wait_for_the_log(f);
	fake_create(f->driver, CLIENT, "/a", "", ZK_PERSISTENT);
	assert_int_equal(cluster_code(&f->cluster, f->leader, CLIENT), ZK_OK);
	for (int64_t sid = 1; sid <= CLUSTER_NODE_COUNT; sid++)
		cluster_stop(&f->cluster, sid);
	cluster_stick(&f->cluster, f->leader, false);
	cluster_start(&f->cluster, f->leader);
	cluster_start(&f->cluster, f->home);
	assert_int_equal(cluster_await(&f->cluster, 2), f->home);
	assert_true(exists(f, "/a"));
}

static void test_a_member_runs_ahead_by_one_batch_at_most(void **state)
{
	struct fixture *f = *state;
	struct fake_reply reply;
	int count = 0;

	member(f, 1)->host.config.batch_size = 1000;
	begin(f);
	cluster_stick(&f->cluster, f->home, true);
	for (int i = 0; i < 50; i++)
		fake_set_data(f->driver, CLIENT, "/", "", -1);
	cluster_run(&f->cluster, 1000);
	while (fake_take_reply(f->driver, CLIENT, &reply))
		count++;
	assert_in_range(count, 5, 20);
	cluster_stick(&f->cluster, f->home, false);
	cluster_run(&f->cluster, 10);
	while (count < 50)
		fake_expect_reply(f->driver, CLIENT, ++count, ZK_OK);
}

/* ---- the disks of a quorum (replica/server/ping.h) ---- */

static void begin_patiently(struct fixture *f)
{
	member(f, 1)->hold_ms = member(f, 3)->hold_ms = PATIENCE_MS;
	begin(f);
}

static void stall_quorum(struct fixture *f, bool is_stuck)
{
	cluster_stick(&f->cluster, f->home, is_stuck);
	cluster_stick(&f->cluster, f->leader, is_stuck);
}

/* The client sends a ping every two seconds. Return the number of answers. */
static int ping_for(struct fixture *f, msec_t length_ms)
{
	struct fake_reply reply;
	int count = 0;

	for (; length_ms > 0; length_ms -= 2000) {
		fake_request_bare(f->driver, CLIENT, ZK_OP_PING);
		cluster_run(&f->cluster, msec_min(length_ms, 2000));
	}
	for (; fake_take_reply(f->driver, CLIENT, &reply); count++)
		assert_int_equal(reply.header.xid, ZK_XID_PING);
	assert_false(fake_is_closed(f->driver, CLIENT));
	return count;
}

static void test_pings_overtake_a_stalled_write_late_and_not_forever(void **state)
{
	struct fixture *f = *state;

	begin_patiently(f);
	stall_quorum(f, true);
	fake_delete(f->driver, CLIENT, "/missing", -1);
	assert_int_equal(ping_for(f, TIMEOUT_MS / 6 - 10), 0);
	cluster_run(&f->cluster, 2000 - TIMEOUT_MS / 6);
	assert_int_equal(ping_for(f, 0), 1);
	assert_int_equal(ping_for(f, PATIENCE_MS - 2000), 5);
	assert_int_equal(ping_for(f, 6000), 0);
	stall_quorum(f, false);
	cluster_run(&f->cluster, 10);
	fake_expect_reply(f->driver, CLIENT, 1, ZK_NONODE);
	assert_int_equal(ping_for(f, 0), 3);
}

static void test_a_ping_overtakes_sooner_after_a_long_silence(void **state)
{
	struct fixture *f = *state;

	begin_patiently(f);
	cluster_run(&f->cluster, TIMEOUT_MS / 2);
	stall_quorum(f, true);
	fake_set_data(f->driver, CLIENT, "/", "", -1);
	fake_request_bare(f->driver, CLIENT, ZK_OP_PING);
	assert_int_equal(ping_for(f, 0), 1);
}

static void test_a_few_pings_do_not_reach_the_outstanding_limit(void **state)
{
	struct fixture *f = *state;

	begin_patiently(f);
	stall_quorum(f, true);
	fake_set_data(f->driver, CLIENT, "/", "", -1);
	for (int i = 1; i < 500; i++)
		fake_read(f->driver, CLIENT, ZK_OP_EXISTS, "/", false);
	for (int i = 0; i < 4; i++)
		fake_request_bare(f->driver, CLIENT, ZK_OP_PING);
	assert_false(f->driver->connections[CLIENT].is_paused);
	fake_request_bare(f->driver, CLIENT, ZK_OP_PING);
	assert_true(f->driver->connections[CLIENT].is_paused);
}

static void test_commits_show_that_a_member_is_in_touch(void **state)
{
	struct fixture *f = *state;

	begin_patiently(f);
	assert_int_not_equal(cluster_connect(&f->cluster, f->leader, OTHER, 0), 0);
	sim_net_obstruct(&f->cluster.net, &f->obstacles, SIM_CUT, f->home, f->leader);
	fake_set_data(f->driver, CLIENT, "/", "", -1);
	assert_int_equal(ping_for(f, 2000), 0);
	fake_set_data(cluster_driver(&f->cluster, f->leader), OTHER, "/", "", -1);
	assert_int_equal(ping_for(f, 200), 1);
}

static void test_pings_overtake_while_the_member_synchronizes(void **state)
{
	struct fixture *f = *state;

	begin_patiently(f);
	cluster_stick(&f->cluster, f->home, true);
	reconnect_home(f);
	fake_set_data(f->driver, CLIENT, "/", "", -1);
	assert_int_equal(ping_for(f, 4000), 2);
	assert_false(sim_ensemble_host(&f->cluster, f->home)->is_serving);
}

static void expect_no_overtaking(struct fixture *f)
{
	fake_set_data(f->driver, CLIENT, "/", "", -1);
	assert_int_equal(ping_for(f, TIMEOUT_MS * 2 / 3), 0);
}

static void test_a_follower_that_is_cut_off_lets_its_writers_leave(void **state)
{
	struct fixture *f = *state;

	begin_patiently(f);
	silence_others(f);
	expect_no_overtaking(f);
}

static void test_so_does_a_follower_that_hears_only_votes(void **state)
{
	struct fixture *f = *state;

	begin_patiently(f);
	isolate(f, f->home);
	expect_no_overtaking(f);
}

static void test_so_does_a_leader_that_is_cut_off(void **state)
{
	struct fixture *f = *state;

	begin_patiently(f);
	connect_to(f, f->leader);
	isolate(f, f->leader);
	expect_no_overtaking(f);
}

static void test_so_does_a_member_that_waits_for_its_own_disk(void **state)
{
	struct fixture *f = *state;

	member(f, 1)->host.config.batch_size = 1;
	begin_patiently(f);
	cluster_stick(&f->cluster, f->home, true);
	expect_no_overtaking(f);
	cluster_cut(&f->cluster, f->home);
	cluster_run(&f->cluster, 1000);
	(void)ping_for(f, 0);
	assert_int_equal(ping_for(f, 2000), 0);
}

static void test_no_ping_overtakes_without_a_lease(void **state)
{
	struct fixture *f = *state;

	member(f, 3)->host.is_reticent = true;
	begin_patiently(f);
	stall_quorum(f, true);
	expect_no_overtaking(f);
}

static void test_no_ping_overtakes_set_watches(void **state)
{
	struct fixture *f = *state;

	begin_patiently(f);
	stall_quorum(f, true);
	fake_set_data(f->driver, CLIENT, "/", "", -1);
	fake_request_bare(f->driver, CLIENT, ZK_OP_SET_WATCHES);
	expect_no_overtaking(f);
}

static void test_a_client_that_gave_up_can_return_after_the_stall(void **state)
{
	struct fixture *f = *state;

	begin(f);
	stall_quorum(f, true);
	fake_set_data(f->driver, CLIENT, "/", "", -1);
	cluster_run(&f->cluster, TIMEOUT_MS + 3000);
	stall_quorum(f, false);
	cluster_run(&f->cluster, 50);
	assert_int_equal(cluster_connect(&f->cluster, f->away, OTHER, f->session), f->session);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_a_follower_answers_writes_without_its_disk),
		TEST(test_a_leader_does_so_too),
		TEST(test_such_a_write_survives_a_crash_of_all_members),
		TEST(test_a_member_runs_ahead_by_one_batch_at_most),
		TEST(test_pings_overtake_a_stalled_write_late_and_not_forever),
		TEST(test_a_ping_overtakes_sooner_after_a_long_silence),
		TEST(test_a_few_pings_do_not_reach_the_outstanding_limit),
		TEST(test_commits_show_that_a_member_is_in_touch),
		TEST(test_pings_overtake_while_the_member_synchronizes),
		TEST(test_a_follower_that_is_cut_off_lets_its_writers_leave),
		TEST(test_so_does_a_follower_that_hears_only_votes),
		TEST(test_so_does_a_leader_that_is_cut_off),
		TEST(test_so_does_a_member_that_waits_for_its_own_disk),
		TEST(test_no_ping_overtakes_without_a_lease),
		TEST(test_no_ping_overtakes_set_watches),
		TEST(test_a_client_that_gave_up_can_return_after_the_stall),
	};

	return cmocka_run_group_tests_name("replica-stalls", tests, NULL, NULL);
}
