/*
 * What a disk's history is to its ensemble: kept with the epochs, changed by a
 * standalone's first transaction, and found out for the data of a zkfsd that kept
 * none, whose state.db the tests make of a new one.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "replica/sqlite/store_db.h"
#include "replica/store/store_dir.h"
#include "replica/store/store_state.h"
#include "src/base/mem.h"
#include "t/sim/store/crash-vfs.h"
#include "t/unit/lib/cmocka.h"
#include "t/unit/store/store-fixture.h"

static enum zab_standing standing(const struct rig *rig)
{
	return store_state(rig->store)->standing;
}

static void reopen(struct rig *rig)
{
	rig_close(rig);
	store_must_open(rig);
}

static void set_standing(struct rig *rig, int64_t current_epoch, enum zab_standing to)
{
	const struct store_epochs epochs = {
		.accepted_epoch = current_epoch + 1,
		.current_epoch = current_epoch,
		.standing = to,
		.marks = bytes_of("marks", 5),
	};

	rig->now.epochs_set++; /* the rig counts what it is told of */
	store_set_epochs(rig->store, &epochs);
	rig_work(rig);
}

/* ---- kept ---- */

static void test_a_standing_is_kept_with_the_epochs(void **state)
{
	struct rig *rig = *state;

	rig->myid = 1;
	store_must_open(rig);
	assert_int_equal(standing(rig), ZAB_EMPTY);
	rig_append(rig, 3);
	rig_work(rig);
	for (int to = ZAB_COPY; to >= ZAB_MEMBER; to--) {
		set_standing(rig, 7, (enum zab_standing)to);
		assert_int_equal(standing(rig), to);
		reopen(rig);
		assert_int_equal(standing(rig), to);
		assert_int_equal(store_state(rig->store)->current_epoch, 7);
		assert_int_equal(store_state(rig->store)->marks.size, 5);
		assert_memory_equal(store_state(rig->store)->marks.bytes, "marks", 5);
		/* A new segment writes the row, too. */
		rig_append(rig, 1);
		rig_work(rig);
		reopen(rig);
		assert_int_equal(standing(rig), to);
	}
}

static int epoch_outside_the_wal(const struct rig *rig)
{
	char *uri = mem_printf("file:%s/zkfs-1/state.db?immutable=1", rig->data_dir);
	sqlite3_stmt *query;
	sqlite3 *db;
	int epoch;

	assert_int_equal(sqlite3_open_v2(uri, &db, SQLITE_OPEN_READONLY | SQLITE_OPEN_URI, NULL),
			 0);
	assert_int_equal(
		sqlite3_prepare_v2(db, "select current_epoch from state", -1, &query, NULL), 0);
	assert_int_equal(sqlite3_step(query), SQLITE_ROW);
	epoch = sqlite3_column_int(query, 0);
	assert_int_equal(sqlite3_finalize(query), 0);
	assert_int_equal(sqlite3_close(db), 0);
	free(uri);
	return epoch;
}

static void test_epochs_are_checkpointed_later_or_at_the_close(void **state)
{
	struct rig *rig = *state;

	rig->myid = 1;
	store_must_open(rig);
	set_standing(rig, 7, ZAB_MEMBER);
	assert_int_equal(epoch_outside_the_wal(rig), 0);
	store_checkpoint_epochs(rig->store);
	rig_work(rig);
	assert_int_equal(epoch_outside_the_wal(rig), 7);
	set_standing(rig, 8, ZAB_MEMBER);
	rig_close(rig);
	assert_int_equal(epoch_outside_the_wal(rig), 8);
}

static void test_an_installed_generation_is_the_ensembles(void **state)
{
	struct rig *rig = *state;

	rig->myid = 1;
	store_must_open(rig);
	set_standing(rig, 0, ZAB_COPY);
	rig_begin_generation(rig, 10);
	rig_install_generation(rig);
	rig_work(rig);
	assert_int_equal(standing(rig), ZAB_MEMBER);
	reopen(rig);
	assert_int_equal(standing(rig), ZAB_MEMBER);
}

/* As the log's worker writes them with the epochs. */
static void write_marks(const struct rig *rig, const struct store_marks *marks)
{
	struct store_options options = {.data_dir = rig->data_dir, .myid = rig->myid};
	struct error why;
	struct store_state_db state;
	struct store_state_row row;
	struct store_dir dir;

	assert_int_equal(store_dir_open(&dir, &options, &why), 0);
	assert_int_equal(store_state_open(&state, &dir, &why), 0);
	row = state.row;
	row.marks = *marks;
	assert_int_equal(store_state_write(&state, &row, &why), 0);
	store_state_close(&state);
	store_dir_close(&dir);
}

