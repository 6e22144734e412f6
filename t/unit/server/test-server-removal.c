/* What time does: containers and TTL znodes go by the server's own transactions. */
#include <stdio.h>

#include "replica/tree/txn.h"
#include "src/zk/opcode.h"
#include "t/unit/server/server-fixture.h"

#define INTERVAL_MS INT64_C(1000)
#define TTL_MS      INT64_C(5000)

static struct fake_driver *start(void **state, int32_t per_minute, msec_t never_used_max_ms)
{
	struct fake_driver *driver;
	struct server_config config;

	server_config_init(&config);
	config.extended_types = true;
	config.removal_interval_ms = INTERVAL_MS;
	config.removals_per_minute = per_minute;
	config.never_used_max_ms = never_used_max_ms;
	server_start_anew(state, &config);
	driver = *state;
	(void)fake_connect(driver, 1);
	return driver;
}

static void create(struct fake_driver *driver, const char *path, int32_t flags, int64_t ttl_ms)
{
	const struct zk_create_ttl_request request = {
		.create = {.path = bytes_of_text(path),
			   .data = bytes_of_text("x"),
			   .acls = zk_acls_open(),
			   .flags = flags},
		.ttl_ms = ttl_ms,
	};
	struct buf record = fake_record();

	if (flags == ZK_PERSISTENT_WITH_TTL)
		zk_create_ttl_request_write(&record, &request);
	else
		zk_create_request_write(&record, &request.create);
	fake_request(driver, 1,
		     flags == ZK_PERSISTENT_WITH_TTL ? ZK_OP_CREATE_TTL
		     : flags == ZK_CONTAINER         ? ZK_OP_CREATE_CONTAINER
						     : ZK_OP_CREATE,
		     &record);
}

/* One that has had a child. */
static void create_used(struct fake_driver *driver, const char *path)
{
	char child[64];

	(void)snprintf(child, sizeof(child), "%s/child", path);
	create(driver, path, ZK_CONTAINER, 0);
	create(driver, child, ZK_PERSISTENT, 0);
	fake_delete(driver, 1, child, -1);
}

static bool is_there(const struct fake_driver *driver, const char *path)
{
	return tree_find(driver->tree, bytes_of_text(path)) != NULL;
}

static size_t count_children(const struct fake_driver *driver, const char *path)
{
	return znode_child_count(tree_find(driver->tree, bytes_of_text(path)));
}

/* A client that pings; time passes as it does for the loop. */
static void pass(struct fake_driver *driver, msec_t time_ms)
{
	msec_t end_ms = driver->now_ms + time_ms;

	while (driver->now_ms < end_ms) {
		msec_t due_ms = server_next_tick_ms(driver->server);

		if (due_ms > end_ms)
			due_ms = end_ms;
		fake_request_bare(driver, 1, ZK_OP_PING);
		fake_advance(driver, due_ms > driver->now_ms ? due_ms - driver->now_ms : 0);
	}
}

static void test_a_container_goes_behind_its_last_child(void **state)
{
	struct fake_driver *driver = start(state, 10000, 0);

	create(driver, "/never-used", ZK_CONTAINER, 0);
	create(driver, "/used", ZK_CONTAINER, 0);
	create(driver, "/used/child", ZK_PERSISTENT, 0);
	create(driver, "/persistent", ZK_PERSISTENT, 0);
	create(driver, "/persistent/child", ZK_PERSISTENT, 0);
	fake_delete(driver, 1, "/persistent/child", -1);
	pass(driver, 3 * INTERVAL_MS);
	assert_true(is_there(driver, "/used"));
	fake_delete(driver, 1, "/used/child", -1);
	pass(driver, INTERVAL_MS - 1);
	assert_true(is_there(driver, "/used"));
	pass(driver, 2);
	assert_false(is_there(driver, "/used"));
	pass(driver, 10 * INTERVAL_MS);
	assert_true(is_there(driver, "/never-used"));
	assert_true(is_there(driver, "/persistent"));
}

