/* Requests that a learner must not forward, and what a leader makes of those that come all the
 * same; packets as Apache's servers send them. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "replica/tree/txn.h"
#include "src/zk/opcode.h"
#include "t/unit/lib/cmocka.h"
#include "t/unit/lib/vectors.h"
#include "t/unit/server/fake-ensemble.h"

enum { LEADER = FAKE_LEADER, A = 1, B = 2 };

static const struct session *tracked(struct fake_ensemble *ensemble, session_id_t id)
{
	return session_find(server_sessions(fake_node(ensemble, LEADER)->server), id);
}

/* The transaction that was proposed last. */
static struct txn last_txn(const struct fake_ensemble *ensemble)
{
	struct txn txn;

	assert_int_equal(txn_decode(blob_bytes(ensemble->log[ensemble->log_count - 1]), &txn), 0);
	return txn;
}

/* ---- what must not reach a leader ---- */

static void create_ttl(struct fake_driver *driver, connection_id_t id, int32_t flags, int64_t ttl)
{
	const struct zk_create_ttl_request create = {.create = {.path = bytes_of_text("/t"),
								.data = BYTES_NULL,
								.acls = zk_acls_open(),
								.flags = flags},
						     .ttl_ms = ttl};
	struct buf body = fake_record();

	zk_create_ttl_request_write(&body, &create);
	fake_request(driver, id, ZK_OP_CREATE_TTL, &body);
}

static void test_poison_is_answered_by_the_learner(void **state)
{
	static const int32_t undecodable[] = {
		ZK_OP_CREATE,   ZK_OP_CREATE2,  ZK_OP_CREATE_TTL,
		ZK_OP_DELETE,   ZK_OP_SET_DATA, ZK_OP_SET_ACL,
		ZK_OP_RECONFIG, ZK_OP_MULTI,    ZK_OP_CREATE_CONTAINER};
	struct fake_ensemble *ensemble = *state;
	struct fake_driver *a = fake_node(ensemble, A);
	size_t count;

	(void)fake_ensemble_connect(ensemble, A, 1);
	count = ensemble->request_count;
	for (size_t at = 0; at < sizeof(undecodable) / sizeof(undecodable[0]); at++) {
		fake_request_bare(a, 1, undecodable[at]);
		assert_int_equal(fake_take_code(a, 1), ZK_MARSHALLINGERROR);
	}
	fake_request_bare(a, 1, ZK_OP_DELETE_CONTAINER);
	assert_int_equal(fake_take_code(a, 1), ZK_BADARGUMENTS);
	create_ttl(a, 1, ZK_PERSISTENT, -1);
	assert_int_equal(fake_take_code(a, 1), ZK_BADARGUMENTS);
	create_ttl(a, 1, ZK_PERSISTENT_WITH_TTL, 0);
	assert_int_equal(fake_take_code(a, 1), ZK_BADARGUMENTS);
	fake_request_bare(a, 1, ZK_OP_CREATE_SESSION);
	assert_int_equal(fake_take_code(a, 1), ZK_UNIMPLEMENTED);
	assert_true(fake_is_closed(a, 1));
	(void)fake_ensemble_connect(ensemble, A, 2);
	fake_request_bare(a, 2, ZK_OP_CHECK);
	assert_int_equal(fake_take_code(a, 2), ZK_UNIMPLEMENTED);
	assert_true(fake_is_closed(a, 2));
	fake_ensemble_pump(ensemble);
	assert_int_equal(ensemble->request_count, count + 1);
}

static void test_what_is_refused_is_answered_in_its_turn(void **state)
{
	struct fake_ensemble *ensemble = *state;
	struct fake_driver *a = fake_node(ensemble, A);

	(void)fake_ensemble_connect(ensemble, A, 1);
	ensemble->is_slow = true;
	fake_create(a, 1, "/a", "x", 0);
	fake_request_bare(a, 1, ZK_OP_DELETE);
	fake_ensemble_pump(ensemble);
	fake_expect_nothing(a, 1);
	fake_ensemble_commit(ensemble, 1);
	fake_ensemble_pump(ensemble);
	fake_expect_reply(a, 1, 1, ZK_OK);
	fake_expect_reply(a, 1, 2, ZK_MARSHALLINGERROR);
}

