/* Triage removes a damaged log that the tree contains, gives up lost data, or changes nothing. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "replica/sqlite/store_wal.h"
#include "replica/store/data_dir.h"
#include "replica/store/store_triage.h"
#include "replica/store/store_work.h"
#include "src/base/disk.h"
#include "src/base/mem.h"
#include "t/unit/lib/cmocka.h"
#include "t/unit/store/store-fixture.h"
#include "t/unit/store/triage-faults.h"

enum { FRAME_SIZE = STORE_WAL_FRAME_HEADER_SIZE + STORE_SEGMENT_PAGE_SIZE, DAY_S = 24 * 3600 };

static const char *obstacle;
static size_t newest_frame_count;

/* ---- the store ---- */

static int setup(void **state)
{
	faults = (struct triage_faults){0};
	obstacle = NULL;
	return store_setup(state);
}

/* A member has stopped. Its segments begin at 1, 11 and 21, and its log ends at 30. */
static void make_member(struct rig *rig, unsigned tree)
{
	rig->myid = 1;
	store_make_three_segments(rig, tree);
	newest_frame_count = rig->store->log_worker.segment.wal_frame_count;
	rig_close(rig);
}

static void start_over(struct rig *rig)
{
	char *dir = mem_strdup(rig->data_dir);

	rig_release(rig);
	rig_remove_dir(dir);
	rig_init(rig, dir);
	free(dir);
}

static struct store_options options_of(const struct rig *rig)
{
	return (struct store_options){
		.data_dir = rig->data_dir, .log_dir = rig->log_dir, .myid = rig->myid};
}

static struct store_dir open_dir(struct rig *rig)
{
	const struct store_options options = options_of(rig);
	struct store_dir dir;

	assert_int_equal(store_dir_open(&dir, &options, &rig->why), 0);
	return dir;
}

static struct store_state_row read_state(struct rig *rig)
{
	struct store_dir dir = open_dir(rig);
	struct store_state_row row;

	assert_int_equal(store_state_read(&dir, &row, &rig->why), 0);
	store_dir_close(&dir);
	return row;
}

static void write_state(struct rig *rig, const struct store_state_row *row)
{
	struct store_dir dir = open_dir(rig);
	struct store_state_db state;

	assert_int_equal(store_state_open(&state, &dir, &rig->why), 0);
	assert_int_equal(store_state_write(&state, row, &rig->why), 0);
	store_state_close(&state);
	store_dir_close(&dir);
}

static void set_log_state(struct rig *rig, unsigned segment, unsigned logged, bool ends)
{
	struct store_state_row row = read_state(rig);

	row.segment_zxid = rig_zxid(segment);
	row.logged_zxid = rig_zxid(logged);
	row.log_ends = ends;
	write_state(rig, &row);
}

/* After a power failure, state.db knows only where the newest segment begins. */
static void forget_clean_stop(struct rig *rig)
{
	set_log_state(rig, 21, 20, false);
}

static void record_position(struct rig *rig, const struct store_state_row *row, unsigned logged)
{
	struct store_dir dir = open_dir(rig);
	struct store_position position = {0};

	store_position_write(&position, &dir, row, rig_zxid(logged));
	store_position_close(&position);
	store_dir_close(&dir);
}

/* ---- damage ---- */

static void spoil_row(const struct rig *rig, unsigned n)
{
	store_edit_log_row(rig, n, "update log set checksum = checksum + 1");
}

static void remove_segment(const struct rig *rig, unsigned n)
{
	store_remove_database(rig, store_segment_of(n).text);
}

static void remove_log(const struct rig *rig)
{
	for (unsigned n = 1; n <= 30; n += 10)
		remove_segment(rig, n);
	store_remove_database(rig, "log.1.next.db");
}

static void spoil_newest_frame(const struct rig *rig, size_t index)
{
	char *wal = mem_printf("%s-wal", store_segment_of(21).text);

	for (size_t at = STORE_WAL_FRAME_HEADER_SIZE; at < FRAME_SIZE; at += 16)
		store_flip_bits(rig, wal, STORE_WAL_HEADER_SIZE + index * FRAME_SIZE + at, 1);
	free(wal);
}