static void test_one_that_never_had_a_child_goes_if_it_is_told_to(void **state)
{
	struct fake_driver *driver = start(state, 10000, 3 * INTERVAL_MS);

	create(driver, "/never-used", ZK_CONTAINER, 0);
	pass(driver, 3 * INTERVAL_MS);
	assert_true(is_there(driver, "/never-used"));
	pass(driver, INTERVAL_MS);
	assert_false(is_there(driver, "/never-used"));
}

static void test_containers_within_each_other_go_one_check_after_the_other(void **state)
{
	struct fake_driver *driver = start(state, 10000, 0);

	create(driver, "/a", ZK_CONTAINER, 0);
	create_used(driver, "/a/b");
	pass(driver, INTERVAL_MS + 1);
	assert_true(is_there(driver, "/a"));
	assert_false(is_there(driver, "/a/b"));
	pass(driver, INTERVAL_MS);
	assert_false(is_there(driver, "/a"));
}

static void test_a_ttl_counts_from_the_last_write_and_not_with_children(void **state)
{
	struct fake_driver *driver = start(state, 10000, 0);

	create(driver, "/left", ZK_PERSISTENT_WITH_TTL, TTL_MS);
	create(driver, "/written", ZK_PERSISTENT_WITH_TTL, TTL_MS);
	create(driver, "/parent", ZK_PERSISTENT_WITH_TTL, TTL_MS);
	create(driver, "/parent/child", ZK_PERSISTENT, 0);
	pass(driver, TTL_MS);
	assert_true(is_there(driver, "/left"));
	fake_set_data(driver, 1, "/written", "y", -1);
	pass(driver, INTERVAL_MS);
	assert_false(is_there(driver, "/left"));
	pass(driver, TTL_MS - INTERVAL_MS);
	assert_true(is_there(driver, "/written"));
	pass(driver, INTERVAL_MS);
	assert_false(is_there(driver, "/written"));
	assert_true(is_there(driver, "/parent"));
	fake_delete(driver, 1, "/parent/child", -1);
	pass(driver, INTERVAL_MS);
	assert_false(is_there(driver, "/parent"));
}

/* Between the look and the delete is what others have proposed, and nobody has applied. */
static void test_what_is_proposed_counts(void **state)
{
	struct fake_driver *driver = start(state, 10000, 0);
	size_t logged;

	create_used(driver, "/gets-a-child");
	create_used(driver, "/goes");
	create_used(driver, "/is-made-anew");
	create(driver, "/written", ZK_PERSISTENT_WITH_TTL, 1);
	driver->is_slow = true;
	create(driver, "/gets-a-child/again", ZK_PERSISTENT, 0);
	fake_delete(driver, 1, "/goes", -1);
	fake_delete(driver, 1, "/is-made-anew", -1);
	create(driver, "/is-made-anew", ZK_PERSISTENT, 0);
	pass(driver, INTERVAL_MS - 1);
	fake_set_data(driver, 1, "/written", "y", -1);
	logged = driver->log_count;
	pass(driver, 1);
	assert_int_equal(driver->log_count, logged);
	fake_commit_all(driver);
	assert_true(is_there(driver, "/gets-a-child/again"));
	assert_true(is_there(driver, "/is-made-anew"));
	assert_true(is_there(driver, "/written"));
}

/* And so does the delete itself for the requests behind it. */
static void test_a_removal_is_proposed_once(void **state)
{
	struct fake_driver *driver = start(state, 10000, 0);
	size_t logged;

	create_used(driver, "/used");
	driver->is_slow = true;
	logged = driver->log_count;
	pass(driver, 5 * INTERVAL_MS);
	assert_int_equal(driver->log_count, logged + 1);
	create(driver, "/used/late", ZK_PERSISTENT, 0);
	fake_commit_all(driver);
	assert_false(is_there(driver, "/used"));
}

static void test_the_transaction_is_apaches(void **state)
{
	struct fake_driver *driver = start(state, 10000, 0);
	struct txn txn;

	create_used(driver, "/used");
	pass(driver, INTERVAL_MS);
	assert_int_equal(txn_decode(blob_bytes(driver->log[driver->log_count - 1]), &txn), 0);
	assert_int_equal(txn.header.type, ZK_OP_DELETE_CONTAINER);
	assert_int_equal(txn.header.session_id, 0);
	assert_int_equal(txn.header.cxid, 0);
	assert_int_equal(txn.header.time, driver->wall_ms);
	assert_true(bytes_equal_text(txn.record.delete.path, "/used"));
	assert_true(txn.has_digest);
	assert_int_equal(txn.digest.tree_digest, (int64_t)tree_digest(driver->tree));
}

