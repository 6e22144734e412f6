/* Members notice a silent leader, and close connections before their sessions can expire. */
#include "replica/server/replica_impl.h"
#include "t/unit/server/hold-fixture.h"

/* ---- silence ---- */

static void test_a_follower_with_a_bad_link_does_not_unseat_the_leader(void **state)
{
	struct fixture *f = *state;

	begin(f);
	for (int i = 0; i < 5; i++) {
		sim_net_cut(&f->cluster.net, f->leader, f->home);
		assert_int_equal(keep_asking(f, 1000), 1000);
		assert_false(sim_ensemble_host(&f->cluster, f->home)->is_serving);
		sim_net_mend(&f->cluster.net, f->leader, f->home);
		assert_int_equal(cluster_await(&f->cluster, CLUSTER_NODE_COUNT), f->leader);
		assert_int_equal(keep_asking(f, 200), 200);
	}
	assert_int_equal(sim_ensemble_leader(&f->cluster)->epoch, 1);
}

static void test_followers_wait_for_synclimit_beside_apache(void **state)
{
	struct fixture *f = *state;

	member(f, 2)->host.is_reticent = true;
	begin(f);
	isolate(f, f->leader);
	cluster_run(&f->cluster, 3000);
	assert_true(sim_ensemble_host(&f->cluster, f->home)->is_serving);
}

static void test_a_stalled_follower_does_not_take_its_leader_for_silent(void **state)
{
	struct fixture *f = *state;
	struct sim_host *host = &member(f, 1)->host;

	begin(f);
	buf_reset(host->said);
	sim_host_pause(host, f->cluster.world.now_us + 2000000);
	cluster_run(&f->cluster, 3000);
	assert_int_equal(host->said->size, 0);
}

/* ---- leases ---- */

static void expect_time_to_move(struct fixture *f, int64_t isolated)
{
	assert_int_equal(keep_asking(f, 15000), 15000);
	isolate(f, isolated);
	assert_in_range(keep_asking(f, TIMEOUT_MS), 8800, 9100);
	cluster_run(&f->cluster, 1000);
	assert_int_equal(cluster_connect(&f->cluster, f->away, OTHER, f->session), f->session);
}

static void test_a_follower_that_is_cut_off_closes_before_the_session_expires(void **state)
{
	struct fixture *f = *state;

	member(f, 1)->host.config.silence_ms = 60000;
	begin(f);
	expect_time_to_move(f, f->home);
}

static void test_a_deposed_leader_does_so_too(void **state)
{
	struct fixture *f = *state;

	begin(f);
	connect_to(f, f->leader);
	expect_time_to_move(f, f->leader);
}

static void test_a_held_write_does_not_delay_that(void **state)
{
	struct fixture *f = *state;

	member(f, 1)->hold_ms = 60000;
	begin(f);
	silence_others(f);
	fake_create(f->driver, CLIENT, "/a", "", ZK_PERSISTENT);
	assert_in_range(keep_asking(f, TIMEOUT_MS), 8800, 9100);
	expect_outcome(f, OUTCOME_LEASE);
	assert_int_equal(f->metrics->counters[METRIC_CLOSED_FOR_LEASE], 1);
}

static void test_a_member_whose_link_has_ended_leaves_a_third_for_the_move(void **state)
{
	struct fixture *f = *state;

	member(f, 1)->hold_ms = 60000;
	begin(f);
	assert_int_equal(keep_asking(f, 200), 200);
	cluster_cut(&f->cluster, f->home);
	silence_others(f);
	assert_in_range(keep_asking(f, TIMEOUT_MS), 6400, 6800);
	expect_outcome(f, OUTCOME_LEASE);
}

static void test_so_does_an_observer_whose_master_is_silent(void **state)
{
	struct fixture *f = *state;

	member(f, 1)->hold_ms = 60000;
	begin(f);
	f->driver->replica->hold.has_master = true;
	silence_others(f);
	assert_in_range(keep_asking(f, TIMEOUT_MS), 6400, 6800);
}

static void test_pauses_in_a_row_delay_an_expiry_by_about_synclimit(void **state)
{
	struct fixture *f = *state;

	begin(f);
	server_pause_expiries(replica_server(cluster_replica(&f->cluster, f->leader)), INT64_MAX,
			      0);
	cluster_run(&f->cluster, TIMEOUT_MS + 40000);
	assert_non_null(tree_find_session(leaders_tree(f), f->session));
	cluster_run(&f->cluster, 1000);
	assert_null(tree_find_session(leaders_tree(f), f->session));
}

/* The client's last contact reaches the leader only if the member reports it again. */
static void test_a_member_renews_its_sessions_while_it_synchronizes(void **state)
{
	struct fixture *f = *state;

	member(f, 1)->hold_ms = 60000;
	begin(f);
	cluster_run(&f->cluster, 6000);
	sim_net_obstruct(&f->cluster.net, &f->obstacles, SIM_CUT, f->home, f->leader);
	assert_int_equal(keep_asking(f, 100), 100);
	cluster_stick(&f->cluster, f->home, true);
	reconnect_home(f);
	cluster_run(&f->cluster, 4000);
	assert_int_equal(keep_asking(f, 15000), 15000);
	assert_false(sim_ensemble_host(&f->cluster, f->home)->is_serving);
	assert_non_null(tree_find_session(leaders_tree(f), f->session));
}

