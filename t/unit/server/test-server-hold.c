/*
 * One server goes through holds, moves and leases step by step. The test plays its core and its
 * leader, so that it decides the order of all events.
 */
#include "replica/server/server_impl.h"
#include "src/zk/opcode.h"
#include "t/unit/lib/cmocka.h"
#include "t/unit/server/fake-driver.h"

enum { CLIENT = 1, OTHER = 2, LINK = 7, LOG_MAX = 16, TIMEOUT_MS = 10000 };

static struct fixture {
	struct server_config config;
	struct server_terms terms;
	struct audit_log audit;
	struct fake_driver driver;
	struct server *server;
	session_id_t session;
	uint32_t epoch;
	struct blob *log[LOG_MAX]; /* The server has proposed these. */
	size_t log_count;
	size_t applied_count;
	struct buf sent; /* It names the requests that went to the leader or into the log. */
	int audit_count;
} f;

static struct txn_header header_of(const struct blob *txn)
{
	struct txn_header header;

	assert_int_equal(txn_decode_header(blob_bytes(txn), &header), 0);
	return header;
}

static void record(void *data, const struct server_action *action)
{
	struct zab_request request;

	if (action->type == SERVER_APPEND) {
		int32_t type = header_of(action->txn).type;

		assert_true(f.log_count < LOG_MAX);
		f.log[f.log_count++] = blob_ref(action->txn);
		buf_printf(&f.sent, "%s ", type == ZK_OP_ERROR ? "error" : zk_opcode_name(type));
	} else if (action->type == SERVER_SYNC) {
		buf_append_text(&f.sent, "sync ");
	} else if (action->packet.type == ZAB_REQUEST) {
		assert_int_equal(zab_request_read(action->packet.data, &request), 0);
		buf_printf(&f.sent, "%s ", zk_opcode_name(request.opcode));
	}
}

static void expect_sent(const char *names)
{
	buf_append(&f.sent, "", 1);
	assert_string_equal((const char *)f.sent.data, names);
	buf_reset(&f.sent);
}

static int set_up(void **state)
{
	f = (struct fixture){.terms = {.can_hold = true}, .epoch = 1};
	server_config_init(&f.config);
	buf_init(&f.sent, SIZE_MAX);
	return 0;
}

static int tear_down(void **state)
{
	fake_driver_release(&f.driver);
	for (size_t i = 0; i < f.log_count; i++)
		blob_unref(f.log[i]);
	buf_release(&f.sent);
	return 0;
}

static void commit(void)
{
	f.applied_count = f.log_count;
	server_committed(f.server, f.server->role.proposed);
	fake_perform_all(&f.driver);
}

/* The next leader has committed the oldest open proposal of this server. */
static void deliver(void)
{
	const struct blob *txn = f.log[f.applied_count++];

	server_deliver(f.server, header_of(txn).zxid, blob_bytes(txn));
	fake_perform_all(&f.driver);
}

static void deliver_error(session_id_t session, int32_t cxid, enum zk_code code)
{
	zxid_t zxid = server_applied(f.server) + 1;
	struct buf txn = fake_record();

	jute_write_long(&txn, session);
	jute_write_int(&txn, cxid);
	jute_write_long(&txn, zxid);
	jute_write_long(&txn, f.driver.wall_ms);
	jute_write_int(&txn, ZK_OP_ERROR);
	jute_write_int(&txn, code);
	server_deliver(f.server, zxid, buf_bytes(&txn));
	fake_perform_all(&f.driver);
	buf_release(&txn);
}

static void deliver_move(session_id_t session)
{
	deliver_error(session, ZK_XID_NOTIFICATION, ZK_SESSIONMOVED);
}

static void answer_sync(void)
{
	assert_true(server_synced(f.server));
	fake_perform_all(&f.driver);
}

