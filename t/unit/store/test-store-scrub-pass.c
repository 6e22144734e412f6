/* What one pass of the scrub takes for damage, also while the store changes under it. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "replica/sqlite/store_live.h"
#include "replica/store/store_work.h"
#include "src/base/disk.h"
#include "t/unit/lib/cmocka.h"
#include "t/unit/store/store-fixture.h"

/* A pass opens state.db, the tree and three segments, each for three steps. */
enum { STEP_COUNT = 3, OPEN_COUNT = 5 * STEP_COUNT, FREE_SIZE = 4096 };

enum event { STAT, OPEN, GUARD, REST, PAUSE, EVENT_COUNT };

static struct world {
	struct rig *rig;
	struct store *store;
	unsigned counts[EVENT_COUNT];
	enum event last_event;
	enum event before_pause;

	/* The action runs once, at such an event with this number or a file with this name. */
	void (*action)(void);
	enum event action_event;
	unsigned action_number;
	const char *action_file;

	const char *odd_file; /* Its stat(2) fails with stat_errno, or else shows another device. */
	int stat_errno;
	int statvfs_result;
	fsblkcnt_t block_count;
} world;

/* ---- what the pass calls ---- */

static bool has_name(const char *path, const char *name)
{
	return name && strcmp(strrchr(path, '/') + 1, name) == 0;
}

static void note(enum event event, const char *path)
{
	void (*action)(void) = world.action;

	world.counts[event]++;
	world.last_event = event;
	assert_true(world.counts[event] < 10000);
	if (!action || event != world.action_event ||
	    !(world.counts[event] == world.action_number || has_name(path, world.action_file)))
		return;
	world.action = NULL;
	action();
}

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker defines these names. */
int __real_stat(const char *path, struct stat *status);
int __wrap_stat(const char *path, struct stat *status);
int __wrap_statvfs(const char *path, struct statvfs *disk);
typeof(store_db_open_in_passing) __real_store_db_open_in_passing, __wrap_store_db_open_in_passing;
typeof(store_live_begin_guard) __real_store_live_begin_guard, __wrap_store_live_begin_guard;
typeof(store_scrub_rest) __wrap_store_scrub_rest;
typeof(store_scrub_pause) __wrap_store_scrub_pause;
/* NOLINTEND(bugprone-reserved-identifier) */

int __wrap_stat(const char *path, struct stat *status)
{
	bool is_odd = has_name(path, world.odd_file);
	int result;

	assert_non_null(path);
	note(STAT, path);
	errno = ENOENT; /* After a success, it means nothing. */
	result = __real_stat(path, status);
	if (!is_odd || result < 0)
		return result;
	status->st_dev++;
	errno = world.stat_errno;
	return errno ? -1 : 0;
}

int __wrap_statvfs(const char *path, struct statvfs *disk)
{
	*disk = (struct statvfs){
		.f_blocks = world.block_count, .f_bavail = FREE_SIZE, .f_frsize = 1};
	return world.statvfs_result;
}

int __wrap_store_db_open_in_passing(struct store_db *db, const char *path, struct error *ret_error)
{
	note(OPEN, path);
	return __real_store_db_open_in_passing(db, path, ret_error);
}

/* These databases are small, so the guard asks at once, and not after many reads. */
void __wrap_store_live_begin_guard(struct store_live_guard *guard, struct store_db *db,
				   store_live_fn *goes_on, void *data)
{
	__real_store_live_begin_guard(guard, db, goes_on, data);
	note(GUARD, db->path);
	guard->has_stopped = !goes_on(data);
	world.counts[GUARD] -= guard->has_stopped;
}

void __wrap_store_scrub_rest(struct store_shared *shared)
{
	note(REST, "/");
}

void __wrap_store_scrub_pause(struct store_shared *shared)
{
	world.before_pause = world.last_event;
	note(PAUSE, "/");
}

/* ---- passes ---- */

