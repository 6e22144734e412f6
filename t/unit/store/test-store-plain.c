/* The store on an SQLite that writes its WAL in another way: it pads each commit to a sector. */
#include <inttypes.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "replica/sqlite/store_probe.h"
#include "src/base/disk.h"
#include "src/base/mem.h"
#include "t/unit/lib/cmocka.h"
#include "t/unit/store/store-fixture.h"

#define SYSTEM_VFS "unix"

/* The files of an SQLite that was built with SQLITE_POWERSAFE_OVERWRITE=0. */
static int open_file(sqlite3_vfs *vfs, const char *path, sqlite3_file *file, int flags,
		     int *ret_flags)
{
	sqlite3_vfs *system = sqlite3_vfs_find(SYSTEM_VFS);
	int code = system->xOpen(system, path, file, flags, ret_flags);
	int off = 0;

	if (code != SQLITE_OK)
		return code;
	return file->pMethods->xFileControl(file, SQLITE_FCNTL_POWERSAFE_OVERWRITE, &off);
}

static void test_the_probe_tells_the_two_apart(void **state)
{
	assert_null(store_probe(SYSTEM_VFS));
	assert_non_null(store_probe(NULL));
	assert_true(store_is_plain());
}

static void test_no_wal_is_made_in_advance_or_reused(void **state)
{
	struct rig *rig = *state;
	char *next = store_file(rig, "log.1.next.db-wal");
	char *old = store_file(rig, "log.1.old.db-wal");

	rig->segment_size = 4000;
	store_must_open(rig);
	for (unsigned i = 0; i < 40; i++) {
		rig_append(rig, 3);
		rig_work(rig);
		rig_write_tree(rig, rig->now.durable);
		rig_work(rig);
		assert_int_equal(disk_file_size(next), 0);
		assert_false(disk_exists(old));
	}
	assert_true(store_count_segments(rig) <= 2);
	store_must_come_back(rig);
	free(next);
	free(old);
}

/* The padding repeats the last frame, which store_wal_check would take for a later commit. */
static void test_a_torn_commit_is_not_taken_for_damage(void **state)
{
	struct rig *rig = *state;
	char *copy = rig_make_dir();
	char *wal =
		mem_printf("%s/zkfs-1/log.1.%016" PRIx64 ".db-wal", copy, (uint64_t)rig_zxid(1));
	char *own = store_file(rig, strrchr(wal, '/') + 1);
	struct rig killed;
	size_t size;
	FILE *file;

	store_must_open(rig);
	rig_append(rig, 1);
	rig_work(rig);
	size = disk_file_size(own);
	rig_append(rig, 1);
	rig_work(rig);
	store_lose_position(rig);
	rig_copy_dir(rig->data_dir, copy);
	file = fopen(wal, "r+e");
	assert_non_null(file);
	assert_int_equal(fseek(file, (long)size + 200, SEEK_SET), 0);
	assert_true(fputs("torn", file) >= 0);
	assert_int_equal(fclose(file), 0);
	rig_init(&killed, copy);
	killed.myid = rig->myid;
	store_must_open(&killed);
	assert_int_equal(killed.loaded, 1);
	rig_release(&killed);
	rig_remove_dir(copy);
	free(own);
	free(wal);
	free(copy);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, store_setup, store_teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_the_probe_tells_the_two_apart),
		TEST(test_no_wal_is_made_in_advance_or_reused),
		TEST(test_a_torn_commit_is_not_taken_for_damage),
	};
	static sqlite3_vfs padding;

	padding = *sqlite3_vfs_find(SYSTEM_VFS);
	padding.zName = "padding";
	padding.xOpen = open_file;
	if (sqlite3_vfs_register(&padding, 1) != SQLITE_OK)
		return 1;
	return cmocka_run_group_tests_name("store-plain", tests, NULL, NULL);
}