/* ---- what a leader is sent all the same ---- */

static void send_raw(struct fake_ensemble *ensemble, session_id_t id, int32_t opcode,
		     struct bytes body, const struct auth_ids *ids)
{
	const struct zab_request raw = {
		.session_id = id, .cxid = 42, .opcode = opcode, .body = body};

	fake_ensemble_request(ensemble, A, &raw, ids);
	fake_ensemble_pump(ensemble);
}

/* Whoever waits for session and cxid hears of it. */
static void expect_error_txn(struct fake_ensemble *ensemble, size_t before, session_id_t id,
			     int32_t code)
{
	struct txn txn;

	assert_int_equal(ensemble->log_count, before + 1);
	txn = last_txn(ensemble);
	assert_int_equal(txn.header.session_id, id);
	assert_int_equal(txn.header.cxid, 42);
	assert_int_equal(txn.header.type, ZK_OP_ERROR);
	assert_int_equal(txn.record.error.err, code);
	assert_false(txn.has_digest);
}

static void test_harmful_requests_become_error_transactions(void **state)
{
	static const struct {
		int32_t opcode;
		int32_t code;
	} cases[] = {
		{ZK_OP_CREATE, ZK_MARSHALLINGERROR},     {ZK_OP_CREATE2, ZK_MARSHALLINGERROR},
		{ZK_OP_CREATE_TTL, ZK_MARSHALLINGERROR}, {ZK_OP_DELETE, ZK_MARSHALLINGERROR},
		{ZK_OP_SET_DATA, ZK_MARSHALLINGERROR},   {ZK_OP_SET_ACL, ZK_MARSHALLINGERROR},
		{ZK_OP_MULTI, ZK_MARSHALLINGERROR},      {ZK_OP_RECONFIG, ZK_MARSHALLINGERROR},
		{ZK_OP_CHECK, ZK_UNIMPLEMENTED},         {ZK_OP_DELETE_CONTAINER, ZK_BADARGUMENTS},
	};
	struct fake_ensemble *ensemble = *state;
	const struct auth_ids ids = AUTH_IDS_NONE;
	session_id_t id = fake_ensemble_connect(ensemble, A, 1);

	for (size_t at = 0; at < sizeof(cases) / sizeof(cases[0]); at++) {
		size_t before = ensemble->log_count;

		send_raw(ensemble, id, cases[at].opcode, bytes_of("", 0), &ids);
		expect_error_txn(ensemble, before, id, cases[at].code);
	}
}

static void test_requests_that_are_none_are_dropped(void **state)
{
	static const int32_t opcodes[] = {ZK_OP_PING,
					  ZK_OP_GET_DATA,
					  ZK_OP_ADD_WATCH,
					  ZK_OP_WHO_AM_I,
					  ZK_OP_AUTH,
					  ZK_OP_ERROR,
					  0,
					  999};
	struct fake_ensemble *ensemble = *state;
	session_id_t id = fake_ensemble_connect(ensemble, A, 1);
	size_t before = ensemble->log_count;

	for (size_t at = 0; at < sizeof(opcodes) / sizeof(opcodes[0]); at++)
		send_raw(ensemble, id, opcodes[at], bytes_of("", 0), NULL);
	assert_int_equal(ensemble->log_count, before);
}

static struct buf delete_body(void)
{
	const struct zk_path_version_request delete = {.path = bytes_of_text("/x"), .version = -1};
	struct buf body = fake_record();

	zk_path_version_request_write(&body, &delete);
	return body;
}

