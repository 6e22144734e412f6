/* Each step of a handover, and what it waits for (replica/zab/handover.h). */
#include "t/unit/zab/zab-peers.h"

enum { TARGET = 2, OFFER_LIMIT_MS = 3000, PAUSE_LIMIT_MS = 1000, SLOW_DISK_MS = 100 };

static void lead_three(void)
{
	configure(THREE NONVOTER(4));
	rig.config.may_reconfigure = true;
	rig.config.slow_disk_ms = SLOW_DISK_MS;
	lead(3);
}

static void offer(void)
{
	zab_hand_over(rig.zab, TARGET);
	assert_true(take_sent(TARGET, ZAB_HANDOVER_OFFER));
}

static void accept_offer(void)
{
	tell(TARGET, ZAB_HANDOVER_READY, TARGET);
}

static void assert_refused(int64_t target, const char *why)
{
	zab_hand_over(rig.zab, target);
	assert_false(take_sent(target, ZAB_HANDOVER_OFFER));
	assert_true(take_log(why));
}

/* ---- who can take over ---- */

static void an_observer_or_a_voter_of_weight_0_cannot_take_over(void **state)
{
	configure(FIVE NONVOTER(6) "group.1=1:2:3:4:5\nweight.4=0\n");
	lead(4);
	admit(5, PEER_OBSERVES);
	assert_refused(4, "has weight 0");
	assert_refused(5, "is an observer");
	assert_refused(6, "is an observer");
}

static void only_synced_voters_that_know_handovers_count_for_the_quorum(void **state)
{
	configure(FIVE);
	win_election();
	admit(2, 0);
	admit(3, PEER_APACHE);
	admit(4, PEER_OBSERVES);
	admit(5, PEER_NEVER_SYNCS);
	assert_refused(3, "runs Apache ZooKeeper");
	assert_refused(5, "is not in sync");
	assert_refused(TARGET, "too few voters");
	tell(5, ZAB_ACK, NEW_EPOCH);
	offer();
}

static void a_second_handover_is_refused(void **state)
{
	lead_three();
	offer();
	assert_refused(3, "is in progress");
}

static void a_reconfiguration_ends_a_handover_and_allows_no_other(void **state)
{
	zxid_t zxid;

	lead_three();
	offer();
	zxid = propose_members(VOTER(2) VOTER(3));
	assert_true(take_log("has failed: the ensemble is being reconfigured"));
	assert_refused(TARGET, "is in progress");
	zab_logged(rig.zab, zxid);
	tell(2, ZAB_ACK, zxid);
	tell(3, ZAB_ACK, zxid);
	assert_null(zab_last_seen(rig.zab));
	assert_refused(TARGET, "is in progress"); /* The leader retires. */
}

/* ---- requests ---- */

static void a_leader_ignores_requests_before_it_serves(void **state)
{
	configure(THREE);
	win_election();
	zab_hand_over(rig.zab, TARGET);
	assert_false(take_log("handover"));
}

static void a_learner_that_has_announced_no_extensions_cannot_ask(void **state)
{
	lead_three();
	admit(4, PEER_APACHE | PEER_OBSERVES);
	tell(4, ZAB_HANDOVER_REQUEST, TARGET);
	assert_false(take_sent(TARGET, ZAB_HANDOVER_OFFER));
	tell(3, ZAB_HANDOVER_REQUEST, TARGET);
	assert_true(take_sent(TARGET, ZAB_HANDOVER_OFFER));
}

static void a_learner_that_is_catching_up_cannot_ask(void **state)
{
	configure(THREE);
	rig.config.batch_size = 1;
	lead(2);
	admit(3, PEER_NEVER_SYNCS);
	tell(2, ZAB_ACK, propose());
	tell(3, ZAB_ACK, NEW_EPOCH);
	tell(3, ZAB_HANDOVER_REQUEST, TARGET);
	assert_false(take_sent(TARGET, ZAB_HANDOVER_OFFER));
	zab_link_drained(rig.zab, 3, NULL);
	tell(3, ZAB_HANDOVER_REQUEST, TARGET);
	assert_true(take_sent(TARGET, ZAB_HANDOVER_OFFER));
}

static void a_learner_asks_only_a_leader_that_has_sent_a_view(void **state)
{
	configure(THREE);
	follow(3);
	zab_hand_over(rig.zab, TARGET);
	assert_false(take_sent(3, ZAB_HANDOVER_REQUEST));
	tell_view(3);
	zab_hand_over(rig.zab, TARGET);
	assert_true(take_sent(3, ZAB_HANDOVER_REQUEST));
}

/* ---- the leader's phases ---- */

static void only_the_targets_timely_answer_pauses_the_writes(void **state)
{
	lead_three();
	offer();
	tell(3, ZAB_HANDOVER_READY, TARGET);
	assert_true(zab_can_propose(rig.zab));
	pass_time(OFFER_LIMIT_MS);
	assert_true(take_log("it has not answered in time"));
	accept_offer();
	assert_true(zab_can_propose(rig.zab));
}

