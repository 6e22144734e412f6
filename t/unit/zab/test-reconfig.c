/* The ensemble's configuration changes: who votes and leads then, and that nothing is lost. */
#include <stdio.h>
#include <string.h>

#include "t/sim/core/reconfigure.h"
#include "t/unit/lib/cmocka.h"
#include "t/unit/zab/zab-cluster.h"

/* "1 2 -3": lines of these servers, 3 an observer. */
static const char *servers(const char *sids)
{
	static char text[1024];
	size_t size = 0;

	for (; *sids; sids++) {
		int sid = sids[0] == '-' ? sids[1] - '0' : sids[0] - '0';

		if (sids[0] == ' ')
			continue;
		size += (size_t)snprintf(text + size, sizeof(text) - size,
					 "server.%d=127.0.0.1:%d:%d:%s;127.0.0.1:%d\n", sid,
					 2000 + sid, 3000 + sid,
					 sids[0] == '-' ? "observer" : "participant", 4000 + sid);
		sids += sids[0] == '-';
	}
	return text;
}

static void configure(int64_t sid, const char *sids)
{
	struct members members;

	assert_int_equal(members_parse(bytes_of_text(servers(sids)), &members), 0);
	sim_host_keep_members(node(sid), &members, NULL);
	members_release(&members);
}

/* Servers 1 to 3 are an ensemble; 4 and 5 are down, and are configured to join it. */
static int set_up_joining(void **state)
{
	(void)set_up_five(state); /* always 0 */
	for (int64_t sid = 1; sid <= 5; sid++) {
		configure(sid, sid <= 3 ? "1 2 3" : sid == 4 ? "1 2 3 4" : "1 2 3 5");
		node(sid)->config.may_reconfigure = true;
		if (sid <= 3)
			start(sid);
	}
	cluster_await(&cluster, 3);
	return 0;
}

static zxid_t version_of(int64_t sid)
{
	return zab_members(core(sid)->zab)->version;
}

static void assert_version(zxid_t version, const char *sids)
{
	for (; *sids; sids++)
		if (*sids != ' ')
			assert_int_equal(version_of(*sids - '0'), version);
}

/* All that are up take it for committed. */
static void await_version(zxid_t zxid)
{
	for (int64_t sid = 1; sid <= 5; sid++)
		for (int ms = 0; node(sid)->is_up && version_of(sid) < zxid; ms += 10) {
			assert_in_range(ms, 0, 20000);
			run_for(10);
		}
}

static void reconfigure(const char *sids)
{
	zxid_t zxid = sim_reconfigure(node(cluster_leader(&cluster, 1)), servers(sids));

	assert_int_not_equal(zxid, 0);
	await_version(zxid);
}

static void start_and_await(int64_t sid, int serving)
{
	start(sid);
	cluster_await(&cluster, serving);
}

/* ---- versions ---- */

static void the_first_epoch_gives_the_configuration_its_version(void **state)
{
	assert_version(zxid_make(1, 0), "1 2 3");
	for (int64_t sid = 1; sid <= 3; sid++)
		crash(sid);
	for (int64_t sid = 1; sid <= 3; sid++)
		start(sid);
	cluster_await(&cluster, 3);
	assert_version(zxid_make(1, 0), "1 2 3");
}

/* As one that can't be reconfigured, or is of a release that could not. */
static void members_without_reconfiguration_lead_and_follow(void **state)
{
	for (int64_t sid = 1; sid <= 3; sid++) {
		crash(sid);
		sim_host_wipe(node(sid));
		configure(sid, "1 2 3");
	}
	node(3)->config.may_reconfigure = false;
	for (int64_t sid = 1; sid <= 3; sid++)
		start(sid);
	for (int round = 0; round < 6; round++) {
		int64_t leader = cluster_await(&cluster, 3);

		propose(leader, "x");
		crash(leader);
		cluster_await(&cluster, 2);
		start(leader);
	}
	cluster_await(&cluster, 3);
	assert_applied(3, "x x x x x x");
	assert_int_equal(version_of(3), 0);
}

/* ---- who votes ---- */

static void an_appointed_leader_admits_an_apache_joiner_without_its_vote(void **state)
{
	assert_int_equal(cluster_leader(&cluster, 3), 3);
	node(4)->is_reticent = true;
	start_and_await(4, 4);
	run_for(1000);
	reconfigure("1 2 4");
	run_for(50);
	assert_int_equal(node(4)->state, ZAB_FOLLOWING);
	assert_true(node(4)->is_serving);
	assert_int_equal(node(4)->epoch, 2);
}

