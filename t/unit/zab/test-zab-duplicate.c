/* Two learners have one ID (replica/zab/duplicate.h). */
#include "replica/quorum/claim.h"
#include "replica/quorum/notification.h"
#include "replica/zab/duplicate.h"
#include "t/unit/zab/zab-peers.h"

enum { SID = 4, MEMBER = 4, SECOND = 5, THIRD = 6 }; /* The last three are links. */

/* Returns the zxid of the last PING to the member. */
static zxid_t connect_as(zab_link_t link, uint64_t process_id)
{
	const struct zab_learner_info info = {
		.sid = SID,
		.protocol_version = ZAB_PROTOCOL_VERSION,
		.version = bytes_of_text(PEER_VERSION),
		.process_id = process_id,
	};
	bool is_voter = members_is_voter(&rig.config.members, SID);
	struct buf data;

	zab_link_accepted(rig.zab, link);
	buf_init(&data, SIZE_MAX);
	zab_learner_info_write(&data, &info);
	tell_data((int64_t)link, is_voter ? ZAB_FOLLOWERINFO : ZAB_OBSERVERINFO, zxid_make(2, 0),
		  &data);
	(void)take_sent(MEMBER, ZAB_PING);
	return record.zxid;
}

static void answer(zxid_t zxid)
{
	hear_data(MEMBER, ZAB_PING, zxid, bytes_of_text(""));
	perform();
}

static void begin(void)
{
	configure(FIVE);
	lead(SID);
}

static void assert_place_is_with(zab_link_t holder)
{
	perform();
	for (zab_link_t link = MEMBER; link <= THIRD; link++)
		assert_int_equal(zab_link_sid(rig.zab, link), link == holder ? SID : -1);
}

static void pass_probe_time(void)
{
	pass_time(DUPLICATE_PROBE_MS);
	pass_time(DUPLICATE_LAST_LOOK_MS);
}

static void a_member_that_answers_keeps_its_place(void **state)
{
	begin();
	answer(connect_as(SECOND, 0));
	assert_int_equal(take_actions(ZAB_CLOSE), 1);
	assert_false(take_sent(SECOND, ZAB_LEADERINFO));
	pass_probe_time();
	assert_place_is_with(MEMBER);
}

static void the_answer_to_an_earlier_ping_proves_nothing(void **state)
{
	begin();
	connect_as(SECOND, 0);
	answer(NEW_EPOCH);
	assert_int_equal(zab_next_tick_ms(rig.zab), rig.now_ms + DUPLICATE_PROBE_MS);
	pass_probe_time();
	assert_place_is_with(SECOND);
}

static void the_end_of_the_old_link_ends_the_wait(void **state)
{
	begin();
	connect_as(SECOND, 0);
	zab_link_closed(rig.zab, MEMBER);
	assert_place_is_with(SECOND);
}

static void a_newcomer_that_has_left_displaces_nobody(void **state)
{
	begin();
	connect_as(SECOND, 0);
	zab_link_closed(rig.zab, SECOND);
	pass_probe_time();
	assert_place_is_with(MEMBER);
}

static void a_member_with_a_backlog_gets_more_time(void **state)
{
	begin();
	connect_as(SECOND, 0);
	for (int i = 0; i < 10; i++) {
		pass_time(DUPLICATE_PROBE_MS / 2);
		tell(MEMBER, ZAB_ACK, NEW_EPOCH);
	}
	assert_place_is_with(MEMBER);
}

static void a_stalled_leader_reads_before_it_decides(void **state)
{
	begin();
	connect_as(SECOND, 0);
	pass_time(5000);
	assert_place_is_with(MEMBER);
}

static void a_known_duplicate_does_not_win_by_a_pause(void **state)
{
	begin();
	answer(connect_as(SECOND, 0));
	connect_as(THIRD, 0);
	pass_probe_time();
	assert_place_is_with(MEMBER);
}