static void test_sessions_that_may_not_write_are_told_so(void **state)
{
	struct fake_ensemble *ensemble = *state;
	const struct auth_ids ids = AUTH_IDS_NONE;
	session_id_t own = fake_ensemble_connect(ensemble, A, 1);
	session_id_t others = fake_ensemble_connect(ensemble, B, 1);
	struct buf body = delete_body();
	size_t before = ensemble->log_count;

	send_raw(ensemble, 4711, ZK_OP_DELETE, buf_bytes(&body), &ids);
	expect_error_txn(ensemble, before++, 4711, ZK_SESSIONEXPIRED);
	send_raw(ensemble, others, ZK_OP_DELETE, buf_bytes(&body), &ids);
	expect_error_txn(ensemble, before++, others, ZK_SESSIONMOVED);
	send_raw(ensemble, own, ZK_OP_DELETE, buf_bytes(&body), NULL);
	expect_error_txn(ensemble, before++, own, ZK_MARSHALLINGERROR);
	send_raw(ensemble, own, ZK_OP_DELETE, buf_bytes(&body), &ids);
	expect_error_txn(ensemble, before++, own, ZK_NONODE);
	send_raw(ensemble, others, ZK_OP_CLOSE_SESSION, bytes_of("", 0), NULL);
	expect_error_txn(ensemble, before++, others, ZK_SESSIONMOVED);
	send_raw(ensemble, 4711, ZK_OP_CLOSE_SESSION, bytes_of("", 0), NULL);
	expect_error_txn(ensemble, before++, 4711, ZK_SESSIONEXPIRED);
	assert_non_null(tracked(ensemble, others));
	buf_release(&body);
}

static void test_session_is_created_once(void **state)
{
	struct fake_ensemble *ensemble = *state;
	session_id_t others = fake_ensemble_connect(ensemble, B, 1);
	size_t before = ensemble->log_count;

	send_raw(ensemble, others, ZK_OP_CREATE_SESSION, bytes_of("\0\0\x1f\x40", 4), NULL);
	expect_error_txn(ensemble, before++, others, ZK_SESSIONEXPIRED);
	send_raw(ensemble, 0, ZK_OP_CREATE_SESSION, bytes_of("\0\0\x1f\x40", 4), NULL);
	expect_error_txn(ensemble, before++, 0, ZK_BADARGUMENTS);
	send_raw(ensemble, 4711, ZK_OP_CREATE_SESSION, bytes_of("\0\0\x1f", 3), NULL);
	expect_error_txn(ensemble, before++, 4711, ZK_MARSHALLINGERROR);
	assert_int_equal(tracked(ensemble, others)->owner, B);
	assert_false(fake_is_closed(fake_node(ensemble, B), 1));
}

/* ---- ephemerals: a closeSession that is too large ends every server of Apache's ---- */

enum { EPHEMERAL_PATH_SIZE = 199, SMALL_MAXBUFFER = 2048 };

static const char *long_path(char *path, int number)
{
	memset(path, 'x', EPHEMERAL_PATH_SIZE);
	path[EPHEMERAL_PATH_SIZE] = '\0';
	path[0] = '/';
	path[1] = (char)('a' + number);
	return path;
}

static struct fake_driver *connect_to_small_ensemble(struct fake_ensemble *ensemble)
{
	struct server_config config;

	fake_ensemble_release(ensemble);
	server_config_init(&config);
	config.jute_maxbuffer = SMALL_MAXBUFFER;
	fake_ensemble_init(ensemble, &config);
	(void)fake_ensemble_connect(ensemble, A, 1);
	return fake_node(ensemble, A);
}

static void expect_full_close_session(struct fake_ensemble *ensemble)
{
	fake_request_bare(fake_node(ensemble, A), 1, ZK_OP_CLOSE_SESSION);
	fake_ensemble_pump(ensemble);
	assert_int_equal(last_txn(ensemble).header.type, ZK_OP_CLOSE_SESSION);
	assert_in_range(bytes_size(blob_bytes(ensemble->log[ensemble->log_count - 1])),
			2 * SMALL_MAXBUFFER - EPHEMERAL_PATH_SIZE - 4, 2 * SMALL_MAXBUFFER);
	assert_int_equal(tree_ephemeral_count(fake_node(ensemble, B)->tree), 0);
}