static void write_file(const struct rig *rig, const char *name, const char *text)
{
	char *path = store_file(rig, name);

	assert_int_equal(data_dir_write_file(path, text), 0);
	free(path);
}

/* ---- verdicts ---- */

static bool has_file(const struct rig *rig, const char *name)
{
	char *path = store_file(rig, name);
	bool has = disk_exists(path);

	free(path);
	return has;
}

static int lowest_free_descriptor(void)
{
	int fd = open("/dev/null", O_RDONLY | O_CLOEXEC);

	assert_int_equal(close(fd), 0);
	return fd;
}

typedef int triage_fn(const struct store_options *options, const char *obstacle,
		      enum store_verdict *ret_verdict, struct error *ret_why);

static void must_answer(triage_fn *triage, struct rig *rig, int error, enum store_verdict verdict,
			const char *about)
{
	const struct store_options options = options_of(rig);
	int free_fd = lowest_free_descriptor();
	enum store_verdict given;
	int result;

	rig->why.text[0] = '\0';
	result = triage(&options, obstacle, &given, &rig->why);
	if (result != error || given != verdict || !strstr(rig->why.text, about))
		fail_msg("result %d and verdict %d, not %d and %d with '%s': %s", result, given,
			 error, verdict, about, rig->why.text);
	assert_int_equal(lowest_free_descriptor(), free_fd);
}

/* The prediction must agree. */
static void must_find(struct rig *rig, int error, enum store_verdict verdict, const char *about)
{
	must_answer(store_triage_check, rig, error, verdict, about);
	must_answer(store_triage, rig, error, verdict, about);
}

static void must_change_nothing(struct rig *rig, int error, enum store_verdict verdict,
				const char *about)
{
	unsigned segment_count = store_count_segments(rig);

	must_find(rig, error, verdict, about);
	assert_int_equal(store_count_segments(rig), segment_count);
	assert_false(has_file(rig, "tree.2.db"));
}

static void must_have_everything(struct rig *rig)
{
	store_must_open(rig);
	assert_int_equal(rig->loaded, 30);
	assert_int_equal(store_state(rig->store)->standing, ZAB_MEMBER);
	rig_close(rig);
}

/* The log then begins after base, and state.db names that segment. */
static void must_lose_nothing(struct rig *rig, const char *about, unsigned base, unsigned segment)
{
	struct store_state_row row;

	must_find(rig, 0, STORE_OBSOLETE, about);
	row = read_state(rig);
	assert_int_equal(row.base_zxid, rig_zxid(base));
	assert_int_equal(row.segment_zxid, rig_zxid(segment));
	assert_int_equal(row.logged_zxid, rig_zxid(30));
	must_find(rig, 0, STORE_SOUND, "");
	must_have_everything(rig);
}

static void must_have_given_up(struct rig *rig)
{
	store_must_open(rig);
	assert_int_equal(rig->loaded, 0);
	assert_int_equal(store_state(rig->store)->standing, ZAB_DAMAGED);
	rig_close(rig);
	assert_int_equal(store_query(rig, "damaged/state.db", "select generation from state"), 1);
}

static void must_give_up(struct rig *rig, const char *about)
{
	must_find(rig, 0, STORE_LOST, about);
	must_have_given_up(rig);
}

/* ---- no proof of damage ---- */

static void test_a_sound_store_stays_as_it_is(void **state)
{
	make_member(*state, 15);
	must_change_nothing(*state, 0, STORE_SOUND, "");
	assert_int_equal(store_count_segments(*state), 3);
	must_have_everything(*state);
}

static void test_a_missing_permission_is_no_damage(void **state)
{
	make_member(*state, 15);
	faults.read_errno = EACCES;
	faults.unreadable = "0001.db";
	must_change_nothing(*state, -EACCES, STORE_SOUND, faults.unreadable);
	faults.unreadable = "tree.1.db-wal";
	store_remove_database(*state, "tree.1.db");
	write_file(*state, faults.unreadable, "");
	must_change_nothing(*state, -EACCES, STORE_LOST, faults.unreadable);
}

