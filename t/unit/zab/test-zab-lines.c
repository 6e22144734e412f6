/* Server lines that a member can't read, and lines with TLS ports that its copy lacks. */
#include "src/zk/jute.h"
#include "src/zk/opcode.h"
#include "t/unit/zab/zab-peers.h"

#define OWN        "version=100000000"
#define NEWER      "version=200000000"
#define UNREADABLE THREE "server.4=h4:1:2;3;4;5\n"
#define STRIPPED   "server.1=h1:1:2;3\n" VOTER(2) VOTER(3)
#define FULL       "server.1=h1:1:2;3;4\nserver.2=h2:1:2;3;4\nserver.3=h3:1:2;;4\n"

static void begin(const char *lines)
{
	configure(lines);
	rig.config.may_reconfigure = true;
}

static void hear_vote_with(int64_t sid, const char *lines)
{
	const struct notification notification = {
		.state = ZAB_LOOKING,
		.vote = {sid, LOG_END, 2},
		.election_epoch = rig.round,
		.version = NOTIFICATION_VERSION,
		.config = bytes_of_text(lines),
	};
	struct buf buf;

	buf_init(&buf, NOTIFICATION_SIZE_MAX);
	notification_write(&buf, &notification);
	zab_notification(rig.zab, sid, buf_bytes(&buf));
	buf_release(&buf);
	perform();
}

static void hear_reconfig(zxid_t zxid, const char *lines)
{
	static const uint8_t header_before_type[28];
	struct buf txn;

	buf_init(&txn, SIZE_MAX);
	buf_append(&txn, header_before_type, sizeof(header_before_type));
	jute_write_int(&txn, ZK_OP_RECONFIG);
	jute_write_ustring(&txn, bytes_of_text("/zookeeper/config"));
	jute_write_buffer(&txn, bytes_of_text(lines));
	tell_data(2, ZAB_PROPOSAL, zxid, &txn);
}

static void sync_with_lines(const char *lines)
{
	promise_to((struct zab_vote){2, LOG_END, 2});
	tell(2, ZAB_DIFF, LOG_END);
	hear_data(2, ZAB_NEWLEADER, NEW_EPOCH, bytes_of_text(lines));
	perform();
}

static void look_for_leader(void)
{
	follow(2);
	zab_link_closed(rig.zab, 2);
	pass_time(0);
	assert_int_equal(status().state, ZAB_LOOKING);
}

static bool has_lines(const char *lines)
{
	struct members members;
	bool is_equal;

	assert_int_equal(members_parse(bytes_of_text(lines), &members), 0);
	is_equal = members_equal(&members, zab_members(rig.zab));
	members_release(&members);
	return is_equal;
}

/* ---- unreadable lines ---- */

static void an_unreadable_reconfig_stops_a_follower_before_it_is_logged(void **state)
{
	begin(THREE OWN);
	follow(2);
	hear_reconfig(NEW_EPOCH + 1, UNREADABLE "version=300000001");
	assert_int_equal(take_actions(ZAB_FATAL), 1);
	assert_int_equal(take_actions(ZAB_APPEND), 0);
}

/* Apache's leader commits such a typo. */
static void a_host_with_a_blank_is_readable(void **state)
{
	begin(THREE OWN);
	follow(2);
	hear_reconfig(NEW_EPOCH + 1, THREE "server.4=h4 :1:2;h4 :3\nversion=300000001");
	assert_int_equal(take_actions(ZAB_FATAL), 0);
	assert_non_null(members_find(zab_last_seen(rig.zab), 4));
}

static void the_reason_names_the_line(void **state)
{
	struct error why;

	assert_int_equal(members_explain(bytes_of_text(UNREADABLE NEWER), &why), 0x200000000);
	assert_string_equal(why.text, "server.4: more than two ';'");
}

static void an_unreadable_reconfig_that_has_been_superseded_is_logged(void **state)
{
	begin(THREE "version=300000002");
	follow(2);
	hear_reconfig(NEW_EPOCH + 1, UNREADABLE "version=300000001");
	assert_int_equal(take_actions(ZAB_FATAL), 0);
	assert_int_equal(take_actions(ZAB_APPEND), 1);
}

static void a_leader_with_newer_unreadable_lines_gets_no_acknowledgement(void **state)
{
	begin(THREE OWN);
	sync_with_lines(UNREADABLE NEWER);
	assert_int_equal(take_actions(ZAB_FATAL), 1);
	assert_int_equal(take_sent(2, ZAB_ACK), 0);
}

static void without_reconfiguration_the_own_lines_stay(void **state)
{
	configure(THREE);
	sync_with_lines(UNREADABLE NEWER);
	assert_int_equal(take_actions(ZAB_FATAL), 0);
	assert_int_equal(take_sent(2, ZAB_ACK), 1);
	assert_true(take_log("the leader's configuration can't be read"));
}

static void only_a_member_with_newer_lines_stops_a_server_that_looks(void **state)
{
	begin(THREE OWN);
	look_for_leader();
	hear_vote_with(9, UNREADABLE NEWER);
	hear_vote_with(3, UNREADABLE OWN);
	hear_vote_with(3, UNREADABLE "version=x");
	assert_int_equal(take_actions(ZAB_FATAL), 0);
	hear_vote_with(3, UNREADABLE NEWER);
	assert_int_equal(take_actions(ZAB_FATAL), 1);
}

static void a_vote_does_not_stop_a_server_that_serves(void **state)
{
	begin(THREE OWN);
	follow(2);
	hear_vote_with(3, UNREADABLE NEWER);
	assert_int_equal(take_actions(ZAB_FATAL), 0);
}

/* ---- stripped lines ---- */

static void a_leader_takes_the_tls_ports_from_a_member(void **state)
{
	begin(STRIPPED OWN);
	lead(2);
	hear_vote_with(9, FULL OWN);
	hear_vote_with(3, FULL "version=1");
	hear_vote_with(3, "server.1=h1:1:2;5;4\n" VOTER(2) VOTER(3) OWN);
	hear_vote_with(3, "server.1=h1:1:2;3;4\n" VOTER(2) NONVOTER(3) OWN);
	assert_true(has_lines(STRIPPED));
	assert_true(status().is_serving);
	hear_vote_with(3, FULL OWN);
	assert_true(has_lines(FULL));
	assert_false(status().is_serving);
}

static void a_follower_keeps_the_tls_ports_that_its_leader_lacks(void **state)
{
	begin(FULL OWN);
	sync_with_lines(STRIPPED OWN);
	tell(2, ZAB_UPTODATE, -1);
	assert_true(status().is_serving);
	assert_true(has_lines(FULL));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		peers_test(an_unreadable_reconfig_stops_a_follower_before_it_is_logged),
		peers_test(a_host_with_a_blank_is_readable),
		cmocka_unit_test(the_reason_names_the_line),
		peers_test(an_unreadable_reconfig_that_has_been_superseded_is_logged),
		peers_test(a_leader_with_newer_unreadable_lines_gets_no_acknowledgement),
		peers_test(without_reconfiguration_the_own_lines_stay),
		peers_test(only_a_member_with_newer_lines_stops_a_server_that_looks),
		peers_test(a_vote_does_not_stop_a_server_that_serves),
		peers_test(a_leader_takes_the_tls_ports_from_a_member),
		peers_test(a_follower_keeps_the_tls_ports_that_its_leader_lacks),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