static void test_ephemerals_of_a_learner_leave_a_readable_close_session(void **state)
{
	struct fake_ensemble *ensemble = *state;
	struct fake_driver *a = connect_to_small_ensemble(ensemble);
	char path[EPHEMERAL_PATH_SIZE + 1];
	int32_t code;
	int at = 0;

	do {
		fake_create(a, 1, long_path(path, at++), "", ZK_EPHEMERAL);
		fake_ensemble_pump(ensemble);
		code = fake_take_code(a, 1);
	} while (code == ZK_OK && at < 26);
	assert_int_equal(code, ZK_BADARGUMENTS);
	expect_full_close_session(ensemble);
}

/* An Apache leader refuses none of them, so what is on its way counts here. */
static void test_learner_forwards_no_ephemeral_too_many(void **state)
{
	enum { FIT_COUNT = (2 * SMALL_MAXBUFFER - 48) / (EPHEMERAL_PATH_SIZE + 4) };
	struct fake_ensemble *ensemble = *state;
	struct fake_driver *a = connect_to_small_ensemble(ensemble);
	size_t before = ensemble->request_count;
	char path[EPHEMERAL_PATH_SIZE + 1];

	for (int at = 0; at < FIT_COUNT + 3; at++)
		fake_create(a, 1, long_path(path, at), "", ZK_EPHEMERAL);
	fake_ensemble_pump(ensemble);
	assert_int_equal(ensemble->request_count, before + FIT_COUNT);
	for (int at = 0; at < FIT_COUNT + 3; at++)
		fake_expect_reply(a, 1, at + 1, at < FIT_COUNT ? ZK_OK : ZK_BADARGUMENTS);
	expect_full_close_session(ensemble);
}

static void append_create(struct buf *multi, const char *path, int32_t flags)
{
	const struct zk_multi_header header = {.type = ZK_OP_CREATE, .err = -1};
	const struct zk_create_request create = {.path = bytes_of_text(path),
						 .data = BYTES_NULL,
						 .acls = zk_acls_open(),
						 .flags = flags};

	zk_multi_header_write(multi, &header);
	zk_create_request_write(multi, &create);
}

static void create_together(struct fake_driver *driver, connection_id_t id, int count,
			    int32_t flags)
{
	const struct zk_multi_header end = {.type = -1, .done = true, .err = -1};
	char path[EPHEMERAL_PATH_SIZE + 1];
	struct buf multi = fake_record();

	for (int at = 0; at < count; at++)
		append_create(&multi, long_path(path, at), flags);
	zk_multi_header_write(&multi, &end);
	fake_request(driver, id, ZK_OP_MULTI, &multi);
}

static void test_multi_counts_all_of_its_ephemerals(void **state)
{
	struct fake_ensemble *ensemble = *state;
	struct fake_driver *a = connect_to_small_ensemble(ensemble);
	size_t before = ensemble->request_count;

	create_together(a, 1, 20, ZK_EPHEMERAL);
	assert_int_equal(fake_take_code(a, 1), ZK_BADARGUMENTS);
	assert_int_equal(ensemble->request_count, before);
	/* With their sequence numbers 19 are too many. */
	create_together(a, 1, 19, ZK_EPHEMERAL_SEQUENTIAL);
	assert_int_equal(fake_take_code(a, 1), ZK_BADARGUMENTS);
	create_together(a, 1, 10, ZK_EPHEMERAL);
	create_together(a, 1, 10, ZK_PERSISTENT);
	fake_ensemble_pump(ensemble);
	assert_int_equal(ensemble->request_count, before + 2);
}

/* ---- intake ---- */

