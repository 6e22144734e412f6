/* The members compare their trees (replica/zab/digests.h). */
#include "replica/zab/digests.h"
#include "replica/zab/dispute.h"
#include "t/unit/zab/zab-peers.h"

enum { OURS = 0x1111, OTHER = 0x2222, THIRD = 0x3333 };
enum { LEADER = 3, REPORT_SIZE = 40, PATIENCE_MS = 3 * PING_MS };

/* A list of reports ends with sid 0. */
#define REPORTS(...)       ((const struct digest_report[]){__VA_ARGS__, {0}})
#define HAS(server, which) ((struct digest_report){.sid = (server), .digest = (which)})

struct stored {
	struct marks marks;
	struct voter_sets voter_sets;
	struct dispute dispute;
};

static struct stored stored(void)
{
	struct stored result = {0};
	struct jute_reader reader;

	perform();
	jute_reader_init(&reader, record.disk.marks.data, bytes_size(record.disk.marks),
			 ZAB_MARKS_SIZE_MAX);
	marks_read(&reader, &result.marks);
	(void)identity_read(&reader); /* No test has one. */
	result.voter_sets = voter_sets_read(&reader);
	dispute_read(&result.dispute, &reader);
	return result;
}

static void configure_digests(const char *server_lines)
{
	configure(server_lines);
	rig.config.compares_trees = true;
}

static void be_follower(const char *server_lines)
{
	configure_digests(server_lines);
	follow(LEADER);
}

static void tell_reports(int64_t sid, zxid_t zxid, const struct digest_report *reports)
{
	struct buf data;

	buf_init(&data, SIZE_MAX);
	for (; reports->sid != 0; reports++) {
		jute_write_long(&data, reports->sid);
		jute_write_long(&data, (int64_t)reports->digest);
		jute_write_long(&data, reports->base);
		jute_write_long(&data, reports->disputed_since);
		jute_write_long(&data, reports->opponent);
	}
	tell_data(sid, ZAB_DIGESTS, zxid, &data);
}

static void measure(void)
{
	assert_int_equal(take_actions(ZAB_MEASURE_TREE), 1);
	zab_tree_measured(rig.zab, status().delivered, OURS);
	perform();
}

static void hear_round(const struct digest_report *reports)
{
	tell(LEADER, ZAB_DIGEST_QUERY, status().delivered);
	measure();
	tell_reports(LEADER, status().delivered, reports);
}

static void hear_commit(zxid_t zxid)
{
	tell(LEADER, ZAB_PROPOSAL, zxid);
	zab_logged(rig.zab, zxid);
	tell(LEADER, ZAB_COMMIT, zxid);
}

/* ---- the verdict ---- */

static void a_dispute_is_logged_and_stored_once_and_so_is_its_end(void **state)
{
	be_follower(THREE);
	take_actions(ZAB_SET_EPOCHS);
	for (int round = 0; round < 2; round++) {
		hear_round(REPORTS(HAS(SELF, OURS), HAS(LEADER, OTHER)));
		assert_int_equal(take_log("differs from that of server 3"), round == 0);
		assert_int_equal(take_actions(ZAB_SET_EPOCHS), round == 0);
	}
	for (int round = 0; round < 2; round++) {
		hear_round(REPORTS(HAS(SELF, OURS), HAS(2, OURS), HAS(LEADER, OTHER)));
		assert_int_equal(take_log("a quorum has confirmed"), round == 0);
		assert_int_equal(take_actions(ZAB_SET_EPOCHS), round == 0);
	}
	assert_int_equal(stored().dispute.since, 0);
}

static void a_dispute_keeps_its_beginning_when_the_opponent_changes(void **state)
{
	be_follower(FIVE);
	hear_round(REPORTS(HAS(2, OTHER)));
	hear_commit(NEW_EPOCH + 1);
	hear_round(REPORTS(HAS(4, OTHER)));
	assert_int_equal(stored().dispute.since, LOG_END);
	assert_int_equal(stored().dispute.opponent, 4);
}

