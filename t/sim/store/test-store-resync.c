/*
 * A failed sync, a restart without a reboot, and then a power cut, in the situations that the lives
 * of test-store-crash.c lack: large files, checkpoints, and other programs at the databases.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>

#include "replica/sqlite/store_resync.h"
#include "replica/store/store_convert.h"
#include "src/base/disk.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "t/sim/store/crash-vfs.h"
#include "t/sim/store/store-rig.h"
#include "t/unit/lib/cmocka.h"

enum {
	SEED_COUNT = 6,        /* A seed decides which part of a failed sync reaches the disk. */
	MIB_ROWS = 256,        /* So many rows fill a MiB. */
	AFTER_THE_START = 500, /* A start makes fewer changes to the disk. */
};

struct trial {
	char *dir;
	char *path; /* of the database that fails */
	struct rig rig;
	struct store_db db;
	struct store_db other; /* another program's connection */
	struct error why;
};

static void begin(struct trial *trial, uint64_t seed)
{
	*trial = (struct trial){.dir = rig_make_dir()};
	crash_disk_init(trial->dir, seed);
	rig_init(&trial->rig, trial->dir);
	trial->rig.vfs = CRASH_VFS_NAME;
	trial->rig.segment_size = 2500;
}

static void connect_to(struct trial *trial, struct store_db *db)
{
	assert_int_equal(store_db_open(db, CRASH_VFS_NAME, trial->path, &trial->why), 0);
}

static void run(struct store_db *db, const char *sql)
{
	struct error why;

	if (store_db_run(db, sql, &why) < 0)
		fail_msg("%s", why.text);
}

static void cut_power(struct trial *trial)
{
	crash_disk_arm(1, CRASH_POWER);
	rig_close(&trial->rig);
	store_db_close(&trial->db);
	store_db_close(&trial->other);
	crash_disk_restart();
}

static void end(struct trial *trial)
{
	store_db_close(&trial->db);
	rig_release(&trial->rig);
	crash_disk_release();
	rig_remove_dir(trial->dir);
	free(trial->dir);
	free(trial->path);
}

/* ---- one database ---- */

static int add_rows(struct trial *trial, int count)
{
	char *sql = mem_printf("with recursive n(i) as (select 1 union all "
			       "select i + 1 from n where i < %d) "
			       "insert into t select printf('%%.4000c', 'x') from n",
			       count);
	int error = store_db_run(&trial->db, sql, &trial->why);

	free(sql);
	return error;
}

static int checkpoint(struct trial *trial)
{
	return store_db_checkpoint(&trial->db, SQLITE_CHECKPOINT_PASSIVE, &trial->why);
}

static void begin_database(struct trial *trial, uint64_t seed, int row_count)
{
	begin(trial, seed);
	trial->path = mem_printf("%s/test.db", trial->dir);
	assert_int_equal(
		store_db_make(CRASH_VFS_NAME, trial->path, 4096, "create table t (v)", &trial->why),
		0);
	connect_to(trial, &trial->db);
	assert_int_equal(add_rows(trial, row_count), 0);
}

static void restart(struct trial *trial)
{
	store_db_close(&trial->db);
	assert_int_equal(store_resync(CRASH_VFS_NAME, trial->path, true, &trial->why), 0);
	connect_to(trial, &trial->db);
}

static void rows_must_survive(struct trial *trial, int expected)
{
	int64_t count = 0;

	cut_power(trial);
	connect_to(trial, &trial->db);
	if (store_db_check(&trial->db, &trial->why) < 0 ||
	    store_db_query_number(&trial->db,
				  "select count(*) from t where v = printf('%.4000c', 'x')", &count,
				  &trial->why) < 0)
		fail_msg("%s", trial->why.text);
	assert_int_equal(count, expected);
	end(trial);
}

static void test_commits_after_a_large_failed_one_survive(void **state)
{
	struct trial trial;

	begin_database(&trial, 1, MIB_ROWS);
	crash_disk_fail_sync(1);
	assert_int_equal(add_rows(&trial, 4 * MIB_ROWS), -EIO);
	restart(&trial);
	assert_int_equal(add_rows(&trial, 1), 0);
	rows_must_survive(&trial, 5 * MIB_ROWS + 1);
}

