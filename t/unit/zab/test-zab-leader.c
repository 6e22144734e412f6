/* What a leader does in which order. */
#include <string.h>

#include "t/unit/zab/zab-order.h"

static void lead(void)
{
	struct zab_vote vote = {.leader = 2, .zxid = 0x100000002, .peer_epoch = 1};

	start(2, 1);
	notify(1, ZAB_LOOKING, vote);
	notify(3, ZAB_LOOKING, vote);
	rig.now_ms += ELECTION_FINALIZE_MS;
	zab_tick(rig.zab, rig.now_ms);
	assert_trace("listen 0");
}

static void info(zab_link_t link, int64_t sid, enum zab_packet_type type, uint32_t accepted_epoch,
		 zxid_t config_version)
{
	struct zab_learner_info learner = {.sid = sid,
					   .protocol_version = ZAB_PROTOCOL_VERSION,
					   .config_version = config_version};
	struct buf buf;

	zab_link_accepted(rig.zab, link);
	buf_init(&buf, 64);
	zab_learner_info_write(&buf, &learner);
	hear_data(link, type, zxid_make(accepted_epoch, 0), buf_bytes(&buf));
	buf_release(&buf);
}

static void ackepoch(zab_link_t link, zxid_t zxid, int32_t epoch)
{
	uint8_t data[4] = {0, 0, 0, (uint8_t)epoch};

	if (epoch < 0)
		memset(data, 0xff, sizeof(data));
	hear_data(link, ZAB_ACKEPOCH, zxid, bytes_of(data, sizeof(data)));
}

/* Epoch 2 is established with server 1. */
static void lead_with_1(void)
{
	lead();
	info(LINK_1, 1, ZAB_FOLLOWERINFO, 1, 0);
	zab_epochs_durable(rig.zab);
	ackepoch(LINK_1, 0x100000002, 1);
	zab_epochs_durable(rig.zab);
	hear(LINK_1, ZAB_ACK, 0x200000000);
	(void)take_trace(); /* the next test tells */
}

static void propose(void)
{
	struct blob *txn = blob_new(bytes_of_text("txn"));

	zab_propose(rig.zab, zab_next_zxid(rig.zab), txn);
	blob_unref(txn);
}

static void test_leader_is_established_step_by_step(void **state)
{
	(void)state;
	lead();
	info(LINK_1, 1, ZAB_FOLLOWERINFO, 1, 0);
	assert_trace("epochs 200000001, 1:LEADERINFO 200000000");
	ackepoch(LINK_1, 0x100000001, 1);
	assert_trace("");
	zab_epochs_durable(rig.zab);
	assert_trace("epochs 200000002, 1:DIFF 100000002, 1:PROPOSAL 100000002, "
		     "1:COMMIT 100000002, 1:NEWLEADER 200000000");
	hear(LINK_1, ZAB_ACK, 0x200000000);
	assert_trace("");
	zab_epochs_durable(rig.zab);
	assert_trace("deliver 100000002, leading 2, 1:UPTODATE ffffffffffffffff");
	assert_int_equal(zab_next_zxid(rig.zab), 0x200000001);
	propose();
	assert_trace("1:PROPOSAL 200000001, append 200000001");
	hear(LINK_1, ZAB_ACK, 0x200000000); /* the second one of NEWLEADER */
	hear(LINK_1, ZAB_ACK, 0x200000001);
	assert_trace("");
	zab_logged(rig.zab, 0x200000001);
	assert_trace("1:COMMIT 200000001, deliver 200000001");
}

static void test_epoch_is_above_that_of_observers_too(void **state)
{
	(void)state;
	lead();
	info(LINK_3, 4, ZAB_OBSERVERINFO, 6, 0);
	assert_trace("");
	info(LINK_1, 1, ZAB_FOLLOWERINFO, 3, 0);
	assert_trace("epochs 700000001, 3:LEADERINFO 700000000, 1:LEADERINFO 700000000");
}

