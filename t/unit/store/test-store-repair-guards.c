/* When a repair may begin and finish, and how often. */
#include <errno.h>
#include <sys/stat.h>

#include "replica/store/store_work.h"
#include "t/unit/lib/cmocka.h"
#include "t/unit/store/store-fixture.h"

static const char *on_other_device;

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker defines these names. */
int __real_stat(const char *path, struct stat *status);
int __wrap_stat(const char *path, struct stat *status);
/* NOLINTEND(bugprone-reserved-identifier) */

int __wrap_stat(const char *path, struct stat *status)
{
	int result = __real_stat(path, status);

	if (result == 0 && path == on_other_device)
		status->st_dev++;
	return result;
}

static void test_a_log_directory_on_another_volume_is_not_repaired(void **state)
{
	struct rig *rig = *state;
	int log_fd;

	store_must_open(rig);
	on_other_device = rig->store->fixed.dir.log;
	assert_int_equal(store_repair_begin(rig->store, &rig->why), -EBADMSG);
	on_other_device = rig->store->fixed.dir.data;
	assert_int_equal(store_repair_directories(rig->store, &rig->why), -ESTALE);
	on_other_device = NULL;
	log_fd = rig->store->fixed.dir.log_fd;
	rig->store->fixed.dir.log_fd = -1;
	assert_int_equal(store_repair_directories(rig->store, &rig->why), -EBADF);
	rig->store->fixed.dir.log_fd = log_fd;
}

static void test_a_repair_waits_until_another_generation_is_gone(void **state)
{
	struct rig *rig = *state;

	store_make_some(rig);
	rig_begin_generation(rig, 3);
	assert_int_equal(store_repair_begin(rig->store, &rig->why), -EAGAIN);
	rig_work(rig);
	rig_abort_generation(rig);
	assert_int_equal(store_repair_begin(rig->store, &rig->why), -EAGAIN);
	rig_work(rig);
	assert_int_equal(store_repair_begin(rig->store, &rig->why), 0);
}

static void test_the_copy_is_synced_every_16_mib(void **state)
{
	static const uint8_t value[1 << 20];
	struct tree_change change = {
		.type = TREE_ZNODE_PUT,
		.row = {.path = bytes_of_text("/a"), .data = bytes_of(value, sizeof(value))},
	};
	struct rig *rig = *state;

	store_must_open(rig);
	assert_int_equal(store_repair_begin(rig->store, &rig->why), 0);
	for (int i = 1; i <= 16; i++) {
		store_repair_add(rig->store, &change);
		assert_int_equal(rig->store->repair.unsynced_size == 0, i == 16);
	}
}

static void test_a_repair_is_not_ready_before_rows_write_outs_and_chores_are_done(void **state)
{
	struct store_chore chore = {0};
	struct rig *rig = *state;
	bool was_ready;

	store_make_some(rig);
	rig_write_tree(rig, rig->now.durable);
	rig_begin_repair(rig);
	assert_false(store_repair_is_ready(rig->store));
	while (store_step(rig->store, STORE_TREE_WORKER))
		continue;
	assert_false(store_repair_is_ready(rig->store)); /* The write-out is not reported yet. */
	store_poll(rig->store);
	assert_true(store_repair_is_ready(rig->store));
	list_append(&rig->store->chores, &chore.link);
	was_ready = store_repair_is_ready(rig->store);
	list_remove(&chore.link);
	assert_false(was_ready);
	store_repair_add(rig->store, &(struct tree_change){.type = TREE_SESSION_PUT});
	assert_false(store_repair_is_ready(rig->store));
	rig_work(rig);
	assert_true(store_repair_is_ready(rig->store));
	assert_false(store_step(rig->store, STORE_TREE_WORKER));
	assert_int_equal(rig->store->repair.unsynced_size, 0);
}

static void test_a_repair_can_finish_only_with_the_whole_and_short_end_of_the_log(void **state)
{
	static const uint8_t bytes[1 << 20];
	struct blob *txn = blob_new(bytes_of(bytes, sizeof(bytes)));
	struct rig *rig = *state;
	struct history log;

	store_must_open(rig);
	rig_append(rig, 100);
	history_init(&log, rig_zxid(10));
	for (unsigned n = 11; n <= 100; n++) {
		assert_false(store_repair_can_finish(rig->store, history_last(&log), &log));
		history_append(&log, rig_zxid(n), txn);
	}
	assert_true(store_repair_can_finish(rig->store, rig_zxid(40), &log));
	assert_false(store_repair_can_finish(rig->store, rig_zxid(30), &log));
	history_trim(&log, rig_zxid(95), 0, 0);
	assert_false(store_repair_can_finish(rig->store, rig_zxid(90), &log));
	history_release(&log);
	blob_unref(txn);
}

static void test_the_new_log_continues_from_the_transaction_before_its_first(void **state)
{
	struct rig *rig = *state;

	store_make_some(rig);
	rig_begin_repair(rig);
	while (!rig_finish_repair(rig, 29))
		rig_work(rig);
	rig_work(rig);
	assert_int_equal(
		store_query(rig, "log.2.000000010000001d.db", "select min(previous_zxid) from log"),
		rig_zxid(28));
}

static void test_the_last_three_repairs_count_for_a_day(void **state)
{
	const msec_t day_ms = (msec_t)24 * 3600 * 1000;
	struct store_repair_times times = {0};

	for (msec_t now_ms = 0; now_ms < 5; now_ms++) {
		assert_int_equal(store_repair_times_count_recent(&times, now_ms),
				 now_ms < 3 ? now_ms : 3);
		store_repair_times_add(&times, now_ms);
	}
	assert_int_equal(store_repair_times_count_recent(&times, day_ms + 1), 3);
	assert_int_equal(store_repair_times_count_recent(&times, day_ms + 2), 2);
	assert_int_equal(store_repair_times_count_recent(&times, 4 - day_ms), 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, store_setup, store_teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_a_log_directory_on_another_volume_is_not_repaired),
		TEST(test_a_repair_waits_until_another_generation_is_gone),
		TEST(test_the_copy_is_synced_every_16_mib),
		TEST(test_a_repair_is_not_ready_before_rows_write_outs_and_chores_are_done),
		TEST(test_a_repair_can_finish_only_with_the_whole_and_short_end_of_the_log),
		TEST(test_the_new_log_continues_from_the_transaction_before_its_first),
		TEST(test_the_last_three_repairs_count_for_a_day),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
