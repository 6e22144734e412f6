/* A log that is not where the configuration says: moved, not needed, or lost. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "replica/store/store_reader.h"
#include "src/base/mem.h"
#include "t/unit/lib/cmocka.h"
#include "t/unit/store/store-fixture.h"

/* A store of count transactions with its log in log_dir; the tree has those up to tree. */
static void make_store(struct rig *rig, unsigned count, unsigned tree)
{
	rig->segment_size = 4000;
	store_must_open(rig);
	for (unsigned i = 0; i < count; i++) {
		rig_append(rig, 1);
		rig_work(rig);
	}
	rig_write_tree(rig, tree);
	rig_work(rig);
}

/* Another directory for the log, where nothing is. */
static void change_log_dir(struct rig *rig)
{
	if (rig->log_dir)
		rig_remove_dir(rig->log_dir);
	free(rig->log_dir);
	rig->log_dir = rig_make_dir();
}

static enum store_log_place place(const struct rig *rig)
{
	return store_state(rig->store)->log_place;
}

/* The store goes on from there as ever. */
static void must_go_on(struct rig *rig)
{
	unsigned loaded = rig->loaded;

	rig_append(rig, 20);
	rig_work(rig);
	rig_close(rig);
	store_must_open(rig);
	assert_int_equal(rig->loaded, loaded + 20);
	assert_int_equal(place(rig), STORE_LOG_IN_PLACE);
}

static void a_log_that_the_tree_has_is_not_missed(struct rig *rig)
{
	change_log_dir(rig);
	make_store(rig, 30, 30);
	rig_set_epochs(rig);
	rig_set_epochs(rig);
	rig_work(rig);
	rig_close(rig);
	change_log_dir(rig);
	store_must_open(rig);
	assert_int_equal(place(rig), STORE_LOG_NOT_NEEDED);
	assert_int_equal(rig->loaded, 30);
	assert_int_equal(store_state(rig->store)->standing, ZAB_MEMBER);
	/* As after a crash between the steps of that. */
	rig_close(rig);
	change_log_dir(rig);
	store_must_open(rig);
	assert_int_equal(place(rig), STORE_LOG_NOT_NEEDED);
	must_go_on(rig);
}

static void test_a_log_that_the_tree_has_is_not_missed(void **state)
{
	a_log_that_the_tree_has_is_not_missed(*state);
}

static void test_nor_by_a_member(void **state)
{
	struct rig *rig = *state;

	rig->myid = 1;
	a_log_that_the_tree_has_is_not_missed(rig);
}

static void test_a_standalone_is_refused_until_it_is_told_that_the_log_is_lost(void **state)
{
	struct rig *rig = *state;
	char *consent = store_file(rig, "log-is-lost");

	change_log_dir(rig);
	make_store(rig, 30, 20);
	rig_close(rig);
	change_log_dir(rig);
	store_must_refuse(rig, -EBADMSG, "is missing, with everything that was written after");
	store_must_refuse(rig, -EBADMSG, consent);
	assert_int_equal(close(open(consent, O_CREAT | O_WRONLY, 0644)), 0);
	store_must_open(rig);
	assert_int_equal(place(rig), STORE_LOG_LOST);
	assert_int_equal(rig->loaded, 20);
	/* The consent was given once, for this loss. */
	assert_int_not_equal(access(consent, F_OK), 0);
	must_go_on(rig);
	free(consent);
}

/* Return the directory that has the log. The caller frees it. */
static char *open_member_without_log(struct rig *rig)
{
	char *log_dir;

	rig->myid = 1;
	change_log_dir(rig);
	make_store(rig, 30, 20);
	rig_set_epochs(rig);
	rig_set_epochs(rig);
	rig_work(rig);
	assert_int_equal(store_state(rig->store)->standing, ZAB_MEMBER);
	rig_close(rig);
	log_dir = rig->log_dir;
	rig->log_dir = rig_make_dir();
	store_must_open(rig);
	assert_int_equal(place(rig), STORE_LOG_MISSING);
	assert_int_equal(rig->loaded, 20);
	assert_int_equal(store_state(rig->store)->standing, ZAB_LOGLESS);
	return log_dir;
}