static void test_requests_wait_in_order_for_intake(void **state)
{
	struct fake_ensemble *ensemble = *state;
	struct fake_driver *a = fake_node(ensemble, A);
	size_t before;

	(void)fake_ensemble_connect(ensemble, A, 1);
	fake_intake(fake_node(ensemble, LEADER), false);
	before = ensemble->log_count;
	fake_create(a, 1, "/a", "x", 0);
	fake_read(a, 1, ZK_OP_SYNC, "/", false);
	fake_set_data(a, 1, "/a", "y", 0);
	fake_ensemble_pump(ensemble);
	assert_int_equal(ensemble->log_count, before);
	fake_intake(fake_node(ensemble, LEADER), true);
	fake_ensemble_pump(ensemble);
	fake_expect_reply(a, 1, 1, ZK_OK);
	fake_expect_reply(a, 1, 2, ZK_OK);
	fake_expect_reply(a, 1, 3, ZK_OK);
}

/* Apache's learners limit the number of requests that they forward, but not their size. */
static void test_writes_of_a_learner_that_sends_on_and_on_are_throttled(void **state)
{
	enum { BODY_SIZE = 1024 * 1024, COUNT = 100 };
	struct fake_ensemble *ensemble = *state;
	char *body = test_calloc(1, BODY_SIZE);
	struct zab_request raw = {
		.session_id = 1, .opcode = ZK_OP_SET_DATA, .body = bytes_of(body, BODY_SIZE)};

	fake_intake(fake_node(ensemble, LEADER), false);
	for (raw.cxid = 1; raw.cxid <= COUNT; raw.cxid++)
		fake_ensemble_request(ensemble, A, &raw, NULL);
	test_free(body);
	fake_intake(fake_node(ensemble, LEADER), true);
	assert_false(ensemble->nodes[A].is_cut);
	assert_int_equal(ensemble->log_count, COUNT);
	assert_int_equal(last_txn(ensemble).header.cxid, COUNT);
	assert_int_equal(last_txn(ensemble).record.error.err, ZK_THROTTLEDOP);
}

static void test_learner_that_floods_even_with_headers_is_cut(void **state)
{
	struct fake_ensemble *ensemble = *state;
	struct server *leader = fake_node(ensemble, LEADER)->server;
	const struct zab_request raw = {
		.session_id = 1, .opcode = ZK_OP_SET_DATA, .body = bytes_of("", 0)};
	struct server_action action = {.type = SERVER_SEND};

	fake_intake(fake_node(ensemble, LEADER), false);
	for (int at = 0; at < 2000000 && !server_take_action(leader, &action); at++)
		server_learner_request(leader, ensemble->nodes[A].link, &raw, NULL);
	assert_int_equal(action.type, SERVER_CLOSE_LEARNER);
	fake_intake(fake_node(ensemble, LEADER), true);
	assert_int_equal(ensemble->log_count, 0);
}

static void send_large_write(struct fake_driver *driver, connection_id_t id)
{
	enum { SIZE = 1000000 };
	char *value = test_calloc(1, SIZE + 1);

	memset(value, 'x', SIZE);
	fake_set_data(driver, id, "/none", value, -1);
	test_free(value);
}

static void test_closing_does_not_evade_the_limit_on_forwarded_bytes(void **state)
{
	enum { COUNT = 40, LAST = COUNT + 1, MODEST };
	struct fake_ensemble *ensemble = *state;
	struct fake_driver *a = fake_node(ensemble, A);

	for (connection_id_t id = 1; id <= MODEST; id++)
		(void)fake_ensemble_connect(ensemble, A, id);
	for (connection_id_t id = 1; id <= COUNT; id++) {
		send_large_write(a, id);
		fake_close(a, id);
	}
	send_large_write(a, LAST);
	assert_true(a->connections[LAST].is_paused);
	fake_create(a, MODEST, "/modest", "", 0);
	assert_false(a->connections[MODEST].is_paused);
	fake_advance(a, 1);
	fake_ensemble_pump(ensemble);
	assert_int_equal(fake_take_code(a, MODEST), ZK_OK);
	assert_int_equal(fake_take_code(a, LAST), ZK_NONODE);
}

