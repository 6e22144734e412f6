/* The rules for a member whose tree is wrong (replica/zab/suspect.h). */
#include "src/base/endian.h"
#include "t/unit/zab/zab-peers.h"

#define EARLIER_EPOCH_END ((zxid_t)0x100000002)

static void configure_suspect(const char *server_lines)
{
	configure(server_lines);
	record.disk.is_tree_wrong = true;
}

/* ---- A suspect follows. ---- */

static bool does_promise_count(bool is_suspect, int64_t leaders_epoch, zxid_t leaders_zxid)
{
	configure(THREE);
	record.disk.is_tree_wrong = is_suspect;
	promise_to((struct zab_vote){2, leaders_zxid, leaders_epoch});
	return endian_get_u32(record.data.data) != UINT32_MAX;
}

static void a_suspect_promises_nothing_to_an_older_history(void **state)
{
	assert_true(does_promise_count(true, 2, LOG_END));
	assert_true(does_promise_count(true, 3, LOG_END - 1));
	assert_false(does_promise_count(true, 2, LOG_END - 1));
	assert_false(does_promise_count(true, 1, LOG_END));
}

static void a_sound_member_leaves_that_check_to_the_leader(void **state)
{
	assert_true(does_promise_count(false, 2, LOG_END - 1));
}

static void receive_snapshot(zxid_t zxid)
{
	promise_to((struct zab_vote){2, LOG_END, 2});
	tell(2, ZAB_SNAP, zxid);
	zab_snapshot_received(rig.zab, 2, true);
}

static void a_suspect_saves_its_tree_before_it_receives_another(void **state)
{
	configure_suspect(THREE);
	receive_snapshot(LOG_END);
	assert_int_equal(take_actions(ZAB_SAVE_TREE), 1);
}

static bool does_install(zxid_t zxid)
{
	receive_snapshot(zxid);
	tell(2, ZAB_NEWLEADER, NEW_EPOCH);
	return take_actions(ZAB_INSTALL_SNAPSHOT) > 0;
}

static void a_suspect_refuses_a_snapshot_that_lacks_a_commit(void **state)
{
	configure_suspect(THREE);
	assert_false(does_install(LOG_END - 1));
	assert_true(take_log("0x200000002 was committed: it is refused"));
	assert_true(zab_is_suspect(rig.zab));
	assert_true(does_install(LOG_END));
	assert_false(zab_is_suspect(rig.zab));
}

static void the_end_of_a_received_snapshot_is_no_proof_of_a_commit(void **state)
{
	configure_suspect(THREE);
	record.disk.base_zxid = record.disk.tree_zxid = LOG_END;
	assert_true(does_install(LOG_END - 1));
}

static void a_copy_is_replaced_even_by_an_older_snapshot(void **state)
{
	configure(THREE);
	record.disk.standing = ZAB_COPY;
	assert_true(does_install(LOG_END - 1));
}

static enum zab_state state_after_promotion(bool is_suspect)
{
	configure(NONVOTER(1) VOTER(2) VOTER(3));
	record.disk.is_tree_wrong = is_suspect;
	rig.config.may_reconfigure = true;
	receive_snapshot(LOG_END);
	hear_data(2, ZAB_NEWLEADER, NEW_EPOCH, bytes_of_text(THREE "version=200000002"));
	return status().state;
}

static void a_suspect_follows_no_leader_without_an_election(void **state)
{
	assert_int_equal(state_after_promotion(false), ZAB_FOLLOWING);
	assert_int_equal(state_after_promotion(true), ZAB_LOOKING);
}

/* ---- A suspect is elected. ---- */

/* Servers 2 and 3 are suspects too, and complete the quorum. */
static void be_elected_by_suspects(void)
{
	configure_suspect(FIVE NONVOTER(6));
	win_election();
	admit_at(2, 0, 0);
	admit_at(3, 0, 0);
}

static bool does_send_log(int flags, zxid_t last_zxid)
{
	be_elected_by_suspects();
	admit_at(4, flags, last_zxid);
	assert_false(take_actions(ZAB_SEND_SNAPSHOT));
	return take_sent(4, ZAB_DIFF) > 0;
}