static void send_connect(connection_id_t id, session_id_t session)
{
	uint8_t password[ZK_PASSWORD_SIZE];

	session_password(session, password);
	fake_send_connect(&f.driver, id, session, bytes_of(password, sizeof(password)), 0);
}

static void begin_as_leader(void)
{
	fake_driver_init_as(&f.driver, &f.config, SERVER_LEADER, f.epoch, tree_new(false), record,
			    NULL);
	f.server = f.driver.server;
	f.server->terms = f.terms;
	send_connect(CLIENT, 0);
	commit();
	f.session = fake_take_session(&f.driver, CLIENT);
	buf_reset(&f.sent);
}

static void hold(void)
{
	buf_reset(&f.sent);
	server_hold(f.server);
	fake_perform_all(&f.driver);
}

/* So many transactions of the new epoch are in a learner's log, but not committed. */
static void rejoin(enum server_role role, uint32_t open_count)
{
	f.epoch++;
	server_rejoin(f.server, role, f.epoch, zxid_make(f.epoch, open_count));
	fake_perform_all(&f.driver);
}

static void follow(void)
{
	rejoin(SERVER_LEARNER, 0);
	expect_sent("sync ");
	answer_sync();
}

static void begin_as_learner(void)
{
	begin_as_leader();
	hold();
	follow();
}

static void create(connection_id_t id)
{
	fake_create(&f.driver, id, "/a", "", ZK_PERSISTENT);
}

static void ping(void)
{
	fake_request_bare(&f.driver, CLIENT, ZK_OP_PING);
}

static void authenticate(void)
{
	const struct zk_auth_packet packet = {.scheme = bytes_of_text("digest"),
					      .auth = bytes_of_text("user:password")};
	struct buf body = fake_record();

	zk_auth_packet_write(&body, &packet);
	fake_request(&f.driver, CLIENT, ZK_OP_AUTH, &body);
	buf_release(&body);
}

static void expect_closed(connection_id_t id, enum failover_outcome outcome)
{
	assert_true(fake_is_closed(&f.driver, id));
	assert_int_equal(f.driver.connections[id].close.outcome, outcome);
}

/* ---- holds ---- */

static void test_a_former_leader_answers_what_is_committed_and_sends_the_rest(void **state)
{
	begin_as_leader();
	create(CLIENT);
	fake_read(&f.driver, CLIENT, ZK_OP_SYNC, "/", false);
	answer_sync();
	fake_delete(&f.driver, CLIENT, "/a", -1);
	fake_read(&f.driver, CLIENT, ZK_OP_EXISTS, "/", false);
	fake_read(&f.driver, CLIENT, ZK_OP_SYNC, "/", false);
	hold();
	fake_set_data(&f.driver, CLIENT, "/", "", -1);
	deliver();
	fake_expect_reply(&f.driver, CLIENT, 1, ZK_OK);
	fake_expect_nothing(&f.driver, CLIENT);
	follow();
	expect_sent("sync delete sync setData ");
}

static void test_a_held_read_does_not_count_as_forwarded(void **state)
{
	size_t size;

	begin_as_learner();
	create(CLIENT);
	size = f.server->role.unapplied_size;
	fake_read(&f.driver, CLIENT, ZK_OP_EXISTS, "/", false);
	hold();
	assert_int_equal(f.server->role.unapplied_size, size);
	rejoin(SERVER_LEADER, 0);
	expect_sent("create ");
	commit();
	assert_int_equal(f.server->role.unapplied_size, 0);
}

static void test_the_barrier_waits_for_its_answer_and_for_the_whole_log(void **state)
{
	begin_as_learner();
	create(CLIENT);
	hold();
	rejoin(SERVER_LEARNER, 3);
	deliver_move(0);
	answer_sync();
	deliver_move(0);
	expect_sent("sync ");
	deliver_move(0);
	expect_sent("create ");
}

