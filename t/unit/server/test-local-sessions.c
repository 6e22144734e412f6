/*
 * Sessions that one server alone knows: they cost no transaction, write like any other, and become
 * everybody's with their first ephemeral, where that is allowed.
 */
#include "replica/tree/txn.h"
#include "src/zk/opcode.h"
#include "t/unit/lib/cmocka.h"
#include "t/unit/server/fake-ensemble.h"

enum { LEADER = FAKE_LEADER, A = 1, B = 2 };

static int setup_with(void **state, bool upgrades)
{
	struct fake_ensemble *ensemble = test_calloc(1, sizeof(*ensemble));
	struct server_config config;

	server_config_init(&config);
	config.local_sessions = true;
	config.upgrades_sessions = upgrades;
	fake_ensemble_init(ensemble, &config);
	*state = ensemble;
	return 0;
}

static int setup(void **state)
{
	return setup_with(state, true);
}

static int setup_without_upgrades(void **state)
{
	return setup_with(state, false);
}

static void come_back(struct fake_ensemble *ensemble, int node, connection_id_t id,
		      session_id_t session_id)
{
	uint8_t password[ZK_PASSWORD_SIZE];

	session_password(session_id, password);
	fake_send_connect(fake_node(ensemble, node), id, session_id,
			  bytes_of(password, sizeof(password)), 0);
}

static session_id_t return_to(struct fake_ensemble *ensemble, int node, connection_id_t id,
			      session_id_t session_id)
{
	come_back(ensemble, node, id, session_id);
	fake_ensemble_pump(ensemble);
	return fake_take_session(fake_node(ensemble, node), id);
}

static int32_t create(struct fake_ensemble *ensemble, int node, connection_id_t id,
		      const char *path, int32_t flags)
{
	fake_create(fake_node(ensemble, node), id, path, "x", flags);
	fake_ensemble_pump(ensemble);
	return fake_take_code(fake_node(ensemble, node), id);
}

static struct server_stats stats_of(struct fake_ensemble *ensemble, int node)
{
	struct server_stats stats;

	server_get_stats(fake_node(ensemble, node)->server, &stats);
	return stats;
}

static bool exists(struct fake_ensemble *ensemble, int node, const char *path)
{
	return tree_find(fake_node(ensemble, node)->tree, bytes_of_text(path)) != NULL;
}

/* ---- their life ---- */

static void they_begin_write_and_end_without_a_transaction_of_their_own(void **state)
{
	struct fake_ensemble *ensemble = *state;

	for (int node = LEADER; node <= B; node++) {
		struct fake_driver *driver = fake_node(ensemble, node);
		size_t log_count = ensemble->log_count;

		(void)fake_connect(driver, 1); /* answered at once */
		assert_int_equal(ensemble->log_count, log_count);
		assert_int_equal(stats_of(ensemble, node).local_session_count, 1);
		assert_int_equal(create(ensemble, node, 1, "/a", ZK_PERSISTENT_SEQUENTIAL), ZK_OK);
		assert_int_equal(ensemble->log_count, log_count + 1);
		fake_request_bare(driver, 1, ZK_OP_CLOSE_SESSION);
		assert_int_equal(fake_take_code(driver, 1), ZK_OK);
		assert_true(fake_is_closed(driver, 1));
		assert_int_equal(ensemble->log_count, log_count + 1);
		assert_int_equal(stats_of(ensemble, node).local_session_count, 0);
	}
}

static void the_end_waits_for_what_was_asked_before_it(void **state)
{
	struct fake_ensemble *ensemble = *state;

	for (int node = LEADER; node <= A; node++) {
		struct fake_driver *driver = fake_node(ensemble, node);

		(void)fake_connect(driver, 1);
		fake_create(driver, 1, "/a", "x", ZK_PERSISTENT_SEQUENTIAL);
		fake_request_bare(driver, 1, ZK_OP_CLOSE_SESSION);
		fake_create(driver, 1, "/late", "x", 0); /* nobody asks for more behind it */
		fake_expect_nothing(driver, 1);
		fake_ensemble_pump(ensemble);
		fake_expect_reply(driver, 1, 1, ZK_OK);
		fake_expect_reply(driver, 1, 2, ZK_OK);
		assert_true(fake_is_closed(driver, 1));
		assert_false(exists(ensemble, node, "/late"));
	}
}

static void who_is_silent_is_gone(void **state)
{
	struct fake_ensemble *ensemble = *state;

	for (int node = LEADER; node <= A; node++) {
		struct fake_driver *driver = fake_node(ensemble, node);
		session_id_t id = fake_connect(driver, 1);
		size_t log_count = ensemble->log_count;

		fake_ensemble_advance(ensemble, 9000);
		fake_request_bare(driver, 1, ZK_OP_PING);
		fake_ensemble_advance(ensemble, 9000);
		assert_false(fake_is_closed(driver, 1));
		fake_ensemble_advance(ensemble, 14000);
		assert_true(fake_is_closed(driver, 1));
		assert_int_equal(stats_of(ensemble, node).local_session_count, 0);
		assert_int_equal(ensemble->log_count, log_count);
		assert_int_equal(return_to(ensemble, node, 2, id), 0);
	}
}

