/* An operator sheds connections, and no session ends by it. */
#include "src/zk/opcode.h"
#include "t/unit/lib/cmocka.h"
#include "t/unit/server/fake-ensemble.h"

enum { LEADER = FAKE_LEADER, A = 1, B = 2, ASKER = 1, CLIENT = 2 };

static int setup_with_local_sessions(void **state)
{
	struct fake_ensemble *ensemble = test_calloc(1, sizeof(*ensemble));
	struct server_config config;

	server_config_init(&config);
	config.local_sessions = config.upgrades_sessions = true;
	fake_ensemble_init(ensemble, &config);
	*state = ensemble;
	return 0;
}

static void send_shed(struct fake_driver *driver, int32_t percentage)
{
	struct buf record = fake_record();

	jute_write_int(&record, percentage);
	fake_request(driver, ASKER, ZK_OP_SHED, &record);
	buf_release(&record);
}

static session_id_t resume(struct fake_ensemble *ensemble, int node, session_id_t session_id)
{
	uint8_t password[ZK_PASSWORD_SIZE];

	session_password(session_id, password);
	fake_send_connect(fake_node(ensemble, node), CLIENT, session_id,
			  bytes_of(password, sizeof(password)), 0);
	fake_ensemble_pump(ensemble);
	return fake_take_session(fake_node(ensemble, node), CLIENT);
}

static void the_share_is_exact_and_spread_evenly(void **state)
{
	struct fake_driver *driver = fake_node(*state, A);
	struct zk_shed_result result;

	for (connection_id_t id = 1; id <= 20; id++)
		fake_ensemble_connect(*state, A, id);
	fake_open(driver, 21, "127.0.0.1");
	assert_int_equal(fake_shed(driver, 0).closed_count, 0);
	result = fake_shed(driver, 25);
	assert_int_equal(result.closed_count, 5);
	assert_int_equal(result.movable_count, 20);
	assert_int_equal(result.fixed_count, 0);
	for (connection_id_t id = 1; id <= 20; id++)
		assert_int_equal(fake_is_closed(driver, id), id % 4 == 2);
	assert_int_equal(fake_shed(driver, 100).closed_count, 15);
	assert_false(fake_is_closed(driver, 21));
}

static void commit_all(struct fake_ensemble *ensemble)
{
	ensemble->is_slow = false;
	fake_ensemble_pump(ensemble);
}

static void idle_connections_go_first(void **state)
{
	struct fake_driver *driver = fake_node(*state, A);

	for (connection_id_t id = 1; id <= 4; id++)
		fake_ensemble_connect(*state, A, id);
	fake_create(driver, 1, "/a", "", ZK_PERSISTENT);
	fake_create(driver, 3, "/b", "", ZK_PERSISTENT);
	assert_int_equal(fake_shed(driver, 50).closed_count, 2);
	fake_ensemble_pump(*state);
	for (connection_id_t id = 1; id <= 4; id++)
		assert_int_equal(fake_is_closed(driver, id), id % 2 == 0);
}

static void a_write_in_flight_is_answered_and_the_session_moves(void **state)
{
	struct fake_ensemble *ensemble = *state;

	for (int node = LEADER; node <= A; node++) {
		struct fake_driver *driver = fake_node(ensemble, node);
		session_id_t session_id = fake_ensemble_connect(ensemble, node, CLIENT);
		const char *path = node == LEADER ? "/leader" : "/follower";

		ensemble->is_slow = true;
		fake_create(driver, CLIENT, path, "", ZK_EPHEMERAL);
		fake_read(driver, CLIENT, ZK_OP_SYNC, "/", false);
		assert_int_equal(fake_shed(driver, 100).closed_count, 1);
		assert_int_equal(fake_shed(driver, 100).movable_count, 0);
		fake_create(driver, CLIENT, "/late", "", ZK_PERSISTENT);
		fake_ensemble_check(ensemble);
		commit_all(ensemble);
		fake_expect_reply(driver, CLIENT, 1, ZK_OK);
		fake_expect_reply(driver, CLIENT, 2, ZK_OK);
		assert_true(fake_is_closed(driver, CLIENT));
		assert_null(tree_find(driver->tree, bytes_of_text("/late")));
		assert_int_equal(resume(ensemble, B, session_id), session_id);
		assert_non_null(tree_find(fake_node(ensemble, B)->tree, bytes_of_text(path)));
		fake_close(fake_node(ensemble, B), CLIENT);
	}
	fake_ensemble_check(ensemble);
}