static void test_the_write_of_a_client_that_came_during_the_barrier_is_sent_once(void **state)
{
	f.config.local_sessions = true;
	begin_as_leader();
	hold();
	rejoin(SERVER_LEARNER, 0);
	send_connect(OTHER, 0);
	create(OTHER);
	answer_sync();
	expect_sent("sync create ");
}

static void test_a_connection_that_opens_during_a_hold_survives_it(void **state)
{
	begin_as_leader();
	hold();
	fake_open(&f.driver, OTHER, "127.0.0.1");
	follow();
	assert_false(fake_is_closed(&f.driver, OTHER));
}

static void test_a_connection_without_a_session_is_not_held(void **state)
{
	begin_as_leader();
	send_connect(OTHER, 0);
	hold();
	expect_closed(OTHER, OUTCOME_NO_SESSION);
	follow();
	hold();
	assert_false(fake_is_closed(&f.driver, CLIENT));
}

static void test_a_session_that_the_leader_was_expiring_is_not_held(void **state)
{
	begin_as_leader();
	fake_advance(&f.driver, TIMEOUT_MS + f.config.tick_ms);
	create(CLIENT);
	expect_sent("closeSession ");
	hold();
	expect_closed(CLIENT, OUTCOME_NO_SESSION);
}

static void test_a_close_of_the_client_is_held_and_nothing_follows_it(void **state)
{
	begin_as_leader();
	fake_request_bare(&f.driver, CLIENT, ZK_OP_CLOSE_SESSION);
	hold();
	create(CLIENT);
	follow();
	expect_sent("closeSession ");
}

static void test_a_held_write_does_not_get_later_credentials(void **state)
{
	begin_as_learner();
	create(CLIENT);
	hold();
	authenticate();
	follow();
	expect_sent("");
	expect_closed(CLIENT, OUTCOME_AUTHENTICATED);
}

static void test_a_client_may_authenticate_before_its_first_held_write(void **state)
{
	begin_as_learner();
	hold();
	fake_read(&f.driver, CLIENT, ZK_OP_SYNC, "/", false);
	authenticate();
	create(CLIENT);
	follow();
	expect_sent("sync create ");
}

static size_t count_reported(void)
{
	struct buf table = fake_record();
	size_t count;

	assert_false(server_take_touched(f.server, &table));
	count = table.size / ZAB_SESSION_SIZE;
	buf_release(&table);
	return count;
}

static void test_each_new_leader_hears_of_the_held_sessions(void **state)
{
	begin_as_learner();
	hold();
	assert_int_equal(count_reported(), 0);
	follow();
	assert_int_equal(count_reported(), 1);
}

static void count_line(struct bytes line, bool is_failure, void *data)
{
	f.audit_count++;
}

static void test_a_write_that_is_sent_again_has_one_audit_line(void **state)
{
	audit_log_init(&f.audit, count_line, NULL);
	f.config.audit_log = &f.audit;
	begin_as_learner();
	create(CLIENT);
	hold();
	rejoin(SERVER_LEADER, 0);
	commit();
	audit_log_flush(&f.audit);
	assert_int_equal(f.audit_count, 1);
}

/* ---- moves ---- */

static void revalidate_elsewhere(session_id_t id)
{
	server_learner_revalidate(f.server, LINK,
				  &(struct zab_session){.id = id, .timeout_ms = TIMEOUT_MS});
	fake_perform_all(&f.driver);
}

static void test_a_leader_logs_a_move_but_not_the_refusal_of_a_global_session(void **state)
{
	begin_as_leader();
	revalidate_elsewhere(f.session + 1);
	expect_sent("");
	revalidate_elsewhere(f.session);
	expect_sent("error ");
}

static void test_without_holds_a_leader_logs_no_move(void **state)
{
	f.terms.can_hold = false;
	begin_as_leader();
	revalidate_elsewhere(f.session);
	expect_sent("");
}

