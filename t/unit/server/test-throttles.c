/* What holds clients back: tokens for connects, limits for requests in process. */
#include <stdio.h>
#include <string.h>

#include "replica/server/bucket.h"
#include "replica/server/keeper.h"
#include "replica/server/proposal.h"
#include "src/zk/opcode.h"
#include "t/unit/lib/sample-request.h"
#include "t/unit/server/server-fixture.h"

static struct server_config defaults(void)
{
	struct server_config config;

	server_config_init(&config);
	return config;
}

/* ---- the bucket ---- */

static void a_bucket_fills_with_time(void **state)
{
	const struct bucket_config config = {
		.size = 5, .fill_ms = 100, .fill_count = 2, .freeze_ms = -1};
	struct bucket bucket;

	bucket_init(&bucket, &config, 1000, 1);
	assert_true(bucket_take(&bucket, 3, 1000));
	assert_false(bucket_take(&bucket, 3, 1000));
	assert_true(bucket_take(&bucket, 2, 1000));
	assert_false(bucket_take(&bucket, 1, 1100));
	assert_true(bucket_take(&bucket, 2, 1101));
	assert_false(bucket_take(&bucket, 1, 1101));
	/* The bucket never holds more than its size, however long it rests. */
	assert_true(bucket_take(&bucket, 5, INT64_C(1) << 50));
	assert_false(bucket_take(&bucket, 1, INT64_C(1) << 50));
}

static int count_taken(struct bucket *bucket, msec_t from_ms, int count)
{
	int taken = 0;

	for (int at = 0; at < count; at++)
		taken += bucket_take(bucket, 1, from_ms + at);
	return taken;
}

static void chance_grows_while_it_is_empty_and_goes_when_it_is_full(void **state)
{
	const struct bucket_config config = {.size = 10,
					     .fill_ms = 10,
					     .fill_count = 1,
					     .freeze_ms = 5,
					     .drop_increase = BUCKET_CERTAIN / 10,
					     .drop_decrease = BUCKET_CERTAIN / 10,
					     .full_share = BUCKET_CERTAIN / 2};
	struct bucket bucket;

	bucket_init(&bucket, &config, 0, 1);
	assert_in_range(count_taken(&bucket, 0, 1000), 50, 110);
	assert_true(bucket.drop_chance > 0);
	for (int at = 1; at <= 20; at++)
		(void)bucket_take(&bucket, 1, 1000 + at * 1000);
	assert_int_equal(bucket.drop_chance, 0);
}

/* ---- connects ---- */

static void who_connects_without_a_token_is_closed(void **state)
{
	struct server_config config = defaults();
	struct fake_driver *driver;

	config.connects = (struct bucket_config){
		.size = 4, .fill_ms = 1000, .fill_count = 2, .freeze_ms = -1};
	config.new_session_cost = 2;
	server_start_anew(state, &config);
	driver = *state;
	(void)fake_connect(driver, 1);
	(void)fake_connect(driver, 2);
	fake_send_connect(driver, 3, 0, BYTES_NULL, 0);
	assert_true(fake_is_closed(driver, 3));
	assert_non_null(driver->connections[3].close.why);
	fake_expect_nothing(driver, 3);
	assert_int_equal(driver->log_count, 2);
	fake_advance(driver, 1001);
	(void)fake_connect(driver, 4);
}

/* ---- requests ---- */

static void limit_requests(void **state, int32_t count_max)
{
	struct server_config config = defaults();

	config.request_count_max = count_max;
	config.drops_stale_requests = true;
	server_start_anew(state, &config);
}