static void test_a_link_to_a_missing_volume_is_no_damage(void **state)
{
	char *tree = store_file(*state, "tree.1.db");
	struct store_options options;
	enum store_verdict verdict;
	struct error why;

	make_member(*state, 15);
	options = options_of(*state);
	store_remove_database(*state, "tree.1.db");
	assert_int_equal(symlink("volume/tree.1.db", tree), 0);
	assert_true(store_triage(&options, NULL, &verdict, &why) < 0);
	assert_int_equal(read_state(*state).generation, 1);
	free(tree);
}

static void test_a_log_without_a_trace_is_taken_to_be_elsewhere(void **state)
{
	make_member(*state, 15);
	remove_log(*state);
	must_change_nothing(*state, -EBADMSG, STORE_SOUND, "check dataLogDir");
}

static void test_a_missing_log_directory_is_left_to_the_start(void **state)
{
	struct rig *rig = *state;

	make_member(rig, 15);
	remove_segment(rig, 21); /* The others are left over from a move. */
	rig->log_dir = rig_make_dir();
	must_change_nothing(rig, 0, STORE_SOUND, "");
	remove_log(rig);
	store_flip_bits(rig, "state.db", 0, 1);
	must_change_nothing(rig, 0, STORE_SOUND, "");
}

static void test_the_data_of_another_server_or_release_is_not_touched(void **state)
{
	struct rig *rig = *state;

	make_member(rig, 15);
	spoil_row(rig, 18);
	rig->myid = 2;
	must_change_nothing(rig, -EINVAL, STORE_SOUND, "myid 1, not 2");
	rig->myid = 1;
	write_file(rig, "../zkfs-2", "");
	must_answer(store_triage, rig, -ENOTSUP, STORE_SOUND, "newer zkfsd");
}

static void test_a_prediction_finds_a_log_that_the_start_would_move(void **state)
{
	struct rig *rig = *state;

	make_member(rig, 15);
	spoil_row(rig, 5);
	rig->log_dir = rig_make_dir();
	must_answer(store_triage_check, rig, 0, STORE_OBSOLETE, "checksum");
	faults.failing_name = "store_state_read"; /* Without the state, the files decide. */
	must_answer(store_triage_check, rig, 0, STORE_OBSOLETE, "checksum");
	store_flip_bits(rig, "state.db", 0, 1);
	must_answer(store_triage_check, rig, -EBADMSG, STORE_LOST, "state.db");
}

/* ---- damage that the tree has passed ---- */

static void test_older_segments_go_and_an_intact_newest_one_stays(void **state)
{
	make_member(*state, 25);
	spoil_row(*state, 13);
	must_lose_nothing(*state, "checksum", 0, 21);
}

static void test_a_server_that_nobody_can_repair_may_still_cut_its_log(void **state)
{
	make_member(*state, 15);
	spoil_row(*state, 13);
	obstacle = "nobody else has it";
	must_lose_nothing(*state, "checksum", 15, 21);
}

static void test_the_rest_of_the_trees_segment_is_written_again(void **state)
{
	static const unsigned rows[] = {5, 13, 15};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		start_over(*state);
		make_member(*state, 15);
		spoil_row(*state, rows[i]);
		must_lose_nothing(*state, "checksum", 15, 21);
	}
}

static void test_a_segment_that_ends_at_the_tree_has_no_rest(void **state)
{
	make_member(*state, 20);
	spoil_row(*state, 20);
	must_lose_nothing(*state, "checksum", 20, 21);
}

static void test_the_rest_of_the_newest_segment_becomes_the_newest(void **state)
{
	make_member(*state, 25);
	spoil_row(*state, 23);
	must_lose_nothing(*state, "checksum", 25, 26);
}

static void test_after_a_crash_an_intact_last_commit_proves_the_end(void **state)
{
	make_member(*state, 25);
	forget_clean_stop(*state);
	spoil_newest_frame(*state, 0);
	must_lose_nothing(*state, "-wal", 25, 26);
}

static void test_after_a_clean_stop_the_tree_may_have_the_whole_log(void **state)
{
	make_member(*state, 30);
	remove_log(*state);
	must_lose_nothing(*state, "is missing", 30, 0);
}