static void test_without_holds_a_leader_refuses_a_local_session_at_once(void **state)
{
	f.terms.can_hold = false;
	f.config.local_sessions = true;
	begin_as_leader();
	send_connect(OTHER, f.session + 1);
	assert_int_equal(fake_take_session(&f.driver, OTHER), 0);
	expect_sent("");
}

static void test_only_a_move_closes_a_held_connection(void **state)
{
	begin_as_learner();
	hold();
	deliver_error(f.session, 5, ZK_SESSIONMOVED);
	deliver_error(f.session, ZK_XID_NOTIFICATION, ZK_NONODE);
	assert_false(fake_is_closed(&f.driver, CLIENT));
	deliver_move(f.session);
	expect_closed(CLIENT, OUTCOME_MOVED);
}

/* OTHER resumes the session at a learner, which applies so many moves before the welcome. */
static void resume(int move_count)
{
	send_connect(OTHER, f.session);
	for (int i = 0; i < move_count; i++)
		deliver_move(f.session);
	server_revalidated(f.server, f.session, true);
	fake_perform_all(&f.driver);
	answer_sync();
	assert_int_equal(fake_take_session(&f.driver, OTHER), f.session);
}

static void test_a_connection_is_held_after_its_own_move(void **state)
{
	begin_as_learner();
	resume(1);
	hold();
	assert_false(fake_is_closed(&f.driver, OTHER));
}

static void test_a_connection_is_not_held_after_two_moves(void **state)
{
	begin_as_learner();
	resume(2);
	hold();
	expect_closed(OTHER, OUTCOME_MOVED);
}

/* ---- leases ---- */

/* The core confirms that the leader has heard of the contacts, and has a quorum, so long ago. */
static void confirm(msec_t reported_ago_ms, msec_t backed_ago_ms)
{
	server_set_lease(f.server,
			 (struct zab_lease){.reported_ms = f.driver.now_ms - reported_ago_ms,
					    .backed_ms = f.driver.now_ms - backed_ago_ms});
}

static void expect_end_in(connection_id_t id, msec_t left_ms, enum failover_outcome outcome)
{
	fake_advance(&f.driver, left_ms - 1);
	assert_false(fake_is_closed(&f.driver, id));
	assert_int_equal(server_next_tick_ms(f.server), f.driver.now_ms + 1);
	fake_advance(&f.driver, 1);
	expect_closed(id, outcome);
	assert_int_equal(server_take_lapsed(f.server), outcome == OUTCOME_LEASE);
}

static void begin_with_leases(void)
{
	f.terms.has_leases = true;
	begin_as_learner();
}

static void test_without_proof_of_a_quorum_a_lease_lasts_nine_tenths(void **state)
{
	begin_with_leases();
	expect_end_in(CLIENT, 9000, OUTCOME_LEASE);
}

static void test_a_silent_client_has_nine_tenths_and_is_no_lapse(void **state)
{
	begin_with_leases();
	fake_advance(&f.driver, 5000);
	confirm(0, 0);
	expect_end_in(CLIENT, 4000, OUTCOME_OTHER);
}

static void test_a_hold_does_not_shorten_the_lease(void **state)
{
	begin_with_leases();
	fake_advance(&f.driver, 5000);
	confirm(0, 0);
	hold();
	ping();
	expect_end_in(CLIENT, 4000, OUTCOME_LEASE);
}

/* The client pings after one, two and three seconds. The time is then six seconds. */
static void ping_three_times(void)
{
	begin_with_leases();
	for (int i = 0; i < 3; i++) {
		fake_advance(&f.driver, 1000);
		ping();
	}
	fake_advance(&f.driver, 3000);
}

static void test_a_contact_in_the_millisecond_of_the_report_renews_nothing(void **state)
{
	ping_three_times();
	confirm(5000, 0);
	expect_end_in(CLIENT, 3000, OUTCOME_LEASE);
}

