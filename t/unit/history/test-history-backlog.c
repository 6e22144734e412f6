/* What history keeps in memory while its disk stalls, and when it gives up. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "replica/history/undo_log_impl.h"
#include "t/unit/history/recording.h"
#include "t/unit/lib/cmocka.h"

/* COUNT values of SIZE bytes are three times the limit of the queue. */
enum { LIMIT = 4 << 20, COUNT = 400, SIZE = 30000, SMALL_COUNT = 40000, SMALL_SIZE = 200 };

/* Each result is valid until the next call. */
static const char *path_of(int number)
{
	static char path[16];

	(void)snprintf(path, sizeof(path), "/%d", number);
	return path;
}

static struct bytes value_of(int number, size_t size)
{
	static char value[SIZE];

	memset(value, number, size);
	memcpy(value, &number, sizeof(number));
	return bytes_of(value, size);
}

static void end_turn(struct recording *recording)
{
	undo_log_make_way(recording->undo_log, recording->tree);
}

static void create_all(struct recording *recording, int count, size_t size)
{
	for (int i = 0; i < count; i++)
		recording_create(recording, path_of(i), value_of(i, size));
}

static void set_all(struct recording *recording, int count, size_t size)
{
	for (int i = 0; i < count; i++)
		recording_set(recording, path_of(i), value_of(i + 1, size));
}

static void delete_all(struct recording *recording, int count)
{
	for (int i = 0; i < count; i++)
		recording_delete(recording, path_of(i));
}

/* The archive's lock stands for a disk that does not answer. */
static void stall(struct recording *recording)
{
	(void)recording_span(recording); /* The call empties the queue. */
	end_turn(recording);
	undo_log_lock_archive(recording->undo_log);
}

static void resume(struct recording *recording)
{
	undo_log_unlock_archive(recording->undo_log);
}

/* The tree is complete at zxid count. */
static struct recording *fill_and_stall(void **state, int count, size_t size)
{
	struct recording *recording = *state;

	recording->options.memory_size = (uint64_t)8 * LIMIT;
	recording_start(recording);
	create_all(recording, count, size);
	recording_write_out(recording);
	stall(recording);
	return recording;
}

static void assert_kept(struct recording *recording, int count, size_t size)
{
	struct undo_log_znode znode;

	assert_int_equal(recording_span(recording).first_zxid, 0);
	for (int i = 0; i < count; i += count / COUNT) {
		assert_int_equal(undo_log_read_znode(recording->reader, count,
						     bytes_of_text(path_of(i)), &znode,
						     &recording->why),
				 0);
		assert_true(bytes_equal(znode.data, value_of(i, size)));
	}
}

static void assert_overrun(struct recording *recording)
{
	struct undo_log_znode znode;

	assert_int_equal(undo_log_read_znode(recording->reader, 1, bytes_of_text("/0"), &znode,
					     &recording->why),
			 -ERANGE);
	assert_non_null(strstr(recording->why.text, "too slow"));
}

/* ---- what fits ---- */

static void test_a_deleted_value_waits_without_a_copy_until_it_is_written(void **state)
{
	struct recording *recording = fill_and_stall(state, COUNT, SIZE);
	struct blob *blob = blob_ref(znode_blob(tree_find(recording->tree, bytes_of_text("/200"))));

	delete_all(recording, COUNT);
	resume(recording);
	assert_kept(recording, COUNT, SIZE);
	assert_int_equal(blob->refs, 2);
	end_turn(recording);
	assert_int_equal(blob->refs, 1);
	blob_unref(blob);
}

static void test_values_that_were_emptied_and_partly_refilled_are_kept(void **state)
{
	struct recording *recording = fill_and_stall(state, COUNT, SIZE);

	set_all(recording, COUNT, 0);
	set_all(recording, COUNT / 4, SIZE);
	resume(recording);
	assert_kept(recording, COUNT, SIZE);
}

static void test_small_znodes_that_are_deleted_in_many_turns_are_kept(void **state)
{
	struct recording *recording = fill_and_stall(state, SMALL_COUNT, SMALL_SIZE);

	for (int i = 0; i < SMALL_COUNT; i++) {
		recording_delete(recording, path_of(i));
		end_turn(recording);
	}
	resume(recording);
	assert_kept(recording, SMALL_COUNT, SMALL_SIZE);
}

static void test_a_tree_that_filled_the_memory_is_kept(void **state)
{
	struct recording *recording = fill_and_stall(state, 2 * COUNT, SIZE);

	set_all(recording, COUNT / 3, SIZE);
	resume(recording);
	stall(recording);
	delete_all(recording, 2 * COUNT);
	resume(recording);
	assert_kept(recording, 2 * COUNT, SIZE);
}

static void test_values_that_were_cut_short_are_kept_as_deltas(void **state)
{
	struct recording *recording = fill_and_stall(state, COUNT, SIZE);

	for (int i = 0; i < COUNT; i++)
		recording_set(recording, path_of(i), value_of(i, SIZE / 3));
	resume(recording);
	assert_kept(recording, COUNT, SIZE);
}

static void test_a_stop_writes_the_backlog(void **state)
{
	struct recording *recording = fill_and_stall(state, COUNT, SIZE);

	delete_all(recording, COUNT);
	recording_write_out(recording);
	resume(recording);
	recording_stop(recording);
	recording_start(recording);
	assert_kept(recording, COUNT, SIZE);
}

static void test_values_that_were_deleted_in_a_gap_are_kept(void **state)
{
	struct recording *recording = fill_and_stall(state, COUNT, SIZE / 2);

	recording_fall_behind(recording);
	delete_all(recording, COUNT);
	recording_catch_up(recording);
	end_turn(recording);
	resume(recording);
	assert_kept(recording, COUNT, SIZE / 2);
}