/* That process was killed before its last sync, so a page of the failed commit is dirty again. */
static void test_commits_of_a_process_that_made_no_resync_are_saved(void **state)
{
	struct trial trial;

	begin_database(&trial, 1, 5);
	crash_disk_fail_sync(1);
	assert_int_equal(add_rows(&trial, 5), -EIO);
	store_db_close(&trial.db);
	connect_to(&trial, &trial.db);
	run(&trial.db, "pragma synchronous = off");
	assert_int_equal(add_rows(&trial, 5), 0);
	restart(&trial);
	rows_must_survive(&trial, 15);
}

static void test_the_power_may_fail_during_the_next_checkpoint(void **state)
{
	unsigned change = 1;

	for (bool is_done = false; !is_done; change++) {
		struct trial trial;

		begin_database(&trial, change, 5);
		crash_disk_fail_sync(1);
		assert_int_equal(add_rows(&trial, 5), -EIO);
		restart(&trial);
		crash_disk_arm(change, CRASH_POWER);
		is_done = checkpoint(&trial) == 0;
		assert_true(is_done || crash_disk_is_down());
		rows_must_survive(&trial, 10);
	}
	assert_true(change > 10);
}

/* The last commit resets the WAL, so the database alone must have the earlier ones. */
static void fail_checkpoint_and_repeat_it(struct trial *trial)
{
	crash_disk_fail_sync(1);
	assert_int_equal(checkpoint(trial), -EIO);
	restart(trial);
	assert_int_equal(checkpoint(trial), 0);
	assert_int_equal(add_rows(trial, 1), 0);
}

static void test_a_failed_checkpoint_that_grew_the_database_is_repeated(void **state)
{
	struct trial trial;

	begin_database(&trial, 1, 3 * MIB_ROWS);
	assert_int_equal(store_db_empty_wal(&trial.db, &trial.why), 0);
	assert_int_equal(add_rows(&trial, 2 * MIB_ROWS), 0);
	fail_checkpoint_and_repeat_it(&trial);
	rows_must_survive(&trial, 5 * MIB_ROWS + 1);
}

static void test_a_checkpoint_that_a_reader_had_stopped_is_repeated_in_full(void **state)
{
	struct trial trial;

	begin_database(&trial, 1, 20);
	connect_to(&trial, &trial.other);
	run(&trial.other, "begin; select count(*) from t");
	assert_int_equal(add_rows(&trial, 1), 0);
	assert_int_equal(checkpoint(&trial), 0);
	run(&trial.other, "commit");
	fail_checkpoint_and_repeat_it(&trial);
	rows_must_survive(&trial, 22);
}

static void test_a_read_only_connection_rewrites_nothing(void **state)
{
	struct trial trial;

	begin_database(&trial, 1, 5);
	store_db_close(&trial.db);
	assert_int_equal(store_db_open_read_only(&trial.db, trial.path, &trial.why), 0);
	assert_true(store_resync_wal(&trial.db, &trial.why) < 0);
	rows_must_survive(&trial, 5);
}

/* ---- the store ---- */

static void must_open(struct rig *rig)
{
	if (rig_open(rig) < 0)
		fail_msg("%s", rig->why.text);
	assert_string_equal(rig->wrong, "");
}

static void append_segments(struct rig *rig)
{
	for (int i = 0; i < 4; i++) {
		rig_append(rig, 12);
		rig_work(rig);
	}
}

static void write_tree(struct rig *rig)
{
	rig_write_tree(rig, rig->now.durable);
	rig_work(rig);
}

static void log_must_survive(struct trial *trial)
{
	unsigned durable = trial->rig.now.durable;

	cut_power(trial);
	must_open(&trial->rig);
	assert_int_equal(trial->rig.loaded, durable);
	end(trial);
}

static char *segment_path(const struct rig *rig, unsigned first)
{
	return mem_printf("%s/zkfs-1/log.1.%016" PRIx64 ".db", rig->data_dir,
			  (uint64_t)rig_zxid(first));
}

static void fail_tree_write(struct trial *trial, uint64_t seed)
{
	struct rig *rig = &trial->rig;

	begin(trial, seed);
	trial->path = mem_printf("%s/zkfs-1/tree.1.db", rig->data_dir);
	must_open(rig);
	append_segments(rig);
	/* The first sync is that of the WAL's header. */
	crash_disk_fail_sync(2);
	write_tree(rig);
	assert_true(rig->has_failed);
	rig_close(rig);
}