static void others_wait_while_as_many_are_in_process_as_may_be(void **state)
{
	struct fake_driver *driver;

	limit_requests(state, 2);
	driver = *state;
	for (connection_id_t id = 1; id <= 3; id++)
		(void)fake_connect(driver, id);
	driver->is_slow = true;
	fake_create(driver, 1, "/a", "x", 0);
	fake_create(driver, 2, "/b", "x", 0);
	assert_int_equal(driver->log_count, 5);
	fake_create(driver, 3, "/c", "x", 0);
	fake_read(driver, 1, ZK_OP_EXISTS, "/a", false);
	fake_create(driver, 3, "/d", "x", 0);
	assert_true(driver->connections[1].is_paused);
	assert_true(driver->connections[3].is_paused);
	assert_int_equal(driver->log_count, 5);
	fake_commit(driver, 4);
	fake_expect_reply(driver, 1, 1, ZK_OK);
	assert_int_equal(driver->log_count, 6); /* /c, which waited first */
	fake_commit_all(driver);
	fake_expect_reply(driver, 2, 1, ZK_OK);
	fake_expect_reply(driver, 1, 2, ZK_OK);
	fake_commit_all(driver);
	fake_expect_reply(driver, 3, 1, ZK_OK);
	fake_expect_reply(driver, 3, 2, ZK_OK);
	assert_false(driver->connections[1].is_paused);
	assert_false(driver->connections[3].is_paused);
}

/* Nothing else may happen for long: who waits goes on with the next tick, which is due at once. */
static void the_end_of_a_connection_makes_room(void **state)
{
	struct fake_driver *driver;

	limit_requests(state, 1);
	driver = *state;
	(void)fake_connect(driver, 1);
	(void)fake_connect(driver, 2);
	driver->is_slow = true;
	fake_create(driver, 1, "/a", "x", 0);
	fake_create(driver, 2, "/b", "x", 0);
	assert_int_equal(driver->log_count, 3);
	fake_close(driver, 1);
	assert_int_equal(server_next_tick_ms(driver->server), driver->now_ms);
	fake_advance(driver, 0);
	assert_int_equal(driver->log_count, 4);
}

static void who_has_waited_for_too_long_is_refused_or_closed(void **state)
{
	struct server_config config = defaults();
	struct fake_driver *driver;

	config.request_count_max = 1;
	config.drops_stale_requests = true;
	config.request_wait_max_ms = 1000;
	server_start_anew(state, &config);
	driver = *state;
	for (connection_id_t id = 1; id <= 3; id++)
		(void)fake_connect(driver, id);
	driver->is_slow = true;
	fake_create(driver, 1, "/a", "x", 0);
	fake_create(driver, 2, "/b", "x", 0);
	fake_request_bare(driver, 2, ZK_OP_PING);
	fake_advance(driver, 1001);
	fake_commit_all(driver);
	fake_expect_reply(driver, 2, 1, ZK_THROTTLEDOP);
	fake_expect_reply(driver, 2, ZK_XID_PING, ZK_OK);
	assert_int_equal(driver->log_count, 4);
	fake_create(driver, 1, "/c", "x", 0);
	fake_create(driver, 3, "/d", "x", 0);
	fake_request_bare(driver, 1, ZK_OP_PING);
	for (int at = 0; at < 3; at++)
		fake_advance(driver, 3500);
	fake_commit_all(driver);
	assert_true(fake_is_closed(driver, 3));
}

static void large_requests_in_process_have_a_maximum(void **state)
{
	static const char text[] = "0123456789012345678901234567890123456789";
	struct server_config config = defaults();
	struct fake_driver *driver;

	config.large_request_threshold = 60;
	config.large_requests_size_max = 200;
	server_start_anew(state, &config);
	driver = *state;
	for (connection_id_t id = 1; id <= 3; id++)
		(void)fake_connect(driver, id);
	driver->is_slow = true;
	fake_create(driver, 1, "/a", text, 0); /* 81 bytes */
	fake_create(driver, 2, "/b", text, 0);
	fake_create(driver, 3, "/c", "", 0); /* 41: that is none */
	assert_false(fake_is_closed(driver, 3));
	fake_create(driver, 3, "/d", text, 0);
	assert_true(fake_is_closed(driver, 3));
	fake_commit_all(driver);
	fake_expect_reply(driver, 1, 1, ZK_OK);
	fake_create(driver, 2, "/d", text, 0);
	fake_commit_all(driver);
	fake_expect_reply(driver, 2, 1, ZK_OK);
	fake_expect_reply(driver, 2, 2, ZK_OK);
}

