/* Events that an ACL withholds, and the zxid after which the watches have reported every change. */
#include <stdlib.h>

#include "replica/tree/auth.h"
#include "src/base/mem.h"
#include "src/zk/changed.h"
#include "src/zk/opcode.h"
#include "src/zk/unreported.h"
#include "t/unit/server/server-fixture.h"

enum { WATCHER = 1, WRITER = 2 };

static void send_request(struct fake_driver *driver, connection_id_t id, struct zk_request *request)
{
	struct bytes body = zk_request_body(request);
	struct buf record = fake_record();

	buf_append(&record, body.data, bytes_size(body));
	fake_request(driver, id, request->opcode, &record);
	buf_release(&record);
	zk_request_release(request);
}

static zxid_t ask(struct fake_driver *driver)
{
	struct zk_request request;
	struct fake_reply reply;
	struct jute_reader body;
	struct zk_unreported answer = {0};

	zk_request_unreported(&request);
	send_request(driver, WATCHER, &request);
	do
		assert_true(fake_take_reply(driver, WATCHER, &reply));
	while (reply.header.xid != driver->connections[WATCHER].xid);
	jute_reader_init(&body, reply.body.data, bytes_size(reply.body), SIZE_MAX);
	assert_true(zk_unreported_read(reply.header.err, body, &answer));
	return answer.zxid;
}

static void only_changes_without_an_event_raise_it(void **state)
{
	struct fake_driver *driver = *state;
	struct buf encoded = fake_record();
	struct zk_request request;
	struct zk_acls hidden;
	zxid_t watched;

	assert_int_equal(zk_acls_parse("world:anyone:w", &encoded, &hidden), 0);
	(void)fake_connect(driver, WATCHER);
	(void)fake_connect(driver, WRITER);
	zk_request_add_watch(&request, bytes_of_text("/"), ZK_WATCH_PERSISTENT_RECURSIVE);
	send_request(driver, WATCHER, &request);
	watched = driver->committed;
	fake_create(driver, WRITER, "/a", "", 0);
	assert_int_equal(ask(driver), watched);

	zk_request_set_acl(&request, bytes_of_text("/a"), &hidden, -1);
	send_request(driver, WRITER, &request);
	assert_int_equal(ask(driver), watched + 2);

	fake_set_data(driver, WRITER, "/a", "unseen", -1);
	fake_create(driver, WRITER, "/b", "", 0);
	assert_int_equal(ask(driver), watched + 3);
	buf_release(&encoded);
}

static void create_with(struct fake_driver *driver, const char *path, const char *acl)
{
	struct zk_request request;
	struct zk_acls acls;
	struct buf encoded;

	buf_init(&encoded, SIZE_MAX);
	assert_int_equal(zk_acls_parse(acl, &encoded, &acls), 0);
	zk_request_create(&request, bytes_of_text(path), BYTES_NULL, &acls, 0, 0);
	send_request(driver, WRITER, &request);
	assert_int_equal(fake_take_code(driver, WRITER), ZK_OK);
	buf_release(&encoded);
}

/* Restores count data, exists and child watches of path, for a client that has seen nothing. */
static void restore(struct fake_driver *driver, int32_t opcode, const char *path, int32_t count)
{
	struct buf record = fake_record();

	jute_write_long(&record, 0);
	for (int list = 0; list < 3; list++) {
		jute_write_int(&record, count);
		for (int32_t i = 0; i < count; i++)
			jute_write_buffer(&record, bytes_of_text(path));
	}
	if (opcode == ZK_OP_SET_WATCHES2)
		jute_write_long(&record, 0); /* two empty lists */
	fake_request(driver, WATCHER, opcode, &record);
	buf_release(&record);
}

static void expect_events(struct fake_driver *driver, int count, int32_t code)
{
	struct fake_reply reply;

	for (int i = 0; i <= count; i++) {
		assert_true(fake_take_reply(driver, WATCHER, &reply));
		assert_int_equal(reply.header.xid == ZK_XID_NOTIFICATION, i < count);
	}
	assert_int_equal(reply.header.err, code);
}