static void a_suspect_sends_only_the_rest_of_its_last_epoch(void **state)
{
	assert_true(does_send_log(0, LOG_END - 1));
	assert_false(does_send_log(0, EARLIER_EPOCH_END));
	assert_false(does_send_log(0, -1));
}

static void a_suspect_syncs_apache_only_if_it_lacks_nothing(void **state)
{
	assert_true(does_send_log(PEER_APACHE, LOG_END));
	assert_false(does_send_log(PEER_APACHE, LOG_END - 1));
	admit_at(5, 0, 0);
	assert_false(take_sent(4, ZAB_DIFF));
	assert_true(zab_is_suspect(rig.zab));
}

static void a_suspect_resigns_once_a_voter_has_stored_its_log(void **state)
{
	be_elected_by_suspects();
	admit(6, PEER_OBSERVES);
	admit(4, PEER_NEVER_SYNCS);
	admit_at(5, 0, 0);
	assert_int_equal(take_sent(4, ZAB_DIFF), 1);
	assert_int_equal(status().state, ZAB_LEADING);
	tell(4, ZAB_ACK, NEW_EPOCH);
	assert_int_equal(status().state, ZAB_LOOKING);
}

static void with_all_voters_there_the_newest_sound_one_gets_the_log(void **state)
{
	for (int64_t newest = 4; newest <= 5; newest++) {
		int64_t other = newest == 4 ? 5 : 4;

		be_elected_by_suspects();
		admit_at(newest, 0, EARLIER_EPOCH_END);
		admit_at(other, 0, EARLIER_EPOCH_END - 1);
		assert_true(take_sent(newest, ZAB_DIFF));
		assert_false(take_sent(other, ZAB_DIFF));
	}
}

static void a_sound_voter_beyond_the_logs_reach_waits_for_a_better_one(void **state)
{
	configure_suspect(THREE);
	record.disk.base_zxid = record.disk.tree_zxid = EARLIER_EPOCH_END;
	win_election();
	admit_at(2, 0, EARLIER_EPOCH_END - 1);
	admit_at(3, 0, 0);
	assert_false(take_sent(2, ZAB_DIFF));
	assert_true(zab_is_suspect(rig.zab));
	zab_link_closed(rig.zab, 3);
	admit_at(3, 0, EARLIER_EPOCH_END);
	assert_true(take_sent(3, ZAB_DIFF));
}

static void a_suspect_keeps_its_tree_only_if_no_voter_has_a_sound_one(void **state)
{
	be_elected_by_suspects();
	admit_at(4, 0, 0);
	assert_true(zab_is_suspect(rig.zab));
	admit_at(5, 0, 0);
	assert_false(zab_is_suspect(rig.zab));
	assert_int_equal(take_actions(ZAB_SEND_SNAPSHOT), 4);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		peers_test(a_suspect_promises_nothing_to_an_older_history),
		peers_test(a_sound_member_leaves_that_check_to_the_leader),
		peers_test(a_suspect_saves_its_tree_before_it_receives_another),
		peers_test(a_suspect_refuses_a_snapshot_that_lacks_a_commit),
		peers_test(the_end_of_a_received_snapshot_is_no_proof_of_a_commit),
		peers_test(a_copy_is_replaced_even_by_an_older_snapshot),
		peers_test(a_suspect_follows_no_leader_without_an_election),
		peers_test(a_suspect_sends_only_the_rest_of_its_last_epoch),
		peers_test(a_suspect_syncs_apache_only_if_it_lacks_nothing),
		peers_test(a_suspect_resigns_once_a_voter_has_stored_its_log),
		peers_test(with_all_voters_there_the_newest_sound_one_gets_the_log),
		peers_test(a_sound_voter_beyond_the_logs_reach_waits_for_a_better_one),
		peers_test(a_suspect_keeps_its_tree_only_if_no_voter_has_a_sound_one),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
