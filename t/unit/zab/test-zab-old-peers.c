/* The core refuses peers of an unsupported release, whatever they send (quorum/release.h). */
#include "replica/quorum/claim.h"
#include "replica/quorum/notification.h"
#include "replica/zab/contacts.h"
#include "t/unit/zab/zab-peers.h"

#define OLD "zkfs 1.2.0-70270c1"

static void vote_as(int64_t sid, const char *version)
{
	const struct notification vote = {.vote = {sid, LOG_END, 2},
					  .election_epoch = 1,
					  .version = NOTIFICATION_VERSION,
					  .config = bytes_of_text(THREE "version=200000001")};
	struct buf buf;

	buf_init(&buf, NOTIFICATION_SIZE_MAX);
	notification_write(&buf, &vote);
	claim_write(&buf, &(struct claim){.version = bytes_of_text(version), .process_id = 7});
	zab_notification(rig.zab, sid, buf_bytes(&buf));
	buf_release(&buf);
	perform();
}

static void connect_as(int64_t sid, const char *version)
{
	const struct zab_learner_info info = {.sid = sid,
					      .protocol_version = ZAB_PROTOCOL_VERSION,
					      .version = bytes_of_text(version)};
	struct buf data;

	zab_link_accepted(rig.zab, sid);
	buf_init(&data, SIZE_MAX);
	zab_learner_info_write(&data, &info);
	tell_data(sid, ZAB_FOLLOWERINFO, zxid_make(2, 0), &data);
}

static void a_leader_drops_a_learner_with_an_old_version(void **state)
{
	configure(THREE);
	lead(2);
	connect_as(3, OLD);
	assert_int_equal(take_sent(3, ZAB_LEADERINFO), 0);
	assert_true(take_log("server 3 runs " OLD ". Upgrade all members to 1.3.0 first"));
	connect_as(3, "zkfs 1.3.0-81c08be");
	assert_int_equal(take_sent(3, ZAB_LEADERINFO), 1);
}

/* 0.1.0 sends a claim without a version, and then connects as Apache's server does. */
static void a_leader_drops_a_learner_whose_vote_was_unsupported(void **state)
{
	configure(THREE);
	lead(2);
	vote_as(3, "");
	connect_as(3, "");
	assert_int_equal(take_sent(3, ZAB_LEADERINFO), 0);
	assert_true(take_log("server 3 runs zkfs (version unknown). Upgrade"));
}

static void old_servers_get_no_answer_and_are_logged_once(void **state)
{
	configure(THREE NONVOTER(4));
	lead(2);
	for (int64_t sid = 3; sid <= 5; sid++) { /* a voter, an observer and a joiner */
		(void)take_actions(ZAB_NOTIFY);
		vote_as(sid, OLD);
		assert_true(take_log("runs " OLD ", which this release does not support"));
		vote_as(sid, OLD);
		assert_false(take_log(OLD));
		assert_int_equal(take_actions(ZAB_NOTIFY), 0);
		vote_as(sid, PEER_VERSION);
		assert_int_equal(take_actions(ZAB_NOTIFY), 1);
	}
}

/* Two old servers would elect this one, and then wait for it in vain. */
static void old_voters_get_one_vote_on_each_connection(void **state)
{
	configure(THREE);
	follow(2);
	vote_as(3, OLD);
	zab_link_closed(rig.zab, 2);
	vote_as(2, OLD);
	assert_int_equal(status().state, ZAB_LOOKING);
	(void)take_actions(ZAB_NOTIFY);
	pass_time(60000);
	assert_int_equal(take_actions(ZAB_NOTIFY), 0);
	zab_set_reachable(rig.zab, 3, ELECTION_REACHABLE);
	perform();
	assert_int_equal(take_actions(ZAB_NOTIFY), 1);
}

/* Apache's server and 1.3.0 do vote for an old server. */
static void a_vote_for_an_old_server_is_not_adopted(void **state)
{
	configure(THREE);
	follow(2);
	zab_link_closed(rig.zab, 2);
	vote_as(3, OLD);
	rig.round = 5;
	notify(2, ZAB_LOOKING, (struct zab_vote){3, NEW_EPOCH + 1, 3});
	pass_time(1000);
	assert_false(take_log("server 3 leads"));
	assert_int_equal(take_actions(ZAB_CONNECT), 1); /* to server 2, in the beginning */
}

static void the_configuration_of_an_old_server_is_ignored(void **state)
{
	configure(THREE);
	lead(2);
	vote_as(3, OLD);
	assert_false(take_log("has a newer configuration"));
	vote_as(3, PEER_VERSION);
	assert_true(take_log("has a newer configuration"));
}

/* A leader of 1.3.0 admits an old server, and may hand over to it. */
static void a_follower_leaves_an_old_server_that_was_appointed(void **state)
{
	configure(THREE);
	follow(2);
	tell_view(2);
	vote_as(3, OLD);
	tell(2, ZAB_HANDOVER, 3);
	assert_true(take_log("server 3 runs an unsupported release"));
	assert_int_equal(status().state, ZAB_LOOKING);
}

static void tell_version(int64_t sid, const char *version)
{
	struct ensemble_view view;
	struct ensemble_member *member;
	struct buf data;

	ensemble_view_init(&view);
	member = ensemble_add(&view, sid);
	member->contact_ms = 0;
	ensemble_set_text(member->version, sizeof(member->version), bytes_of_text(version));
	buf_init(&data, SIZE_MAX);
	ensemble_view_write(&data, &view);
	ensemble_view_release(&view);
	tell_data(2, ZAB_VIEW, 0, &data);
}

/* An observer master would then admit it. The first text is what 1.3.0 calls 0.1.0. */
static void only_a_supported_version_in_a_view_clears_an_old_server(void **state)
{
	configure(THREE NONVOTER(4));
	follow(2);
	vote_as(4, "");
	tell_version(4, "older zkfs");
	assert_true(contacts_is_unsupported(rig.zab, 4));
	tell_version(4, PEER_VERSION);
	assert_false(contacts_is_unsupported(rig.zab, 4));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		peers_test(a_leader_drops_a_learner_with_an_old_version),
		peers_test(a_leader_drops_a_learner_whose_vote_was_unsupported),
		peers_test(old_servers_get_no_answer_and_are_logged_once),
		peers_test(old_voters_get_one_vote_on_each_connection),
		peers_test(a_vote_for_an_old_server_is_not_adopted),
		peers_test(the_configuration_of_an_old_server_is_ignored),
		peers_test(a_follower_leaves_an_old_server_that_was_appointed),
		peers_test(only_a_supported_version_in_a_view_clears_an_old_server),
	};

	return cmocka_run_group_tests_name("zab-old-peers", tests, NULL, NULL);
}