static void *await_checkpoint(void *undo_log)
{
	undo_log_await_checkpoint(undo_log, INT64_MAX);
	return NULL;
}

/* Returns whether the tree worker stops waiting for the stalled disk within that time. */
static bool gives_up_within(struct recording *recording, int seconds)
{
	struct timespec deadline;
	pthread_t worker;
	bool has_ended;

	undo_log_checkpoint(recording->undo_log, recording->tree);
	undo_log_allow_long_wait(recording->undo_log, true);
	assert_int_equal(pthread_create(&worker, NULL, await_checkpoint, recording->undo_log), 0);
	assert_int_equal(clock_gettime(CLOCK_REALTIME, &deadline), 0);
	deadline.tv_sec += seconds;
	has_ended = pthread_timedjoin_np(worker, NULL, &deadline) == 0;
	resume(recording);
	if (!has_ended)
		assert_int_equal(pthread_join(worker, NULL), 0);
	return has_ended;
}

static void test_a_checkpoint_waits_long_after_a_large_delete(void **state)
{
	struct recording *recording = fill_and_stall(state, COUNT, SIZE);

	/* On a busy disk, the first checkpoint may be overdue, and then no other one waits. */
	resume(recording);
	recording_stop(recording);
	recording_start(recording);
	stall(recording);
	delete_all(recording, COUNT);
	assert_false(gives_up_within(recording, 3));
}

static void test_an_ordinary_checkpoint_does_not_wait_long(void **state)
{
	assert_true(gives_up_within(fill_and_stall(state, 1, SIZE), 30));
}

/* ---- what does not fit ---- */

static void test_a_growing_tree_takes_its_memory_back(void **state)
{
	struct recording *recording = fill_and_stall(state, COUNT, SIZE);

	delete_all(recording, COUNT);
	create_all(recording, COUNT / 2, SIZE);
	resume(recording);
	assert_overrun(recording);
}

static void test_a_tree_that_filled_the_memory_takes_it_back_sooner(void **state)
{
	struct recording *recording = fill_and_stall(state, 2 * COUNT, SIZE);

	delete_all(recording, 2 * COUNT);
	create_all(recording, COUNT / 4, SIZE);
	resume(recording);
	assert_overrun(recording);
}

static void test_a_snapshot_takes_the_memory_back(void **state)
{
	struct recording *recording = fill_and_stall(state, COUNT, SIZE);

	delete_all(recording, COUNT);
	recording_fall_behind(recording);
	create_all(recording, COUNT / 2, SIZE);
	recording_catch_up(recording);
	resume(recording);
	assert_overrun(recording);
}

static void test_a_reload_takes_the_memory_back(void **state)
{
	struct recording *recording = fill_and_stall(state, COUNT, SIZE);

	delete_all(recording, COUNT);
	undo_log_make_way(recording->undo_log, NULL);
	resume(recording);
	assert_overrun(recording);
}

static void test_endless_creates_and_deletes_are_bounded(void **state)
{
	struct recording *recording = fill_and_stall(state, COUNT / 10, SIZE);

	for (int round = 0; round < 8; round++) {
		delete_all(recording, COUNT / 10);
		create_all(recording, COUNT / 10, SIZE);
	}
	resume(recording);
	assert_overrun(recording);
}

static void test_emptying_an_inline_value_frees_no_memory(void **state)
{
	struct recording *recording = fill_and_stall(state, SMALL_COUNT, SMALL_SIZE);

	set_all(recording, SMALL_COUNT, 0);
	resume(recording);
	assert_overrun(recording);
}

static void test_the_credit_of_a_delete_ends_when_it_is_written(void **state)
{
	struct recording *recording = fill_and_stall(state, COUNT, SIZE);

	delete_all(recording, COUNT);
	resume(recording);
	stall(recording);
	create_all(recording, 1, SIZE);
	for (int i = 0; i < COUNT * 2 / 3; i++)
		set_all(recording, 1, SIZE);
	resume(recording);
	assert_overrun(recording);
}

/* A replay of the log has no turns. */
static void test_written_values_are_freed_within_a_turn(void **state)
{
	struct recording *recording = fill_and_stall(state, COUNT, SIZE);

	delete_all(recording, COUNT);
	resume(recording);
	assert_kept(recording, COUNT, SIZE);
	create_all(recording, COUNT / 4, SIZE);
	assert_true(undo_log_held_size(recording->undo_log) < SIZE);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, recording_setup, recording_teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_a_deleted_value_waits_without_a_copy_until_it_is_written),
		TEST(test_values_that_were_emptied_and_partly_refilled_are_kept),
		TEST(test_small_znodes_that_are_deleted_in_many_turns_are_kept),
		TEST(test_a_tree_that_filled_the_memory_is_kept),
		TEST(test_values_that_were_cut_short_are_kept_as_deltas),
		TEST(test_a_stop_writes_the_backlog),
		TEST(test_values_that_were_deleted_in_a_gap_are_kept),
		TEST(test_a_checkpoint_waits_long_after_a_large_delete),
		TEST(test_an_ordinary_checkpoint_does_not_wait_long),
		TEST(test_a_growing_tree_takes_its_memory_back),
		TEST(test_a_tree_that_filled_the_memory_takes_it_back_sooner),
		TEST(test_a_snapshot_takes_the_memory_back),
		TEST(test_a_reload_takes_the_memory_back),
		TEST(test_endless_creates_and_deletes_are_bounded),
		TEST(test_emptying_an_inline_value_frees_no_memory),
		TEST(test_the_credit_of_a_delete_ends_when_it_is_written),
		TEST(test_written_values_are_freed_within_a_turn),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