static void one_that_is_to_join_follows_without_a_vote(void **state)
{
	start_and_await(4, 4);
	assert_int_equal(node(4)->state, ZAB_FOLLOWING);
	assert_version(zxid_make(1, 0), "1 2 3 4");
	/* With 4 there are two, and yet no quorum. */
	crash(1);
	crash(2);
	run_for(5000);
	assert_int_equal(cluster_leader(&cluster, 1), 0);
}

static void three_grow_to_five_and_bear_two_losses(void **state)
{
	start_and_await(4, 4);
	start_and_await(5, 5);
	reconfigure("1 2 3 4 5");
	crash(1);
	crash(2);
	propose(cluster_await(&cluster, 3), "x");
	assert_int_equal(applied_count(4), applied_count(5));
}

static void five_shrink_to_three_and_bear_one_loss(void **state)
{
	int64_t leader;

	start_and_await(4, 4);
	start_and_await(5, 5);
	reconfigure("1 2 3 4 5");
	reconfigure("3 4 5");
	crash(1);
	crash(2);
	leader = cluster_await(&cluster, 3);
	assert_in_range(leader, 3, 5);
	crash(leader);
	assert_int_not_equal(cluster_await(&cluster, 2), leader);
}

static void a_proposed_configuration_needs_both_quorums(void **state)
{
	int64_t leader;
	zxid_t zxid;

	start_and_await(4, 4);
	start_and_await(5, 5);
	leader = cluster_leader(&cluster, 5);
	hold(4, true);
	hold(5, true);
	zxid = sim_reconfigure(node(leader), servers(leader == 3 ? "3 4 5" : "1 4 5"));
	cluster_settle(&cluster);
	assert_true(version_of(leader) < zxid);
	hold(4, false);
	cluster_settle(&cluster);
	assert_int_equal(version_of(leader), zxid);
}

static void a_configuration_without_a_quorum_is_refused(void **state)
{
	start_and_await(4, 4);
	assert_int_equal(sim_reconfigure(node(cluster_leader(&cluster, 4)), servers("4 5")), 0);
}

static void an_observer_becomes_a_voter_and_back(void **state)
{
	start_and_await(4, 4);
	reconfigure("1 2 3 -4");
	cluster_await(&cluster, 4);
	assert_int_equal(node(4)->state, ZAB_OBSERVING);
	reconfigure("1 2 3 4");
	cluster_await(&cluster, 4);
	assert_int_equal(node(4)->state, ZAB_FOLLOWING);
}

/* ---- who leads ---- */

static const char *without(int64_t sid)
{
	return sid == 1 ? "2 3" : sid == 2 ? "1 3" : "1 2";
}

static void a_leader_that_is_removed_hands_over_without_an_election(void **state)
{
	int64_t leader = cluster_leader(&cluster, 3);
	uint32_t epoch = node(leader)->epoch;
	msec_t begun_ms = cluster_now_ms(&cluster);
	int64_t next;

	propose(leader, "a");
	assert_int_not_equal(sim_reconfigure(node(leader), servers(without(leader))), 0);
	(void)begin_propose(leader, "b"); /* its zxid is not of interest */
	next = cluster_await(&cluster, 3);
	assert_int_not_equal(next, leader);
	assert_int_equal(node(next)->epoch, epoch + 1);
	assert_int_equal(node(leader)->state, ZAB_FOLLOWING);
	assert_in_range(cluster_now_ms(&cluster) - begun_ms, 0, 50);
	for (int64_t sid = 1; sid <= 3; sid++) {
		struct bytes has = applied(sid);

		assert_memory_equal(has.data, "a ", 2);
		assert_memory_equal((const char *)has.data + has.size - 2, " b", 2);
	}
}

/* Two of its three followers leave at once, so the rest is no quorum at the next check. */
static void a_removed_leader_hands_over_although_a_follower_is_slow_to_leave(void **state)
{
	int64_t leader;
	char others[16];

	start_and_await(4, 4);
	reconfigure("1 2 3 4");
	leader = cluster_await(&cluster, 4);
	snprintf(others, sizeof(others), "%s 4", without(leader));
	sim_net_cut(&cluster.net, 4, leader);
	assert_int_not_equal(sim_reconfigure(node(leader), servers(others)), 0);
	run_for(2 * node(leader)->config.tick_ms);
	assert_int_equal(times_said(leader, "no quorum follows"), 0);
	assert_int_equal(times_said(leader, "this server no longer leads"), 1);
	sim_net_mend(&cluster.net, 4, leader);
	assert_int_not_equal(cluster_await(&cluster, 4), leader);
}