static void test_what_a_lost_learner_waited_for_is_forgotten(void **state)
{
	struct fake_ensemble *ensemble = *state;
	struct fake_driver *leader = fake_node(ensemble, LEADER);
	uint8_t password[ZK_PASSWORD_SIZE];
	session_id_t id;

	(void)fake_ensemble_connect(ensemble, LEADER, 1);
	id = fake_ensemble_connect(ensemble, A, 2);
	ensemble->is_slow = true;
	fake_create(leader, 1, "/a", "x", 0);
	session_password(id, password);
	fake_send_connect(fake_node(ensemble, A), 1, id, bytes_of(password, sizeof(password)), 0);
	fake_ensemble_pump(ensemble);
	server_learner_closed(leader->server, ensemble->nodes[A].link);
	fake_perform_all(leader);
	fake_ensemble_commit(ensemble, SIZE_MAX);
	fake_ensemble_pump(ensemble);
	fake_expect_nothing(fake_node(ensemble, A), 1);
}

/* ---- digests ---- */

static void test_wrong_digest_of_the_leader_is_counted(void **state)
{
	struct fake_ensemble *ensemble = *state;
	struct fake_driver *a = fake_node(ensemble, A);
	struct txn txn = {.header = {.session_id = 1,
				     .zxid = zxid_make(FAKE_EPOCH, 1),
				     .type = ZK_OP_CREATE_SESSION},
			  .record = {.type = ZK_OP_CREATE_SESSION, .create_session = {4000}},
			  .has_digest = true,
			  .digest = {.version = TXN_DIGEST_VERSION, .tree_digest = 1}};
	struct server_stats stats;
	struct buf bytes = fake_record();

	txn_encode(&bytes, &txn);
	server_deliver(a->server, txn.header.zxid, buf_bytes(&bytes));
	fake_perform_all(a);
	server_get_stats(a->server, &stats);
	assert_int_equal(stats.digest_mismatches, 1);
	assert_int_equal(stats.digest_mismatch_zxid, txn.header.zxid);
	buf_release(&bytes);
}

static void test_transaction_that_does_not_fit_is_counted_without_a_digest(void **state)
{
	struct fake_driver *a = fake_node(*state, A);
	struct txn txn = {
		.header = {.session_id = 1, .zxid = zxid_make(FAKE_EPOCH, 1), .type = ZK_OP_DELETE},
		.record = {.type = ZK_OP_DELETE, .delete = {bytes_of_text("/none")}},
	};
	struct buf bytes = fake_record();

	txn_encode(&bytes, &txn);
	server_deliver(a->server, txn.header.zxid, buf_bytes(&bytes));
	fake_perform_all(a);
	assert_int_equal(server_digest_mismatches(a->server), 1);
	buf_release(&bytes);
}

/* ---- bytes, as Apache's servers sent them ---- */

static const session_id_t CAPTURED_SESSION = 0x0300000000000001;

/* The last packet of a server and the one before, and what Apache's sent. */
struct capture {
	struct fake_driver driver;
	struct buf sent;
	struct buf sent_before;
	zab_link_t synced; /* of the last SERVER_SYNC */
	struct vectors vectors;
};

static void capture(void *data, const struct server_action *action)
{
	struct capture *all = data;
	struct buf before = all->sent;

	if (action->type == SERVER_SYNC)
		all->synced = action->link;
	if (action->type == SERVER_APPEND || action->type == SERVER_SYNC)
		return;
	assert_true(action->type == SERVER_TO_LEADER || action->type == SERVER_TO_LEARNER);
	all->sent = all->sent_before;
	all->sent_before = before;
	buf_reset(&all->sent);
	zab_packet_write(&all->sent, &action->packet);
}