static void test_observers_and_uncounted_acks_make_no_quorum(void **state)
{
	(void)state;
	lead();
	info(LINK_3, 4, ZAB_OBSERVERINFO, 1, 0);
	info(LINK_1, 1, ZAB_FOLLOWERINFO, 1, 0);
	zab_epochs_durable(rig.zab);
	assert_trace("epochs 200000001, 3:LEADERINFO 200000000, 1:LEADERINFO 200000000");
	ackepoch(LINK_3, 0x100000002, 1);
	ackepoch(LINK_1, -1, 0); /* an empty server (R18) */
	assert_trace("");
}

static void test_leader_steps_aside_for_a_longer_history(void **state)
{
	(void)state;
	lead();
	info(LINK_1, 1, ZAB_FOLLOWERINFO, 1, 0);
	zab_epochs_durable(rig.zab);
	assert_trace("epochs 200000001, 1:LEADERINFO 200000000");
	ackepoch(LINK_1, 0x100000003, 1);
	assert_trace("close b, unlisten 0, looking 0");
}

static void test_leader_begins_a_higher_epoch_for_who_accepted_one(void **state)
{
	(void)state;
	lead_with_1();
	info(LINK_3, 3, ZAB_FOLLOWERINFO, 5, 0);
	assert_trace("close b, close d, unlisten 0, looking 0");
}

static void test_commits_wait_for_uptodate(void **state)
{
	(void)state;
	lead_with_1();
	propose();
	info(LINK_3, 3, ZAB_FOLLOWERINFO, 1, 0);
	ackepoch(LINK_3, 0x100000002, 1);
	assert_trace("1:PROPOSAL 200000001, append 200000001, 3:LEADERINFO 200000000, "
		     "3:DIFF 100000002, 3:PROPOSAL 200000001, 3:NEWLEADER 200000000");
	zab_logged(rig.zab, 0x200000001);
	hear(LINK_1, ZAB_ACK, 0x200000001);
	assert_trace("1:COMMIT 200000001, deliver 200000001");
	hear(LINK_3, ZAB_ACK, 0x200000000);
	assert_trace("3:UPTODATE ffffffffffffffff, 3:COMMIT 200000001");
}

static void test_ack_that_overtakes_newleaders_is_not_counted(void **state)
{
	(void)state;
	lead_with_1();
	propose();
	info(LINK_3, 3, ZAB_FOLLOWERINFO, 1, 0);
	ackepoch(LINK_3, 0x100000002, 1);
	(void)take_trace(); /* the test before tells */
	zab_logged(rig.zab, 0x200000001);
	hear(LINK_3, ZAB_ACK, 0x200000001);
	assert_trace("");
	hear(LINK_3, ZAB_ACK, 0x200000000);
	assert_trace("3:UPTODATE ffffffffffffffff");
	hear(LINK_3, ZAB_ACK, 0x200000001);
	assert_trace("1:COMMIT 200000001, 3:COMMIT 200000001, deliver 200000001");
}

static void test_acks_of_who_is_gone_do_not_count(void **state)
{
	(void)state;
	lead_with_1();
	propose();
	hear(LINK_1, ZAB_ACK, 0x200000001);
	zab_link_closed(rig.zab, LINK_1);
	zab_logged(rig.zab, 0x200000001);
	assert_trace("1:PROPOSAL 200000001, append 200000001");
}

static void test_observer_gets_inform_and_counts_for_nothing(void **state)
{
	(void)state;
	lead_with_1();
	info(LINK_3, 4, ZAB_OBSERVERINFO, 1, 0);
	ackepoch(LINK_3, 0x100000002, 1);
	hear(LINK_3, ZAB_ACK, 0x200000000);
	assert_trace("3:LEADERINFO 200000000, 3:DIFF 100000002, 3:NEWLEADER 200000000, "
		     "3:UPTODATE ffffffffffffffff");
	propose();
	zab_logged(rig.zab, 0x200000001);
	hear(LINK_3, ZAB_ACK, 0x200000001);
	assert_trace("1:PROPOSAL 200000001, append 200000001");
	hear(LINK_1, ZAB_ACK, 0x200000001);
	assert_trace("1:COMMIT 200000001, 3:INFORM 200000001, deliver 200000001");
}

