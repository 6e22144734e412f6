/* Heartbeats, leases and a silent leader (replica/zab/heartbeat.h). */
#include "t/unit/zab/zab-peers.h"

enum { HEARTBEAT_MS = 100, SILENCE_MS = 500, LAST_LOOK_MS = 50, PEER_CLOCK_MS = 70000 };

static void configure_heartbeats(const char *server_lines)
{
	configure(server_lines);
	rig.config.heartbeat_ms = HEARTBEAT_MS;
	rig.config.silence_ms = SILENCE_MS;
	rig.config.logs_moves = true;
}

static struct zab_heartbeat next_heartbeat(int64_t sid)
{
	struct zab_heartbeat heartbeat;

	take_sent(sid, ZAB_HEARTBEAT);
	pass_time(HEARTBEAT_MS);
	assert_int_equal(take_sent(sid, ZAB_HEARTBEAT), 1);
	assert_int_equal(zab_heartbeat_read(record.data, &heartbeat), 0);
	return heartbeat;
}

/* Server 2 is the leader. */
static void hear_heartbeat(struct zab_heartbeat heartbeat)
{
	struct buf data;

	buf_init(&data, ZAB_HEARTBEAT_SIZE);
	zab_heartbeat_write(&data, &heartbeat);
	tell_data(2, ZAB_HEARTBEAT, 0, &data);
}

static void hear_lease(msec_t at_ms)
{
	hear_heartbeat((struct zab_heartbeat){.lease = {at_ms, at_ms}});
}

/* ---- the leader ---- */

static void only_learners_that_asked_get_regular_heartbeats(void **state)
{
	configure_heartbeats(FIVE);
	lead(3);
	admit(4, PEER_APACHE);
	admit(5, PEER_NEVER_SYNCS);
	assert_int_equal(take_sent(5, ZAB_HEARTBEAT), 1);
	assert_true(next_heartbeat(2).has_keeper_writes);
	assert_false(take_sent(4, ZAB_HEARTBEAT));
	assert_true(next_heartbeat(5).wants_early_report);
}

static void a_leader_without_heartbeats_sends_none_and_promises_nothing(void **state)
{
	configure_heartbeats(THREE);
	rig.config.heartbeat_ms = 0;
	lead(2);
	assert_false(take_sent(2, ZAB_HEARTBEAT));
	assert_false(record.role.has_lease);
	assert_int_equal(record.role.moves_since, 0);
	assert_int_equal(zab_next_tick_ms(rig.zab), rig.now_ms + PING_MS);
}

static void a_leader_vouches_for_moves_only_if_it_logs_them(void **state)
{
	configure_heartbeats(THREE);
	lead(2);
	assert_int_equal(next_heartbeat(2).moves_since, 3);
	rig.config.logs_moves = false;
	lead(2);
	assert_int_equal(next_heartbeat(2).moves_since, 0);
}

static void a_new_leader_vouches_for_the_moves_that_its_leader_did(void **state)
{
	configure_heartbeats(THREE);
	follow(2);
	hear_heartbeat((struct zab_heartbeat){.moves_since = 2});
	tell(2, ZAB_HANDOVER, SELF);
	admit(3, 0);
	assert_int_equal(next_heartbeat(3).moves_since, 2);
}

/* A suspect does not enter the epoch that it gives to the voter. */
static void an_elected_suspect_vouches_for_the_new_epoch(void **state)
{
	struct zab_heartbeat heartbeat;

	configure_heartbeats(THREE);
	record.disk.is_tree_wrong = true;
	win_election();
	admit(2, 0);
	assert_true(take_sent(2, ZAB_HEARTBEAT));
	assert_int_equal(zab_heartbeat_read(record.data, &heartbeat), 0);
	assert_int_equal(heartbeat.moves_since, 3);
}

static void a_leader_is_replaceable_only_by_a_quorum_of_synced_followers(void **state)
{
	configure_heartbeats(THREE);
	lead(2);
	admit(3, PEER_NEVER_SYNCS);
	assert_false(next_heartbeat(2).is_replaceable);
	tell(3, ZAB_ACK, NEW_EPOCH);
	assert_true(next_heartbeat(2).is_replaceable);
}

