/* A follower between its observers and the leader. */
#include <errno.h>

#include "replica/tree/tree.h"
#include "src/zk/opcode.h"
#include "t/unit/lib/cmocka.h"
#include "t/unit/lib/sample-request.h"
#include "t/unit/server/fake-driver.h"

enum { ONE = 11, OTHER = 12, EPOCH = 7, PACKETS_MAX = 16, CLOSED = -1 /* as a packet's type */ };

struct follower {
	struct fake_driver driver;
	/* What it sends. */
	struct {
		zab_link_t observer; /* NONE: to the leader */
		int32_t type;
		int32_t opcode; /* of a REQUEST */
		bool is_valid;  /* of REVALIDATE's answer */
	} packets[PACKETS_MAX];
	int count;
	int taken;
};

static void divert(void *data, const struct server_action *action)
{
	struct follower *follower = data;
	const struct zab_packet *packet = &action->packet;
	struct zab_request request;
	session_id_t id;
	int at = follower->count++;

	assert_true(at < PACKETS_MAX);
	if (action->type == SERVER_CLOSE_LEARNER) {
		follower->packets[at].observer = action->link;
		follower->packets[at].type = CLOSED;
		return;
	}
	assert_true(action->type == SERVER_TO_LEADER || action->type == SERVER_TO_LEARNER);
	follower->packets[at].type = packet->type;
	if (action->type == SERVER_TO_LEARNER) {
		follower->packets[at].observer = action->link;
		if (packet->type == ZAB_REVALIDATE)
			assert_int_equal(zab_revalidated_read(packet->data, &id,
							      &follower->packets[at].is_valid),
					 0);
	} else if (packet->type == ZAB_REQUEST) {
		assert_int_equal(zab_request_read(packet->data, &request), 0);
		follower->packets[at].opcode = request.opcode;
	}
}

static int setup(void **state)
{
	struct follower *follower = test_calloc(1, sizeof(*follower));
	struct server_config config;

	server_config_init(&config);
	fake_driver_init_as(&follower->driver, &config, SERVER_LEARNER, EPOCH, tree_new(false),
			    divert, follower);
	*state = follower;
	return 0;
}

static int teardown(void **state)
{
	struct follower *follower = *state;

	fake_driver_release(&follower->driver);
	test_free(follower);
	return 0;
}

static void expect(struct follower *follower, zab_link_t observer, int32_t type, int32_t opcode)
{
	int at = follower->taken++;

	assert_true(at < follower->count);
	assert_int_equal(follower->packets[at].observer, observer);
	assert_int_equal(follower->packets[at].type, type);
	assert_int_equal(follower->packets[at].opcode, opcode);
}

static void expect_silence(const struct follower *follower)
{
	assert_int_equal(follower->taken, follower->count);
}

static void request(struct follower *follower, zab_link_t observer, session_id_t session_id,
		    int32_t opcode, struct bytes body)
{
	const struct zab_request asked = {
		.session_id = session_id, .cxid = 1, .opcode = opcode, .body = body};
	const struct auth_ids ids = AUTH_IDS_NONE;

	server_learner_request(follower->driver.server, observer, &asked, &ids);
	fake_perform_all(&follower->driver);
}

/* A delete of /a. */
static void write(struct follower *follower, zab_link_t observer, session_id_t session_id)
{
	static const uint8_t body[] = {0, 0, 0, 2, '/', 'a', 0xff, 0xff, 0xff, 0xff};

	request(follower, observer, session_id, ZK_OP_DELETE, bytes_of(body, sizeof(body)));
}

static void revalidate(struct follower *follower, zab_link_t observer, session_id_t session_id)
{
	const struct zab_session session = {.id = session_id, .timeout_ms = 4000};

	server_learner_revalidate(follower->driver.server, observer, &session);
	fake_perform_all(&follower->driver);
}

static void answer_revalidate(struct follower *follower, session_id_t session_id, bool is_valid)
{
	server_revalidated(follower->driver.server, session_id, is_valid);
	fake_perform_all(&follower->driver);
}

static void answer_sync(struct follower *follower)
{
	assert_true(server_synced(follower->driver.server));
	fake_perform_all(&follower->driver);
}

static void who_asked_gets_the_answer(void **state)
{
	struct follower *follower = *state;

	write(follower, ONE, 5);
	expect(follower, ZAB_LINK_NONE, ZAB_REQUEST, ZK_OP_DELETE);
	request(follower, ONE, 5, ZK_OP_SYNC, bytes_of("", 0));
	expect(follower, ZAB_LINK_NONE, ZAB_REQUEST, ZK_OP_SYNC);
	request(follower, OTHER, 6, ZK_OP_SYNC, bytes_of("", 0));
	expect(follower, ZAB_LINK_NONE, ZAB_REQUEST, ZK_OP_SYNC);
	revalidate(follower, OTHER, 7);
	expect(follower, ZAB_LINK_NONE, ZAB_REVALIDATE, 0);
	answer_sync(follower);
	expect(follower, ONE, ZAB_SYNC, 0);
	answer_sync(follower);
	expect(follower, OTHER, ZAB_SYNC, 0);
	answer_revalidate(follower, 7, true);
	assert_true(follower->packets[follower->taken].is_valid);
	expect(follower, OTHER, ZAB_REVALIDATE, 0);
	expect_silence(follower);
}