static void test_unknown_zxids_are_answered_with_a_snapshot(void **state)
{
	static const zxid_t zxids[] = {0x000000005, 0x300000000, 0};

	(void)state;
	for (size_t i = 0; i < sizeof(zxids) / sizeof(zxids[0]); i++) {
		lead_with_1();
		info(LINK_3, 3, ZAB_FOLLOWERINFO, 1, 0);
		ackepoch(LINK_3, zxids[i], 1);
		assert_trace("3:LEADERINFO 200000000, snapshot to d");
		propose();
		zab_snapshot_opened(rig.zab, LINK_3, 0x100000001);
		assert_trace("1:PROPOSAL 200000001, append 200000001, 3:SNAP 100000001");
		zab_snapshot_sent(rig.zab, LINK_3);
		assert_trace("3:PROPOSAL 100000002, 3:COMMIT 100000002, 3:PROPOSAL 200000001, "
			     "3:NEWLEADER 200000000");
		if (i + 1 < sizeof(zxids) / sizeof(zxids[0]))
			tear_down(NULL);
	}
}

static void test_strangers_are_refused(void **state)
{
	(void)state;
	lead();
	zab_link_accepted(rig.zab, LINK_1);
	hear(LINK_1, ZAB_PING, 0);
	assert_trace("close b");
	info(LINK_1, 2, ZAB_FOLLOWERINFO, 1, 0); /* our own id */
	assert_trace("close b");
	info(LINK_1, 1, ZAB_FOLLOWERINFO, 1, 0x100000000); /* a newer configuration */
	assert_trace("close b");
	zab_link_accepted(rig.zab, LINK_1);
	hear_data(LINK_1, ZAB_FOLLOWERINFO, 0, bytes_of("\0\0\0\0\0\0\0\1", 8)); /* before 3.4 */
	assert_trace("close b");
	info(LINK_1, 1, ZAB_FOLLOWERINFO, UINT32_MAX, 0);
	assert_trace("close b");
	zab_link_accepted(rig.zab, LINK_1); /* says nothing at all */
	rig.now_ms += 15 * rig.config.tick_ms;
	zab_tick(rig.zab, rig.now_ms);
	assert_trace("close b, unlisten 0, looking 0");
}

static void test_ping_without_a_table_ends_the_connection(void **state)
{
	(void)state;
	lead_with_1();
	hear_data(LINK_1, ZAB_PING, 0x200000000, bytes_of("", 0));
	assert_trace("received 5");
	hear(LINK_1, ZAB_PING, 0x200000000);
	assert_trace("close b");
}

/* ---- sync ---- */

/* The answer to the PING of that round. */
static void confirm(zab_link_t link, int64_t round)
{
	hear_data(link, ZAB_PING, -round, bytes_of("", 0));
}

static void join_3(enum zab_packet_type type, int64_t sid)
{
	info(LINK_3, sid, type, 1, 0);
	ackepoch(LINK_3, 0x100000002, 1);
	(void)take_trace(); /* other tests tell */
	hear(LINK_3, ZAB_ACK, 0x200000000);
}

static void test_sync_needs_an_answer_to_a_later_ping(void **state)
{
	(void)state;
	lead_with_1();
	zab_sync(rig.zab, LINK_1);
	assert_trace("1:PING ffffffffffffffff");
	zab_sync(rig.zab, ZAB_LINK_NONE);
	zab_sync(rig.zab, LINK_1);
	zab_sync(rig.zab, LINK_1);
	assert_trace("");
	/* Neither a periodic PING nor a round that has not begun counts. */
	hear_data(LINK_1, ZAB_PING, 0x200000000, bytes_of("", 0));
	confirm(LINK_1, 2);
	assert_trace("received 5, received 5");
	confirm(LINK_1, 1);
	assert_trace("1:PING fffffffffffffffe, 1:SYNC 0, received 5");
	confirm(LINK_1, 1);
	assert_trace("received 5");
	confirm(LINK_1, 2);
	assert_trace("received 7, 1:SYNC 0, 1:SYNC 0, received 5");
}

