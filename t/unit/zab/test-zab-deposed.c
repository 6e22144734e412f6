/* A deposed leader steps down at once, and its successor truncates its log. */
#include "t/unit/zab/zab-peers.h"

#define COMMON ((zxid_t)0x100000002)

/* ---- stepping down ---- */

static bool leads_without(int64_t sid)
{
	zab_link_closed(rig.zab, sid);
	pass_time(0);
	return status().state == ZAB_LEADING;
}

static void a_leader_steps_down_with_the_link_that_ends_its_quorum(void **state)
{
	configure(FIVE NONVOTER(6));
	lead(4);
	admit(6, PEER_OBSERVES);
	assert_true(leads_without(2));
	assert_false(leads_without(3));
}

static void it_waits_for_a_voter_that_is_synchronizing(void **state)
{
	configure(THREE);
	lead(2);
	admit(3, PEER_NEVER_SYNCS);
	assert_true(leads_without(2));
}

static void it_waits_for_voters_that_change_their_roles(void **state)
{
	configure(THREE);
	rig.config.may_reconfigure = true;
	lead(2);
	(void)propose_members(VOTER(1) NONVOTER(2) VOTER(3));
	assert_true(leads_without(2));
}

static void an_observer_master_stays_when_its_observer_leaves(void **state)
{
	configure(THREE NONVOTER(4));
	rig.config.has_observer_masters = true;
	follow(2);
	admit(4, PEER_OBSERVES);
	zab_link_closed(rig.zab, 4);
	pass_time(0);
	assert_true(status().is_serving);
}

/* ---- the uncommitted proposals ---- */

static bool is_truncated(zxid_t trunc_floor)
{
	zab_link_closed(rig.zab, 3);
	record.trunc_floor = trunc_floor;
	admit_at(3, 0, COMMON + 5);
	return take_log("TRUNC(0x100000002)");
}

static void the_log_is_truncated_to_the_last_common_transaction(void **state)
{
	configure(THREE);
	lead(2);
	assert_true(is_truncated(COMMON - 1));
	assert_int_equal(take_sent(3, ZAB_PROPOSAL), 2);
	assert_true(is_truncated(COMMON));
	assert_false(take_actions(ZAB_SEND_SNAPSHOT));
}

static void a_learner_that_has_applied_more_or_announced_nothing_gets_a_snapshot(void **state)
{
	configure(THREE);
	lead(2);
	assert_false(is_truncated(COMMON + 1));
	assert_false(is_truncated(0));
	assert_int_equal(take_actions(ZAB_SEND_SNAPSHOT), 2);
}

/* Its tree may be wrong because its log lacks those very transactions. */
static void a_leader_whose_tree_is_in_doubt_truncates_no_earlier_epoch(void **state)
{
	configure(THREE);
	lead(2);
	zab_set_contradicted(rig.zab, LOG_END);
	assert_false(is_truncated(COMMON));
}

/* Server 2 votes for this one, and server 4 is missing. */
static msec_t time_to_win(bool has_torn_log)
{
	msec_t began_ms;

	configure(VOTER(1) VOTER(2) VOTER(4));
	record.disk.has_torn_log = has_torn_log;
	began_ms = rig.now_ms;
	win_election();
	return rig.now_ms - began_ms;
}

static void a_member_with_a_torn_log_waits_for_a_missing_voter(void **state)
{
	assert_true(time_to_win(false) < CANDIDACY_ABSTAIN_MS);
	assert_true(time_to_win(true) >= CANDIDACY_ABSTAIN_MS);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		peers_test(a_leader_steps_down_with_the_link_that_ends_its_quorum),
		peers_test(it_waits_for_a_voter_that_is_synchronizing),
		peers_test(it_waits_for_voters_that_change_their_roles),
		peers_test(an_observer_master_stays_when_its_observer_leaves),
		peers_test(the_log_is_truncated_to_the_last_common_transaction),
		peers_test(a_learner_that_has_applied_more_or_announced_nothing_gets_a_snapshot),
		peers_test(a_leader_whose_tree_is_in_doubt_truncates_no_earlier_epoch),
		peers_test(a_member_with_a_torn_log_waits_for_a_missing_voter),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