static void a_dispute_with_server_0_is_stored(void **state)
{
	static const uint8_t report_of_0[REPORT_SIZE];

	be_follower(VOTER(0) THREE VOTER(4));
	tell(LEADER, ZAB_DIGEST_QUERY, LOG_END);
	measure();
	hear_data(LEADER, ZAB_DIGESTS, LOG_END, bytes_of(report_of_0, REPORT_SIZE));
	assert_int_equal(stored().dispute.since, LOG_END);
}

static void the_opponent_is_the_leader_or_else_the_highest_server(void **state)
{
	be_follower(FIVE);
	hear_round(REPORTS(HAS(4, OTHER), HAS(LEADER, THIRD), HAS(5, OTHER)));
	assert_int_equal(stored().dispute.opponent, LEADER);
	hear_round(REPORTS(HAS(2, OTHER), HAS(5, THIRD), HAS(4, OTHER)));
	assert_int_equal(stored().dispute.opponent, 5);
}

static void a_dispute_ends_when_the_opponent_agrees_and_not_when_it_is_absent(void **state)
{
	be_follower(FIVE);
	hear_round(REPORTS(HAS(2, OTHER)));
	hear_round(REPORTS(HAS(LEADER, OURS)));
	assert_true(zab_has_diverged(rig.zab));
	hear_round(REPORTS(HAS(2, OURS)));
	assert_false(zab_has_diverged(rig.zab));
}

static void a_dispute_goes_on_while_anybody_differs(void **state)
{
	be_follower(FIVE);
	hear_round(REPORTS(HAS(2, OTHER)));
	hear_commit(NEW_EPOCH + 1);
	hear_round(REPORTS(HAS(2, OURS), HAS(4, OTHER)));
	assert_int_equal(stored().dispute.since, LOG_END);
}

static void a_dispute_ends_when_the_opponent_is_no_voter_any_more(void **state)
{
	be_follower(FIVE);
	hear_round(REPORTS(HAS(6, OTHER)));
	assert_true(zab_has_diverged(rig.zab));
	hear_round(REPORTS(HAS(LEADER, OURS)));
	assert_false(zab_has_diverged(rig.zab));
}

static void a_copy_from_the_time_of_the_dispute_is_no_witness(void **state)
{
	be_follower(THREE);
	hear_round(REPORTS(HAS(LEADER, OTHER)));
	hear_round(REPORTS(HAS(LEADER, OTHER), {.sid = 2, .digest = OTHER, .base = LOG_END}));
	assert_false(zab_is_suspect(rig.zab));
	hear_round(REPORTS(HAS(LEADER, OTHER), {.sid = 2, .digest = OTHER, .base = LOG_END - 1}));
	assert_true(zab_is_suspect(rig.zab));
}

static zxid_t dispute_of_copy(const struct digest_report *reports)
{
	configure_digests(FIVE);
	record.disk.base_zxid = record.disk.tree_zxid = LOG_END - 1;
	follow(LEADER);
	hear_round(reports);
	return stored().dispute.since;
}

static struct digest_report party(int64_t sid, uint64_t digest, zxid_t since, int64_t opponent)
{
	return (struct digest_report){sid, digest, 0, since, opponent};
}

static void a_copy_inherits_the_dispute_of_the_party_whose_digest_it_has(void **state)
{
	const zxid_t base = LOG_END - 1;

	assert_int_equal(dispute_of_copy(REPORTS(party(2, OURS, base, 5))), base);
	assert_int_equal(dispute_of_copy(REPORTS(party(2, OURS, base, 5), party(4, OURS, 1, 5))),
			 base);
	assert_int_equal(dispute_of_copy(REPORTS(party(2, OTHER, base, 5))), LOG_END);
	assert_int_equal(dispute_of_copy(REPORTS(party(2, OURS, base + 1, 5))), 0);
	assert_int_equal(dispute_of_copy(REPORTS(party(2, OURS, base, SELF))), 0);
	assert_int_equal(dispute_of_copy(REPORTS(party(2, OURS, -1, 5))), 0);
}