static void test_later_contacts_do_not_delay_the_renewal_by_the_first(void **state)
{
	ping_three_times();
	confirm(4999, 0);
	expect_end_in(CLIENT, 4000, OUTCOME_LEASE);
}

static void test_the_last_confirmed_contact_renews_the_lease(void **state)
{
	ping_three_times();
	confirm(2999, 0);
	fake_advance(&f.driver, 4500);
	expect_end_in(CLIENT, 1500, OUTCOME_OTHER);
}

/* The next leader knows only the timeout with which the session was created. */
static void test_a_longer_timeout_of_a_later_connection_does_not_extend_the_lease(void **state)
{
	f.config.timeout_max_ms = 6000;
	begin_with_leases();
	f.server->config.timeout_max_ms = TIMEOUT_MS;
	resume(1);
	expect_end_in(OTHER, 5400, OUTCOME_LEASE);
}

static void test_a_welcome_that_comes_too_late_is_not_sent(void **state)
{
	f.terms.has_leases = true;
	begin_as_leader();
	send_connect(OTHER, 0);
	fake_advance(&f.driver, 9000);
	confirm(0, 0);
	commit();
	expect_closed(OTHER, OUTCOME_LEASE);
	fake_expect_nothing(&f.driver, OTHER);
}

static void test_a_local_session_needs_a_lease_only_from_its_upgrade(void **state)
{
	f.config.local_sessions = f.config.upgrades_sessions = true;
	begin_with_leases();
	fake_advance(&f.driver, 9000);
	fake_create(&f.driver, CLIENT, "/a", "", ZK_EPHEMERAL);
	expect_sent("createSession create ");
	expect_end_in(CLIENT, 1 + TIMEOUT_MS / 3, OUTCOME_LEASE);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_a_former_leader_answers_what_is_committed_and_sends_the_rest),
		TEST(test_a_held_read_does_not_count_as_forwarded),
		TEST(test_the_barrier_waits_for_its_answer_and_for_the_whole_log),
		TEST(test_the_write_of_a_client_that_came_during_the_barrier_is_sent_once),
		TEST(test_a_connection_that_opens_during_a_hold_survives_it),
		TEST(test_a_connection_without_a_session_is_not_held),
		TEST(test_a_session_that_the_leader_was_expiring_is_not_held),
		TEST(test_a_close_of_the_client_is_held_and_nothing_follows_it),
		TEST(test_a_held_write_does_not_get_later_credentials),
		TEST(test_a_client_may_authenticate_before_its_first_held_write),
		TEST(test_each_new_leader_hears_of_the_held_sessions),
		TEST(test_a_write_that_is_sent_again_has_one_audit_line),
		TEST(test_a_leader_logs_a_move_but_not_the_refusal_of_a_global_session),
		TEST(test_without_holds_a_leader_logs_no_move),
		TEST(test_without_holds_a_leader_refuses_a_local_session_at_once),
		TEST(test_only_a_move_closes_a_held_connection),
		TEST(test_a_connection_is_held_after_its_own_move),
		TEST(test_a_connection_is_not_held_after_two_moves),
		TEST(test_without_proof_of_a_quorum_a_lease_lasts_nine_tenths),
		TEST(test_a_silent_client_has_nine_tenths_and_is_no_lapse),
		TEST(test_a_hold_does_not_shorten_the_lease),
		TEST(test_a_contact_in_the_millisecond_of_the_report_renews_nothing),
		TEST(test_later_contacts_do_not_delay_the_renewal_by_the_first),
		TEST(test_the_last_confirmed_contact_renews_the_lease),
		TEST(test_a_longer_timeout_of_a_later_connection_does_not_extend_the_lease),
		TEST(test_a_welcome_that_comes_too_late_is_not_sent),
		TEST(test_a_local_session_needs_a_lease_only_from_its_upgrade),
	};

	return cmocka_run_group_tests_name("server-hold", tests, NULL, NULL);
}