static void test_sync_stands_between_the_commits_of_one_ack(void **state)
{
	(void)state;
	lead_with_1();
	propose();
	zab_sync(rig.zab, LINK_1);
	propose();
	zab_sync(rig.zab, LINK_1);
	zab_logged(rig.zab, 0x200000002);
	(void)take_trace(); /* proposals, and the first round */
	hear(LINK_1, ZAB_ACK, 0x200000002);
	assert_trace("1:COMMIT 200000001, 1:SYNC 0, 1:COMMIT 200000002, deliver 200000001, "
		     "deliver 200000002");
	/* The last sync arrived after both proposals, so their ack says nothing about it. */
	confirm(LINK_1, 1);
	assert_trace("1:PING fffffffffffffffe, received 5");
	confirm(LINK_1, 2);
	assert_trace("1:SYNC 0, received 5");
}

static void test_confirmed_sync_waits_for_earlier_proposals(void **state)
{
	(void)state;
	lead_with_1();
	propose();
	zab_logged(rig.zab, 0x200000001);
	zab_sync(rig.zab, LINK_1);
	confirm(LINK_1, 1);
	assert_trace("1:PROPOSAL 200000001, append 200000001, 1:PING ffffffffffffffff, received 5");
	hear(LINK_1, ZAB_ACK, 0x200000001);
	assert_trace("1:COMMIT 200000001, deliver 200000001, 1:SYNC 0");
}

static void test_observer_confirms_no_sync(void **state)
{
	(void)state;
	lead_with_1();
	join_3(ZAB_OBSERVERINFO, OBSERVER);
	zab_sync(rig.zab, LINK_3);
	confirm(LINK_3, 1);
	assert_trace("3:UPTODATE ffffffffffffffff, 1:PING ffffffffffffffff, received 5");
	confirm(LINK_1, 1);
	assert_trace("3:SYNC 0, received 5");
}

static void test_sync_of_a_lost_learner_is_not_answered(void **state)
{
	(void)state;
	lead_with_1();
	join_3(ZAB_FOLLOWERINFO, 3);
	zab_sync(rig.zab, LINK_3);
	zab_link_closed(rig.zab, LINK_3);
	(void)take_trace(); /* the round */
	confirm(LINK_1, 1);
	assert_trace("received 5");
}

static void test_follower_that_joins_confirms_the_round_in_flight(void **state)
{
	(void)state;
	lead_with_1();
	zab_sync(rig.zab, ZAB_LINK_NONE);
	join_3(ZAB_FOLLOWERINFO, 3);
	assert_trace("3:UPTODATE ffffffffffffffff, 3:PING ffffffffffffffff");
	confirm(LINK_3, 1);
	assert_trace("received 7, received 5");
}

/* ---- learners that catch up ---- */

/* Follower 3 serves and has every commit, but its link has not drained after a large batch. */
static void join_3_behind(void)
{
	static const uint8_t zeros[3 << 19];
	struct blob *txn = blob_new(bytes_of(zeros, sizeof(zeros)));

	lead_with_1();
	info(LINK_3, 3, ZAB_FOLLOWERINFO, 1, 0);
	ackepoch(LINK_3, 0x100000002, 1);
	zab_propose(rig.zab, 0x200000001, txn);
	zab_propose(rig.zab, 0x200000002, txn);
	blob_unref(txn);
	zab_logged(rig.zab, 0x200000002);
	hear(LINK_1, ZAB_ACK, 0x200000002);
	(void)take_trace(); /* other tests tell */
	hear(LINK_3, ZAB_ACK, 0x200000000);
	assert_trace("3:UPTODATE ffffffffffffffff, 3:COMMIT 200000001, 3:COMMIT 200000002, "
		     "await d");
}

