/* What each server says of the ensemble, compared with what the test has done to it. */
#include <string.h>

#include "t/unit/lib/cmocka.h"
#include "t/unit/zab/zab-cluster.h"

/* A member is silent after 1.5 s; it is dropped only after syncLimit, here 6 s. */
enum { SYNC_LIMIT = 30, NOTICED_MS = 2000, DROPPED_MS = 7000, PING_MS = 250 };

static struct ensemble_view view;

static int64_t begin(int count)
{
	int64_t leader;

	for (int64_t sid = 1; sid <= count; sid++)
		node(sid)->config.sync_limit = SYNC_LIMIT;
	start_all();
	leader = cluster_await(&cluster, count);
	run_for(PING_MS);
	return leader;
}

static int end(void **state)
{
	ensemble_view_release(&view);
	return tear_down(state);
}

static int64_t follower_of(int64_t leader, int number)
{
	return (leader - 1 + number) % 3 + 1;
}

static void look_from(int64_t sid)
{
	assert_true(sim_turn_begin(node(sid)));
	sim_turn_end(node(sid));
	ensemble_view_release(&view);
	zab_get_view(core(sid)->zab, &view);
}

static const struct ensemble_member *member(int64_t sid)
{
	return ensemble_find(&view, sid);
}

static bool advises(const char *text)
{
	for (size_t i = 0; i < view.advice_count; i++)
		if (strstr(view.advice[i], text))
			return true;
	return false;
}

/* Every server that serves sees sid in that state, and all the others in sync. */
static void assert_all_see(int64_t sid, enum ensemble_state state, int64_t tolerated)
{
	for (int64_t at = 1; at <= cluster.count; at++) {
		if (!node(at)->is_up || !node(at)->is_serving || sim_host_is_paused(node(at)))
			continue;
		look_from(at);
		for (int64_t of = 1; of <= cluster.count; of++)
			assert_string_equal(
				ensemble_state_name(member(of)->state),
				ensemble_state_name(of == sid ? state : ENSEMBLE_IN_SYNC));
		assert_int_equal(view.grade,
				 state == ENSEMBLE_IN_SYNC ? ENSEMBLE_HEALTHY : ENSEMBLE_DEGRADED);
		assert_int_equal(view.tolerated_failures, tolerated);
		assert_int_equal(view.advice_count, state != ENSEMBLE_IN_SYNC);
	}
}

static void freeze(int64_t sid, msec_t ms)
{
	sim_host_pause(node(sid), cluster.world.now_us + ms * 1000);
}

static void a_new_ensemble_is_healthy_and_nobody_lags(void **state)
{
	int64_t leader = begin(4);

	assert_all_see(1, ENSEMBLE_IN_SYNC, 1);
	assert_int_equal(view.leader, leader);
	assert_int_equal(member(leader)->role, ENSEMBLE_LEADER);
	assert_int_equal(member(4)->role, ENSEMBLE_OBSERVER);
	assert_false(member(4)->is_voter);
	for (int64_t sid = 1; sid <= 4; sid++) {
		assert_int_equal(member(sid)->lag, 0);
		assert_string_equal(member(sid)->version, SIM_VERSION);
	}
}

static void a_dead_voter_is_seen_at_once_and_since_then(void **state)
{
	int64_t leader = begin(3), dead = follower_of(leader, 1);

	crash(dead);
	run_for(20);
	assert_all_see(dead, ENSEMBLE_UNREACHABLE, 0);
	propose(leader, "a");
	propose(leader, "b");
	run_for(10000);
	look_from(follower_of(leader, 2));
	assert_in_range(view.since_ms, 9500, 10500);
	assert_in_range(member(dead)->contact_ms, 9500, 10500);
	assert_int_equal(member(dead)->lag, 2);
	start(dead);
	cluster_await(&cluster, 3);
	assert_all_see(dead, ENSEMBLE_IN_SYNC, 1);
}

static void a_dead_observer_costs_no_tolerance(void **state)
{
	begin(4);
	crash(4);
	run_for(PING_MS);
	assert_all_see(4, ENSEMBLE_UNREACHABLE, 1);
}

static void a_frozen_follower_is_silent_before_it_is_dropped(void **state)
{
	int64_t frozen = follower_of(begin(3), 1);

	freeze(frozen, 20000);
	run_for(NOTICED_MS);
	assert_all_see(frozen, ENSEMBLE_SILENT, 0);
	run_for(DROPPED_MS);
	assert_all_see(frozen, ENSEMBLE_DISCONNECTED, 0);
}