static void test_an_unreadable_sector_is_damage(void **state)
{
	make_member(*state, 25);
	faults.read_errno = EIO;
	faults.unreadable = "0001.db-wal";
	must_lose_nothing(*state, "a part of it can't be read", 0, 21);
}

static void test_a_large_rest_is_written_in_rows_of_the_usual_size(void **state)
{
	static const uint8_t txn[STORE_BATCH_SIZE_MAX / 2];
	struct rig *rig = *state;

	rig->myid = 1;
	rig->segment_size = STORE_SEGMENT_SIZE;
	store_make_three_segments(rig, 30);
	rig->store->log_worker.is_makeshift = false; /* Such a segment would end early. */
	for (unsigned n = 31; n <= 33; n++)
		assert_int_equal(
			store_append(rig->store, rig_zxid(n), bytes_of(txn, sizeof(txn)), 0), 0);
	rig_work(rig);
	rig_close(rig);
	spoil_row(rig, 23);
	faults.failing_name = "store_segment_write";
	must_answer(store_triage, rig, -EMFILE, STORE_OBSOLETE, "");
	assert_int_equal(faults.steps_after_failure, 0);
	faults = (struct triage_faults){0};
	must_answer(store_triage, rig, 0, STORE_OBSOLETE, "checksum");
	assert_int_equal(store_query(rig, store_segment_of(31).text, "select count(*) from log"),
			 3);
}

/* ---- lost data ---- */

static void test_a_damaged_tree_is_given_up(void **state)
{
	struct rig *rig = *state;

	make_member(rig, 15);
	store_remove_database(rig, "tree.1.db");
	must_answer(store_triage_check, rig, 0, STORE_LOST, "tree.1.db is missing");
	write_file(rig, "tree.1.db", "short");
	must_answer(store_triage_check, rig, 0, STORE_LOST, "tree.1.db");
	assert_null(strstr(rig->why.text, "header is invalid"));
	start_over(rig);
	make_member(rig, 15);
	(void)store_query(rig, "tree.1.db", "drop view znode");
	must_answer(store_triage_check, rig, 0, STORE_LOST, "znode");
	(void)store_query(rig, "tree.1.db", "update tree set row_count = row_count + 1");
	must_answer(store_triage_check, rig, 0, STORE_LOST, "checksum");
	store_flip_bits(rig, "tree.1.db", 18, 1);
	must_give_up(rig, "its header is invalid");
	assert_true(has_file(rig, "damaged/tree.1.db"));
}

static void test_rows_that_do_not_add_up_are_given_up(void **state)
{
	make_member(*state, 15);
	(void)store_query(*state, "tree.1.db", "delete from session");
	must_give_up(*state, "tree.1.db");
}

static void test_a_gap_after_the_tree_loses_the_log(void **state)
{
	static const unsigned rows[] = {16, 18, 20, 21, 30};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		start_over(*state);
		make_member(*state, 15);
		spoil_row(*state, rows[i]);
		must_give_up(*state, "checksum");
	}
}

static void test_the_first_damage_is_the_one_that_is_reported(void **state)
{
	make_member(*state, 15);
	spoil_row(*state, 5);
	spoil_row(*state, 25);
	must_give_up(*state, "0001.db is damaged");
}

static void test_a_log_must_reach_the_zxid_that_was_logged(void **state)
{
	struct store_state_row row;

	make_member(*state, 25);
	forget_clean_stop(*state);
	row = read_state(*state);
	record_position(*state, &row, 31); /* The disk has lost that commit without a trace. */
	must_give_up(*state, "had been logged");
}

static void test_after_a_crash_a_gap_in_the_newest_segment_loses_the_log(void **state)
{
	struct rig *rig = *state;
	char *path = store_file(rig, store_segment_of(21).text);
	struct store_db db;

	make_member(rig, 25);
	forget_clean_stop(rig);
	/* This connection leaves the WAL, whose last commit is intact. */
	assert_int_equal(store_db_open(&db, NULL, path, &rig->why), 0);
	assert_int_equal(
		store_db_run(&db, "delete from log where first_zxid = 0x10000001c", &rig->why), 0);
	store_db_close(&db);
	must_give_up(rig, "continues from");
	free(path);
}