static void start_with_locked_tree(struct trial *trial)
{
	fail_tree_write(trial, 1);
	connect_to(trial, &trial->other);
	run(&trial->other, "begin immediate");
	must_open(&trial->rig);
	assert_int_equal(trial->rig.loaded_tree, trial->rig.loaded);
	append_segments(&trial->rig);
}

static void test_the_log_is_kept_while_another_program_locks_the_tree(void **state)
{
	struct trial trial;

	start_with_locked_tree(&trial);
	log_must_survive(&trial);
}

static void test_a_locked_tree_gets_its_resync_before_the_first_write(void **state)
{
	struct trial trial;
	char *first;

	start_with_locked_tree(&trial);
	run(&trial.other, "commit");
	write_tree(&trial.rig);
	first = segment_path(&trial.rig, 1);
	assert_false(disk_exists(first));
	free(first);
	log_must_survive(&trial);
}

static int convert(struct trial *trial)
{
	const struct store_options options = {.data_dir = trial->rig.data_dir,
					      .vfs = CRASH_VFS_NAME};
	struct store_tree_db tree = {0};
	struct store_dir dir;
	int error = store_dir_open(&dir, &options, &trial->why);

	if (!error)
		error = store_tree_recover(&tree, &dir, 1, &trial->why);
	if (!error)
		error = store_convert_tree(&tree, &dir, 1, &trial->why);
	store_tree_close(&tree);
	store_dir_close(&dir);
	return error;
}

static void test_the_power_may_fail_during_a_conversion(void **state)
{
	unsigned change = 1;

	for (bool is_done = false; !is_done; change++) {
		struct trial trial;

		fail_tree_write(&trial, change);
		crash_disk_arm(change, CRASH_POWER);
		is_done = convert(&trial) == 0;
		assert_true(is_done || crash_disk_is_down());
		log_must_survive(&trial);
	}
	assert_true(change > 30);
}

/* The disk must have the tree's WAL before the conversion, whose checkpoint relies on it. */
static void test_a_locked_tree_gets_its_resync_before_a_conversion(void **state)
{
	struct store_options options = {.vfs = CRASH_VFS_NAME};
	struct store_tree_db tree;
	struct store_dir dir;
	struct trial trial;

	fail_tree_write(&trial, 1);
	options.data_dir = trial.rig.data_dir;
	assert_int_equal(store_dir_open(&dir, &options, &trial.why), 0);
	connect_to(&trial, &trial.other);
	run(&trial.other, "begin immediate");
	assert_int_equal(store_tree_recover(&tree, &dir, 1, &trial.why), 0);
	store_db_close(&trial.other);
	crash_disk_limit(0);
	assert_int_equal(store_convert_tree(&tree, &dir, 1, &trial.why), -ENOSPC);
	crash_disk_limit(-1);
	store_tree_close(&tree);
	store_dir_close(&dir);
	cut_power(&trial);
	must_open(&trial.rig);
	assert_int_equal(trial.rig.loaded_tree, trial.rig.loaded);
	end(&trial);
}

/* Gives the store some work, in which the sync of that number fails. */
typedef void failure_fn(struct rig *rig, unsigned number);

static void fail_commit(struct rig *rig, unsigned number)
{
	crash_disk_fail_sync(number);
	rig_append(rig, 12);
	rig_work(rig);
}

static void fail_epochs(struct rig *rig, unsigned number)
{
	crash_disk_fail_sync(number);
	rig_set_epochs(rig);
	store_checkpoint_epochs(rig->store);
	rig_work(rig);
}

/* After a restart, the state says that the log is not being written. */
static void fail_truncation(struct rig *rig, unsigned number)
{
	rig_close(rig);
	must_open(rig);
	crash_disk_fail_sync(number);
	rig_truncate(rig, 9);
	rig_work(rig);
}

/* What a start has loaded must survive. A start that was interrupted must not prevent the next. */
static bool fail_and_start(failure_fn *fail_in, unsigned number, unsigned change)
{
	struct trial trial;
	struct rig *rig = &trial.rig;
	struct rig_history loaded;
	bool has_started;

	begin(&trial, number * 1000 + change);
	rig->segment_size = 1 << 15;
	must_open(rig);
	rig_work(rig); /* This prepares a segment that has space for all commits. */
	rig_append(rig, 12);
	rig_work(rig);
	fail_in(rig, number);
	assert_true(rig->has_failed);
	rig_close(rig);
	crash_disk_arm(change, CRASH_POWER);
	has_started = rig_open(rig) == 0;
	assert_true(has_started || crash_disk_is_down());
	loaded = rig->now;
	cut_power(&trial);
	must_open(rig);
	assert_true(has_started ? rig_has_loaded(rig, &loaded) : rig->loaded >= 9);
	end(&trial);
	return has_started;
}