static struct fake_driver *shed_during_a_write(struct fake_ensemble *ensemble)
{
	struct fake_driver *driver = fake_node(ensemble, A);

	fake_ensemble_connect(ensemble, A, CLIENT);
	ensemble->is_slow = true;
	fake_create(driver, CLIENT, "/a", "", ZK_PERSISTENT);
	assert_int_equal(fake_shed(driver, 100).closed_count, 1);
	return driver;
}

static void a_connection_stays_if_its_reply_is_late(void **state)
{
	struct fake_driver *driver = shed_during_a_write(*state);

	fake_create(driver, CLIENT, "/b", "", ZK_PERSISTENT);
	fake_ensemble_advance(*state, 2000);
	commit_all(*state);
	fake_expect_reply(driver, CLIENT, 1, ZK_OK);
	fake_expect_reply(driver, CLIENT, 2, ZK_OK);
	assert_false(fake_is_closed(driver, CLIENT));
	fake_ensemble_check(*state);
}

static void a_client_may_leave_before_its_reply(void **state)
{
	fake_close(shed_during_a_write(*state), CLIENT);
	fake_ensemble_advance(*state, 2000);
	commit_all(*state);
	fake_ensemble_check(*state);
}

static void expect_whole_timeout(struct fake_ensemble *ensemble, int node)
{
	session_id_t session_id = fake_ensemble_connect(ensemble, node, CLIENT);
	struct fake_driver *driver = fake_node(ensemble, node);
	struct server_connection_stats stats;

	assert_true(server_get_connection_stats(driver->server, CLIENT, &stats));
	fake_ensemble_ping(ensemble);
	fake_ensemble_advance(ensemble, stats.timeout_ms - 1);
	assert_int_equal(fake_shed(driver, 100).closed_count, 1);
	fake_ensemble_ping(ensemble);
	fake_ensemble_advance(ensemble, stats.timeout_ms - 1);
	assert_int_equal(resume(ensemble, B, session_id), session_id);
}

static void a_client_of_the_leader_has_its_whole_timeout_to_return(void **state)
{
	expect_whole_timeout(*state, LEADER);
}

static void a_client_of_a_follower_has_its_whole_timeout_to_return(void **state)
{
	expect_whole_timeout(*state, A);
}

static void a_local_session_stays_until_it_is_upgraded(void **state)
{
	struct fake_driver *driver = fake_node(*state, A);

	fake_ensemble_connect(*state, A, CLIENT);
	assert_int_equal(fake_shed(driver, 100).fixed_count, 1);
	fake_create(driver, CLIENT, "/e", "", ZK_EPHEMERAL);
	assert_int_equal(fake_shed(driver, 100).fixed_count, 1);
	assert_false(fake_is_closed(driver, CLIENT));
	fake_ensemble_pump(*state);
	assert_int_equal(fake_shed(driver, 100).closed_count, 1);
}

static void the_mount_of_the_node_stays(void **state)
{
	struct fake_driver *driver = fake_node(*state, A);

	fake_ensemble_connect(*state, A, CLIENT);
	server_connection_is_own(driver->server, CLIENT);
	assert_int_equal(fake_shed(driver, 100).fixed_count, 1);
	assert_false(fake_is_closed(driver, CLIENT));
}