static void assert_stuck_disk_lags(int64_t leader, int64_t stuck, int64_t tolerated)
{
	hold(stuck, true);
	propose(leader, "a");
	propose(leader, "b");
	run_for(NOTICED_MS);
	assert_all_see(stuck, ENSEMBLE_LAGGING, tolerated);
	assert_int_equal(member(stuck)->lag, 2);
	hold(stuck, false);
	run_for((msec_t)2 * PING_MS);
	assert_all_see(stuck, ENSEMBLE_IN_SYNC, 1);
}

static void a_stuck_disk_lags_in_every_role(void **state)
{
	int64_t leader = begin(4);

	assert_stuck_disk_lags(leader, follower_of(leader, 1), 0);
	assert_stuck_disk_lags(leader, 4, 1);
	assert_stuck_disk_lags(leader, leader, 0);
}

static void the_view_of_a_frozen_leader_ages_into_unknown(void **state)
{
	int64_t leader = begin(3);

	freeze(leader, 20000);
	run_for(NOTICED_MS);
	look_from(follower_of(leader, 1));
	assert_int_equal(view.grade, ENSEMBLE_GRADE_UNKNOWN);
	assert_int_equal(view.leader, ENSEMBLE_NOT_KNOWN);
	assert_int_equal(view.tolerated_failures, ENSEMBLE_NOT_KNOWN);
	assert_int_equal(member(leader)->state, ENSEMBLE_SILENT);
	assert_int_equal(member(follower_of(leader, 2))->state, ENSEMBLE_STATE_UNKNOWN);
}

static void a_leader_whose_followers_are_silent_does_not_serve(void **state)
{
	int64_t leader = begin(3);

	freeze(follower_of(leader, 1), 20000);
	freeze(follower_of(leader, 2), 20000);
	run_for(NOTICED_MS);
	look_from(leader);
	assert_int_equal(view.grade, ENSEMBLE_NOT_SERVING);
	assert_true(advises("have stopped answering"));
}

static void a_member_that_is_cut_off_is_missed_and_does_not_serve(void **state)
{
	int64_t leader = begin(3), cut = follower_of(leader, 1);
	struct sim_obstacles obstacles = {0};

	for (int i = 0; i < 2; i++) {
		sim_net_obstruct(&cluster.net, &obstacles, SIM_CUT, cut, follower_of(cut, i + 1));
		sim_net_obstruct(&cluster.net, &obstacles, SIM_CUT, follower_of(cut, i + 1), cut);
	}
	run_for((msec_t)2 * DROPPED_MS);
	look_from(follower_of(leader, 2));
	assert_int_equal(view.grade, ENSEMBLE_DEGRADED);
	assert_int_equal(view.tolerated_failures, 0);
	look_from(cut);
	assert_int_equal(view.grade, ENSEMBLE_NOT_SERVING);
	assert_true(advises("no quorum"));
	/* A clone that nobody answers sees the same. */
	assert_false(advises("--recover"));
	assert_false(advises("newest data"));
	assert_int_equal(times_said(cut, "--recover"), 0);
}

static void a_refusal_is_remembered_until_the_server_is_answered(void **state)
{
	begin(3);
	zab_note_refused(core(1)->zab, 2); /* A server that serves ignores it. */
	crash(2);
	crash(3);
	run_for(DROPPED_MS);
	look_from(1);
	assert_false(advises("refused as a clone"));
	zab_note_refused(core(1)->zab, 2);
	zab_note_refused(core(1)->zab, 3);
	run_for(100000);
	look_from(1);
	assert_non_null(strstr(view.summary, "refused as a clone"));
	assert_true(advises("Refused by: servers 2, 3."));
	assert_int_equal(view.advice_count, 2);
	assert_int_equal(view.newest, ENSEMBLE_NOT_KNOWN);
	assert_true(times_said(1, "refused as a clone"));
	start(2);
	cluster_await(&cluster, 2);
	crash(2);
	run_for(DROPPED_MS);
	look_from(1);
	assert_false(advises("refused as a clone"));
}