static void test_marks_stay_with_the_history(void **state)
{
	struct store_marks marks = {.size = STORE_MARKS_SIZE_MAX};
	struct rig *rig = *state;

	memset(marks.bytes, 0xa5, sizeof(marks.bytes));
	store_must_open(rig);
	assert_int_equal(store_state(rig->store)->marks.size, 0);
	rig_close(rig);
	write_marks(rig, &marks);
	for (int i = 0; i < 3; i++) {
		store_must_open(rig);
		assert_memory_equal(&store_state(rig->store)->marks, &marks, sizeof(marks));
		rig_append(rig, 1);
		rig_close(rig);
	}
}

/* ---- a standalone ---- */

static void test_a_standalones_first_transaction_makes_it_alone(void **state)
{
	struct rig *rig = *state;

	for (int before = ZAB_MEMBER; before <= ZAB_COPY; before++) {
		rig->myid = 1;
		store_must_open(rig);
		set_standing(rig, 1, (enum zab_standing)before);
		rig_close(rig);
		rig->myid = STORE_MYID_NONE;
		store_must_open(rig);
		rig_close(rig);
		rig->myid = 1;
		store_must_open(rig);
		/* Started and not written to, it is what it was; but see the next two tests. */
		assert_int_equal(standing(rig),
				 before == ZAB_EMPTY || before == ZAB_FORMING ? ZAB_ALONE : before);
		rig_close(rig);
		rig->myid = STORE_MYID_NONE;
		store_must_open(rig);
		rig_append(rig, 1);
		rig_work(rig);
		assert_int_equal(standing(rig), ZAB_ALONE);
		rig_close(rig);
		rig->myid = 1;
		store_must_open(rig);
		assert_int_equal(standing(rig), ZAB_ALONE);
		rig_close(rig);
	}
}

/* Whoever lost the others of an ensemble that was forming is told to do this. */
static void test_a_start_alone_says_that_the_data_of_a_forming_server_counts(void **state)
{
	struct rig *rig = *state;

	rig->myid = 1;
	store_must_open(rig);
	rig_append(rig, 1);
	set_standing(rig, 1, ZAB_FORMING);
	rig_close(rig);
	rig->myid = STORE_MYID_NONE;
	store_must_open(rig);
	assert_int_equal(standing(rig), ZAB_ALONE);
	rig_close(rig);
	rig->myid = 1;
	store_must_open(rig);
	assert_int_equal(standing(rig), ZAB_ALONE);
}

/* The store's tree has that part then, and an empty one's has nothing. */
static void test_a_start_alone_takes_the_part_of_a_history_for_whole(void **state)
{
	struct rig *rig = *state;

	rig->myid = 1;
	store_must_open(rig);
	rig_append(rig, 5);
	set_standing(rig, 0, ZAB_EMPTY);
	reopen(rig);
	assert_int_equal(standing(rig), ZAB_EMPTY);
	rig_close(rig);
	rig->myid = STORE_MYID_NONE;
	store_must_open(rig);
	assert_int_equal(standing(rig), ZAB_ALONE);
	rig_write_tree(rig, 5);
	rig_work(rig);
	rig_close(rig);
	rig->myid = 1;
	store_must_open(rig);
	assert_int_equal(standing(rig), ZAB_ALONE);
}

/* ---- the data of a zkfsd that kept no standing ---- */

static int64_t number_in(struct store_db *db, const char *column)
{
	char *sql = mem_printf("select %s from state", column);
	struct error why;
	int64_t number = 0;

	assert_int_equal(store_db_query_number(db, sql, &number, &why), 0);
	free(sql);
	return number;
}

static uint32_t checksum_in(struct store_db *db)
{
	static const char *const columns[] = {"myid",        "accepted_epoch", "current_epoch",
					      "generation",  "base_zxid",      "segment_zxid",
					      "logged_zxid", "truncate_zxid"};
	uint32_t crc = 0;

	for (size_t i = 0; i < sizeof(columns) / sizeof(columns[0]); i++)
		crc = store_crc_number(crc, number_in(db, columns[i]));
	return crc;
}

static void run(struct store_db *db, char *sql)
{
	struct error why;

	if (store_db_run(db, sql, &why) != 0)
		fail_msg("%s: %s", sql, why.text);
	free(sql);
}

static void open_state(const struct rig *rig, struct store_db *ret_db)
{
	char *path = store_file(rig, "state.db");
	struct error why;

	assert_int_equal(store_db_open(ret_db, rig->vfs, path, &why), 0);
	free(path);
}