static void a_request_spares_its_own_connection(void **state)
{
	struct fake_driver *driver = fake_node(*state, A);

	fake_ensemble_connect(*state, A, ASKER);
	fake_ensemble_connect(*state, A, CLIENT);
	fake_create(driver, CLIENT, "/b", "", ZK_PERSISTENT);
	fake_create(driver, ASKER, "/a", "", ZK_PERSISTENT);
	send_shed(driver, 100);
	fake_ensemble_pump(*state);
	fake_expect_reply(driver, ASKER, 1, ZK_OK);
	fake_expect_reply(driver, ASKER, 2, ZK_OK);
	assert_true(fake_is_closed(driver, CLIENT));
	assert_false(fake_is_closed(driver, ASKER));
}

static void a_wrong_request_closes_nothing(void **state)
{
	struct fake_driver *driver = fake_node(*state, A);

	fake_ensemble_connect(*state, A, ASKER);
	fake_ensemble_connect(*state, A, CLIENT);
	send_shed(driver, 101);
	assert_int_equal(fake_take_code(driver, ASKER), ZK_BADARGUMENTS);
	send_shed(driver, -1);
	assert_int_equal(fake_take_code(driver, ASKER), ZK_BADARGUMENTS);
	fake_request_bare(driver, ASKER, ZK_OP_SHED);
	assert_int_equal(fake_take_code(driver, ASKER), ZK_MARSHALLINGERROR);
	assert_false(fake_is_closed(driver, CLIENT));
}

static void another_machine_must_be_named_in_the_acl(void **state)
{
	struct fake_driver *driver = fake_node(*state, A);
	const struct zk_acl entries[] = {
		{ZK_PERM_ALL, bytes_of_text("world"), bytes_of_text("anyone")},
		{ZK_PERM_ALL, bytes_of_text("ip"), bytes_of_text("10.0.0.1")},
	};
	struct buf record = fake_record();

	driver->address = "10.0.0.1";
	fake_ensemble_connect(*state, A, ASKER);
	fake_ensemble_connect(*state, A, CLIENT);
	send_shed(driver, 100);
	assert_int_equal(fake_take_code(driver, ASKER), ZK_NOAUTH);
	assert_false(fake_is_closed(driver, CLIENT));
	jute_write_buffer(&record, bytes_of_text("/"));
	jute_write_int(&record, 2);
	zk_acl_write(&record, &entries[0]);
	zk_acl_write(&record, &entries[1]);
	jute_write_int(&record, -1);
	fake_request(driver, CLIENT, ZK_OP_SET_ACL, &record);
	buf_release(&record);
	fake_ensemble_pump(*state);
	send_shed(driver, 100);
	assert_int_equal(fake_take_code(driver, ASKER), ZK_OK);
	assert_true(fake_is_closed(driver, CLIENT));
}

static void a_client_of_the_ipv6_loopback_address_is_local(void **state)
{
	struct fake_driver *driver = fake_node(*state, A);

	driver->address = "0:0:0:0:0:0:0:1";
	fake_ensemble_connect(*state, A, ASKER);
	send_shed(driver, 100);
	assert_int_equal(fake_take_code(driver, ASKER), ZK_OK);
}

#define TEST(name)                                                                                 \
	cmocka_unit_test_setup_teardown(name, fake_ensemble_setup, fake_ensemble_teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(the_share_is_exact_and_spread_evenly),
		TEST(idle_connections_go_first),
		TEST(a_write_in_flight_is_answered_and_the_session_moves),
		TEST(a_connection_stays_if_its_reply_is_late),
		TEST(a_client_may_leave_before_its_reply),
		TEST(a_client_of_the_leader_has_its_whole_timeout_to_return),
		TEST(a_client_of_a_follower_has_its_whole_timeout_to_return),
		cmocka_unit_test_setup_teardown(a_local_session_stays_until_it_is_upgraded,
						setup_with_local_sessions, fake_ensemble_teardown),
		TEST(the_mount_of_the_node_stays),
		TEST(a_request_spares_its_own_connection),
		TEST(a_wrong_request_closes_nothing),
		TEST(another_machine_must_be_named_in_the_acl),
		TEST(a_client_of_the_ipv6_loopback_address_is_local),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