static void test_after_a_crash_a_damaged_last_commit_leaves_the_end_unknown(void **state)
{
	make_member(*state, 25);
	forget_clean_stop(*state);
	spoil_newest_frame(*state, 0);
	spoil_newest_frame(*state, newest_frame_count - 1);
	must_give_up(*state, "-wal");
}

static void test_a_missing_segment_after_the_tree_loses_the_log(void **state)
{
	make_member(*state, 20);
	set_log_state(*state, 21, 20, true);
	remove_segment(*state, 21);
	must_give_up(*state, "is missing");
}

static void test_a_log_that_contradicts_the_state_is_not_cut(void **state)
{
	make_member(*state, 25);
	set_log_state(*state, 11, 20, true);
	spoil_row(*state, 23);
	must_give_up(*state, "checksum");
	start_over(*state);
	make_member(*state, 20);
	set_log_state(*state, 11, 10, false);
	remove_segment(*state, 1);
	remove_segment(*state, 11);
	must_give_up(*state, "is missing");
}

static void test_a_log_is_not_cut_during_a_truncation(void **state)
{
	struct store_state_row row;

	make_member(*state, 25);
	row = read_state(*state);
	row.truncate_zxid = rig_zxid(28);
	write_state(*state, &row);
	spoil_row(*state, 5);
	must_give_up(*state, "checksum");
}

static void test_a_member_that_gives_up_regains_its_lost_epoch(void **state)
{
	struct store_state_row row;

	make_member(*state, 15);
	row = read_state(*state);
	row.accepted_epoch = 9;
	record_position(*state, &row, 30);
	must_find(*state, 0, STORE_LOST, "it has lost epoch 9");
	assert_int_equal(read_state(*state).accepted_epoch, 9);
}

static void test_a_damaged_state_has_no_remedy(void **state)
{
	make_member(*state, 15);
	store_flip_bits(*state, "state.db", 0, 1);
	must_change_nothing(*state, -EBADMSG, STORE_LOST, "state.db");
}

/* ---- who may give up ---- */

static void test_only_data_that_the_ensemble_has_is_given_up(void **state)
{
	enum { REFUSED = -2, UNKNOWN = STORE_STANDING_UNKNOWN, NONE = STORE_MYID_NONE };
	static const struct {
		int64_t standing, myid, current_epoch, segment_zxid, logged_zxid;
		int64_t standing_after;
	} cases[] = {
		{ZAB_MEMBER, 1, 0, 1, 0, ZAB_DAMAGED}, {ZAB_MEMBER, 1, 1, 0, 1, ZAB_DAMAGED},
		{ZAB_MEMBER, 1, 1, 0, 0, ZAB_MEMBER},  {ZAB_EMPTY, 1, 0, 1, 1, ZAB_EMPTY},
		{ZAB_EMPTY, 1, 1, 0, 0, ZAB_DAMAGED},  {ZAB_ALONE, 1, 1, 1, 1, REFUSED},
		{ZAB_FORMING, 1, 1, 1, 1, REFUSED},    {ZAB_COPY, 1, 1, 1, 1, REFUSED},
		{UNKNOWN, 1, 1, 1, 1, ZAB_DAMAGED},    {UNKNOWN, NONE, 1, 1, 1, REFUSED},
		{UNKNOWN, 1, 0, 1, 1, REFUSED},
	};
	struct rig *rig = *state;

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct store_state_row row;

		start_over(rig);
		store_must_open(rig);
		rig_close(rig);
		row = read_state(rig);
		row.standing = cases[i].standing;
		row.myid = cases[i].myid;
		row.current_epoch = cases[i].current_epoch;
		row.segment_zxid = cases[i].segment_zxid;
		row.logged_zxid = cases[i].logged_zxid;
		write_state(rig, &row);
		store_remove_database(rig, "tree.1.db");
		if (cases[i].standing_after == REFUSED) {
			must_change_nothing(rig, -EBADMSG, STORE_LOST, "may not have this data");
			continue;
		}
		must_find(rig, 0, STORE_LOST, "is missing");
		assert_int_equal(read_state(rig).standing, cases[i].standing_after);
		assert_int_equal(has_file(rig, "damaged"), cases[i].standing_after == ZAB_DAMAGED);
	}
}