static int setup(void **state)
{
	assert_int_equal(store_setup(state), 0);
	world = (struct world){.rig = *state, .block_count = 1};
	store_make_three_segments(world.rig, 5);
	world.store = world.rig->store;
	return 0;
}

static void plan(void (*action)(void), enum event event, unsigned number, const char *file)
{
	world.action = action;
	world.action_event = event;
	world.action_number = number;
	world.action_file = file;
}

static void must_end_with(int (*check)(struct store_shared *shared, struct error *ret_error),
			  int error, const char *about)
{
	struct error why = {0};
	int result;

	memset(world.counts, 0, sizeof(world.counts));
	world.store->shared.scrub.pass_revision = world.store->shared.scrub.revision;
	result = check(&world.store->shared, &why);
	if (result != error || !strstr(why.text, about))
		fail_msg("result %d, not %d with '%s': %s", result, error, about, why.text);
	assert_null(world.action);
}

static void must_pass(void)
{
	must_end_with(store_scrub_pass, 0, "");
}

static void must_find(const char *about)
{
	must_end_with(store_scrub_pass, -EBADMSG, about);
}

static void run_sql(struct store_db *db, const char *sql)
{
	assert_int_equal(store_db_run(db, sql, &world.rig->why), 0);
}

static void test_a_sound_store_is_read_once_with_a_rest_after_each_step(void **state)
{
	must_pass();
	assert_int_equal(world.counts[OPEN], OPEN_COUNT);
	assert_int_equal(world.counts[PAUSE], 0);
	assert_true(world.counts[REST] > OPEN_COUNT);
}

/* ---- damage ---- */

static void toggle_write_version(void)
{
	store_flip_bits(world.rig, store_segment_of(1).text, 18, 1);
}

static void test_damage_must_be_seen_twice(void **state)
{
	toggle_write_version();
	must_find("its header is wrong");
	assert_int_equal(world.counts[PAUSE], 1);
	assert_int_not_equal(world.before_pause, REST);
	plan(toggle_write_version, PAUSE, 1, NULL);
	must_pass();
}

static void test_a_missing_first_or_middle_row_is_found(void **state)
{
	store_edit_log_row(world.rig, 15, "delete from log");
	must_find("a row is missing before zxid 0x100000010");
	store_edit_log_row(world.rig, 1, "delete from log");
	must_find("a row is missing before zxid 0x100000002");
}

static void test_a_wrong_checksum_is_reported_as_such(void **state)
{
	store_edit_log_row(world.rig, 15, "update log set checksum = checksum + 1");
	must_find("its checksum is wrong");
}

static void test_each_database_must_reach_what_was_written_to_it(void **state)
{
	world.store->shared.durable_zxid++;
	must_find("it ends at zxid 0x10000001e, but 0x10000001f was written");
	world.store->shared.durable_zxid--;
	world.store->shared.tree_zxid++;
	must_find("it ends at zxid 0x100000005, but 0x100000006 was written");
}

static void test_the_head_and_the_view_of_the_tree_are_checked(void **state)
{
	run_sql(&world.store->tree_worker.tree.db, "delete from tree");
	must_find("the table tree is empty");
	run_sql(&world.store->tree_worker.tree.db, "drop view znode");
	must_find("znode");
}

static void test_a_newer_format_in_a_loaded_file_is_damage(void **state)
{
	(void)store_query(world.rig, store_segment_of(1).text, "pragma user_version = 99");
	must_find("its header is wrong");
}

static void test_an_empty_database_is_not_opened(void **state)
{
	char *path = store_file(world.rig, store_segment_of(1).text);

	assert_int_equal(truncate(path, 0), 0);
	must_find("is empty");
	assert_int_equal(world.counts[OPEN], 2 * STEP_COUNT);
	free(path);
}

/* ---- names ---- */

