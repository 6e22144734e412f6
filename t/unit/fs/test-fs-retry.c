#include "t/unit/lib/cmocka.h"

#include "fs/inode/retry.h"

static void each_thread_has_its_own_retry(void **state)
{
	struct retries retries = {0};

	for (pid_t thread = 1; thread <= RETRY_COUNT_MAX; thread++)
		retry_begin(&retries, thread * 64, RETRY_OF_OPEN, NULL, 0);
	retry_end(&retries, 5 * 64);
	for (pid_t thread = 1; thread <= RETRY_COUNT_MAX; thread++)
		assert_int_equal(retry_of(&retries, thread * 64, 0),
				 thread == 5 ? RETRY_NONE : RETRY_OF_OPEN);
}

static void a_later_note_replaces_the_earlier(void **state)
{
	struct retries retries = {0};

	retry_begin(&retries, 7, RETRY_PERHAPS, NULL, 0);
	retry_begin(&retries, 7, RETRY_OF_OPEN, NULL, 0);
	assert_int_equal(retry_of(&retries, 7, 0), RETRY_OF_OPEN);
	retry_end(&retries, 7);
	assert_int_equal(retry_of(&retries, 7, 0), RETRY_NONE);
}

static void the_oldest_notes_go_by_count_and_by_age(void **state)
{
	struct retries retries = {0};

	for (pid_t thread = 1; thread <= RETRY_COUNT_MAX + 1; thread++)
		retry_begin(&retries, thread, RETRY_PERHAPS, NULL, thread);
	assert_int_equal(retry_of(&retries, 1, RETRY_MS_MAX), RETRY_NONE);
	assert_int_equal(retry_of(&retries, 2, RETRY_MS_MAX + 2), RETRY_PERHAPS);
	assert_int_equal(retry_of(&retries, 2, RETRY_MS_MAX + 3), RETRY_NONE);
	assert_int_equal(retry_of(&retries, 3, RETRY_MS_MAX + 3), RETRY_PERHAPS);
}

static void the_file_that_a_stat_finds_is_uncached_until_its_getattr(void **state)
{
	struct retries retries = {0};

	retry_begin(&retries, 7, RETRY_OF_STAT, NULL, 0);
	retry_note_entry(&retries, 8, 50);
	assert_false(retry_forbids_caching(&retries, 50, 0));
	retry_note_entry(&retries, 7, 50);
	retry_note_entry(&retries, 7, 51);
	retry_note_attr(&retries, 8);
	assert_true(retry_has_entry(&retries, 7, 51, 0));
	assert_false(retry_has_entry(&retries, 7, 50, 0));
	assert_false(retry_has_entry(&retries, 8, 51, 0));
	assert_true(retry_forbids_caching(&retries, 51, RETRY_MS_MAX));
	assert_false(retry_forbids_caching(&retries, 51, RETRY_MS_MAX + 1));
	retry_note_attr(&retries, 7);
	assert_false(retry_has_entry(&retries, 7, 51, 0));
	assert_false(retry_forbids_caching(&retries, 51, 0));
}

static void the_retries_of_a_stat_and_of_an_open_are_told_apart(void **state)
{
	struct retries retries = {0};

	retry_begin(&retries, 7, RETRY_OF_STAT, NULL, 0);
	assert_int_equal(retry_at(&retries, 7, NULL, 0), RETRY_NONE);
	retry_begin(&retries, 7, RETRY_OF_OPEN, NULL, 0);
	retry_note_entry(&retries, 7, 50);
	retry_note_attr(&retries, 7);
	assert_false(retry_forbids_caching(&retries, 50, 0));
	assert_int_equal(retry_at(&retries, 7, NULL, 0), RETRY_OF_OPEN);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_thread_has_its_own_retry),
		cmocka_unit_test(a_later_note_replaces_the_earlier),
		cmocka_unit_test(the_oldest_notes_go_by_count_and_by_age),
		cmocka_unit_test(the_file_that_a_stat_finds_is_uncached_until_its_getattr),
		cmocka_unit_test(the_retries_of_a_stat_and_of_an_open_are_told_apart),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