static void one_voter_without_heartbeats_makes_the_leader_irreplaceable(void **state)
{
	configure_heartbeats(FIVE NONVOTER(6));
	lead(4);
	admit(6, PEER_APACHE | PEER_OBSERVES);
	assert_true(next_heartbeat(2).is_replaceable);
	admit(5, PEER_APACHE);
	assert_false(next_heartbeat(2).is_replaceable);
}

static void a_leader_has_no_lease_before_it_serves(void **state)
{
	configure_heartbeats(THREE);
	win_election();
	assert_int_equal(zab_get_lease(rig.zab).reported_ms, ZAB_NEVER_MS);
	admit(2, 0);
	assert_true(zab_get_lease(rig.zab).reported_ms > rig.now_ms);
}

static void a_report_backs_the_lease_only_if_it_completes_a_quorum(void **state)
{
	configure_heartbeats(THREE);
	lead(2);
	admit(3, PEER_OBSERVES);
	tell(2, ZAB_HEARTBEAT, PEER_CLOCK_MS);
	tell(3, ZAB_HEARTBEAT, PEER_CLOCK_MS);
	assert_int_equal(next_heartbeat(2).lease.backed_ms, PEER_CLOCK_MS);
	assert_true(next_heartbeat(3).lease.backed_ms < 0);
}

static void a_report_before_the_epoch_is_established_earns_no_lease(void **state)
{
	configure_heartbeats(FIVE);
	win_election();
	admit(2, 0);
	admit(3, PEER_NEVER_SYNCS);
	tell(2, ZAB_HEARTBEAT, PEER_CLOCK_MS);
	tell(3, ZAB_ACK, NEW_EPOCH);
	assert_int_equal(next_heartbeat(2).lease.reported_ms, ZAB_NEVER_MS);
}

static void a_report_with_an_impossible_time_is_ignored(void **state)
{
	configure_heartbeats(THREE);
	lead(2);
	tell(2, ZAB_HEARTBEAT, PEER_CLOCK_MS);
	tell(2, ZAB_HEARTBEAT, INT64_MIN);
	assert_int_equal(next_heartbeat(2).lease.reported_ms, PEER_CLOCK_MS);
}

static void report(int64_t sid)
{
	struct buf table;

	buf_init(&table, ZAB_SESSION_SIZE);
	zab_session_write(&table, &(struct zab_session){.id = 1, .timeout_ms = 4000});
	tell_data(sid, ZAB_PING, 0, &table);
	tell(sid, ZAB_HEARTBEAT, PEER_CLOCK_MS);
}

static void a_syncing_learner_renews_its_sessions_but_proves_no_quorum(void **state)
{
	configure_heartbeats(THREE);
	lead(2);
	admit(3, PEER_NEVER_SYNCS);
	report(3);
	assert_int_equal(take_actions(ZAB_RECEIVED), 1);
	assert_int_equal(next_heartbeat(3).lease.reported_ms, PEER_CLOCK_MS);
	assert_true(next_heartbeat(3).lease.backed_ms < 0);
}

static void reports_do_not_keep_a_stuck_synchronization_alive(void **state)
{
	configure_heartbeats(THREE);
	rig.config.init_limit = rig.config.sync_limit = 1;
	lead(2);
	admit(3, PEER_NEVER_SYNCS);
	for (int i = 0; i < 4; i++) {
		assert_int_equal(status().learner_count, 2);
		report(2);
		report(3);
		pass_time(PING_MS);
	}
	assert_true(take_log("learner 3: has been silent"));
}

static void a_silence_is_reported_once_and_its_end_is_answered_at_once(void **state)
{
	configure_heartbeats(THREE);
	lead(2);
	report(2);
	for (int i = 1; i <= 8; i++) {
		(void)next_heartbeat(2);
		assert_int_equal(take_actions(ZAB_LEARNER_SILENT), i == 4);
	}
	report(2);
	report(2);
	assert_int_equal(take_sent(2, ZAB_HEARTBEAT), 1);
}

static msec_t expiry_pause_ms(void)
{
	return msec_max(0, zab_expiry_pause_end_ms(rig.zab, rig.now_ms) - rig.now_ms);
}

static void a_leader_pauses_expiries_while_no_quorum_answers(void **state)
{
	configure_heartbeats(THREE);
	lead(2);
	pass_time(rig.config.tick_ms);
	assert_int_equal(expiry_pause_ms(), 0);
	pass_time(1);
	assert_int_equal(expiry_pause_ms(), rig.config.tick_ms);
	tell(2, ZAB_PING, -1);
	assert_int_equal(expiry_pause_ms(), 0);
}