static void queued_reads_pause_a_connection_by_the_size_of_their_own_answers(void **state)
{
	static char large[100 << 10];
	struct fake_driver *driver = *state;
	int count = 0;

	memset(large, 'x', sizeof(large) - 1);
	(void)fake_connect(driver, 1);
	fake_create(driver, 1, "/small", "", 0);
	fake_create(driver, 1, "/large", "", 0);
	fake_set_data(driver, 1, "/large", large, -1);
	driver->is_slow = true;
	fake_set_data(driver, 1, "/small", "x", -1);
	for (int i = 0; i < 100; i++)
		fake_read(driver, 1, ZK_OP_GET_DATA, "/small", false);
	assert_false(driver->connections[1].is_paused);
	fake_commit_all(driver);

	fake_set_data(driver, 1, "/small", "y", -1);
	for (; count < 100 && !driver->connections[1].is_paused; count++)
		fake_read(driver, 1, ZK_OP_GET_DATA, "/large", false);
	assert_int_equal(count, 21); /* 2 MiB */
}

/* Each of these small multis walks the whole subtree, and then fails. */
static void recursive_removes_wait_while_earlier_ones_have_walked_far(void **state)
{
	enum { CHILD_COUNT = 500, MULTI_COUNT = 400 };
	struct fake_driver *driver = *state;
	struct buf record = fake_record();
	size_t logged_count;
	char path[32];

	fake_connect(driver, 1);
	fake_connect(driver, 2);
	fake_create(driver, 1, "/a", "", ZK_PERSISTENT);
	for (int i = 0; i < CHILD_COUNT; i++) {
		(void)snprintf(path, sizeof(path), "/a/%d", i); /* it fits */
		fake_create(driver, 1, path, "", ZK_PERSISTENT);
	}
	driver->is_slow = true;
	logged_count = driver->log_count;
	for (int i = 0; i < MULTI_COUNT; i++) {
		sample_multi_write(&record, ZK_OP_REMOVE_RECURSIVE,
				   (const char *[]){"/a", "/", NULL});
		fake_request(driver, i < MULTI_COUNT - 1 ? 1 : 2, ZK_OP_MULTI, &record);
	}
	assert_true(driver->connections[2].is_paused);
	assert_in_range(driver->log_count - logged_count, 1, MULTI_COUNT - 1);
	fake_commit_all(driver);
	assert_int_equal(driver->log_count - logged_count, MULTI_COUNT);
	buf_release(&record);
}

/* ---- the memory for clients, which can shrink at run time ---- */

static void make_directory(struct fake_driver *driver, const char *top, int child_count)
{
	char path[32];

	fake_create(driver, 1, top, "", ZK_PERSISTENT);
	assert_int_equal(fake_take_code(driver, 1), ZK_OK);
	for (int i = 0; i < child_count; i++) {
		(void)snprintf(path, sizeof(path), "%s/%d", top, i); /* it fits */
		fake_create(driver, 1, path, "", ZK_PERSISTENT);
		assert_int_equal(fake_take_code(driver, 1), ZK_OK);
	}
}

static void remove_all(struct fake_driver *driver, connection_id_t id, const char *top)
{
	struct buf record = fake_record();

	sample_request_write(&record, ZK_OP_REMOVE_RECURSIVE, top);
	fake_request(driver, id, ZK_OP_REMOVE_RECURSIVE, &record);
	buf_release(&record);
}

static void removals_that_fit_in_the_memory_take_turns(void **state)
{
	struct fake_driver *driver = *state;

	fake_connect(driver, 1);
	fake_connect(driver, 2);
	make_directory(driver, "/a", 100);
	make_directory(driver, "/b", 100);
	driver->server->config.removal_size_max = 50000;
	remove_all(driver, 1, "/a");
	assert_int_equal(fake_take_code(driver, 1), ZK_NOTEMPTY);
	driver->server->config.removal_size_max = 100000;
	driver->server->config.memory_size_max = 100000;
	driver->is_slow = true;
	remove_all(driver, 1, "/a");
	remove_all(driver, 2, "/b");
	assert_true(driver->connections[2].is_paused);
	fake_commit_all(driver);
	assert_int_equal(fake_take_code(driver, 1), ZK_OK);
	assert_int_equal(fake_take_code(driver, 2), ZK_OK);
}