static void cut_power_at_each_change_of_start(failure_fn *fail_in, unsigned sync_count)
{
	for (unsigned number = 1; number <= sync_count; number++)
		for (unsigned change = 1; !fail_and_start(fail_in, number, change);)
			change += rig_stride();
}

static void test_the_power_may_fail_during_or_after_the_next_start(void **state)
{
	for (unsigned seed = 1; seed <= SEED_COUNT; seed++)
		assert_true(fail_and_start(fail_commit, 1, AFTER_THE_START + seed));
	cut_power_at_each_change_of_start(fail_commit, 1);
	cut_power_at_each_change_of_start(fail_epochs, 3);
	cut_power_at_each_change_of_start(fail_truncation, 8);
}

/* A reader prevents the checkpoint with which a start would empty the WAL. */
static void test_epochs_survive_while_another_program_reads_the_state(void **state)
{
	struct trial trial;
	struct rig *rig = &trial.rig;

	begin(&trial, 1);
	trial.path = mem_printf("%s/zkfs-1/state.db", rig->data_dir);
	must_open(rig);
	fail_epochs(rig, 2);
	assert_true(rig->has_failed);
	rig_close(rig);
	connect_to(&trial, &trial.other);
	run(&trial.other, "begin; select * from state");
	must_open(rig);
	rig_set_epochs(rig);
	rig_work(rig);
	cut_power(&trial);
	must_open(rig);
	assert_int_equal(store_state(rig->store)->accepted_epoch, 2);
	end(&trial);
}

/* Each start adds a commit to the newest segment if another program has that open. */
static bool fail_start_beside_reader(uint64_t seed, unsigned number)
{
	struct trial trial;
	bool has_failed;

	begin(&trial, seed);
	trial.path = segment_path(&trial.rig, 1);
	must_open(&trial.rig);
	rig_append(&trial.rig, 100);
	rig_work(&trial.rig);
	rig_close(&trial.rig);
	connect_to(&trial, &trial.other);
	crash_disk_fail_sync(number);
	has_failed = rig_open(&trial.rig) < 0;
	crash_disk_fail_sync(0);
	rig_close(&trial.rig);
	store_db_close(&trial.other);
	connect_to(&trial, &trial.other);
	for (int i = 0; i < 2; i++) {
		must_open(&trial.rig);
		rig_close(&trial.rig);
	}
	log_must_survive(&trial);
	return has_failed;
}

static void test_a_start_may_fail_while_another_program_has_the_log_open(void **state)
{
	for (uint64_t seed = 1; seed <= SEED_COUNT; seed++) {
		unsigned number = 1;

		while (fail_start_beside_reader(seed, number))
			number++;
		assert_true(number > 3);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_commits_after_a_large_failed_one_survive),
		cmocka_unit_test(test_commits_of_a_process_that_made_no_resync_are_saved),
		cmocka_unit_test(test_the_power_may_fail_during_the_next_checkpoint),
		cmocka_unit_test(test_a_failed_checkpoint_that_grew_the_database_is_repeated),
		cmocka_unit_test(test_a_checkpoint_that_a_reader_had_stopped_is_repeated_in_full),
		cmocka_unit_test(test_a_read_only_connection_rewrites_nothing),
		cmocka_unit_test(test_the_log_is_kept_while_another_program_locks_the_tree),
		cmocka_unit_test(test_a_locked_tree_gets_its_resync_before_the_first_write),
		cmocka_unit_test(test_the_power_may_fail_during_a_conversion),
		cmocka_unit_test(test_a_locked_tree_gets_its_resync_before_a_conversion),
		cmocka_unit_test(test_the_power_may_fail_during_or_after_the_next_start),
		cmocka_unit_test(test_epochs_survive_while_another_program_reads_the_state),
		cmocka_unit_test(test_a_start_may_fail_while_another_program_has_the_log_open),
	};

	log_set_level(LOG_LEVEL_WARN);
	return cmocka_run_group_tests_name("store-resync", tests, NULL, NULL);
}