static void log_at(int64_t sid, zxid_t zxid)
{
	if (sid == SELF)
		zab_logged(rig.zab, zxid);
	else
		tell(sid, ZAB_ACK, zxid);
}

static void the_leader_waits_for_its_log_the_targets_log_and_the_commit(void **state)
{
	static const int64_t orders[][5] = {
		{TARGET, 3, 4, SELF}, {SELF, 3, 4, TARGET}, {SELF, TARGET, 3}};

	for (size_t i = 0; i < sizeof(orders) / sizeof(orders[0]); i++) {
		zxid_t zxid;

		configure(FIVE);
		lead(5);
		log_at(SELF, propose());
		zxid = propose();
		offer();
		accept_offer();
		for (const int64_t *sid = orders[i]; *sid != 0; sid++) {
			assert_false(take_sent(TARGET, ZAB_HANDOVER));
			log_at(*sid, zxid);
		}
		assert_true(take_sent(TARGET, ZAB_HANDOVER));
	}
}

static void writes_resume_if_the_target_does_not_catch_up(void **state)
{
	lead_three();
	propose();
	offer();
	accept_offer();
	assert_false(zab_can_propose(rig.zab));
	pass_time(PAUSE_LIMIT_MS);
	assert_true(take_log("it has not caught up in time"));
	assert_true(zab_can_propose(rig.zab));
}

/* Only server 3 has not logged the last transaction when the target accepts. */
static bool does_linger_for(int flags)
{
	configure(THREE);
	lead(2);
	admit(3, flags);
	log_at(SELF, propose());
	log_at(TARGET, NEW_EPOCH + 1);
	offer();
	accept_offer();
	return !take_sent(TARGET, ZAB_HANDOVER);
}

static void the_leader_lingers_only_for_a_synced_apache_follower(void **state)
{
	assert_false(does_linger_for(0));
	assert_false(does_linger_for(PEER_APACHE | PEER_OBSERVES));
	assert_false(does_linger_for(PEER_APACHE | PEER_NEVER_SYNCS));
	assert_true(does_linger_for(PEER_APACHE));
	log_at(3, NEW_EPOCH + 1);
	assert_true(take_sent(TARGET, ZAB_HANDOVER));
}

static void the_leader_lingers_for_a_limited_time(void **state)
{
	assert_true(does_linger_for(PEER_APACHE));
	pass_time(ZAB_FAREWELL_MS);
	assert_true(take_sent(TARGET, ZAB_HANDOVER));
}

static void synced_learners_that_know_handovers_are_sent_after_the_target(void **state)
{
	configure(FIVE);
	lead(3);
	admit(4, PEER_APACHE);
	admit(5, PEER_NEVER_SYNCS);
	offer();
	accept_offer();
	assert_false(take_sent(3, ZAB_HANDOVER));
	zab_link_closed(rig.zab, TARGET);
	assert_true(take_sent(3, ZAB_HANDOVER));
	assert_false(take_sent(4, ZAB_HANDOVER));
	assert_false(take_sent(5, ZAB_HANDOVER));
	assert_int_equal(status().leader, TARGET);
}

static void assert_stays_without_target(void)
{
	zab_link_closed(rig.zab, TARGET);
	assert_true(take_log("has failed: its connection has ended"));
	assert_true(zab_can_propose(rig.zab));
}

static void the_leader_stays_if_the_target_leaves_too_early(void **state)
{
	lead_three();
	offer();
	assert_stays_without_target();
}

static void the_leader_stays_if_the_target_has_died(void **state)
{
	lead_three();
	offer();
	accept_offer();
	zab_set_reachable(rig.zab, TARGET, ELECTION_UNREACHABLE);
	assert_stays_without_target();
}

/* ---- a slow disk ---- */

static void stall_tree(void)
{
	zab_set_tree_behind(rig.zab, true);
	pass_time(2 * (msec_t)SLOW_DISK_MS);
	zab_set_tree_behind(rig.zab, false);
}

static void a_slow_leader_chooses_the_possible_target_that_has_logged_most(void **state)
{
	configure(FIVE);
	rig.config.slow_disk_ms = SLOW_DISK_MS;
	lead(4);
	admit(5, PEER_APACHE);
	log_at(3, propose());
	log_at(5, propose());
	stall_tree();
	assert_true(take_log("so it hands over"));
	assert_true(take_sent(3, ZAB_HANDOVER_OFFER));
}

static void a_slow_leader_stays_if_the_others_are_no_quorum(void **state)
{
	lead_three();
	zab_link_closed(rig.zab, 3);
	stall_tree();
	assert_true(take_log("but no follower can take over"));
	assert_false(take_sent(TARGET, ZAB_HANDOVER_OFFER));
}