static void they_come_back_to_their_server_alone(void **state)
{
	struct fake_ensemble *ensemble = *state;

	for (int node = LEADER; node <= A; node++) {
		session_id_t id = fake_connect(fake_node(ensemble, node), 1);

		fake_close(fake_node(ensemble, node), 1);
		assert_int_equal(return_to(ensemble, B, 1, id), 0);
		assert_int_equal(return_to(ensemble, node, 2, id), id);
		assert_int_equal(create(ensemble, node, 2, "/a", ZK_PERSISTENT_SEQUENTIAL), ZK_OK);
		fake_close(fake_node(ensemble, B), 1);
	}
}

/* The first connection's create has the cxid of the second's delete. */
static void who_comes_back_gets_no_answer_of_before(void **state)
{
	struct fake_ensemble *ensemble = *state;
	struct fake_driver *a = fake_node(ensemble, A);
	session_id_t id = fake_connect(a, 1);

	fake_create(a, 1, "/a", "x", 0);
	fake_close(a, 1);
	come_back(ensemble, A, 2, id);
	fake_expect_nothing(a, 2);
	fake_delete(a, 2, "/nope", -1);
	fake_ensemble_pump(ensemble);
	assert_int_equal(fake_take_session(a, 2), id);
	fake_expect_reply(a, 2, 1, ZK_NONODE);
	assert_true(exists(ensemble, A, "/a"));
}

/* ---- ephemerals ---- */

static void the_first_ephemeral_makes_it_everybodys(void **state)
{
	struct fake_ensemble *ensemble = *state;

	for (int node = LEADER; node <= A; node++) {
		struct fake_driver *driver = fake_node(ensemble, node);
		session_id_t id = fake_connect(driver, 1);

		assert_int_equal(create(ensemble, node, 1, "/e", ZK_EPHEMERAL), ZK_OK);
		assert_int_equal(stats_of(ensemble, node).local_session_count, 0);
		assert_int_equal(stats_of(ensemble, B).session_count, 1);
		assert_true(exists(ensemble, B, "/e"));
		/* The session moves as any other, and ends with its znodes. */
		assert_int_equal(return_to(ensemble, B, 1, id), id);
		fake_request_bare(fake_node(ensemble, B), 1, ZK_OP_CLOSE_SESSION);
		fake_ensemble_pump(ensemble);
		assert_false(exists(ensemble, node, "/e"));
		assert_int_equal(stats_of(ensemble, B).session_count, 0);
		fake_close(fake_node(ensemble, B), 1);
	}
}

/* A multi: setData of a znode, and an ephemeral. */
static void send_multi(struct fake_driver *driver, connection_id_t id)
{
	const struct zk_multi_header header = {.type = ZK_OP_CREATE, .err = -1};
	const struct zk_multi_header end = {.type = -1, .done = true, .err = -1};
	const struct zk_create_request plain = {
		.path = bytes_of_text("/m"), .data = BYTES_NULL, .acls = zk_acls_open()};
	const struct zk_create_request ephemeral = {.path = bytes_of_text("/e"),
						    .data = BYTES_NULL,
						    .acls = zk_acls_open(),
						    .flags = ZK_EPHEMERAL};
	struct buf record = fake_record();

	zk_multi_header_write(&record, &header);
	zk_create_request_write(&record, &plain);
	zk_multi_header_write(&record, &header);
	zk_create_request_write(&record, &ephemeral);
	zk_multi_header_write(&record, &end);
	fake_request(driver, id, ZK_OP_MULTI, &record);
}

static void one_in_a_multi_does_so_too(void **state)
{
	struct fake_ensemble *ensemble = *state;

	(void)fake_connect(fake_node(ensemble, A), 1);
	send_multi(fake_node(ensemble, A), 1);
	fake_ensemble_pump(ensemble);
	assert_int_equal(fake_take_code(fake_node(ensemble, A), 1), ZK_OK);
	assert_true(exists(ensemble, B, "/m"));
	assert_true(exists(ensemble, B, "/e"));
	assert_int_equal(stats_of(ensemble, B).session_count, 1);
}