static void replace_tree(void)
{
	const struct zab_vote vote = {LEADER, LOG_END, 3};

	notify(LEADER, ZAB_LEADING, vote);
	notify(2, ZAB_FOLLOWING, vote);
	zab_connected(rig.zab, LEADER);
	tell(LEADER, ZAB_LEADERINFO, NEW_EPOCH);
	tell(LEADER, ZAB_SNAP, LOG_END);
	zab_snapshot_received(rig.zab, LEADER, true);
	tell(LEADER, ZAB_NEWLEADER, NEW_EPOCH);
	tell(LEADER, ZAB_UPTODATE, -1);
	assert_true(status().is_serving);
}

static void an_unsettled_dispute_saves_the_tree_even_under_a_later_leader(void **state)
{
	const struct zab_vote vote = {LEADER, LOG_END, 3};

	be_follower(THREE);
	hear_round(REPORTS(HAS(SELF, OURS), HAS(LEADER, OTHER)));
	follow(LEADER);
	assert_false(zab_has_diverged(rig.zab));
	zab_link_closed(rig.zab, LEADER);
	notify(LEADER, ZAB_LEADING, vote);
	notify(2, ZAB_FOLLOWING, vote);
	zab_connected(rig.zab, LEADER);
	tell(LEADER, ZAB_LEADERINFO, NEW_EPOCH);
	tell(LEADER, ZAB_SNAP, LOG_END);
	assert_int_equal(take_actions(ZAB_SAVE_TREE), 1);
	assert_int_equal(take_actions(ZAB_RECEIVE_SNAPSHOT), 0);
}

static void a_replacement_is_not_replaced_before_a_quorum_has_confirmed_it(void **state)
{
	const struct digest_report *outvoted = REPORTS(HAS(2, OTHER), HAS(LEADER, OTHER));

	be_follower(THREE);
	hear_round(outvoted);
	assert_true(zab_is_suspect(rig.zab));
	assert_true(zab_has_diverged(rig.zab));
	replace_tree();
	hear_round(outvoted);
	assert_false(zab_is_suspect(rig.zab));
	assert_true(zab_has_diverged(rig.zab));
	hear_round(REPORTS(HAS(2, OURS), HAS(LEADER, OURS)));
	hear_round(outvoted);
	assert_true(zab_is_suspect(rig.zab));
}

static void the_transactions_of_an_outvoted_leader_contradict_nothing(void **state)
{
	be_follower(THREE);
	hear_round(REPORTS(HAS(SELF, OURS), HAS(2, OTHER), HAS(LEADER, OURS)));
	zab_set_contradicted(rig.zab, NEW_EPOCH + 1);
	assert_true(zab_has_diverged(rig.zab));
	hear_round(REPORTS(HAS(SELF, OURS), HAS(2, OURS), HAS(LEADER, OTHER)));
	zab_set_contradicted(rig.zab, NEW_EPOCH + 2);
	assert_false(zab_has_diverged(rig.zab));
	zab_set_contradicted(rig.zab, 0);
	assert_false(zab_has_diverged(rig.zab));
}

static void a_learner_reports_each_change_of_its_state_once(void **state)
{
	be_follower(THREE);
	tell_view(LEADER);
	take_sent(LEADER, ZAB_VIEW);
	hear_round(REPORTS(HAS(LEADER, OTHER)));
	assert_true(take_sent(LEADER, ZAB_VIEW));
	hear_round(REPORTS(HAS(LEADER, OTHER)));
	assert_false(take_sent(LEADER, ZAB_VIEW));
	zab_set_contradicted(rig.zab, LOG_END);
	zab_set_contradicted(rig.zab, LOG_END);
	assert_int_equal(take_sent(LEADER, ZAB_VIEW), 1);
}

/* ---- what is stored ---- */

static void a_contradiction_is_stored_at_once_and_its_end_with_a_ping(void **state)
{
	size_t plain_size;

	be_follower(THREE);
	plain_size = bytes_size(record.disk.marks);
	zab_set_contradicted(rig.zab, LOG_END);
	pass_time(1);
	assert_true(stored().dispute.is_contradicted);
	assert_true(bytes_size(record.disk.marks) > plain_size);
	take_actions(ZAB_SET_EPOCHS);
	zab_set_contradicted(rig.zab, 0);
	zab_set_contradicted(rig.zab, LOG_END);
	tell(LEADER, ZAB_PING, NEW_EPOCH);
	zab_set_contradicted(rig.zab, 0);
	pass_time(1);
	assert_false(take_actions(ZAB_SET_EPOCHS));
	tell(LEADER, ZAB_PING, NEW_EPOCH);
	assert_false(stored().dispute.is_contradicted);
}

