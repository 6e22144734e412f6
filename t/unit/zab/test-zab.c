/* The consensus core in an ensemble of its own kind. */
#include <string.h>

#include "t/unit/lib/cmocka.h"
#include "t/unit/zab/zab-cluster.h"
#include "t/unit/zab/zab-skip.h"

static int64_t begin(void)
{
	start_all();
	return cluster_await(&cluster, cluster.count);
}

static int64_t follower_of(int64_t leader)
{
	return leader == 1 ? 2 : 1;
}

/* The server that is neither. */
static int64_t third(int64_t a, int64_t b)
{
	return 6 - a - b;
}

static void assert_all_applied(const char *texts)
{
	for (int64_t sid = 1; sid <= cluster.count; sid++)
		assert_applied(sid, texts);
}

static void test_empty_servers_form_an_ensemble(void **state)
{
	(void)state;
	(void)begin();
	for (int64_t sid = 1; sid <= 3; sid++) {
		assert_int_equal(node(sid)->epoch, 1);
		assert_int_equal(node(sid)->disk.accepted_epoch, 1);
		assert_int_equal(node(sid)->disk.current_epoch, 1);
		assert_int_equal(node(sid)->disk.standing, ZAB_MEMBER);
		assert_int_equal(node(sid)->counts.installs, 0);
	}
}

static void test_proposals_are_committed_everywhere(void **state)
{
	int64_t leader;

	(void)state;
	leader = begin();
	assert_int_equal(begin_propose(leader, "a"), 0x100000001);
	assert_int_equal(begin_propose(leader, "b"), 0x100000002);
	cluster_settle(&cluster);
	propose(leader, "c");
	assert_all_applied("a b c");
}

static void test_follower_that_restarts_gets_a_diff(void **state)
{
	int64_t leader, follower;

	(void)state;
	leader = begin();
	follower = follower_of(leader);
	propose(leader, "a");
	crash(follower);
	propose(leader, "b");
	propose(leader, "c");
	memset(core(follower)->received, 0, sizeof(core(follower)->received));
	start(follower);
	cluster_await(&cluster, 3);
	assert_int_equal(core(follower)->received[ZAB_DIFF], 1);
	assert_int_equal(core(follower)->received[ZAB_PROPOSAL], 2);
	assert_all_applied("a b c");
	propose(leader, "d");
	assert_all_applied("a b c d");
}

/* The leader alone logs a transaction that nobody else has seen, and dies. */
static int64_t lose_leader_with_a_tail(int64_t leader)
{
	for (int64_t sid = 1; sid <= 3; sid++)
		sim_net_break(&cluster.net, leader, sid);
	(void)begin_propose(leader, "lost"); /* its zxid is not of interest */
	sync_some(leader, SIZE_MAX);
	crash(leader);
	return cluster_await(&cluster, 2);
}

static void test_uncommitted_tail_is_cut(void **state)
{
	int64_t old, leader;

	(void)state;
	old = begin();
	propose(old, "a");
	leader = lose_leader_with_a_tail(old);
	memset(core(old)->received, 0, sizeof(core(old)->received));
	start(old);
	assert_applied(old, "a"); /* logged, not applied */
	cluster_await(&cluster, 3);
	assert_int_equal(core(old)->received[ZAB_TRUNC], 1);
	assert_int_equal(node(old)->disk.valid.row_count, 1);
	propose(leader, "b");
	assert_all_applied("a b");
}

/* Return how many snapshots the old leader has needed. */
static unsigned rejoin_a_newer_epoch(bool is_apache)
{
	int64_t old = begin();
	int64_t leader;

	propose(old, "a");
	leader = lose_leader_with_a_tail(old);
	propose(leader, "b");
	node(old)->is_reticent = is_apache;
	start(old);
	cluster_await(&cluster, 3);
	assert_all_applied("a b");
	propose(leader, "c");
	assert_all_applied("a b c");
	return node(old)->counts.installs;
}

static void test_uncommitted_tail_beside_a_newer_epoch_is_cut(void **state)
{
	assert_int_equal(rejoin_a_newer_epoch(false), 0);
}

static void test_apache_with_such_a_tail_gets_a_snapshot(void **state)
{
	assert_int_equal(rejoin_a_newer_epoch(true), 1);
}