static msec_t expiry_pause_after(msec_t silence_ms)
{
	configure_heartbeats(THREE);
	follow(2);
	hear_lease(rig.now_ms - silence_ms);
	tell(2, ZAB_HANDOVER, SELF);
	admit(3, 0);
	return expiry_pause_ms();
}

static void a_new_leader_pauses_expiries_only_after_a_silence(void **state)
{
	assert_int_equal(expiry_pause_after(SILENCE_MS - 1), 0);
	assert_int_equal(expiry_pause_after(SILENCE_MS), 4 * SILENCE_MS + 2 * PING_MS);
}

/* ---- an observer master ---- */

static void be_master_of_4(void)
{
	configure_heartbeats(THREE NONVOTER(4));
	rig.config.has_observer_masters = true;
	sync_with(2);
	hear_lease(ZAB_NEVER_MS);
	tell(2, ZAB_UPTODATE, -1);
	admit(4, PEER_OBSERVES);
}

static void a_master_passes_on_what_its_leader_has_said(void **state)
{
	struct zab_heartbeat heartbeat;

	be_master_of_4();
	heartbeat = next_heartbeat(4);
	assert_false(heartbeat.is_replaceable);
	assert_false(heartbeat.has_keeper_writes);
	hear_heartbeat((struct zab_heartbeat){
		.moves_since = 2, .is_replaceable = true, .has_keeper_writes = true});
	heartbeat = next_heartbeat(4);
	assert_true(heartbeat.is_replaceable);
	assert_true(heartbeat.has_keeper_writes);
	assert_int_equal(heartbeat.moves_since, 2);
}

static void a_master_grants_no_lease_before_the_leader_has_the_sessions(void **state)
{
	struct zab_lease lease;

	be_master_of_4();
	hear_lease(rig.now_ms);
	tell(4, ZAB_HEARTBEAT, PEER_CLOCK_MS);
	for (int i = 0; i < 2; i++) {
		lease = next_heartbeat(4).lease;
		assert_int_equal(lease.reported_ms, ZAB_NEVER_MS);
		assert_int_equal(lease.backed_ms, ZAB_NEVER_MS);
	}
	tell(4, ZAB_HEARTBEAT, PEER_CLOCK_MS + 200);
	hear_lease(rig.now_ms - 30);
	lease = next_heartbeat(4).lease;
	assert_int_equal(lease.reported_ms, PEER_CLOCK_MS);
	assert_int_equal(lease.backed_ms, PEER_CLOCK_MS + 200 - 30);
}

/* ---- a learner ---- */

static void a_learner_has_a_lease_only_if_its_leader_sends_heartbeats(void **state)
{
	configure_heartbeats(THREE);
	follow(2);
	assert_false(record.role.has_lease);
	sync_with(2);
	hear_lease(ZAB_NEVER_MS);
	tell(2, ZAB_UPTODATE, -1);
	assert_true(record.role.has_lease);
}

static void a_lease_moves_neither_back_nor_into_the_future(void **state)
{
	configure_heartbeats(THREE);
	follow(2);
	hear_lease(rig.now_ms - 10);
	hear_lease(rig.now_ms + 1);
	hear_lease(rig.now_ms - 20);
	assert_int_equal(zab_get_lease(rig.zab).reported_ms, rig.now_ms - 10);
	assert_int_equal(zab_get_lease(rig.zab).backed_ms, rig.now_ms - 10);
}

static void a_malformed_or_unwanted_heartbeat_is_ignored(void **state)
{
	configure_heartbeats(THREE);
	follow(2);
	tell(2, ZAB_HEARTBEAT, 0);
	assert_false(take_actions(ZAB_PINGED));
	rig.config.heartbeat_ms = 0;
	follow(2);
	hear_lease(rig.now_ms);
	assert_false(take_actions(ZAB_PINGED));
}

static void a_learner_answers_each_heartbeat_once_and_no_ping(void **state)
{
	configure_heartbeats(THREE);
	follow(2);
	hear_lease(rig.now_ms);
	zab_sessions_reported(rig.zab);
	assert_int_equal(take_sent(2, ZAB_HEARTBEAT), 1);
	tell(2, ZAB_PING, NEW_EPOCH);
	zab_sessions_reported(rig.zab);
	assert_false(take_sent(2, ZAB_HEARTBEAT));
}