static void a_duplicate_is_forgotten(void **state)
{
	begin();
	answer(connect_as(SECOND, 0));
	pass_time(DUPLICATE_MEMORY_MS);
	connect_as(THIRD, 0);
	pass_probe_time();
	assert_place_is_with(THIRD);
}

static void only_the_same_process_replaces_its_link_at_once(void **state)
{
	configure(FIVE);
	lead(3);
	connect_as(MEMBER, 77);
	zab_snapshot_opened(rig.zab, MEMBER, LOG_END);
	zab_snapshot_sent(rig.zab, MEMBER);
	perform();
	answer(connect_as(SECOND, 78));
	assert_place_is_with(MEMBER);
	connect_as(THIRD, 77);
	assert_place_is_with(THIRD);
}

static void vote_from(int64_t sid, uint64_t process_id)
{
	const struct notification vote = {.version = NOTIFICATION_VERSION,
					  .config = bytes_of_text("")};
	const struct claim claim = {.standing = ZAB_EMPTY,
				    .version = bytes_of_text(PEER_VERSION),
				    .process_id = process_id};
	struct buf buf;

	buf_init(&buf, NOTIFICATION_SIZE_MAX);
	notification_write(&buf, &vote);
	claim_write(&buf, &claim);
	zab_notification(rig.zab, sid, buf_bytes(&buf));
	buf_release(&buf);
}

static void vote_as(uint64_t process_id)
{
	vote_from(SID, process_id);
}

static void a_misdirected_vote_of_another_member_displaces_nobody(void **state)
{
	configure(FIVE);
	lead(3);
	vote_from(5, 55);
	vote_as(77);
	connect_as(MEMBER, 77);
	vote_as(55);
	vote_as(77);
	vote_as(55);
	assert_place_is_with(MEMBER);
}

static void a_replaced_process_returns_despite_its_misdirected_vote(void **state)
{
	configure(FIVE);
	lead(3);
	vote_as(77);
	vote_as(78);
	vote_from(5, 77);
	vote_as(77);
	connect_as(MEMBER, 77);
	assert_place_is_with(MEMBER);
}

static void the_place_follows_the_vote(void **state)
{
	configure(FIVE);
	lead(3);
	vote_as(77);
	connect_as(MEMBER, 77);
	vote_as(77);
	assert_place_is_with(MEMBER);
	vote_as(78);
	connect_as(SECOND, 77);
	assert_place_is_with(ZAB_LINK_NONE);
	vote_as(77);
	connect_as(THIRD, 77);
	assert_place_is_with(THIRD);
}

static void a_learner_that_cannot_answer_yet_is_replaced_at_once(void **state)
{
	configure(FIVE);
	lead(3);
	admit(SID, PEER_NEVER_SYNCS);
	connect_as(SECOND, 0);
	assert_place_is_with(SECOND);
}

static void an_observer_master_probes_too(void **state)
{
	configure(THREE NONVOTER(4));
	rig.config.has_observer_masters = true;
	follow(2);
	admit(SID, PEER_OBSERVES);
	connect_as(SECOND, 0);
	assert_place_is_with(MEMBER);
	pass_probe_time();
	assert_place_is_with(SECOND);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		peers_test(a_member_that_answers_keeps_its_place),
		peers_test(the_answer_to_an_earlier_ping_proves_nothing),
		peers_test(the_end_of_the_old_link_ends_the_wait),
		peers_test(a_newcomer_that_has_left_displaces_nobody),
		peers_test(a_member_with_a_backlog_gets_more_time),
		peers_test(a_stalled_leader_reads_before_it_decides),
		peers_test(a_known_duplicate_does_not_win_by_a_pause),
		peers_test(a_duplicate_is_forgotten),
		peers_test(only_the_same_process_replaces_its_link_at_once),
		peers_test(a_misdirected_vote_of_another_member_displaces_nobody),
		peers_test(a_replaced_process_returns_despite_its_misdirected_vote),
		peers_test(the_place_follows_the_vote),
		peers_test(a_learner_that_cannot_answer_yet_is_replaced_at_once),
		peers_test(an_observer_master_probes_too),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