static void who_has_gone_gets_none_and_the_next_one_its_own(void **state)
{
	struct follower *follower = *state;

	request(follower, ONE, 5, ZK_OP_SYNC, bytes_of("", 0));
	request(follower, OTHER, 6, ZK_OP_SYNC, bytes_of("", 0));
	revalidate(follower, ONE, 5);
	follower->taken = follower->count;
	server_learner_closed(follower->driver.server, ONE);
	fake_perform_all(&follower->driver);
	answer_sync(follower);
	expect_silence(follower);
	answer_sync(follower);
	expect(follower, OTHER, ZAB_SYNC, 0);
	answer_revalidate(follower, 5, true);
	expect_silence(follower);
}

/*
 * A write at the old server would come behind what its client has asked for at the other. An Apache
 * observer would hang if it were only dropped.
 */
static void who_has_moved_writes_no_more_where_it_was(void **state)
{
	struct follower *follower = *state;

	write(follower, ONE, 5);
	revalidate(follower, OTHER, 5);
	follower->taken = follower->count;
	write(follower, ONE, 5);
	expect(follower, ONE, CLOSED, 0);
	request(follower, ONE, 5, ZK_OP_CLOSE_SESSION, bytes_of("", 0));
	expect(follower, ONE, CLOSED, 0);
	expect_silence(follower);
	write(follower, OTHER, 5);
	expect(follower, ZAB_LINK_NONE, ZAB_REQUEST, ZK_OP_DELETE);
	/* One that the leader doesn't know is forgotten. */
	answer_revalidate(follower, 5, false);
	expect(follower, OTHER, ZAB_REVALIDATE, 0);
	write(follower, ONE, 5);
	expect(follower, ZAB_LINK_NONE, ZAB_REQUEST, ZK_OP_DELETE);
}

static void who_comes_from_an_observer_writes_here_alone(void **state)
{
	struct follower *follower = *state;
	uint8_t password[ZK_PASSWORD_SIZE];

	write(follower, ONE, 5);
	session_password(5, password);
	fake_send_connect(&follower->driver, 1, 5, bytes_of(password, sizeof(password)), 0);
	follower->taken = follower->count;
	write(follower, ONE, 5);
	expect(follower, ONE, CLOSED, 0);
	expect_silence(follower);
	/* And back. */
	revalidate(follower, ONE, 5);
	assert_true(fake_is_closed(&follower->driver, 1));
	expect(follower, ZAB_LINK_NONE, ZAB_REVALIDATE, 0);
	write(follower, ONE, 5);
	expect(follower, ZAB_LINK_NONE, ZAB_REQUEST, ZK_OP_DELETE);
}

/* An Apache leader hangs at what doesn't decode, and ends at a check alone. */
static void what_would_be_a_leaders_end_is_replaced(void **state)
{
	static const int32_t opcodes[] = {ZK_OP_CREATE, ZK_OP_SET_DATA, ZK_OP_CHECK,
					  ZK_OP_DELETE_CONTAINER, ZK_OP_MULTI};
	struct follower *follower = *state;

	for (size_t at = 0; at < sizeof(opcodes) / sizeof(opcodes[0]); at++) {
		request(follower, ONE, 5, opcodes[at], bytes_of("", 0));
		expect(follower, ZAB_LINK_NONE, ZAB_REQUEST, ZK_OP_DELETE);
	}
}

static void a_write_that_the_leader_does_not_know_is_replaced(void **state)
{
	struct buf record = fake_record();

	sample_multi_write(&record, ZK_OP_TRY_REMOVE, (const char *[]){"/a", NULL});
	request(*state, ONE, 5, ZK_OP_MULTI, buf_bytes(&record));
	expect(*state, ZAB_LINK_NONE, ZAB_REQUEST, ZK_OP_DELETE);
	buf_release(&record);
}

static void sessions_of_observers_are_kept_alive(void **state)
{
	static const uint8_t table[] = {0, 0, 0, 0, 0, 0, 0, 5, 0, 0, 0x10, 0};
	struct follower *follower = *state;
	struct server *server = follower->driver.server;
	struct buf touched;

	assert_int_equal(server_learner_touched(server, 1, bytes_of(table, sizeof(table))), 0);
	assert_int_equal(server_learner_touched(server, 1, bytes_of(table, 11)), -EBADMSG);
	buf_init(&touched, 64);
	server_take_touched(server, &touched);
	assert_int_equal(touched.size, sizeof(table));
	assert_memory_equal(touched.data, table, sizeof(table));
	buf_release(&touched);
}

int main(void)
{
#define RELAY(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
	const struct CMUnitTest tests[] = {
		RELAY(who_asked_gets_the_answer),
		RELAY(who_has_gone_gets_none_and_the_next_one_its_own),
		RELAY(who_has_moved_writes_no_more_where_it_was),
		RELAY(who_comes_from_an_observer_writes_here_alone),
		RELAY(what_would_be_a_leaders_end_is_replaced),
		RELAY(sessions_of_observers_are_kept_alive),
		cmocka_unit_test_setup_teardown(a_write_that_the_leader_does_not_know_is_replaced,
						setup, teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