static void test_no_more_go_in_a_minute_than_may(void **state)
{
	struct fake_driver *driver = start(state, 60, 0);
	char path[32];

	create(driver, "/all", ZK_PERSISTENT, 0);
	for (int at = 0; at < 10; at++) {
		(void)snprintf(path, sizeof(path), "/all/%d", at);
		create_used(driver, path);
	}
	pass(driver, INTERVAL_MS);
	assert_int_equal(count_children(driver, "/all"), 9);
	pass(driver, 999);
	assert_int_equal(count_children(driver, "/all"), 9);
	pass(driver, 4001);
	assert_int_equal(count_children(driver, "/all"), 4);
}

/* More than one turn looks at. */
static void test_all_are_looked_at(void **state)
{
	struct fake_driver *driver = start(state, INT32_MAX, 0);
	char path[32];

	create(driver, "/all", ZK_PERSISTENT, 0);
	for (int at = 0; at < 2500; at++) {
		(void)snprintf(path, sizeof(path), "/all/%d", at);
		if (at % 100 == 99)
			create_used(driver, path);
		else
			create(driver, path, ZK_CONTAINER, 0);
	}
	pass(driver, INTERVAL_MS + 10);
	assert_int_equal(count_children(driver, "/all"), 2475);
}

static void test_none_goes_while_no_write_may(void **state)
{
	struct fake_driver *driver = start(state, 10000, 0);

	create_used(driver, "/used");
	fake_intake(driver, false);
	fake_advance(driver, 2 * INTERVAL_MS);
	assert_true(is_there(driver, "/used"));
	fake_intake(driver, true);
	/* What stays overdue lets the driver take itself for late, and allow nothing again. */
	assert_true(server_next_tick_ms(driver->server) > driver->now_ms);
	assert_false(is_there(driver, "/used"));
}

static void test_none_goes_where_none_may(void **state)
{
	struct fake_driver *driver = start(state, 0, 0);

	create_used(driver, "/used");
	pass(driver, 5 * INTERVAL_MS);
	assert_true(is_there(driver, "/used"));
}

static void test_the_ttl_check_is_punctual_and_leaves_containers(void **state)
{
	enum { COUNT = 1500 };
	struct fake_driver *driver;
	struct server_config config;
	char path[32];

	server_config_init(&config);
	config.extended_types = true;
	config.ttl_interval_ms = INTERVAL_MS;
	server_start_anew(state, &config);
	driver = *state;
	(void)fake_connect(driver, 1);
	create_used(driver, "/container");
	create(driver, "/all", ZK_PERSISTENT, 0);
	for (int i = 0; i < COUNT; i++) {
		(void)snprintf(path, sizeof(path), "/all/%d", i);
		create(driver, path, ZK_PERSISTENT_WITH_TTL, TTL_MS);
	}
	pass(driver, TTL_MS);
	assert_int_equal(count_children(driver, "/all"), COUNT);
	pass(driver, 2 * INTERVAL_MS);
	assert_int_equal(count_children(driver, "/all"), 0);
	assert_true(is_there(driver, "/container"));
	pass(driver, config.removal_interval_ms);
	assert_false(is_there(driver, "/container"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_a_container_goes_behind_its_last_child),
		TEST(test_one_that_never_had_a_child_goes_if_it_is_told_to),
		TEST(test_containers_within_each_other_go_one_check_after_the_other),
		TEST(test_a_ttl_counts_from_the_last_write_and_not_with_children),
		TEST(test_what_is_proposed_counts),
		TEST(test_a_removal_is_proposed_once),
		TEST(test_the_transaction_is_apaches),
		TEST(test_no_more_go_in_a_minute_than_may),
		TEST(test_the_ttl_check_is_punctual_and_leaves_containers),
		TEST(test_all_are_looked_at),
		TEST(test_none_goes_while_no_write_may),
		TEST(test_none_goes_where_none_may),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