/* The leader hears of the session only by its server. */
static void who_was_upgraded_is_kept_alive(void **state)
{
	struct fake_ensemble *ensemble = *state;
	struct fake_driver *a = fake_node(ensemble, A);

	(void)fake_connect(a, 1);
	assert_int_equal(create(ensemble, A, 1, "/e", ZK_EPHEMERAL), ZK_OK);
	for (int at = 0; at < 5; at++) {
		fake_request_bare(a, 1, ZK_OP_PING);
		fake_ensemble_ping(ensemble);
		fake_ensemble_advance(ensemble, 6000);
		assert_true(exists(ensemble, LEADER, "/e"));
	}
	fake_ensemble_advance(ensemble, 14000);
	assert_false(exists(ensemble, A, "/e"));
}

static void without_upgrades_there_is_none(void **state)
{
	struct fake_ensemble *ensemble = *state;

	for (int node = LEADER; node <= A; node++) {
		size_t log_count = ensemble->log_count;

		(void)fake_connect(fake_node(ensemble, node), 1);
		assert_int_equal(create(ensemble, node, 1, "/e", ZK_EPHEMERAL),
				 ZK_EPHEMERALONLOCALSESSION);
		assert_int_equal(ensemble->log_count, log_count + 1); /* the error's */
		assert_int_equal(create(ensemble, node, 1, "/p", ZK_PERSISTENT_SEQUENTIAL), ZK_OK);
		assert_false(exists(ensemble, node, "/e"));
		assert_int_equal(stats_of(ensemble, node).session_count, 0);
	}
}

/* ---- who is unknown to a leader ---- */

static int32_t last_error(const struct fake_ensemble *ensemble)
{
	struct txn txn;

	assert_int_equal(txn_decode(blob_bytes(ensemble->log[ensemble->log_count - 1]), &txn), 0);
	return txn.header.type == ZK_OP_ERROR ? txn.record.error.err : ZK_OK;
}

static int32_t set_as(struct fake_ensemble *ensemble, session_id_t id)
{
	const struct zk_set_data_request set = {
		.path = bytes_of_text("/p"), .data = BYTES_NULL, .version = -1};
	const struct auth_ids ids = AUTH_IDS_NONE;
	struct buf body = fake_record();
	struct zab_request request = {.session_id = id, .cxid = 7, .opcode = ZK_OP_SET_DATA};

	zk_set_data_request_write(&body, &set);
	request.body = buf_bytes(&body);
	fake_ensemble_request(ensemble, A, &request, &ids);
	buf_release(&body);
	return last_error(ensemble);
}

/* A learner that is behind still speaks for it: no lock's holder may write when its lock is gone.
 */
static void a_session_that_has_expired_is_not_taken_for_a_local_one(void **state)
{
	struct fake_ensemble *ensemble = *state;
	session_id_t id = fake_connect(fake_node(ensemble, A), 1);
	session_id_t local = fake_connect(fake_node(ensemble, A), 2);
	session_id_t leaders = fake_connect(fake_node(ensemble, LEADER), 3);

	assert_int_equal(create(ensemble, A, 1, "/p", ZK_PERSISTENT), ZK_OK);
	assert_int_equal(create(ensemble, A, 1, "/lock", ZK_EPHEMERAL), ZK_OK);
	assert_int_equal(set_as(ensemble, id), ZK_OK);
	assert_int_equal(set_as(ensemble, local), ZK_OK);
	assert_int_equal(set_as(ensemble, leaders), ZK_SESSIONMOVED);
	fake_request_bare(fake_node(ensemble, A), 1, ZK_OP_CLOSE_SESSION);
	fake_ensemble_pump(ensemble);
	assert_false(exists(ensemble, LEADER, "/lock"));
	assert_int_equal(set_as(ensemble, id), ZK_SESSIONEXPIRED);
	fake_ensemble_advance(ensemble, 39000);
	assert_int_equal(set_as(ensemble, id), ZK_SESSIONEXPIRED);
	/* And one that began at the leader is known there, or gone. */
	assert_int_equal(set_as(ensemble, leaders), ZK_SESSIONEXPIRED);
	fake_ensemble_pump(ensemble);
}

int main(void)
{
#define LOCAL(name) cmocka_unit_test_setup_teardown(name, setup, fake_ensemble_teardown)
	const struct CMUnitTest tests[] = {
		LOCAL(they_begin_write_and_end_without_a_transaction_of_their_own),
		LOCAL(the_end_waits_for_what_was_asked_before_it),
		LOCAL(who_is_silent_is_gone),
		LOCAL(they_come_back_to_their_server_alone),
		LOCAL(who_comes_back_gets_no_answer_of_before),
		LOCAL(the_first_ephemeral_makes_it_everybodys),
		LOCAL(one_in_a_multi_does_so_too),
		LOCAL(who_was_upgraded_is_kept_alive),
		cmocka_unit_test_setup_teardown(without_upgrades_there_is_none,
						setup_without_upgrades, fake_ensemble_teardown),
		LOCAL(a_session_that_has_expired_is_not_taken_for_a_local_one),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