static void a_stored_dispute_rests_while_a_new_leader_begins_no_round(void **state)
{
	be_follower(THREE);
	hear_round(REPORTS(HAS(2, OTHER)));
	sync_with(LEADER);
	assert_true(zab_has_diverged(rig.zab));
	tell(LEADER, ZAB_UPTODATE, -1);
	assert_false(zab_has_diverged(rig.zab));
	hear_round(REPORTS(HAS(LEADER, OURS)));
	assert_true(zab_has_diverged(rig.zab));
	lead(2);
	assert_true(zab_has_diverged(rig.zab));
}

/* This writes the longest list of marks, and the voter sets of interrupted changes. */
static void write_full_record(struct buf *data, size_t voter_set_count)
{
	struct voter_sets voter_sets = {.count = voter_set_count};
	struct marks marks = {0};

	for (zxid_t zxid = 1; zxid <= MARKS_MAX; zxid++)
		marks_add(&marks, &(struct mark){.zxid = zxid});
	for (size_t i = 0; i < voter_set_count; i++)
		voter_sets.sets[i].bits[0] = (uint8_t)(0x0e | i << 4);
	marks_write(data, &marks);
	identity_write(data, &(struct identity){0});
	voter_sets_write(data, &voter_sets);
}

static void a_dispute_is_stored_even_if_the_record_is_full(void **state)
{
	for (size_t count = 1; count <= VOTER_SETS_MAX; count++) {
		struct stored after;
		struct buf data;

		configure_digests(THREE);
		buf_init(&data, ZAB_MARKS_SIZE_MAX);
		write_full_record(&data, count);
		record.disk.marks = buf_bytes(&data);
		win_election();
		buf_release(&data);
		zab_set_contradicted(rig.zab, LOG_END);
		admit(2, PEER_NEVER_SYNCS);
		admit(3, PEER_NEVER_SYNCS);
		after = stored();
		assert_true(after.dispute.is_contradicted);
		assert_int_equal(after.voter_sets.count, count);
		assert_int_equal(after.marks.count, count == 1 ? MARKS_MAX : MARKS_MAX - 2);
		assert_non_null(marks_find(&after.marks, 1));
		assert_non_null(marks_find(&after.marks, LOG_END - 1));
		win_election(); /* The core restarts from that record. */
		assert_true(zab_has_diverged(rig.zab));
	}
}

/* ---- a learner's rounds ---- */

static void a_learner_that_is_behind_judges_when_it_has_measured(void **state)
{
	be_follower(THREE);
	tell(LEADER, ZAB_DIGEST_QUERY, NEW_EPOCH + 1);
	tell_reports(LEADER, NEW_EPOCH + 1, REPORTS(HAS(2, OTHER), HAS(LEADER, OTHER)));
	zab_tree_measured(rig.zab, LOG_END, OURS);
	assert_false(zab_has_diverged(rig.zab));
	hear_commit(NEW_EPOCH + 1);
	measure();
	assert_true(zab_is_suspect(rig.zab));
}

static void a_measurement_after_the_end_of_the_role_is_ignored(void **state)
{
	be_follower(THREE);
	tell(LEADER, ZAB_DIGEST_QUERY, LOG_END);
	tell_reports(LEADER, LOG_END, REPORTS(HAS(LEADER, OTHER)));
	zab_link_closed(rig.zab, LEADER);
	measure();
	assert_false(zab_has_diverged(rig.zab));
}

static void reports_outside_their_round_are_ignored(void **state)
{
	be_follower(THREE);
	hear_round(REPORTS(HAS(LEADER, OURS)));
	tell_reports(LEADER, LOG_END, REPORTS(HAS(2, OTHER)));
	tell(LEADER, ZAB_DIGEST_QUERY, LOG_END);
	measure();
	tell_reports(LEADER, LOG_END - 1, REPORTS(HAS(2, OTHER)));
	assert_false(zab_has_diverged(rig.zab));
}