static void test_tail_that_a_quorum_logged_is_committed_by_the_next_leader(void **state)
{
	int64_t old, other;

	(void)state;
	old = begin();
	other = follower_of(old);
	propose(old, "a");
	hold(old, true);
	hold(third(old, other), true);
	propose(old, "b"); /* other has it in its log; nobody knows it to be committed */
	assert_applied(other, "a");
	for (int64_t sid = 1; sid <= 3; sid++)
		crash(sid);
	hold(old, false);
	start(other);
	assert_applied(other, "a");
	hold(third(old, other), false);
	start(third(old, other));
	assert_int_equal(cluster_await(&cluster, 2), other);
	assert_applied(other, "a b");
	start(old);
	cluster_await(&cluster, 3);
	assert_all_applied("a b");
}

static void test_follower_beyond_the_window_gets_a_snapshot(void **state)
{
	int64_t leader, follower;

	(void)state;
	for (int64_t sid = 1; sid <= 3; sid++)
		node(sid)->config.history_count_max = 1;
	leader = begin();
	follower = follower_of(leader);
	propose(leader, "a");
	crash(follower);
	propose(leader, "b");
	propose(leader, "c");
	propose(leader, "d");
	write_tree(leader);
	propose(leader, "e");
	start(follower);
	cluster_await(&cluster, 3);
	assert_int_equal(node(follower)->counts.installs, 1);
	assert_all_applied("a b c d e");
	propose(leader, "f");
	crash(follower);
	start(follower);
	cluster_await(&cluster, 3);
	assert_int_equal(node(follower)->counts.installs, 1);
	assert_all_applied("a b c d e f");
}

static void test_proposals_go_on_while_a_snapshot_is_on_its_way(void **state)
{
	int64_t leader, follower;

	(void)state;
	for (int64_t sid = 1; sid <= 3; sid++)
		node(sid)->config.history_count_max = 0;
	leader = begin();
	follower = follower_of(leader);
	crash(follower);
	propose(leader, "a");
	write_tree(leader);
	hold(follower, true);
	start(follower);
	for (int i = 0; i < 40; i++) {
		sync_some(follower, 1);
		propose(leader, "b");
		write_tree(leader);
	}
	hold(follower, false);
	cluster_await(&cluster, 3);
	cluster_settle(&cluster);
	assert_int_equal(node(follower)->counts.installs, 1);
	assert_int_equal(applied_count(follower), 41);
	assert_int_equal(core(follower)->applied, core(leader)->applied);
}

static void test_observer_is_informed_and_never_votes(void **state)
{
	int64_t leader;

	(void)state;
	leader = begin();
	assert_int_equal(node(4)->state, ZAB_OBSERVING);
	propose(leader, "a");
	propose(leader, "b");
	assert_all_applied("a b");
	assert_int_equal(core(4)->received[ZAB_INFORM], 2);
	assert_int_equal(core(4)->received[ZAB_PROPOSAL], 0);
	assert_int_equal(core(leader)->received[ZAB_ACK], 2 * 2 + 2 + 2 * 2);
	/* With the observer alone there is no quorum. */
	for (int64_t sid = 1; sid <= 3; sid++)
		if (sid != leader)
			crash(sid);
	run_for(2000);
	assert_int_equal(cluster_leader(&cluster, 1), 0);
	start(leader == 1 ? 2 : 1);
	leader = cluster_await(&cluster, 3);
	propose(leader, "c");
	assert_applied(4, "a b c");
}

static void test_observer_that_was_away_gets_history_with_its_commits(void **state)
{
	int64_t leader;

	(void)state;
	leader = begin();
	propose(leader, "z");
	crash(4);
	propose(leader, "a");
	propose(leader, "b");
	start(4);
	cluster_await(&cluster, 4);
	assert_int_equal(core(4)->received[ZAB_PROPOSAL], 2);
	assert_int_equal(core(4)->received[ZAB_COMMIT], 2);
	propose(leader, "c");
	assert_all_applied("z a b c");
}

/* As voters do that are electing still. */
static void tell_observer(int64_t sid, int64_t leader)
{
	const struct notification notification = {
		.state = ZAB_LOOKING,
		.vote = {.leader = leader, .peer_epoch = 1},
		.election_epoch = 1,
		.version = NOTIFICATION_VERSION,
		.config = bytes_of_text(node(4)->config.members.text),
	};
	struct buf buf;

	buf_init(&buf, NOTIFICATION_SIZE_MAX);
	notification_write(&buf, &notification);
	assert_true(sim_turn_begin(node(4)));
	zab_notification(core(4)->zab, sid, buf_bytes(&buf));
	sim_turn_end(node(4));
	buf_release(&buf);
}