/* Write the row as that zkfsd does. */
static void write_as_before(const struct rig *rig, int64_t myid, int64_t current_epoch)
{
	struct store_db db;

	open_state(rig, &db);
	run(&db, mem_printf("update state set (myid, accepted_epoch, current_epoch) = (%" PRId64
			    ", %" PRId64 ", %" PRId64 ")",
			    myid, current_epoch + 1, current_epoch));
	run(&db, mem_printf("update state set checksum = %" PRIu32, checksum_in(&db)));
	store_db_close(&db);
}

/* Make the state that of an older release, with the columns that it had. */
static void make_older(const struct rig *rig, int64_t myid, int64_t current_epoch)
{
	struct store_db db;

	open_state(rig, &db);
	run(&db, mem_strdup("alter table state drop column added_checksum; "
			    "alter table state drop column marks; "
			    "alter table state drop column added_to; "
			    "alter table state drop column log_ends; "
			    "alter table state drop column standing"));
	store_db_close(&db);
	write_as_before(rig, myid, current_epoch);
}

static void test_older_data_opens_whole_and_its_standing_is_derived(void **state)
{
	static const struct {
		int64_t myid;
		int64_t current_epoch;
		zxid_t zxid; /* of its transaction; 0: none */
		enum zab_standing standing;
	} cases[] = {
		{STORE_MYID_NONE, 0, 0, ZAB_EMPTY},
		{STORE_MYID_NONE, 0, 1, ZAB_ALONE},
		{STORE_MYID_NONE, 3, 1, ZAB_ALONE},
		{2, 0, 0, ZAB_EMPTY},
		{2, 0, 1, ZAB_ALONE},
		{2, 1, 1, ZAB_MEMBER},
		{2, 1, 0, ZAB_MEMBER},
		/* A part of what a leader sent, which never became this server's history. */
		{2, 0, INT64_C(1) << 32 | 1, ZAB_EMPTY},
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct rig rig;
		char *dir = rig_make_dir();

		rig_init(&rig, dir);
		store_must_open(&rig);
		if (cases[i].zxid)
			assert_int_equal(store_append(rig.store, cases[i].zxid, bytes_of("x", 1),
						      cases[i].zxid),
					 0);
		rig_close(&rig);
		make_older(&rig, cases[i].myid, cases[i].current_epoch);
		/* Joining an ensemble in that very start changes nothing about its past. */
		rig.myid = 2;
		assert_int_equal(rig_open(&rig), 0);
		assert_int_equal(standing(&rig), cases[i].standing);
		assert_int_equal(store_state(rig.store)->logged_zxid, cases[i].zxid);
		assert_int_equal(store_state(rig.store)->myid, 2);
		rig_close(&rig);
		assert_int_equal(rig_open(&rig), 0);
		assert_int_equal(standing(&rig), cases[i].standing);
		rig_release(&rig);
		rig_remove_dir(dir);
		free(dir);
	}
}

static void test_what_an_older_zkfsd_wrote_since_is_noticed(void **state)
{
	const struct store_marks marks = {.size = 3, .bytes = "abc"};
	struct rig *rig = *state;

	rig->myid = 2;
	store_must_open(rig);
	rig_append(rig, 2);
	set_standing(rig, 1, ZAB_COPY);
	rig_close(rig);
	write_marks(rig, &marks);
	write_as_before(rig, 2, 1);
	store_must_open(rig);
	assert_int_equal(standing(rig), ZAB_COPY);
	assert_int_equal(store_state(rig->store)->marks.size, 3);
	rig_close(rig);
	write_as_before(rig, 2, 2); /* it was in sync with a leader, of whatever history */
	store_must_open(rig);
	assert_int_equal(standing(rig), ZAB_MEMBER);
	assert_int_equal(store_state(rig->store)->marks.size, 0);
}

static void test_a_damaged_standing_is_refused(void **state)
{
	struct rig *rig = *state;
	struct store_db db;
	uint32_t crc;

	rig->myid = 2;
	store_must_open(rig);
	set_standing(rig, 1, ZAB_COPY);
	rig_close(rig);
	open_state(rig, &db);
	run(&db, mem_strdup("update state set standing = 0"));
	store_must_refuse(rig, -EBADMSG, "checksum is wrong");
	crc = store_crc_number(0, 9);
	crc = store_crc_number(crc, number_in(&db, "log_ends"));
	crc = store_crc_number(crc, number_in(&db, "added_to"));
	crc = store_crc_bytes(crc, bytes_of("marks", 5));
	run(&db, mem_printf("update state set (standing, added_checksum) = (9, %" PRIu32 ")", crc));
	store_db_close(&db);
	store_must_refuse(rig, -ENOTSUP, "written by a newer one");
}