static msec_t endless_patience_ms(void *data)
{
	return INT64_MAX;
}

static void a_large_removal_leaves_no_memory_or_raised_limit_behind(void **state)
{
	enum { BATCH_COUNT = 20, BATCH_SIZE = 1000 };
	static char names[BATCH_SIZE][128];
	const char *paths[BATCH_SIZE + 1] = {0};
	struct fake_driver *driver = *state;
	struct server *server = driver->server;
	const struct prep *prep = &server->role.proposer->prep;
	struct buf record = fake_record();

	server->config.large_txn_ms = endless_patience_ms;
	assert_int_equal(keeper_removal_limits(server).large_cost_max, 125 << 20);
	fake_connect(driver, 1);
	make_directory(driver, "/a", 0);
	for (int batch = 0; batch < BATCH_COUNT; batch++) {
		for (int i = 0; i < BATCH_SIZE; i++) {
			/* It fits. */
			(void)snprintf(names[i], sizeof(names[i]), "/a/%d-%0100d", batch, i);
			paths[i] = names[i];
		}
		sample_multi_write(&record, ZK_OP_CREATE, paths);
		fake_request(driver, 1, ZK_OP_MULTI, &record);
		assert_int_equal(fake_take_code(driver, 1), ZK_OK);
	}
	sample_multi_write(&record, ZK_OP_REMOVE_RECURSIVE, (const char *[]){"/a", NULL});
	fake_request(driver, 1, ZK_OP_MULTI, &record);
	assert_int_equal(fake_take_code(driver, 1), ZK_OK);
	assert_int_equal(server->apply.outcome_count, BATCH_COUNT * BATCH_SIZE + 1);
	assert_int_equal(prep->parts.size_max, txn_size_max(server->config.jute_maxbuffer));
	assert_int_equal(prep->parts.capacity + prep->overlay.undo_capacity, 0);
	make_directory(driver, "/a", 0);
	assert_in_range(server->apply.outcome_capacity, 1, BATCH_SIZE);
	buf_release(&record);
}

static void read_often(struct fake_driver *driver, size_t count, size_t memory_size)
{
	const char *paths[1000] = {0};
	struct buf record = fake_record();

	for (size_t i = 0; i < count; i++)
		paths[i] = "/";
	driver->server->config.memory_size_max = memory_size;
	sample_multi_write(&record, ZK_OP_GET_DATA, paths);
	fake_request(driver, 1, ZK_OP_MULTI_READ, &record);
	buf_release(&record);
}

static void the_reply_to_a_multi_read_may_take_half_of_the_memory(void **state)
{
	const struct budget_plan plan =
		budget_divide(&(struct budget){.clients_size_max = 70000}, &(struct budget_use){0});
	struct fake_driver *driver = *state;

	fake_connect(driver, 1);
	read_often(driver, 100, 20000);
	assert_int_equal(fake_take_code(driver, 1), ZK_OK);
	read_often(driver, 400, 70000);
	assert_int_equal(fake_take_code(driver, 1), ZK_OK);
	driver->is_slow = true;
	fake_create(driver, 1, "/a", "", ZK_PERSISTENT);
	read_often(driver, 500, SIZE_MAX);
	server_limit_memory(driver->server, &plan);
	fake_commit_all(driver);
	assert_true(fake_is_closed(driver, 1));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_bucket_fills_with_time),
		cmocka_unit_test(chance_grows_while_it_is_empty_and_goes_when_it_is_full),
		TEST(who_connects_without_a_token_is_closed),
		TEST(others_wait_while_as_many_are_in_process_as_may_be),
		TEST(the_end_of_a_connection_makes_room),
		TEST(who_has_waited_for_too_long_is_refused_or_closed),
		TEST(large_requests_in_process_have_a_maximum),
		TEST(queued_reads_pause_a_connection_by_the_size_of_their_own_answers),
		TEST(recursive_removes_wait_while_earlier_ones_have_walked_far),
		TEST(removals_that_fit_in_the_memory_take_turns),
		TEST(a_large_removal_leaves_no_memory_or_raised_limit_behind),
		TEST(the_reply_to_a_multi_read_may_take_half_of_the_memory),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