static bool is_observer_looking(struct sim_ensemble *in)
{
	struct zab_status status;

	zab_get_status(sim_core_of(sim_ensemble_host(in, 4))->zab, &status);
	return status.state == ZAB_LOOKING;
}

/* Two of three agree on 3, which hears of a better vote, and tells that to voters only. */
static void test_observer_does_not_wait_long_for_who_never_leads(void **state)
{
	(void)state;
	node(4)->config.init_limit = 1000;
	start(4);
	cluster_settle(&cluster);
	tell_observer(1, 3);
	tell_observer(3, 3);
	assert_false(is_observer_looking(&cluster));
	assert_true(cluster_wait(&cluster, 2000, is_observer_looking));
}

static void test_next_leader_is_established_at_once(void **state)
{
	int64_t leader, next;
	msec_t died_ms;

	(void)state;
	leader = begin();
	propose(leader, "a");
	run_for(3000);
	crash(leader);
	died_ms = cluster_now_ms(&cluster);
	next = cluster_await(&cluster, 2);
	assert_true(cluster_now_ms(&cluster) - died_ms < 250);
	assert_int_equal(node(next)->epoch, 2);
	assert_int_equal(begin_propose(next, "b"), 0x200000001);
	cluster_settle(&cluster);
	start(leader);
	cluster_await(&cluster, 3);
	assert_all_applied("a b");
}

static void test_commit_waits_for_the_own_log(void **state)
{
	int64_t leader, slow;

	(void)state;
	leader = begin();
	slow = follower_of(leader);
	hold(slow, true);
	propose(leader, "a");
	propose(leader, "b");
	assert_applied(leader, "a b");
	assert_int_equal(core(slow)->received[ZAB_COMMIT], 2);
	assert_applied(slow, "");
	sync_some(slow, 1);
	assert_applied(slow, "a");
	sync_some(slow, SIZE_MAX);
	assert_all_applied("a b");
}

static void test_leader_commits_without_its_own_log(void **state)
{
	int64_t leader;

	(void)state;
	leader = begin();
	hold(leader, true);
	propose(leader, "a");
	assert_applied(follower_of(leader), "a");
	assert_applied(leader, "");
	sync_some(leader, SIZE_MAX);
	assert_all_applied("a");
}

static void test_minority_commits_nothing(void **state)
{
	int64_t leader;

	(void)state;
	leader = begin();
	for (int64_t sid = 1; sid <= 5; sid++)
		hold(sid, sid != leader && sid != follower_of(leader));
	propose(leader, "a");
	for (int64_t sid = 1; sid <= 5; sid++)
		assert_applied(sid, "");
	sync_some(leader == 5 ? 4 : 5, SIZE_MAX);
	cluster_settle(&cluster);
	assert_applied(leader, "a");
}

/* What an Apache leader's SNAP can leave behind: a tree that holds transactions of its tail. */
static void hold_tail_in_snapshot(int64_t sid)
{
	put_tree(sid, 0x100000003, "a b never");
	node(sid)->disk.valid.base = 0x100000003;
	node(sid)->disk.rows = SIM_ROWS_DROPPED;
}

static void test_snapshot_with_an_uncommitted_tail_is_replaced(void **state)
{
	int64_t leader, follower;

	(void)state;
	leader = begin();
	follower = follower_of(leader);
	propose(leader, "a");
	propose(leader, "b");
	crash(follower);
	hold_tail_in_snapshot(follower);
	memset(core(follower)->received, 0, sizeof(core(follower)->received));
	start(follower);
	assert_applied(follower, "a b never");
	cluster_await(&cluster, 3);
	assert_int_equal(core(follower)->received[ZAB_TRUNC], 1);
	assert_int_equal(core(follower)->received[ZAB_SNAP], 1);
	assert_all_applied("a b");
	propose(leader, "c");
	assert_all_applied("a b c");
}