static void return_log(struct rig *rig, char *log_dir)
{
	rig_remove_dir(rig->log_dir);
	free(rig->log_dir);
	rig->log_dir = log_dir;
}

static void test_a_member_has_everything_when_its_log_returns(void **state)
{
	struct rig *rig = *state;
	char *log_dir = open_member_without_log(rig);

	rig_close(rig);
	store_must_open(rig);
	assert_int_equal(place(rig), STORE_LOG_MISSING);
	rig_close(rig);
	return_log(rig, log_dir);
	store_must_open(rig);
	assert_int_equal(rig->loaded, 30);
	assert_int_equal(store_state(rig->store)->standing, ZAB_MEMBER);
}

/* Nothing but a leader changes the standing. */
static void test_a_member_that_writes_without_its_log_stays_without_a_vote(void **state)
{
	struct rig *rig = *state;
	char *log_dir = open_member_without_log(rig);

	must_go_on(rig);
	assert_int_equal(store_state(rig->store)->standing, ZAB_LOGLESS);
	rig_remove_dir(log_dir);
	free(log_dir);
}

/* After kill -9 the log has what the tree has not. */
static void a_log_beside_the_data_moves_to(struct rig *rig, char *log_dir)
{
	struct rig killed;
	char *copy = rig_make_dir();

	make_store(rig, 60, 20);
	assert_in_range(store_count_segments(rig), 3, 100);
	rig_copy_dir(rig->data_dir, copy);
	rig_init(&killed, copy);
	killed.log_dir = log_dir;
	store_must_open(&killed);
	assert_int_equal(place(&killed), STORE_LOG_MOVED);
	assert_int_equal(killed.loaded, 60);
	assert_int_equal(store_count_segments(&killed), 0);
	must_go_on(&killed);
	rig_close(&killed);
	rig_remove_dir(killed.log_dir);
	rig_release(&killed);
	rig_remove_dir(copy);
	free(copy);
}

static void test_a_log_beside_the_data_moves_to_its_own_directory(void **state)
{
	a_log_beside_the_data_moves_to(*state, rig_make_dir());
}

/* Where files can't be renamed to. */
static void test_a_log_beside_the_data_moves_to_another_disk(void **state)
{
	struct rig *rig = *state;
	char *other = mem_strdup("/var/tmp/zkfs-store-XXXXXX");
	struct stat of_data, of_other;

	if (!mkdtemp(other)) {
		free(other);
		skip();
	}
	assert_int_equal(stat(rig->data_dir, &of_data), 0);
	assert_int_equal(stat(other, &of_other), 0);
	if (of_data.st_dev == of_other.st_dev)
		print_message("# there is one disk only\n");
	a_log_beside_the_data_moves_to(rig, other);
}

/* Rename the oldest segment's file beside the data into the log's directory. */
static void move_first(const struct rig *rig, const char *suffix)
{
	char *name = mem_printf("log.1.%016llx.db%s", (unsigned long long)rig_zxid(1), suffix);
	char *from = store_file(rig, name);
	char *to = mem_printf("%s/zkfs-1/%s", rig->log_dir, name);

	assert_int_equal(rename(from, to), 0);
	free(name);
	free(from);
	free(to);
}

static void test_a_move_that_was_begun_is_finished(void **state)
{
	for (int moved = 0; moved <= 2; moved++) {
		struct rig rig;
		char *dir = rig_make_dir();
		char *log;

		rig_init(&rig, dir);
		make_store(&rig, 60, 0);
		rig_close(&rig);
		rig.log_dir = rig_make_dir();
		log = mem_printf("%s/zkfs-1", rig.log_dir);
		assert_int_equal(mkdir(log, 0755), 0);
		if (moved > 0)
			move_first(&rig, "-wal");
		if (moved > 1)
			move_first(&rig, "");
		store_must_open(&rig);
		assert_int_equal(place(&rig), STORE_LOG_MOVED);
		assert_int_equal(rig.loaded, 60);
		rig_close(&rig);
		rig_remove_dir(rig.log_dir);
		rig_release(&rig);
		rig_remove_dir(dir);
		free(log);
		free(dir);
	}
}