static bool does_leave_in_silence(bool is_replaceable)
{
	hear_heartbeat((struct zab_heartbeat){.is_replaceable = is_replaceable});
	zab_link_heard(rig.zab, 2);
	pass_time(SILENCE_MS);
	assert_int_equal(status().state, ZAB_FOLLOWING);
	pass_time(LAST_LOOK_MS);
	return status().state == ZAB_LOOKING;
}

static void a_learner_leaves_a_silent_leader_only_if_it_is_replaceable(void **state)
{
	configure_heartbeats(THREE);
	follow(2);
	assert_false(does_leave_in_silence(false));
	assert_true(does_leave_in_silence(true));
}

static void a_syncing_learner_takes_no_lease_and_bears_silence(void **state)
{
	configure_heartbeats(THREE);
	sync_with(2);
	assert_false(does_leave_in_silence(true));
	assert_int_equal(zab_get_lease(rig.zab).backed_ms, ZAB_NEVER_MS);
}

static void a_syncing_learner_reports_if_its_leader_asks(void **state)
{
	configure_heartbeats(THREE);
	sync_with(2);
	hear_heartbeat((struct zab_heartbeat){.lease = {5, 5}, .wants_early_report = true});
	zab_pong(rig.zab, bytes_of("", 0));
	zab_sessions_reported(rig.zab);
	assert_true(take_sent(2, ZAB_PING));
	assert_true(take_sent(2, ZAB_HEARTBEAT));
	assert_int_equal(zab_get_lease(rig.zab).backed_ms, 5);
}

static void a_learner_that_was_stalled_looks_once_more(void **state)
{
	configure_heartbeats(THREE);
	follow(2);
	hear_heartbeat((struct zab_heartbeat){.is_replaceable = true});
	pass_time(SILENCE_MS);
	pass_time(SILENCE_MS);
	assert_int_equal(status().state, ZAB_FOLLOWING);
	pass_time(LAST_LOOK_MS);
	assert_int_equal(status().state, ZAB_LOOKING);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		peers_test(only_learners_that_asked_get_regular_heartbeats),
		peers_test(a_leader_without_heartbeats_sends_none_and_promises_nothing),
		peers_test(a_leader_vouches_for_moves_only_if_it_logs_them),
		peers_test(a_new_leader_vouches_for_the_moves_that_its_leader_did),
		peers_test(an_elected_suspect_vouches_for_the_new_epoch),
		peers_test(a_leader_is_replaceable_only_by_a_quorum_of_synced_followers),
		peers_test(one_voter_without_heartbeats_makes_the_leader_irreplaceable),
		peers_test(a_leader_has_no_lease_before_it_serves),
		peers_test(a_report_backs_the_lease_only_if_it_completes_a_quorum),
		peers_test(a_report_before_the_epoch_is_established_earns_no_lease),
		peers_test(a_report_with_an_impossible_time_is_ignored),
		peers_test(a_syncing_learner_renews_its_sessions_but_proves_no_quorum),
		peers_test(reports_do_not_keep_a_stuck_synchronization_alive),
		peers_test(a_silence_is_reported_once_and_its_end_is_answered_at_once),
		peers_test(a_leader_pauses_expiries_while_no_quorum_answers),
		peers_test(a_new_leader_pauses_expiries_only_after_a_silence),
		peers_test(a_master_passes_on_what_its_leader_has_said),
		peers_test(a_master_grants_no_lease_before_the_leader_has_the_sessions),
		peers_test(a_learner_has_a_lease_only_if_its_leader_sends_heartbeats),
		peers_test(a_lease_moves_neither_back_nor_into_the_future),
		peers_test(a_malformed_or_unwanted_heartbeat_is_ignored),
		peers_test(a_learner_answers_each_heartbeat_once_and_no_ping),
		peers_test(a_learner_leaves_a_silent_leader_only_if_it_is_replaceable),
		peers_test(a_syncing_learner_takes_no_lease_and_bears_silence),
		peers_test(a_syncing_learner_reports_if_its_leader_asks),
		peers_test(a_learner_that_was_stalled_looks_once_more),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