static void test_a_file_that_has_replaced_a_workers_is_not_opened(void **state)
{
	world.odd_file = "tree.1.db";
	must_find("tree.1.db was replaced");
	assert_int_equal(world.counts[OPEN], 0);
	world.odd_file = "tree.1.db-wal";
	must_find("tree.1.db-wal was replaced");
	assert_int_equal(world.counts[OPEN], 0);
}

static void test_the_first_missing_segment_is_named(void **state)
{
	store_remove_database(world.rig, store_segment_of(1).text);
	store_remove_database(world.rig, store_segment_of(11).text);
	must_end_with(store_scrub_check_names, -EBADMSG, "0001.db is missing");
}

static void test_a_file_that_was_gone_before_it_was_noted_is_found_by_the_pass(void **state)
{
	store_remove_database(world.rig, "state.db");
	must_end_with(store_scrub_check_names, -EBADMSG, "state.db was removed");
	store_scrub_note_held(&world.store->shared, STORE_HELD_STATE,
			      &world.store->log_worker.state_db.db);
	must_end_with(store_scrub_check_names, 0, "");
	must_find("state.db is missing");
}

static void remove_oldest_segment(void)
{
	store_remove_database(world.rig, store_segment_of(1).text);
}

static void test_a_file_that_is_removed_after_its_turn_is_found(void **state)
{
	plan(remove_oldest_segment, OPEN, OPEN_COUNT, NULL);
	must_find("0001.db is missing");
}

static void test_a_missing_permission_is_no_damage(void **state)
{
	const struct store_name closed = store_segment_of(1);

	world.stat_errno = EACCES;
	world.odd_file = "tree.1.db";
	must_end_with(store_scrub_pass, -EACCES, "tree.1.db");
	world.odd_file = closed.text;
	must_end_with(store_scrub_pass, -EACCES, closed.text);
	assert_int_equal(world.counts[PAUSE], 0);
}

/* ---- a store that changes ---- */

static void begin_segment(void)
{
	store_end_segment(&world.store->log_worker);
	rig_append(world.rig, 1);
	rig_work(world.rig);
}

static void retire_segments(void)
{
	world.store->shared.keeps_log = false;
	rig_write_tree(world.rig, world.rig->now.durable);
	rig_work(world.rig);
	assert_int_equal(store_count_segments(world.rig), 1);
}

static void replace_newest_segment(void)
{
	begin_segment();
	retire_segments();
}

static void test_a_segment_that_is_retired_during_its_check_is_skipped(void **state)
{
	const struct store_name oldest = store_segment_of(1);

	plan(retire_segments, GUARD, 0, oldest.text);
	must_pass();
	assert_int_equal(world.counts[PAUSE], 0);
}

static void test_a_segment_that_is_retired_during_the_look_for_it_is_not_missing(void **state)
{
	const struct store_name oldest = store_segment_of(1);

	plan(retire_segments, STAT, 0, oldest.text);
	must_end_with(store_scrub_check_names, 0, "");
}

static void test_a_file_that_its_worker_closes_and_removes_is_not_missing(void **state)
{
	const struct store_name newest = store_segment_of(21);

	plan(replace_newest_segment, STAT, 0, newest.text);
	must_end_with(store_scrub_check_names, 0, "");
}

static void close_segment_again_and_again(void)
{
	store_scrub_note_held(&world.store->shared, STORE_HELD_SEGMENT, NULL);
	world.action = close_segment_again_and_again;
}

static void test_a_busy_worker_does_not_keep_the_look_for_files_from_ending(void **state)
{
	plan(close_segment_again_and_again, STAT, 0, "state.db");
	assert_int_equal(store_scrub_check_names(&world.store->shared, &world.rig->why), 0);
	world.action = NULL;
}

static void test_a_segment_that_begins_during_the_pass_is_left_to_the_next(void **state)
{
	plan(begin_segment, OPEN, 2 * STEP_COUNT + 1, NULL);
	must_pass();
	assert_int_equal(world.counts[OPEN], OPEN_COUNT);
	must_pass();
	assert_int_equal(world.counts[OPEN], OPEN_COUNT + STEP_COUNT);
}

