/* A zkfsd of an unsupported release takes no part in an ensemble (replica/quorum/release.h). */
#include <string.h>

#include "replica/zab/zab_impl.h"
#include "t/unit/lib/cmocka.h"
#include "t/unit/zab/zab-cluster.h"

#define OLD "zkfs 1.2.0-70270c1"

enum { OBSERVER = 4, QUIET_MS = 20000 };

static enum ensemble_state state_of(int64_t sid, int64_t seen_by)
{
	struct ensemble_view view;
	enum ensemble_state state;

	zab_get_view(core(seen_by)->zab, &view);
	state = ensemble_find(&view, sid)->state;
	ensemble_view_release(&view);
	return state;
}

static bool advises(int64_t sid, const char *text)
{
	struct ensemble_view view;
	bool is_found = false;

	zab_get_view(core(sid)->zab, &view);
	for (size_t i = 0; i < view.advice_count; i++)
		is_found = is_found || strstr(view.advice[i], text);
	ensemble_view_release(&view);
	return is_found;
}

/* All are down, and have committed "a". */
static void begin(void)
{
	start_all();
	propose(cluster_await(&cluster, cluster.count), "a");
	run_for(1000);
	crash_all();
	run_for(1000);
}

static void an_old_member_gets_no_data_until_it_is_upgraded(void **state)
{
	for (int64_t old = 1; old <= OBSERVER; old++) {
		int64_t leader;
		zxid_t logged;

		set_up_observer(state);
		begin();
		logged = sim_disk_logged(&node(old)->disk);
		node(old)->version = OLD;
		start_all();
		run_for(QUIET_MS);
		leader = cluster_await(&cluster, 3);
		propose(leader, "b");
		run_for(QUIET_MS);
		assert_int_equal(node(old)->state, ZAB_LOOKING);
		assert_int_equal(sim_disk_logged(&node(old)->disk), logged);
		assert_int_equal(times_said(leader, "runs " OLD ", which"), 1);
		for (int64_t sid = 1; sid <= OBSERVER; sid++) {
			if (sid == old)
				continue;
			assert_int_equal(state_of(old, sid), ENSEMBLE_UNSUPPORTED);
			assert_true(advises(sid, OLD ", which this release does not support. "
						     "Upgrade all members to 1.3.0 first"));
		}
		crash(old);
		node(old)->version = NULL;
		start(old);
		cluster_await(&cluster, 4);
		run_for(1000);
		assert_applied(old, "a b");
		assert_false(advises(leader, OLD));
		tear_down(state);
	}
}

static void an_old_member_completes_no_quorum(void **state)
{
	for (int64_t old = 1; old <= 2; old++) {
		int64_t own = 3 - old;

		set_up(state);
		begin();
		node(old)->version = OLD;
		start(1);
		start(2);
		run_for(QUIET_MS);
		assert_int_equal(node(own)->state, ZAB_LOOKING);
		assert_int_equal(node(own)->disk.accepted_epoch, 1);
		assert_true(times_said(own, "too few voters run a release that this one supports"));
		assert_true(advises(own, "Of an unsupported release: server"));
		assert_int_equal(times_said(own, "--recover"), 0);
		tear_down(state);
	}
}

/* Apache's server 1 accepts any release. */
static void an_old_leader_is_not_followed(void **state)
{
	begin();
	node(1)->is_reticent = true;
	node(2)->version = OLD;
	start(2);
	start(3);
	run_for(QUIET_MS);
	assert_int_equal(node(2)->state, ZAB_LOOKING);
	crash(3);
	start(1);
	assert_int_equal(cluster_await(&cluster, 2), 2);
	start(3);
	run_for(QUIET_MS);
	assert_int_equal(node(3)->state, ZAB_LOOKING);
	assert_int_equal(node(3)->disk.accepted_epoch, 1);
}

static void initialize_begins_no_empty_ensemble_beside_an_old_member(void **state)
{
	write_alone(3, "only copy");
	node(3)->version = OLD;
	node(1)->config.may_bootstrap = node(2)->config.may_bootstrap = true;
	start(1);
	start(3);
	run_for(1000);
	assert_int_equal(core(1)->zab->election.right, ELECTION_NO_VOTE);
	assert_false(zab_has_readable_data(core(1)->zab));
	start(2);
	run_for(QUIET_MS);
	assert_false(node(1)->is_serving);
	assert_false(node(2)->is_serving);
}

static void hear_old_vote(int64_t to, int64_t from)
{
	const struct notification notification = {
		.state = ZAB_FOLLOWING,
		.vote = {.leader = 3, .peer_epoch = 1},
		.election_epoch = 1,
		.version = NOTIFICATION_VERSION,
		.config = bytes_of_text(cluster.members.text),
	};
	struct buf bytes;

	buf_init(&bytes, NOTIFICATION_SIZE_MAX);
	notification_write(&bytes, &notification);
	claim_write(&bytes, &(struct claim){.version = bytes_of_text(OLD), .process_id = 7});
	sim_net_tell(
		&cluster.net.nodes[to],
		(struct sim_event){.type = SIM_HEARD, .sid = from, .bytes = buf_bytes(&bytes)});
	buf_release(&bytes);
}

/* The observer chooses server 1 first. */
static void an_observer_leaves_an_old_master_whose_vote_comes_late(void **state)
{
	struct sim_obstacles obstacles = {0};

	for (int64_t sid = 1; sid <= OBSERVER; sid++)
		node(sid)->config.has_observer_masters = true;
	sim_net_obstruct(&cluster.net, &obstacles, SIM_ELECTION_BLOCKED, 1, OBSERVER);
	start_all();
	assert_int_equal(cluster_await(&cluster, 4), 3);
	crash(OBSERVER);
	run_for(1000);
	start(OBSERVER);
	cluster_await(&cluster, 4);
	assert_non_null(leader_find_server(core(1)->zab, OBSERVER));
	hear_old_vote(OBSERVER, 1);
	run_for(QUIET_MS);
	assert_null(leader_find_server(core(1)->zab, OBSERVER));
	assert_true(node(OBSERVER)->is_serving);
	assert_int_equal(times_said(OBSERVER, "server 1 runs an unsupported release"), 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_old_member_gets_no_data_until_it_is_upgraded),
		cmocka_unit_test(an_old_member_completes_no_quorum),
		cmocka_unit_test_setup_teardown(an_old_leader_is_not_followed, set_up, tear_down),
		cmocka_unit_test_setup_teardown(
			initialize_begins_no_empty_ensemble_beside_an_old_member, set_up,
			tear_down),
		cmocka_unit_test_setup_teardown(
			an_observer_leaves_an_old_master_whose_vote_comes_late, set_up_observer,
			tear_down),
	};

	return cmocka_run_group_tests_name("zab-releases", tests, NULL, NULL);
}