/* Open older data with a crash at that change. False if there were fewer. */
static bool crash_while_opening(unsigned change, enum crash_kind kind)
{
	char *dir = rig_make_dir();
	struct rig rig;
	bool crashed;

	crash_disk_init(dir, change);
	rig_init(&rig, dir);
	rig.vfs = CRASH_VFS_NAME;
	store_must_open(&rig);
	rig_append(&rig, 20);
	rig_close(&rig);
	make_older(&rig, STORE_MYID_NONE, 0);
	rig.myid = 2;
	crash_disk_arm(change, kind);
	crashed = rig_open(&rig) != 0;
	assert_int_equal(crashed, crash_disk_is_down());
	rig_close(&rig);
	crash_disk_restart();
	store_must_open(&rig);
	assert_int_equal(standing(&rig), ZAB_ALONE);
	assert_int_equal(rig.loaded, 20);
	rig_release(&rig);
	crash_disk_release();
	rig_remove_dir(dir);
	free(dir);
	return crashed;
}

static void test_a_crash_anywhere_in_the_first_opening_loses_nothing(void **state)
{
	for (int kind = CRASH_POWER; kind <= CRASH_KILL; kind++) {
		unsigned change = 1;

		while (crash_while_opening(change, (enum crash_kind)kind))
			change++;
		assert_in_range(change, 10, 1000);
	}
}

/* A member's store, written to by a standalone with a crash at that change. False if it had none.
 */
static bool crash_while_alone(unsigned change, unsigned *acknowledged)
{
	char *dir = rig_make_dir();
	struct rig rig;
	unsigned durable;
	bool crashed;

	crash_disk_init(dir, change);
	rig_init(&rig, dir);
	rig.vfs = CRASH_VFS_NAME;
	rig.myid = 2;
	store_must_open(&rig);
	rig_append(&rig, 5);
	set_standing(&rig, 1, ZAB_MEMBER);
	rig_close(&rig);
	rig.myid = STORE_MYID_NONE;
	store_must_open(&rig);
	crash_disk_arm(change, CRASH_POWER);
	rig_append(&rig, 1);
	rig_work(&rig);
	durable = rig.now.durable;
	rig_close(&rig);
	crashed = crash_disk_is_down();
	crash_disk_restart();
	rig.myid = 2;
	store_must_open(&rig);
	assert_true(rig.loaded >= durable);
	/* Without a transaction of its own it may be either. */
	if (rig.loaded > 5)
		assert_int_equal(standing(&rig), ZAB_ALONE);
	*acknowledged += durable > 5;
	rig_release(&rig);
	crash_disk_release();
	rig_remove_dir(dir);
	free(dir);
	return crashed;
}

static void test_no_crash_comes_between_a_standalones_transaction_and_its_mark(void **state)
{
	unsigned acknowledged = 0;
	unsigned change = 1;

	while (crash_while_alone(change, &acknowledged))
		change++;
	assert_in_range(change, 5, 1000);
	assert_true(acknowledged > 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(test_a_standing_is_kept_with_the_epochs,
						store_setup, store_teardown),
		cmocka_unit_test_setup_teardown(test_epochs_are_checkpointed_later_or_at_the_close,
						store_setup, store_teardown),
		cmocka_unit_test_setup_teardown(test_an_installed_generation_is_the_ensembles,
						store_setup, store_teardown),
		cmocka_unit_test_setup_teardown(test_marks_stay_with_the_history, store_setup,
						store_teardown),
		cmocka_unit_test_setup_teardown(test_a_standalones_first_transaction_makes_it_alone,
						store_setup, store_teardown),
		cmocka_unit_test_setup_teardown(
			test_a_start_alone_says_that_the_data_of_a_forming_server_counts,
			store_setup, store_teardown),
		cmocka_unit_test_setup_teardown(
			test_a_start_alone_takes_the_part_of_a_history_for_whole, store_setup,
			store_teardown),
		cmocka_unit_test(test_older_data_opens_whole_and_its_standing_is_derived),
		cmocka_unit_test_setup_teardown(test_what_an_older_zkfsd_wrote_since_is_noticed,
						store_setup, store_teardown),
		cmocka_unit_test_setup_teardown(test_a_damaged_standing_is_refused, store_setup,
						store_teardown),
		cmocka_unit_test(
			test_no_crash_comes_between_a_standalones_transaction_and_its_mark),
		cmocka_unit_test(test_a_crash_anywhere_in_the_first_opening_loses_nothing),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