static void without_a_quorum_it_names_the_newest_data_and_the_frozen(void **state)
{
	int64_t leader = begin(5), stale = leader % 5 + 1, other = stale % 5 + 1;
	zxid_t zxid;

	crash(stale);
	zxid = begin_propose(leader, "a");
	cluster_settle(&cluster);
	crash_all();
	start(stale);
	start(other);
	run_for(100000);
	look_from(stale);
	assert_int_equal(view.grade, ENSEMBLE_NOT_SERVING);
	assert_in_range(view.since_ms, 95000, 105000);
	assert_int_equal(view.newest, other);
	assert_int_equal(member(other)->zxid, zxid);
	assert_int_equal(member(other)->state, ENSEMBLE_LOOKING);
	assert_int_equal(member(leader)->state, ENSEMBLE_UNREACHABLE);
	freeze(other, 20000);
	run_for(NOTICED_MS);
	look_from(stale);
	assert_int_equal(member(other)->state, ENSEMBLE_SILENT);
}

static void a_member_with_another_history_is_foreign(void **state)
{
	propose(begin(3), "old");
	crash_all();
	begin_anew_without_3();
	start(3);
	for (int i = 0; i < 20; i++) {
		run_for(1700);
		assert_all_see(3, ENSEMBLE_FOREIGN, 0);
	}
	look_from(3);
	assert_int_equal(view.grade, ENSEMBLE_NOT_SERVING);
	assert_true(advises("another history"));
	assert_true(advises("says that it leads"));
	assert_false(advises("--recover"));
}

static void under_a_leader_without_views_the_others_are_unknown(void **state)
{
	node(3)->is_reticent = true;
	assert_int_equal(begin(3), 3);
	look_from(1);
	assert_int_equal(view.grade, ENSEMBLE_GRADE_UNKNOWN);
	assert_int_equal(view.leader, 3);
	assert_int_equal(member(2)->state, ENSEMBLE_STATE_UNKNOWN);
	assert_int_equal(member(2)->lag, ENSEMBLE_NOT_KNOWN);
	crash(2);
	run_for(PING_MS);
	look_from(1);
	assert_int_equal(view.grade, ENSEMBLE_DEGRADED);
}

static void assert_all_get_a_warning_of(int64_t sid)
{
	struct ensemble_checkup checkup = {.freshness = ENSEMBLE_CURRENT};

	ensemble_add_warning(&checkup, bytes_of_text("space"), bytes_of_text("Full."));
	zab_set_checkup(core(sid)->zab, &checkup);
	run_for(NOTICED_MS);
	for (int64_t at = 1; at <= cluster.count; at++) {
		look_from(at);
		assert_int_equal(member(sid)->checkup.freshness, ENSEMBLE_CURRENT);
		assert_string_equal(member(sid)->checkup.warnings[0].text, "Full.");
	}
}

static void observers_of_a_follower_are_in_the_view_and_get_it(void **state)
{
	set_up_servers(3, 2);
	for (int64_t sid = 1; sid <= 5; sid++)
		node(sid)->config.has_observer_masters = true;
	begin(5);
	assert_all_see(4, ENSEMBLE_IN_SYNC, 1);
	assert_all_get_a_warning_of(4);
	freeze(4, 20000);
	run_for(NOTICED_MS);
	assert_all_see(4, ENSEMBLE_SILENT, 1);
}

static void all_know_the_history_of_each_member_that_answers(void **state)
{
	int64_t leader = begin(4), frozen = follower_of(leader, 1);

	for (int64_t sid = 1; sid <= 4; sid++)
		zab_set_history(core(sid)->zab, &(struct ensemble_history){sid, 10, 20, 30});
	run_for(NOTICED_MS);
	for (int64_t at = 1; at <= 4; at++) {
		look_from(at);
		for (int64_t of = 1; of <= 4; of++) {
			const struct ensemble_history expected = {of, 10, 20, 30};

			assert_memory_equal(&member(of)->history, &expected, sizeof(expected));
		}
	}
	freeze(frozen, 20000);
	run_for(NOTICED_MS);
	look_from(leader);
	assert_int_equal(member(frozen)->history.span_ms, ENSEMBLE_NOT_KNOWN);
}