static void write_repair_times(const struct rig *rig, int64_t oldest_age_s)
{
	int64_t now_s = msec_wall() / 1000;
	char *text = mem_printf("%" PRId64 "\n%" PRId64 "\n%" PRId64 "\n", now_s, now_s,
				now_s - oldest_age_s);

	write_file(rig, "repairs", text);
	free(text);
}

static void test_the_callers_obstacle_comes_before_all_others(void **state)
{
	struct store_state_row row;

	make_member(*state, 15);
	spoil_row(*state, 18);
	obstacle = "nobody else has it";
	must_change_nothing(*state, -EBADMSG, STORE_LOST, "is wrong; nobody else has it");
	row = read_state(*state);
	row.standing = ZAB_ALONE;
	write_state(*state, &row);
	write_repair_times(*state, 0);
	must_change_nothing(*state, -EBADMSG, STORE_LOST, "is wrong; nobody else has it");
}

static void test_a_member_gives_up_at_most_three_times_and_keeps_its_first_files(void **state)
{
	make_member(*state, 15);
	spoil_row(*state, 18);
	must_give_up(*state, "checksum");
	for (int i = 0; i < 2; i++) {
		store_remove_database(*state, "tree.2.db");
		must_give_up(*state, "tree.2.db is missing");
		assert_true(has_file(*state, "damaged/tree.1.db"));
	}
	store_remove_database(*state, "tree.2.db");
	must_find(*state, -EBADMSG, STORE_LOST, "3 times in 24 hours");
}

static void test_only_repairs_within_a_day_count(void **state)
{
	make_member(*state, 15);
	spoil_row(*state, 18);
	write_repair_times(*state, DAY_S - 3600);
	must_answer(store_triage_check, *state, -EBADMSG, STORE_LOST, "replace the disk");
	write_repair_times(*state, DAY_S);
	must_answer(store_triage_check, *state, 0, STORE_LOST, "checksum");
	write_repair_times(*state, -DAY_S - 3600);
	must_answer(store_triage_check, *state, 0, STORE_LOST, "checksum");
	write_file(*state, "repairs", "99999999999999999999 -99999999999999999999 x");
	must_give_up(*state, "checksum");
}

static void test_the_files_of_an_earlier_loss_and_of_a_failed_snapshot_are_removed(void **state)
{
	static const char *const names[] = {"damaged/tree.7.db", "damaged/state.db-journal",
					    "log.2.0000000100000001.db"};
	char *folder = store_file(*state, "damaged");

	make_member(*state, 15);
	spoil_row(*state, 18);
	assert_int_equal(data_dir_make(folder), 0);
	write_file(*state, "damaged/state.db", "old");
	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
		write_file(*state, names[i], "old");
	must_find(*state, 0, STORE_LOST, "checksum");
	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
		assert_false(has_file(*state, names[i]));
	must_have_given_up(*state);
	free(folder);
}

static void test_a_log_in_its_own_directory_is_kept_there(void **state)
{
	struct rig *rig = *state;
	char *kept;

	rig->log_dir = rig_make_dir();
	make_member(rig, 15);
	faults.read_errno = EIO;
	faults.unreadable = "0015.db";
	must_give_up(rig, "can't be read");
	kept = mem_printf("%s/zkfs-1/damaged", rig->log_dir);
	assert_int_equal(store_count_files(kept, "log.1.0", ".db"), 3);
	assert_false(disk_exists_in(kept, "state.db"));
	free(kept);
}

/* ---- failures of the triage itself ---- */

static void fail_each_step(struct rig *rig, unsigned tree, unsigned row,
			   void (*must_be_treated)(struct rig *rig))
{
	for (unsigned step = 1;; step++) {
		struct store_options options;
		enum store_verdict verdict;
		int error;

		start_over(rig);
		make_member(rig, tree);
		spoil_row(rig, row);
		options = options_of(rig);
		faults = (struct triage_faults){.failing_step = step};
		error = store_triage(&options, NULL, &verdict, &rig->why);
		if (!faults.has_failed) {
			assert_int_equal(error, 0);
			assert_true(step > 15);
			return;
		}
		assert_int_equal(error, -EMFILE);
		assert_non_null(strstr(rig->why.text, strerror(EMFILE)));
		assert_int_equal(faults.steps_after_failure, 0);
		faults = (struct triage_faults){0};
		assert_int_equal(store_triage(&options, NULL, &verdict, &rig->why), 0);
		must_be_treated(rig);
	}
}