static void test_cutting_what_was_served_ends_the_process(void **state)
{
	int64_t leader, follower;

	(void)state;
	leader = begin();
	follower = follower_of(leader);
	propose(leader, "a");
	crash(follower);
	write_alone(follower, "served");
	node(follower)->disk.standing = ZAB_MEMBER;
	start(follower);
	sim_world_run_until(&cluster.world, cluster.world.now_us + 1000 * 1000);
	assert_non_null(strstr(cluster.world.failure, "gives up"));
	assert_non_null(strstr(cluster.world.failure, "0x100000002"));
	assert_int_equal(node(follower)->disk.valid.row_count, 2);
}

static void test_empty_store_does_not_vote_in_an_old_ensemble(void **state)
{
	int64_t leader, wiped;

	(void)state;
	leader = begin();
	wiped = follower_of(leader);
	propose(leader, "a");
	for (int64_t sid = 1; sid <= 3; sid++)
		crash(sid);
	sim_host_wipe(node(wiped));
	start(wiped);
	start(leader);
	run_for(5000);
	assert_int_equal(cluster_leader(&cluster, 1), 0);
	start(third(leader, wiped));
	cluster_await(&cluster, 3);
	assert_all_applied("a");
}

static void test_leader_without_a_quorum_steps_down(void **state)
{
	int64_t leader;

	(void)state;
	leader = begin();
	for (int64_t sid = 1; sid <= 3; sid++)
		if (sid != leader)
			crash(sid);
	run_for(2 * 200);
	assert_int_equal(node(leader)->state, ZAB_LOOKING);
	assert_false(node(leader)->is_serving);
}

static void test_learner_that_acknowledges_nothing_is_dropped(void **state)
{
	int64_t leader, stuck;
	struct zab_status status;

	(void)state;
	leader = begin();
	stuck = follower_of(leader);
	hold(stuck, true);
	propose(leader, "a");
	run_for(6 * 200);
	zab_get_status(core(leader)->zab, &status);
	assert_int_equal(status.state, ZAB_LEADING);
	assert_int_equal(status.synced_follower_count, 1);
	/* The learner does not come back before its log is durable. */
	assert_int_equal(node(stuck)->state, ZAB_LOOKING);
	hold(stuck, false);
	cluster_await(&cluster, 3);
	assert_all_applied("a");
}

static void test_learner_that_falls_far_behind_is_dropped(void **state)
{
	int64_t leader, stuck;

	(void)state;
	for (int64_t sid = 1; sid <= 3; sid++)
		node(sid)->config.pinned_size_max = 1000;
	leader = begin();
	stuck = follower_of(leader);
	hold(stuck, true);
	for (int i = 0; i < 20; i++)
		propose(leader, "a");
	assert_int_equal(node(stuck)->state, ZAB_LOOKING);
	assert_int_equal(applied_count(leader), 20);
}

/* What its tree lacks on the disk stays in memory, whether somebody wants a snapshot or not. */
static void come_to_a_leader_behind(int64_t late)
{
	int64_t leader;

	for (int64_t sid = 1; sid <= 4; sid++) {
		node(sid)->config.pinned_size_max = 1000;
		node(sid)->config.history_count_max = 1;
	}
	leader = begin();
	if (late == 0)
		late = follower_of(leader);
	crash(late);
	sim_host_wipe(node(late));
	propose(leader, "a");
	propose(leader, "a");
	write_tree(leader);
	for (int i = 0; i < 20; i++)
		propose(leader, "a");
	node(leader)->is_scripted = false; /* its stream takes time */
	start(late);
	for (int ms = 0; !node(late)->is_serving; ms++) {
		assert_true(ms < 1000);
		(void)begin_propose(leader, "a"); /* its zxid is not of interest */
		run_for(1);
	}
	assert_int_equal(node(late)->counts.installs, 1);
	assert_int_equal(times_said(leader, "bytes behind"), 0);
}

static void test_follower_comes_to_a_leader_that_is_behind_with_its_tree(void **state)
{
	(void)state;
	come_to_a_leader_behind(0);
}

static void test_observer_comes_to_a_leader_that_is_behind_with_its_tree(void **state)
{
	(void)state;
	come_to_a_leader_behind(4);
}

static void test_intake_is_bounded(void **state)
{
	int64_t leader;

	(void)state;
	for (int64_t sid = 1; sid <= 3; sid++)
		node(sid)->config.outstanding_size_max = 500;
	leader = begin();
	for (int64_t sid = 1; sid <= 3; sid++)
		hold(sid, true);
	for (int i = 0; zab_can_propose(core(leader)->zab); i++) {
		assert_true(i < 10);
		propose(leader, "a");
	}
	for (int64_t sid = 1; sid <= 3; sid++)
		sync_some(sid, SIZE_MAX);
	cluster_settle(&cluster);
	assert_true(zab_can_propose(core(leader)->zab));
}