static void the_largest_view_is_encoded_without_its_last_checkups(void **state)
{
	char letters[ENSEMBLE_TEXT_SIZE];
	struct bytes text = bytes_of(memset(letters, 'x', sizeof(letters)), sizeof(letters));
	struct buf encoded;

	ensemble_view_init(&view);
	for (int64_t sid = 1; sid <= ENSEMBLE_MEMBERS_MAX; sid++) {
		struct ensemble_member *added = ensemble_add(&view, sid);

		ensemble_advise(&view, "%.*s", (int)sizeof(letters), letters);
		ensemble_set_text(added->address, sizeof(added->address), text);
		ensemble_set_text(added->version, sizeof(added->version), text);
		added->checkup.freshness = ENSEMBLE_CURRENT;
		for (int i = 0; i <= ENSEMBLE_SETTINGS_MAX; i++) {
			ensemble_add_warning(&added->checkup, text, text);
			ensemble_add_setting(&added->checkup, text, text);
		}
	}
	assert_null(ensemble_add_joiner(&view, 1000));
	buf_init(&encoded, ENSEMBLE_ENCODED_SIZE_MAX);
	ensemble_view_write(&encoded, &view);
	ensemble_view_release(&view);
	assert_int_equal(encoded.error, 0);
	assert_int_equal(ensemble_view_read(buf_bytes(&encoded), &view), 0);
	assert_true(strlen(member(1)->checkup.warnings[ENSEMBLE_WARNINGS_MAX - 1].text) >= 300);
	assert_int_equal(member(ENSEMBLE_MEMBERS_MAX)->checkup.freshness, ENSEMBLE_UNREPORTED);
	ensemble_view_release(&view);
	buf_release(&encoded);
}

/* ---- tolerated failures ---- */

static bool is_in(const void *data, int64_t sid)
{
	return *(const unsigned *)data >> (sid - 1) & 1;
}

/* The fewest servers of the set whose loss ends its quorum, found by trying all. */
static size_t try_all_failures(const struct members *members, unsigned set)
{
	size_t fewest = SIZE_MAX;

	for (unsigned failed = 0; failed <= set; failed++) {
		unsigned left = set & ~failed;

		if (!members_is_quorum(members, is_in, &left) &&
		    (size_t)__builtin_popcount(failed) < fewest)
			fewest = (size_t)__builtin_popcount(failed);
	}
	return fewest;
}

static void the_margin_is_the_fewest_failures_that_end_a_quorum(void **state)
{
	static const char *const endings[] = {
		"",
		"server.7=h:7:17:observer\n",
		"group.1=1:2:3\ngroup.2=4:5:6\ngroup.3=7\n",
		"group.1=1:2:3:4\ngroup.2=5:6:7\nweight.1=3\nweight.2=0\nweight.6=5\n",
		"group.1=1:2\ngroup.2=3:4:5:6\ngroup.3=7\nweight.7=0\nweight.3=2\n",
	};

	for (size_t i = 0; i < sizeof(endings) / sizeof(endings[0]); i++) {
		struct members members;
		struct buf text;

		buf_init(&text, 1024);
		for (int sid = 1; sid <= 7; sid++)
			buf_printf(&text, "server.%d=h:%d:1%d\n", sid, sid, sid);
		buf_append_text(&text, endings[i]);
		assert_int_equal(members_parse(buf_bytes(&text), &members), 0);
		for (unsigned set = 0; set < 1 << 7; set++)
			assert_int_equal(members_quorum_margin(&members, is_in, &set),
					 try_all_failures(&members, set));
		members_release(&members);
		buf_release(&text);
	}
}

int main(void)
{
#define WITH(set_up, name) cmocka_unit_test_setup_teardown(name, set_up, end)
	const struct CMUnitTest tests[] = {
		WITH(set_up_observer, a_new_ensemble_is_healthy_and_nobody_lags),
		WITH(set_up, a_dead_voter_is_seen_at_once_and_since_then),
		WITH(set_up_observer, a_dead_observer_costs_no_tolerance),
		WITH(set_up, a_frozen_follower_is_silent_before_it_is_dropped),
		WITH(set_up_observer, a_stuck_disk_lags_in_every_role),
		WITH(set_up, the_view_of_a_frozen_leader_ages_into_unknown),
		WITH(set_up, a_leader_whose_followers_are_silent_does_not_serve),
		WITH(set_up, a_member_that_is_cut_off_is_missed_and_does_not_serve),
		WITH(set_up, a_refusal_is_remembered_until_the_server_is_answered),
		WITH(set_up_five, without_a_quorum_it_names_the_newest_data_and_the_frozen),
		WITH(set_up, a_member_with_another_history_is_foreign),
		WITH(set_up, under_a_leader_without_views_the_others_are_unknown),
		WITH(NULL, observers_of_a_follower_are_in_the_view_and_get_it),
		WITH(set_up_observer, all_know_the_history_of_each_member_that_answers),
		cmocka_unit_test(the_largest_view_is_encoded_without_its_last_checkups),
		cmocka_unit_test(the_margin_is_the_fewest_failures_that_end_a_quorum),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