static void test_a_log_directory_that_is_not_used_any_more_is_not_missed(void **state)
{
	struct rig *rig = *state;
	char *log_dir;

	change_log_dir(rig);
	make_store(rig, 30, 20);
	rig_close(rig);
	log_dir = rig->log_dir;
	rig->log_dir = NULL;
	store_must_refuse(rig, -EBADMSG, "is missing");
	rig->log_dir = log_dir;
	store_must_open(rig);
	rig_write_tree(rig, 30);
	rig_work(rig);
	rig_close(rig);
	rig->log_dir = NULL;
	store_must_open(rig);
	assert_int_equal(place(rig), STORE_LOG_NOT_NEEDED);
	assert_int_equal(rig->loaded, 30);
	must_go_on(rig);
	rig_close(rig);
	/* And once more there, where old segments lie. */
	rig->log_dir = log_dir;
	store_must_open(rig);
	assert_int_equal(place(rig), STORE_LOG_MOVED);
	assert_int_equal(rig->loaded, 50);
	must_go_on(rig);
}

static void test_a_log_directory_that_lacks_a_segment_is_refused(void **state)
{
	struct rig *rig = *state;
	char *dir;
	char *newest;

	change_log_dir(rig);
	make_store(rig, 30, 30);
	rig_close(rig);
	dir = mem_printf("%s/zkfs-1", rig->log_dir);
	newest = mem_printf(
		"%s/log.1.%016llx.db", dir,
		(unsigned long long)store_query(rig, "state.db", "select segment_zxid from state"));
	assert_int_equal(unlink(newest), 0);
	store_must_refuse(rig, -EBADMSG, "is missing");
	free(newest);
	free(dir);
}

static void test_a_check_agrees_with_a_start_if_both_directories_are_one(void **state)
{
	struct rig *rig = *state;
	char *data = store_file(rig, ""), *alias = store_file(rig, ".");
	struct store_reader reader;

	change_log_dir(rig);
	make_store(rig, 30, 30);
	rig_close(rig);
	assert_int_equal(store_reader_open(&reader,
					   &(struct store_files){.data = data, .log = alias},
					   &rig->why),
			 0);
	assert_int_equal(store_reader_check_like_start(&reader, SIZE_MAX, &rig->why), 0);
	store_reader_close(&reader);
	rig_remove_dir(rig->log_dir);
	free(rig->log_dir);
	rig->log_dir = mem_printf("%s/.", rig->data_dir);
	store_must_open(rig);
	assert_int_equal(place(rig), STORE_LOG_NOT_NEEDED);
	free(alias);
	free(data);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, store_setup, store_teardown)
	const struct CMUnitTest tests[] = {
		TEST(test_a_log_that_the_tree_has_is_not_missed),
		TEST(test_nor_by_a_member),
		TEST(test_a_standalone_is_refused_until_it_is_told_that_the_log_is_lost),
		TEST(test_a_member_has_everything_when_its_log_returns),
		TEST(test_a_member_that_writes_without_its_log_stays_without_a_vote),
		TEST(test_a_log_beside_the_data_moves_to_its_own_directory),
		TEST(test_a_log_beside_the_data_moves_to_another_disk),
		cmocka_unit_test(test_a_move_that_was_begun_is_finished),
		TEST(test_a_log_directory_that_is_not_used_any_more_is_not_missed),
		TEST(test_a_log_directory_that_lacks_a_segment_is_refused),
		TEST(test_a_check_agrees_with_a_start_if_both_directories_are_one),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
