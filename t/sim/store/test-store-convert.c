/*
 * The conversion of a tree of format 1, with a fault at each change of the disk in turn:
 * a power cut, a kill, a single failed call, and a full disk. Afterwards the store must have all of
 * its history, in one of the two formats, and a second attempt must succeed.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "replica/sqlite/store_db.h"
#include "src/base/disk.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "t/sim/store/crash-vfs.h"
#include "t/sim/store/store-rig.h"
#include "t/unit/lib/cmocka.h"

struct trial {
	char *dir;
	struct rig rig;
	struct rig_history history;
};

static void write_some(struct rig *rig)
{
	rig_append(rig, 30);
	rig_work(rig);
	rig_write_tree(rig, rig->now.durable - 5);
	rig_work(rig);
}

static char *file_of(const struct trial *trial, const char *name)
{
	return mem_printf("%s/zkfs-1/%s", trial->rig.data_dir, name);
}

static void open_tree(const struct trial *trial, struct store_db *db)
{
	char *path = file_of(trial, "tree.1.db");
	struct error why;

	assert_int_equal(store_db_open(db, CRASH_VFS_NAME, path, &why), 0);
	free(path);
}

static int stored_format(const struct trial *trial)
{
	struct store_db db;
	int format;

	open_tree(trial, &db);
	format = db.format;
	store_db_close(&db);
	return format;
}

/* A server of format 1 leaves commits in the tree's WAL. Here they are needed to repair the file.
 */
static void leave_commits_in_wal(const struct trial *trial)
{
	struct store_db db;
	struct error why;

	open_tree(trial, &db);
	assert_int_equal(store_db_run(&db, "update znode set version = version + 1", &why), 0);
	assert_int_equal(store_db_checkpoint(&db, SQLITE_CHECKPOINT_TRUNCATE, &why), 0);
	assert_int_equal(store_db_run(&db, "update znode set version = version - 1", &why), 0);
	store_db_close(&db);
}

static void begin(struct trial *trial, uint64_t seed)
{
	*trial = (struct trial){.dir = rig_make_dir()};
	crash_disk_init(trial->dir, seed);
	rig_init(&trial->rig, trial->dir);
	trial->rig.vfs = CRASH_VFS_NAME;
	trial->rig.segment_size = 12000;
	assert_int_equal(rig_open(&trial->rig), 0);
	write_some(&trial->rig);
	trial->history = trial->rig.now;
	rig_close(&trial->rig);
	rig_rewrite_as_format_1(trial->rig.data_dir, CRASH_VFS_NAME, "czxid, path");
	leave_commits_in_wal(trial);
	assert_int_equal(stored_format(trial), 1);
}

static int convert(struct trial *trial)
{
	int error = rig_open(&trial->rig);

	rig_close(&trial->rig);
	return error;
}

static void must_load(struct trial *trial)
{
	if (rig_open(&trial->rig) != 0)
		fail_msg("%s", trial->rig.why.text);
	assert_string_equal(trial->rig.wrong, "");
	assert_true(rig_has_loaded(&trial->rig, &trial->history));
}

static bool has_copy(const struct trial *trial)
{
	char *path = file_of(trial, "tree.new.db");
	bool is_there = disk_exists(path);

	free(path);
	return is_there;
}

/* Writes after the second attempt must survive a power cut too. */
static void end(struct trial *trial)
{
	assert_int_equal(convert(trial), 0);
	assert_int_equal(stored_format(trial), STORE_TREE_FORMAT);
	must_load(trial);
	assert_false(has_copy(trial));
	write_some(&trial->rig);
	trial->history = trial->rig.now;
	crash_disk_arm(1, CRASH_POWER);
	rig_close(&trial->rig);
	crash_disk_restart();
	must_load(trial);
	rig_release(&trial->rig);
	crash_disk_release();
	rig_remove_dir(trial->dir);
	free(trial->dir);
}

static void fault_at_each_change(enum crash_kind kind)
{
	unsigned change = 1;

	for (bool has_come = true; has_come; change += rig_stride()) {
		struct trial trial;
		unsigned before;
		int error;

		begin(&trial, change);
		before = crash_disk_changes();
		crash_disk_arm(change, kind);
		error = convert(&trial);
		has_come = crash_disk_changes() >= before + change;
		crash_disk_restart();
		if (!error)
			assert_int_equal(stored_format(&trial), STORE_TREE_FORMAT);
		end(&trial);
	}
	assert_true(change > 30);
}

static void test_a_full_disk_leaves_the_old_format(void **state)
{
	unsigned refusals = 0;
	int error = -ENOSPC;

	for (int64_t size = 0; error; size += 2048 * (int64_t)rig_stride()) {
		struct trial trial;

		begin(&trial, (uint64_t)size);
		crash_disk_limit(size);
		error = convert(&trial);
		crash_disk_limit(-1);
		if (error) {
			assert_int_equal(error, -ENOSPC);
			assert_int_equal(stored_format(&trial), 1);
			assert_false(has_copy(&trial));
			refusals += strstr(trial.rig.why.text, "MiB of free space") != NULL;
		}
		end(&trial);
	}
	assert_true(refusals > 0);
}

static void test_a_conversion_survives_a_power_cut(void **state)
{
	fault_at_each_change(CRASH_POWER);
}

static void test_a_conversion_survives_a_kill(void **state)
{
	fault_at_each_change(CRASH_KILL);
}

static void test_a_conversion_survives_a_failed_call(void **state)
{
	fault_at_each_change(CRASH_NOT_BUT_FAIL);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_a_conversion_survives_a_power_cut),
		cmocka_unit_test(test_a_conversion_survives_a_kill),
		cmocka_unit_test(test_a_conversion_survives_a_failed_call),
		cmocka_unit_test(test_a_full_disk_leaves_the_old_format),
	};

	log_set_level(LOG_LEVEL_WARN);
	return cmocka_run_group_tests_name("store-convert", tests, NULL, NULL);
}