static void a_slow_disk_is_not_reported_during_a_handover(void **state)
{
	lead_three();
	offer();
	stall_tree();
	assert_false(take_log("disk is slow"));
}

/* The target takes over, and hands the leadership back. */
static void hand_over_and_back(void)
{
	accept_offer();
	zab_link_closed(rig.zab, TARGET);
	zab_connected(rig.zab, TARGET);
	tell(TARGET, ZAB_LEADERINFO, zxid_make(4, 0));
	tell(TARGET, ZAB_DIFF, LOG_END);
	tell(TARGET, ZAB_NEWLEADER, zxid_make(4, 0));
	tell(TARGET, ZAB_UPTODATE, -1);
	tell(TARGET, ZAB_HANDOVER, SELF);
	admit(2, 0);
	admit(3, 0);
	assert_true(zab_can_propose(rig.zab));
}

static void only_a_handover_for_the_disk_keeps_a_leader_from_the_next(void **state)
{
	lead_three();
	offer();
	hand_over_and_back();
	stall_tree();
	assert_true(take_sent(TARGET, ZAB_HANDOVER_OFFER));
	lead_three();
	stall_tree();
	hand_over_and_back();
	stall_tree();
	assert_false(take_sent(TARGET, ZAB_HANDOVER_OFFER));
}

/* ---- the learners ---- */

static bool does_accept(int64_t target)
{
	tell(3, ZAB_HANDOVER_OFFER, target);
	return take_sent(3, ZAB_HANDOVER_READY) > 0;
}

static void a_follower_accepts_only_its_own_offer(void **state)
{
	configure(THREE);
	follow(3);
	assert_false(does_accept(2));
	assert_true(does_accept(SELF));
}

static void a_follower_with_a_disputed_or_slow_tree_declines(void **state)
{
	configure(THREE);
	follow(3);
	zab_set_contradicted(rig.zab, LOG_END);
	assert_false(does_accept(SELF));
	zab_set_contradicted(rig.zab, 0);
	zab_set_tree_behind(rig.zab, true);
	pass_time(rig.config.slow_disk_ms);
	assert_false(does_accept(SELF));
}

static void a_follower_accepts_when_its_disk_has_written(void **state)
{
	configure(THREE);
	follow(3);
	record.is_disk_frozen = true;
	assert_false(does_accept(SELF));
	zab_epochs_durable(rig.zab);
	assert_true(take_sent(3, ZAB_HANDOVER_READY));
}

static void a_learner_follows_no_target_without_a_vote(void **state)
{
	configure(THREE NONVOTER(4));
	follow(3);
	tell(3, ZAB_HANDOVER, 4);
	assert_int_equal(status().leader, 3);
}

static void a_core_that_acts_as_apache_knows_no_handovers(void **state)
{
	configure(THREE);
	rig.config.version = NULL;
	rig.config.slow_disk_ms = SLOW_DISK_MS;
	follow(3);
	assert_false(does_accept(SELF));
	lead(3);
	zab_hand_over(rig.zab, TARGET);
	assert_false(take_log("handover"));
	stall_tree();
	assert_false(take_log("disk is slow"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		peers_test(an_observer_or_a_voter_of_weight_0_cannot_take_over),
		peers_test(only_synced_voters_that_know_handovers_count_for_the_quorum),
		peers_test(a_second_handover_is_refused),
		peers_test(a_reconfiguration_ends_a_handover_and_allows_no_other),
		peers_test(a_leader_ignores_requests_before_it_serves),
		peers_test(a_learner_that_has_announced_no_extensions_cannot_ask),
		peers_test(a_learner_that_is_catching_up_cannot_ask),
		peers_test(a_learner_asks_only_a_leader_that_has_sent_a_view),
		peers_test(only_the_targets_timely_answer_pauses_the_writes),
		peers_test(the_leader_waits_for_its_log_the_targets_log_and_the_commit),
		peers_test(writes_resume_if_the_target_does_not_catch_up),
		peers_test(the_leader_lingers_only_for_a_synced_apache_follower),
		peers_test(the_leader_lingers_for_a_limited_time),
		peers_test(synced_learners_that_know_handovers_are_sent_after_the_target),
		peers_test(the_leader_stays_if_the_target_leaves_too_early),
		peers_test(the_leader_stays_if_the_target_has_died),
		peers_test(a_slow_leader_chooses_the_possible_target_that_has_logged_most),
		peers_test(a_slow_leader_stays_if_the_others_are_no_quorum),
		peers_test(a_slow_disk_is_not_reported_during_a_handover),
		peers_test(only_a_handover_for_the_disk_keeps_a_leader_from_the_next),
		peers_test(a_follower_accepts_only_its_own_offer),
		peers_test(a_follower_with_a_disputed_or_slow_tree_declines),
		peers_test(a_follower_accepts_when_its_disk_has_written),
		peers_test(a_learner_follows_no_target_without_a_vote),
		peers_test(a_core_that_acts_as_apache_knows_no_handovers),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