static void a_servers_second_report_replaces_its_first(void **state)
{
	be_follower(THREE);
	hear_round(REPORTS(HAS(2, OTHER), HAS(2, OURS)));
	assert_false(zab_has_diverged(rig.zab));
}

static void more_reports_than_an_ensemble_can_have_are_ignored(void **state)
{
	struct digest_report many[MEMBERS_MAX + 2] = {HAS(2, OTHER)};

	for (int i = 1; i <= MEMBERS_MAX; i++)
		many[i] = HAS(100 + i, OURS);
	be_follower(THREE);
	hear_round(many);
	assert_false(zab_has_diverged(rig.zab));
	tell(LEADER, ZAB_DIGEST_QUERY, LOG_END);
	tell_reports(LEADER, LOG_END, many + 1);
	tell_reports(LEADER, LOG_END, REPORTS(HAS(2, OTHER), HAS(LEADER, OTHER)));
	measure();
	assert_false(zab_has_diverged(rig.zab));
}

static void an_observer_judges_itself_and_sends_no_report(void **state)
{
	be_follower(NONVOTER(1) VOTER(2) VOTER(3));
	hear_round(REPORTS(HAS(2, OTHER), HAS(LEADER, OTHER)));
	assert_true(zab_is_suspect(rig.zab));
	assert_false(take_sent(LEADER, ZAB_DIGESTS));
}

static void a_master_passes_the_round_on(void **state)
{
	configure_digests(THREE NONVOTER(4));
	rig.config.has_observer_masters = true;
	follow(LEADER);
	admit(4, PEER_OBSERVES);
	hear_round(REPORTS(HAS(LEADER, OURS)));
	assert_int_equal(take_sent(4, ZAB_DIGEST_QUERY), 1);
	assert_int_equal(take_sent(4, ZAB_DIGESTS), 1);
	assert_int_equal(take_sent(LEADER, ZAB_DIGESTS), 1);
}

static void a_server_that_compares_no_trees_measures_none(void **state)
{
	configure(THREE);
	follow(LEADER);
	tell(LEADER, ZAB_DIGEST_QUERY, LOG_END);
	lead(2);
	assert_false(take_actions(ZAB_MEASURE_TREE));
}

/* ---- the leader's rounds ---- */

static void report(int64_t sid, uint64_t digest)
{
	tell_reports(sid, LOG_END, REPORTS(HAS(sid, digest)));
}

/* Servers 2 and 3 have established the epoch, so the first round asks only them. */
static void lead_five(void)
{
	configure_digests(FIVE NONVOTER(6));
	lead(3);
}

static void finish_round(void)
{
	report(2, OURS);
	report(3, OURS);
	assert_false(take_sent(2, ZAB_DIGESTS));
	measure();
	assert_int_equal(take_sent(2, ZAB_DIGESTS), 1);
}

static void a_round_waits_only_for_synced_voters_that_know_digests(void **state)
{
	lead_five();
	admit(4, PEER_APACHE);
	admit(5, PEER_NEVER_SYNCS);
	admit(6, PEER_OBSERVES);
	finish_round();
	finish_round();
	assert_false(take_sent(4, ZAB_DIGEST_QUERY));
	assert_false(take_sent(5, ZAB_DIGEST_QUERY));
	assert_true(take_sent(6, ZAB_DIGEST_QUERY));
}

static void a_short_or_unrequested_report_is_ignored(void **state)
{
	lead_five();
	admit(6, PEER_OBSERVES);
	report(6, OTHER);
	tell(2, ZAB_DIGESTS, LOG_END);
	finish_round();
	assert_int_equal(bytes_size(record.data), 3 * (size_t)REPORT_SIZE);
	assert_false(zab_has_diverged(rig.zab));
}

static void with_a_quorum_a_round_waits_for_the_others_until_the_next_ping(void **state)
{
	lead_five();
	admit(4, 0);
	finish_round();
	measure();
	report(2, OURS);
	report(3, OURS);
	assert_false(take_sent(2, ZAB_DIGESTS));
	pass_time(PING_MS);
	assert_true(take_sent(2, ZAB_DIGESTS));
}

