/* The zxid after which a connection's watches have reported every change. */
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
	zxid_t zxid = -1;

	zk_request_unreported(&request);
	send_request(driver, WATCHER, &request);
	do
		assert_true(fake_take_reply(driver, WATCHER, &reply));
	while (reply.header.xid != driver->connections[WATCHER].xid);
	jute_reader_init(&body, reply.body.data, bytes_size(reply.body), SIZE_MAX);
	assert_true(zk_unreported_read(reply.header.err, body, &zxid));
	return zxid;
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

int main(void)
{
	const struct CMUnitTest tests[] = {TEST(only_changes_without_an_event_raise_it)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