static void test_syncs_of_a_learner_that_is_behind_keep_their_places(void **state)
{
	(void)state;
	join_3_behind();
	zab_sync(rig.zab, LINK_3);
	propose();
	zab_sync(rig.zab, LINK_3);
	propose();
	zab_logged(rig.zab, 0x200000004);
	(void)take_trace(); /* proposals, and the first round */
	hear(LINK_1, ZAB_ACK, 0x200000004);
	zab_link_drained(rig.zab, LINK_3, NULL);
	assert_trace("3:SYNC 0, 1:COMMIT 200000003, 1:COMMIT 200000004, deliver 200000003, "
		     "deliver 200000004, 3:PROPOSAL 200000003, 3:COMMIT 200000003, 3:SYNC 0, "
		     "3:PROPOSAL 200000004, 3:COMMIT 200000004");
}

static void test_learner_that_is_behind_is_not_counted_as_synced(void **state)
{
	struct zab_status status;

	(void)state;
	join_3_behind();
	zab_link_closed(rig.zab, LINK_1);
	zab_get_status(rig.zab, &status);
	assert_int_equal(status.synced_follower_count, 0);
	assert_false(zab_is_synced_quorum(rig.zab, &rig.config.members));
	zab_link_drained(rig.zab, LINK_3, NULL);
	zab_get_status(rig.zab, &status);
	assert_int_equal(status.synced_follower_count, 1);
	assert_true(zab_is_synced_quorum(rig.zab, &rig.config.members));
}

static void test_learners_wait_with_a_new_leader_for_a_long_snapshot(void **state)
{
	msec_t end_ms;

	(void)state;
	lead();
	info(LINK_1, 1, ZAB_FOLLOWERINFO, 1, 0);
	info(LINK_3, OBSERVER, ZAB_OBSERVERINFO, 1, 0);
	zab_epochs_durable(rig.zab);
	ackepoch(LINK_1, 0x000000005, 0);
	ackepoch(LINK_3, 0x100000002, 1);
	zab_epochs_durable(rig.zab);
	zab_snapshot_opened(rig.zab, LINK_1, 0x100000001);
	hear(LINK_3, ZAB_ACK, 0x200000000);
	(void)take_trace(); /* other tests tell */
	end_ms = rig.now_ms + (msec_t)3 * rig.config.init_limit * rig.config.tick_ms;
	while (rig.now_ms < end_ms) {
		rig.now_ms += rig.config.tick_ms / 2;
		assert_true(zab_next_tick_ms(rig.zab) <= rig.now_ms);
		zab_tick(rig.zab, rig.now_ms);
		assert_trace("3:PING 200000000");
	}
	zab_snapshot_sent(rig.zab, LINK_1);
	(void)take_trace(); /* up to NEWLEADER */
	hear(LINK_1, ZAB_ACK, 0x200000000);
	assert_trace("deliver 100000002, leading 2, 1:UPTODATE ffffffffffffffff, "
		     "3:UPTODATE ffffffffffffffff");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		order_test(test_leader_is_established_step_by_step),
		order_test(test_epoch_is_above_that_of_observers_too),
		order_test(test_observers_and_uncounted_acks_make_no_quorum),
		order_test(test_leader_steps_aside_for_a_longer_history),
		order_test(test_leader_begins_a_higher_epoch_for_who_accepted_one),
		order_test(test_commits_wait_for_uptodate),
		order_test(test_ack_that_overtakes_newleaders_is_not_counted),
		order_test(test_acks_of_who_is_gone_do_not_count),
		order_test(test_observer_gets_inform_and_counts_for_nothing),
		order_test(test_unknown_zxids_are_answered_with_a_snapshot),
		order_test(test_strangers_are_refused),
		order_test(test_ping_without_a_table_ends_the_connection),
		order_test(test_sync_needs_an_answer_to_a_later_ping),
		order_test(test_sync_stands_between_the_commits_of_one_ack),
		order_test(test_confirmed_sync_waits_for_earlier_proposals),
		order_test(test_observer_confirms_no_sync),
		order_test(test_sync_of_a_lost_learner_is_not_answered),
		order_test(test_follower_that_joins_confirms_the_round_in_flight),
		order_test(test_syncs_of_a_learner_that_is_behind_keep_their_places),
		order_test(test_learner_that_is_behind_is_not_counted_as_synced),
		order_test(test_learners_wait_with_a_new_leader_for_a_long_snapshot),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