static void capture_init(struct capture *all, enum server_role role)
{
	struct server_config config;

	server_config_init(&config);
	config.first_session_id = CAPTURED_SESSION;
	vectors_load(&all->vectors, "vectors-quorum.txt");
	buf_init(&all->sent, SIZE_MAX);
	buf_init(&all->sent_before, SIZE_MAX);
	fake_driver_init_as(&all->driver, &config, role, 1, tree_new(false), capture, all);
}

static void capture_release(struct capture *all)
{
	fake_driver_release(&all->driver);
	buf_release(&all->sent);
	buf_release(&all->sent_before);
	vectors_release(&all->vectors);
	test_free(all);
}

/* note, or what begins with this word. */
static bool is_noted(const struct vector *vector, const char *word)
{
	size_t size = strlen(word);

	return strncmp(vector->note, word, size) == 0 &&
	       (vector->note[size] == '\0' || vector->note[size] == ' ');
}

/* The packet of the conversation of CAPTURED_SESSION with that note. */
static struct bytes find_vector(const struct capture *all, char direction, const char *note)
{
	bool is_there = false;

	for (size_t at = 0; at < all->vectors.count; at++) {
		const struct vector *vector = &all->vectors.items[at];

		is_there |= strstr(vector->note, "broadcast phase") != NULL;
		if (is_there && vector->direction == direction && is_noted(vector, note))
			return vector->bytes;
	}
	fail_msg("no vector %c %s", direction, note);
	return BYTES_NULL;
}

static void expect_captured(const struct capture *all, char direction, const char *note)
{
	assert_true(bytes_equal(buf_bytes(&all->sent), find_vector(all, direction, note)));
}

static struct zab_packet read_vector(const struct capture *all, char direction, const char *note)
{
	struct bytes bytes = find_vector(all, direction, note);
	struct zab_packet packet;

	assert_int_equal(zab_packet_read(bytes, SIZE_MAX, &packet), bytes_size(bytes));
	return packet;
}

static void deliver_captured(struct capture *all, const char *note)
{
	struct zab_packet proposal = read_vector(all, '<', note);

	server_deliver(all->driver.server, proposal.zxid, proposal.data);
	fake_perform_all(&all->driver);
}

static void send_captured_connect(struct fake_driver *driver, connection_id_t id,
				  session_id_t session_id)
{
	uint8_t password[ZK_PASSWORD_SIZE] = {0};
	const struct zk_connect_request request = {.timeout_ms = 20000,
						   .session_id = session_id,
						   .password =
							   bytes_of(password, sizeof(password))};
	struct buf frame = fake_record();

	session_password(session_id, password);
	zk_connect_request_write(&frame, &request);
	fake_open(driver, id, "127.0.0.1");
	fake_send(driver, id, buf_bytes(&frame));
	buf_release(&frame);
}

static void test_learners_packets_are_apaches(void **state)
{
	struct capture *all = test_calloc(1, sizeof(*all));
	struct fake_driver *driver = &all->driver;
	const struct zk_path_record path = {.path = bytes_of_text("/")};
	struct buf body = fake_record();
	struct buf table = fake_record();
	struct zab_packet ping;

	capture_init(all, SERVER_LEARNER);
	send_captured_connect(driver, 1, 0);
	expect_captured(all, '>', "REQUEST createSession");
	deliver_captured(all, "PROPOSAL createSession");
	assert_int_equal(fake_take_session(driver, 1), CAPTURED_SESSION);
	fake_create(driver, 1, "/f", "1", 0);
	expect_captured(all, '>', "REQUEST create");
	deliver_captured(all, "PROPOSAL create");
	assert_int_equal(fake_take_code(driver, 1), ZK_OK);
	zk_path_record_write(&body, &path);
	fake_request(driver, 1, ZK_OP_SYNC, &body);
	expect_captured(all, '>', "REQUEST sync");
	send_captured_connect(driver, 2, CAPTURED_SESSION);
	/* With a sync of our own behind it. */
	assert_true(bytes_equal(buf_bytes(&all->sent_before),
				find_vector(all, '>', "REVALIDATE known")));
	server_take_touched(driver->server, &table);
	ping = read_vector(all, '>', "PING with one touched session");
	assert_true(bytes_equal(buf_bytes(&table), ping.data));
	buf_release(&table);
	capture_release(all);
}