static void test_a_cut_stops_at_any_failure_and_the_next_one_loses_nothing(void **state)
{
	fail_each_step(*state, 15, 13, must_have_everything);
}

static void test_giving_up_stops_at_any_failure_and_the_next_try_completes_it(void **state)
{
	fail_each_step(*state, 15, 18, must_have_given_up);
}

static void test_the_rest_that_an_interrupted_cut_has_written_is_used(void **state)
{
	make_member(*state, 25);
	spoil_row(*state, 23);
	faults.failing_name = "store_state_write";
	must_answer(store_triage, *state, -EMFILE, STORE_OBSOLETE, "");
	faults = (struct triage_faults){0};
	must_answer(store_triage, *state, 0, STORE_OBSOLETE, "");
	assert_int_equal(read_state(*state).segment_zxid, rig_zxid(26));
	must_have_everything(*state);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, store_teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_a_sound_store_stays_as_it_is),
		TEST(test_a_missing_permission_is_no_damage),
		TEST(test_a_link_to_a_missing_volume_is_no_damage),
		TEST(test_a_log_without_a_trace_is_taken_to_be_elsewhere),
		TEST(test_a_missing_log_directory_is_left_to_the_start),
		TEST(test_the_data_of_another_server_or_release_is_not_touched),
		TEST(test_a_prediction_finds_a_log_that_the_start_would_move),
		TEST(test_older_segments_go_and_an_intact_newest_one_stays),
		TEST(test_a_server_that_nobody_can_repair_may_still_cut_its_log),
		TEST(test_the_rest_of_the_trees_segment_is_written_again),
		TEST(test_a_segment_that_ends_at_the_tree_has_no_rest),
		TEST(test_the_rest_of_the_newest_segment_becomes_the_newest),
		TEST(test_after_a_crash_an_intact_last_commit_proves_the_end),
		TEST(test_after_a_clean_stop_the_tree_may_have_the_whole_log),
		TEST(test_an_unreadable_sector_is_damage),
		TEST(test_a_large_rest_is_written_in_rows_of_the_usual_size),
		TEST(test_a_damaged_tree_is_given_up),
		TEST(test_rows_that_do_not_add_up_are_given_up),
		TEST(test_a_gap_after_the_tree_loses_the_log),
		TEST(test_the_first_damage_is_the_one_that_is_reported),
		TEST(test_a_log_must_reach_the_zxid_that_was_logged),
		TEST(test_after_a_crash_a_gap_in_the_newest_segment_loses_the_log),
		TEST(test_after_a_crash_a_damaged_last_commit_leaves_the_end_unknown),
		TEST(test_a_missing_segment_after_the_tree_loses_the_log),
		TEST(test_a_log_that_contradicts_the_state_is_not_cut),
		TEST(test_a_log_is_not_cut_during_a_truncation),
		TEST(test_a_member_that_gives_up_regains_its_lost_epoch),
		TEST(test_a_damaged_state_has_no_remedy),
		TEST(test_only_data_that_the_ensemble_has_is_given_up),
		TEST(test_the_callers_obstacle_comes_before_all_others),
		TEST(test_a_member_gives_up_at_most_three_times_and_keeps_its_first_files),
		TEST(test_only_repairs_within_a_day_count),
		TEST(test_the_files_of_an_earlier_loss_and_of_a_failed_snapshot_are_removed),
		TEST(test_a_log_in_its_own_directory_is_kept_there),
		TEST(test_a_cut_stops_at_any_failure_and_the_next_one_loses_nothing),
		TEST(test_giving_up_stops_at_any_failure_and_the_next_try_completes_it),
		TEST(test_the_rest_that_an_interrupted_cut_has_written_is_used),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