static void a_server_that_was_away_elects_by_what_the_others_tell(void **state)
{
	start_and_await(4, 4);
	start_and_await(5, 5);
	crash(1);
	cluster_await(&cluster, 4);
	reconfigure("2 3 4 5");
	start_and_await(1, 5);
	assert_version(version_of(2), "1 2 3 4 5");
	assert_int_equal(node(1)->state, ZAB_FOLLOWING);
}

/* The leader alone has it on disk, and ends. */
static void a_reconfig_that_a_minority_has_is_finished_or_forgotten(void **state)
{
	int64_t leader;

	start_and_await(4, 4);
	start_and_await(5, 5);
	leader = cluster_leader(&cluster, 5);
	for (int64_t sid = 1; sid <= 5; sid++)
		hold(sid, sid != leader);
	assert_int_not_equal(sim_reconfigure(node(leader), servers("1 2 3 4 5")), 0);
	cluster_settle(&cluster);
	crash(leader);
	for (int64_t sid = 1; sid <= 5; sid++)
		hold(sid, false);
	cluster_await(&cluster, 4);
	start(leader);
	leader = cluster_await(&cluster, 5);
	assert_version(version_of(leader), "1 2 3 4 5");
	for (int64_t sid = 1; sid <= 5; sid++)
		assert_null(zab_last_seen(core(sid)->zab));
	reconfigure("1 2 3 4");
	assert_version(version_of(1), "1 2 3 4 5");
}

/* ---- observers of followers ---- */

/* 4 and 5 observe, and follow followers. */
static int set_up_masters(void **state)
{
	(void)set_up_five(state); /* always 0 */
	for (int64_t sid = 1; sid <= 5; sid++) {
		configure(sid, "1 2 3 -4 -5");
		node(sid)->config.may_reconfigure = true;
		node(sid)->config.has_observer_masters = true;
	}
	start_all();
	cluster_await(&cluster, 5);
	return 0;
}

static void observers_of_followers_hear_of_it_and_stay(void **state)
{
	unsigned begun = core(4)->received[ZAB_LEADERINFO];

	assert_int_not_equal(cluster_leader(&cluster, 5), 0);
	reconfigure("1 2 3 -4");
	assert_int_equal(core(4)->received[ZAB_INFORMANDACTIVATE], 1);
	assert_int_equal(core(4)->received[ZAB_LEADERINFO], begun);
	cluster_await(&cluster, 5);
	assert_version(version_of(1), "1 2 3 4 5");
}

static void observers_of_followers_go_on_with_the_next_leader(void **state)
{
	int64_t leader = cluster_leader(&cluster, 5);
	char sids[16];

	(void)snprintf(sids, sizeof(sids), "%s -4 -5", without(leader));
	reconfigure(sids);
	leader = cluster_await(&cluster, 5);
	assert_non_null(strchr(sids, (char)('0' + leader)));
	propose(leader, "x");
	assert_int_equal(applied_count(4), applied_count((int64_t)sids[0] - '0'));
	assert_int_equal(applied_count(5), applied_count((int64_t)sids[0] - '0'));
}

#define TEST(name)    cmocka_unit_test_setup_teardown(name, set_up_joining, tear_down)
#define MASTERS(name) cmocka_unit_test_setup_teardown(name, set_up_masters, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(the_first_epoch_gives_the_configuration_its_version),
		TEST(members_without_reconfiguration_lead_and_follow),
		TEST(an_appointed_leader_admits_an_apache_joiner_without_its_vote),
		TEST(one_that_is_to_join_follows_without_a_vote),
		TEST(three_grow_to_five_and_bear_two_losses),
		TEST(five_shrink_to_three_and_bear_one_loss),
		TEST(a_proposed_configuration_needs_both_quorums),
		TEST(a_configuration_without_a_quorum_is_refused),
		TEST(an_observer_becomes_a_voter_and_back),
		TEST(a_leader_that_is_removed_hands_over_without_an_election),
		TEST(a_removed_leader_hands_over_although_a_follower_is_slow_to_leave),
		TEST(a_server_that_was_away_elects_by_what_the_others_tell),
		TEST(a_reconfig_that_a_minority_has_is_finished_or_forgotten),
		MASTERS(observers_of_followers_hear_of_it_and_stay),
		MASTERS(observers_of_followers_go_on_with_the_next_leader),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