static void test_leaders_packets_are_apaches(void **state)
{
	struct capture *all = test_calloc(1, sizeof(*all));
	struct server *server;
	struct zab_packet packet;
	struct zab_request asked;
	struct zab_session session;

	capture_init(all, SERVER_LEADER);
	server = all->driver.server;
	packet = read_vector(all, '>', "REQUEST createSession");
	assert_int_equal(zab_request_read(packet.data, &asked), 0);
	server_learner_request(server, 1, &asked, NULL);
	fake_perform_all(&all->driver);
	packet = read_vector(all, '>', "REVALIDATE known");
	assert_int_equal(zab_session_read(packet.data, &session), 0);
	server_learner_revalidate(server, 1, &session);
	fake_perform_all(&all->driver);
	assert_int_equal(all->sent.size, 0);
	server_committed(server, zxid_make(1, 1));
	fake_perform_all(&all->driver);
	expect_captured(all, '<', "REVALIDATE");
	session.id = 0x4d;
	server_learner_revalidate(server, 1, &session);
	fake_perform_all(&all->driver);
	assert_int_equal(all->sent.data[all->sent.size - 5], 0); /* not valid */
	packet = read_vector(all, '>', "REQUEST sync");
	assert_int_equal(zab_request_read(packet.data, &asked), 0);
	server_learner_request(server, 1, &asked, NULL);
	fake_perform_all(&all->driver);
	assert_int_equal(all->synced, 1);
	/* The core answers it. A follower passes that packet on to its observer. */
	capture_release(all);
	all = test_calloc(1, sizeof(*all));
	capture_init(all, SERVER_LEARNER);
	packet = read_vector(all, '>', "REQUEST sync");
	assert_int_equal(zab_request_read(packet.data, &asked), 0);
	server_learner_request(all->driver.server, 1, &asked, NULL);
	fake_perform_all(&all->driver);
	assert_true(server_synced(all->driver.server));
	fake_perform_all(&all->driver);
	expect_captured(all, '<', "SYNC");
	capture_release(all);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
#define ENSEMBLE(name)                                                                             \
	cmocka_unit_test_setup_teardown(name, fake_ensemble_setup, fake_ensemble_teardown)
		ENSEMBLE(test_poison_is_answered_by_the_learner),
		ENSEMBLE(test_what_is_refused_is_answered_in_its_turn),
		ENSEMBLE(test_harmful_requests_become_error_transactions),
		ENSEMBLE(test_requests_that_are_none_are_dropped),
		ENSEMBLE(test_sessions_that_may_not_write_are_told_so),
		ENSEMBLE(test_session_is_created_once),
		ENSEMBLE(test_ephemerals_of_a_learner_leave_a_readable_close_session),
		ENSEMBLE(test_learner_forwards_no_ephemeral_too_many),
		ENSEMBLE(test_multi_counts_all_of_its_ephemerals),
		ENSEMBLE(test_requests_wait_in_order_for_intake),
		ENSEMBLE(test_writes_of_a_learner_that_sends_on_and_on_are_throttled),
		ENSEMBLE(test_learner_that_floods_even_with_headers_is_cut),
		ENSEMBLE(test_closing_does_not_evade_the_limit_on_forwarded_bytes),
		ENSEMBLE(test_what_a_lost_learner_waited_for_is_forgotten),
		ENSEMBLE(test_wrong_digest_of_the_leader_is_counted),
		ENSEMBLE(test_transaction_that_does_not_fit_is_counted_without_a_digest),
		cmocka_unit_test(test_learners_packets_are_apaches),
		cmocka_unit_test(test_leaders_packets_are_apaches),
	};

	return cmocka_run_group_tests_name("ensemble-requests", tests, NULL, NULL);
}