static void without_a_quorum_a_round_waits_for_three_pings(void **state)
{
	lead_five();
	measure();
	pass_time(PATIENCE_MS);
	assert_false(take_sent(2, ZAB_DIGESTS));
	pass_time(1);
	assert_true(take_sent(2, ZAB_DIGESTS));
}

static void no_round_begins_before_the_first_transaction(void **state)
{
	configure_digests(VOTER(1));
	record.disk.committed_zxid = 0;
	lead(SELF);
	pass_time(PING_MS);
	assert_false(take_actions(ZAB_MEASURE_TREE));
	propose();
	assert_true(take_actions(ZAB_MEASURE_TREE));
}

/* Apache's server sends no report, so the leader is alone in each round. */
static void lead_in_dispute_with_3(void)
{
	be_follower(THREE);
	hear_round(REPORTS(HAS(3, OTHER)));
	win_election();
	admit(2, PEER_APACHE);
	measure();
	assert_true(zab_has_diverged(rig.zab));
}

static void an_opponent_that_returns_with_its_own_tree_has_not_yielded(void **state)
{
	lead_in_dispute_with_3();
	admit(3, PEER_APACHE);
	measure();
	assert_true(zab_has_diverged(rig.zab));
}

static void an_opponent_has_yielded_once_it_has_installed_the_leaders_tree(void **state)
{
	lead_in_dispute_with_3();
	admit_at(3, PEER_APACHE, 0);
	zab_snapshot_opened(rig.zab, 3, LOG_END);
	pass_time(PING_MS);
	measure();
	assert_true(zab_has_diverged(rig.zab));
	zab_snapshot_sent(rig.zab, 3);
	measure();
	assert_false(zab_has_diverged(rig.zab));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		peers_test(a_dispute_is_logged_and_stored_once_and_so_is_its_end),
		peers_test(a_dispute_keeps_its_beginning_when_the_opponent_changes),
		peers_test(a_dispute_with_server_0_is_stored),
		peers_test(the_opponent_is_the_leader_or_else_the_highest_server),
		peers_test(a_dispute_ends_when_the_opponent_agrees_and_not_when_it_is_absent),
		peers_test(a_dispute_goes_on_while_anybody_differs),
		peers_test(a_dispute_ends_when_the_opponent_is_no_voter_any_more),
		peers_test(a_copy_from_the_time_of_the_dispute_is_no_witness),
		peers_test(a_copy_inherits_the_dispute_of_the_party_whose_digest_it_has),
		peers_test(an_unsettled_dispute_saves_the_tree_even_under_a_later_leader),
		peers_test(a_replacement_is_not_replaced_before_a_quorum_has_confirmed_it),
		peers_test(the_transactions_of_an_outvoted_leader_contradict_nothing),
		peers_test(a_learner_reports_each_change_of_its_state_once),
		peers_test(a_contradiction_is_stored_at_once_and_its_end_with_a_ping),
		peers_test(a_stored_dispute_rests_while_a_new_leader_begins_no_round),
		peers_test(a_dispute_is_stored_even_if_the_record_is_full),
		peers_test(a_learner_that_is_behind_judges_when_it_has_measured),
		peers_test(a_measurement_after_the_end_of_the_role_is_ignored),
		peers_test(reports_outside_their_round_are_ignored),
		peers_test(a_servers_second_report_replaces_its_first),
		peers_test(more_reports_than_an_ensemble_can_have_are_ignored),
		peers_test(an_observer_judges_itself_and_sends_no_report),
		peers_test(a_master_passes_the_round_on),
		peers_test(a_server_that_compares_no_trees_measures_none),
		peers_test(a_round_waits_only_for_synced_voters_that_know_digests),
		peers_test(a_short_or_unrequested_report_is_ignored),
		peers_test(with_a_quorum_a_round_waits_for_the_others_until_the_next_ping),
		peers_test(without_a_quorum_a_round_waits_for_three_pings),
		peers_test(no_round_begins_before_the_first_transaction),
		peers_test(an_opponent_that_returns_with_its_own_tree_has_not_yielded),
		peers_test(an_opponent_has_yielded_once_it_has_installed_the_leaders_tree),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