static void restored_watches_report_only_readable_znodes(void **state)
{
	struct fake_driver *driver = *state;
	const struct zk_acls open = zk_acls_open();
	struct zk_request request;

	(void)fake_connect(driver, WATCHER);
	(void)fake_connect(driver, WRITER);
	create_with(driver, "/hidden", "world:anyone:cdwa");
	create_with(driver, "/shown", "ip:127.0.0.1:r");
	restore(driver, ZK_OP_SET_WATCHES, "/shown", 1);
	expect_events(driver, 3, ZK_OK);
	restore(driver, ZK_OP_SET_WATCHES, "/hidden/gone", 1);
	expect_events(driver, 2, ZK_OK);
	restore(driver, ZK_OP_SET_WATCHES, "/hidden", 1);
	expect_events(driver, 0, ZK_OK);
	restore(driver, ZK_OP_SET_WATCHES2, "/hidden", 1);
	expect_events(driver, 0, ZK_OK);

	/* The watches are still there when the permission returns. */
	zk_request_set_acl(&request, bytes_of_text("/hidden"), &open, -1);
	send_request(driver, WRITER, &request);
	fake_set_data(driver, WRITER, "/hidden", "", -1);
	fake_expect_event(driver, WATCHER, ZK_EVENT_NODE_DATA_CHANGED, "/hidden");
	fake_create(driver, WRITER, "/hidden/a", "", 0);
	fake_expect_event(driver, WATCHER, ZK_EVENT_NODE_CHILDREN_CHANGED, "/hidden");
}

static void the_checks_of_restored_watches_are_bounded(void **state)
{
	enum { ID_SIZE = 200000, COUNT = AUTH_CHECKED_SIZE_MAX / ID_SIZE };
	char *hidden = mem_printf("digest:u:%0*d:r", ID_SIZE, 0);
	char *shown = mem_printf("%s,world:anyone:r", hidden);
	struct fake_driver *driver = *state;

	(void)fake_connect(driver, WATCHER);
	(void)fake_connect(driver, WRITER);
	create_with(driver, "/hidden", hidden);
	create_with(driver, "/shown", shown);
	restore(driver, ZK_OP_SET_WATCHES, "/hidden", COUNT);
	expect_events(driver, 0, ZK_BADARGUMENTS);
	restore(driver, ZK_OP_SET_WATCHES, "/shown", COUNT);
	expect_events(driver, 3 * COUNT, ZK_OK);
	free(hidden);
	free(shown);
}

static void ask_for_changes(struct fake_driver *driver)
{
	const struct zk_changed_question question = {.path = bytes_of_text("/")};
	struct zk_request request;

	zk_request_changed(&request, &question);
	send_request(driver, WATCHER, &request);
}

static void answer_as_driver(struct fake_driver *driver, enum zk_code code)
{
	struct buf replies = fake_record();

	jute_write_int(&replies, code);
	jute_write_buffer(&replies, bytes_of("", 0));
	server_past_answered(driver->server, WATCHER, buf_bytes(&replies));
	fake_perform_all(driver);
	buf_release(&replies);
}

static void a_slow_history_holds_up_no_session(void **state)
{
	struct fake_driver *driver = *state;
	struct server_config config;

	server_config_init(&config);
	config.answers_past = true;
	server_start_anew(state, &config);
	(void)fake_connect(driver, WATCHER);
	ask_for_changes(driver);
	fake_read(driver, WATCHER, ZK_OP_EXISTS, "/", false);
	fake_create(driver, WATCHER, "/a", "", 0);
	fake_advance(driver, 100);
	fake_expect_nothing(driver, WATCHER);
	fake_advance(driver, ZK_CHANGED_WAIT_MS_MAX);
	fake_expect_reply(driver, WATCHER, 1, ZK_OPERATIONTIMEOUT);
	fake_expect_reply(driver, WATCHER, 2, ZK_OK);
	fake_expect_reply(driver, WATCHER, 3, ZK_OK);

	/* Other reads of the past have no limit, and never get the late answer. */
	fake_read(driver, WATCHER, ZK_OP_EXISTS, "/zookeeper/at", false);
	fake_advance(driver, 2LL * ZK_CHANGED_WAIT_MS_MAX);
	answer_as_driver(driver, ZK_OK);
	fake_expect_nothing(driver, WATCHER);
	answer_as_driver(driver, ZK_NOAUTH);
	fake_expect_reply(driver, WATCHER, 4, ZK_NOAUTH);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(only_changes_without_an_event_raise_it),
		TEST(restored_watches_report_only_readable_znodes),
		TEST(the_checks_of_restored_watches_are_bounded),
		TEST(a_slow_history_holds_up_no_session),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