static void change_files(void)
{
	store_scrub_end_change(&world.store->shared);
	store_scrub_end_change(&world.store->shared);
	memset(world.counts, 0, sizeof(world.counts));
}

static void test_after_a_change_the_pass_opens_and_reads_nothing_more(void **state)
{
	unsigned counts[EVENT_COUNT];

	must_pass();
	memcpy(counts, world.counts, sizeof(counts));
	for (unsigned rest = 1; rest <= counts[REST]; rest++) {
		plan(change_files, REST, rest, NULL);
		must_end_with(store_scrub_pass, -ECANCELED, "");
		assert_int_equal(world.counts[OPEN], 0);
	}
	plan(change_files, OPEN, 2, NULL);
	must_end_with(store_scrub_pass, -ECANCELED, "");
	assert_int_equal(world.counts[GUARD], 0);
	plan(change_files, STAT, counts[STAT], NULL);
	must_end_with(store_scrub_pass, -ECANCELED, "");
}

static void begin_generation(void)
{
	rig_begin_generation(world.rig, 3);
	rig_work(world.rig);
}

static void test_a_new_generation_without_segments_cancels_the_pass(void **state)
{
	plan(begin_generation, GUARD, 5, NULL);
	must_end_with(store_scrub_pass, -ECANCELED, "");
}

static void grow_wal(void)
{
	char *wal = store_file(world.rig, "state.db-wal");

	assert_int_equal(truncate(wal, (off_t)disk_file_size(wal) + FREE_SIZE / 4 + 1), 0);
	free(wal);
}

static void test_a_step_gives_up_before_its_wal_fills_the_disk(void **state)
{
	plan(grow_wal, GUARD, 1, NULL);
	must_end_with(store_scrub_pass, -EAGAIN, "state.db-wal has grown too much");
}

static void test_a_disk_of_unknown_size_is_not_taken_to_be_full(void **state)
{
	world.statvfs_result = -1;
	plan(grow_wal, GUARD, 1, NULL);
	must_pass();
	world.statvfs_result = 0;
	world.block_count = 0;
	plan(grow_wal, GUARD, 1, NULL);
	must_pass();
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, store_teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_a_sound_store_is_read_once_with_a_rest_after_each_step),
		TEST(test_damage_must_be_seen_twice),
		TEST(test_a_missing_first_or_middle_row_is_found),
		TEST(test_a_wrong_checksum_is_reported_as_such),
		TEST(test_each_database_must_reach_what_was_written_to_it),
		TEST(test_the_head_and_the_view_of_the_tree_are_checked),
		TEST(test_a_newer_format_in_a_loaded_file_is_damage),
		TEST(test_an_empty_database_is_not_opened),
		TEST(test_a_file_that_has_replaced_a_workers_is_not_opened),
		TEST(test_the_first_missing_segment_is_named),
		TEST(test_a_file_that_was_gone_before_it_was_noted_is_found_by_the_pass),
		TEST(test_a_file_that_is_removed_after_its_turn_is_found),
		TEST(test_a_missing_permission_is_no_damage),
		TEST(test_a_segment_that_is_retired_during_its_check_is_skipped),
		TEST(test_a_segment_that_is_retired_during_the_look_for_it_is_not_missing),
		TEST(test_a_file_that_its_worker_closes_and_removes_is_not_missing),
		TEST(test_a_busy_worker_does_not_keep_the_look_for_files_from_ending),
		TEST(test_a_segment_that_begins_during_the_pass_is_left_to_the_next),
		TEST(test_after_a_change_the_pass_opens_and_reads_nothing_more),
		TEST(test_a_new_generation_without_segments_cancels_the_pass),
		TEST(test_a_step_gives_up_before_its_wal_fills_the_disk),
		TEST(test_a_disk_of_unknown_size_is_not_taken_to_be_full),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