static void skip_to(int64_t sid, zxid_t zxid)
{
	struct sim_generation *valid = &node(sid)->disk.valid;

	zab_skip_to(core(sid)->zab, zxid);
	valid->base = valid->tree_zxid = core(sid)->applied = zxid;
}

static void test_last_counter_of_an_epoch_is_never_used(void **state)
{
	int64_t leader, next;

	(void)state;
	leader = begin();
	for (int64_t sid = 1; sid <= 4; sid++)
		skip_to(sid, 0x1fffffffc);
	assert_int_equal(begin_propose(leader, "a"), 0x1fffffffd);
	cluster_settle(&cluster);
	assert_true(zab_can_propose(core(leader)->zab));
	for (int64_t sid = 1; sid <= 3; sid++)
		hold(sid, true);
	assert_int_equal(begin_propose(leader, "b"), 0x1fffffffe);
	cluster_settle(&cluster);
	/* The leader leads until that is committed, and takes nothing more. */
	assert_int_equal(node(leader)->state, ZAB_LEADING);
	assert_false(zab_can_propose(core(leader)->zab));
	for (int64_t sid = 1; sid <= 3; sid++) {
		hold(sid, false);
		sync_some(sid, SIZE_MAX);
	}
	cluster_settle(&cluster);
	assert_int_not_equal(node(leader)->epoch, 1);
	next = cluster_await(&cluster, 4);
	assert_int_equal(node(next)->epoch, 2);
	assert_all_applied("a b");
	assert_int_equal(begin_propose(next, "c"), 0x200000001);
	cluster_settle(&cluster);
	assert_all_applied("a b c");
	/* The log goes on over the end of the epoch. */
	crash(follower_of(next));
	propose(next, "d");
	start(follower_of(next));
	(void)cluster_await(&cluster, 4);
	assert_all_applied("a b c d");
}

#define zab_test(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		zab_test(test_empty_servers_form_an_ensemble),
		zab_test(test_proposals_are_committed_everywhere),
		zab_test(test_follower_that_restarts_gets_a_diff),
		zab_test(test_uncommitted_tail_is_cut),
		zab_test(test_uncommitted_tail_beside_a_newer_epoch_is_cut),
		zab_test(test_apache_with_such_a_tail_gets_a_snapshot),
		zab_test(test_tail_that_a_quorum_logged_is_committed_by_the_next_leader),
		zab_test(test_follower_beyond_the_window_gets_a_snapshot),
		zab_test(test_proposals_go_on_while_a_snapshot_is_on_its_way),
		cmocka_unit_test_setup_teardown(test_observer_is_informed_and_never_votes,
						set_up_observer, tear_down),
		cmocka_unit_test_setup_teardown(
			test_observer_that_was_away_gets_history_with_its_commits, set_up_observer,
			tear_down),
		cmocka_unit_test_setup_teardown(
			test_observer_does_not_wait_long_for_who_never_leads, set_up_observer,
			tear_down),
		zab_test(test_next_leader_is_established_at_once),
		zab_test(test_commit_waits_for_the_own_log),
		zab_test(test_leader_commits_without_its_own_log),
		cmocka_unit_test_setup_teardown(test_minority_commits_nothing, set_up_five,
						tear_down),
		zab_test(test_snapshot_with_an_uncommitted_tail_is_replaced),
		zab_test(test_cutting_what_was_served_ends_the_process),
		zab_test(test_empty_store_does_not_vote_in_an_old_ensemble),
		zab_test(test_leader_without_a_quorum_steps_down),
		zab_test(test_learner_that_acknowledges_nothing_is_dropped),
		zab_test(test_learner_that_falls_far_behind_is_dropped),
		cmocka_unit_test_setup_teardown(
			test_follower_comes_to_a_leader_that_is_behind_with_its_tree,
			set_up_observer, tear_down),
		cmocka_unit_test_setup_teardown(
			test_observer_comes_to_a_leader_that_is_behind_with_its_tree,
			set_up_observer, tear_down),
		zab_test(test_intake_is_bounded),
		cmocka_unit_test_setup_teardown(test_last_counter_of_an_epoch_is_never_used,
						set_up_observer, tear_down),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