/* Return when the session of a client that has died expires, in ticks after its timeout. */
static msec_t expire_beside_flapping(struct fixture *f, int64_t sid)
{
	msec_t lasted_ms = 0;

	begin(f);
	for (; tree_find_session(leaders_tree(f), f->session); lasted_ms += 10) {
		assert_true(lasted_ms < 2 * (msec_t)TIMEOUT_MS);
		if (lasted_ms % 500 == 100)
			sim_host_pause(&member(f, sid)->host, f->cluster.world.now_us + 400000);
		cluster_run(&f->cluster, 10);
	}
	return (lasted_ms - TIMEOUT_MS - 10) / member(f, sid)->host.config.tick_ms;
}

static void test_a_silent_member_delays_the_expiry_of_its_sessions_once(void **state)
{
	assert_int_equal(expire_beside_flapping(*state, 1), 1);
}

static void test_it_delays_no_other_expiry(void **state)
{
	assert_int_equal(expire_beside_flapping(*state, 2), 0);
}

/* The client was silent for long, so only its last contact could still save the session. */
static void test_a_contact_that_the_leader_has_not_confirmed_renews_nothing(void **state)
{
	struct fixture *f = *state;

	member(f, 1)->host.config.silence_ms = 60000;
	begin(f);
	cluster_run(&f->cluster, 6000);
	isolate(f, f->home);
	assert_in_range(keep_asking(f, TIMEOUT_MS), 2500, 3500);
	assert_non_null(tree_find_session(leaders_tree(f), f->session));
}

static void test_a_renewal_does_not_wait_for_the_answer_to_the_last_one(void **state)
{
	struct fixture *f = *state;

	begin(f);
	connect_to(f, f->leader);
	cluster_stop(&f->cluster, f->away);
	sim_net_cut(&f->cluster.net, f->home, f->leader);
	assert_int_equal(keep_asking(f, 5000), 5000);
	sim_net_cut(&f->cluster.net, f->leader, f->home);
	sim_net_mend(&f->cluster.net, f->home, f->leader);
	assert_int_equal(keep_asking(f, 5000), 5000);
}

static void test_without_leases_a_deposed_leader_waits_for_synclimit_and_no_longer(void **state)
{
	struct fixture *f = *state;

	member(f, 3)->ignores_leases = true;
	begin(f);
	connect_to(f, f->leader);
	sim_host_pause(&member(f, f->home)->host, INT32_MAX);
	sim_host_pause(&member(f, f->away)->host, INT32_MAX);
	assert_in_range(keep_asking(f, 60000), 40000, 40500);
}

static void test_there_are_no_leases_under_apache(void **state)
{
	struct fixture *f = *state;

	member(f, 3)->host.is_reticent = true;
	begin(f);
	assert_int_equal(keep_asking(f, 15000), 15000);
}

static void test_leases_need_no_disk(void **state)
{
	struct fixture *f = *state;

	begin(f);
	for (int64_t sid = 1; sid <= CLUSTER_NODE_COUNT; sid++)
		cluster_stick(&f->cluster, sid, true);
	fake_create(f->driver, CLIENT, "/a", "", ZK_PERSISTENT);
	assert_int_equal(keep_asking(f, 15000), 15000);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_a_follower_with_a_bad_link_does_not_unseat_the_leader),
		TEST(test_followers_wait_for_synclimit_beside_apache),
		TEST(test_a_stalled_follower_does_not_take_its_leader_for_silent),
		TEST(test_a_follower_that_is_cut_off_closes_before_the_session_expires),
		TEST(test_a_deposed_leader_does_so_too),
		TEST(test_a_held_write_does_not_delay_that),
		TEST(test_a_member_whose_link_has_ended_leaves_a_third_for_the_move),
		TEST(test_so_does_an_observer_whose_master_is_silent),
		TEST(test_pauses_in_a_row_delay_an_expiry_by_about_synclimit),
		TEST(test_a_member_renews_its_sessions_while_it_synchronizes),
		TEST(test_a_silent_member_delays_the_expiry_of_its_sessions_once),
		TEST(test_it_delays_no_other_expiry),
		TEST(test_a_contact_that_the_leader_has_not_confirmed_renews_nothing),
		TEST(test_a_renewal_does_not_wait_for_the_answer_to_the_last_one),
		TEST(test_without_leases_a_deposed_leader_waits_for_synclimit_and_no_longer),
		TEST(test_there_are_no_leases_under_apache),
		TEST(test_leases_need_no_disk),
	};

	return cmocka_run_group_tests_name("replica-lease", tests, NULL, NULL);
}
