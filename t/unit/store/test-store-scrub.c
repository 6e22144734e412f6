/*
 * When the scrub's thread works, and what it reports. The clock is simulated, the passes are
 * scripted, and the thread runs only while the test waits for it in elapse.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "replica/store/store_work.h"
#include "src/base/log.h"
#include "src/base/number.h"
#include "t/unit/lib/cmocka.h"
#include "t/unit/store/store-fixture.h"

#define SECOND_MS INT64_C(1000)
#define MINUTE_MS (60 * SECOND_MS)
#define HOUR_MS   (60 * MINUTE_MS)

static struct world {
	struct store *store;
	msec_t now_ms;
	msec_t horizon_ms; /* The thread may run until this time. */
	sem_t may_run, has_paused;
	void *(*run)(void *data);
	bool lacks_threads;

	int pass_result, names_result;
	void (*during_pass)(void);
	void (*during_error_line)(void);
	unsigned begun_count, ended_count, names_count;
	unsigned line_counts[LOG_LEVEL_DEBUG + 1];
} world;

/* ---- time and the thread ---- */

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker defines these names. */
typeof(clock_gettime) __wrap_clock_gettime;
typeof(pthread_cond_timedwait) __wrap_pthread_cond_timedwait;
typeof(pthread_create) __real_pthread_create, __wrap_pthread_create;
typeof(pthread_join) __real_pthread_join, __wrap_pthread_join;
/* NOLINTEND(bugprone-reserved-identifier) */

int __wrap_clock_gettime(clockid_t clock, struct timespec *ret_time)
{
	*ret_time = (struct timespec){world.now_ms / 1000, world.now_ms % 1000 * 1000000};
	return 0;
}

int __wrap_pthread_cond_timedwait(pthread_cond_t *condition, pthread_mutex_t *mutex,
				  const struct timespec *end)
{
	msec_t end_ms = end->tv_sec * 1000 + end->tv_nsec / 1000000;

	ASSERT(!world.store->shared.scrub.is_stopping);
	world.now_ms = number_max(world.now_ms, number_min(end_ms, world.horizon_ms));
	if (end_ms <= world.now_ms)
		return ETIMEDOUT;
	ASSERT(pthread_mutex_unlock(mutex) == 0);
	ASSERT(sem_post(&world.has_paused) == 0);
	ASSERT(sem_wait(&world.may_run) == 0);
	return pthread_mutex_lock(mutex);
}

static void *run_when_allowed(void *data)
{
	ASSERT(sem_wait(&world.may_run) == 0);
	return world.run(data);
}

int __wrap_pthread_create(pthread_t *thread, const pthread_attr_t *attributes,
			  void *(*run)(void *data), void *data)
{
	world.run = run;
	return world.lacks_threads
		       ? EAGAIN
		       : __real_pthread_create(thread, attributes, run_when_allowed, data);
}

int __wrap_pthread_join(pthread_t thread, void **ret_result)
{
	ASSERT(!world.lacks_threads && sem_post(&world.may_run) == 0);
	return __real_pthread_join(thread, ret_result);
}

static void elapse(msec_t time_ms)
{
	world.horizon_ms = world.now_ms + time_ms;
	assert_int_equal(sem_post(&world.may_run), 0);
	assert_int_equal(sem_wait(&world.has_paused), 0);
}

/* ---- the passes and the log ---- */

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker defines these names. */
typeof(store_scrub_pass) __wrap_store_scrub_pass;
typeof(store_scrub_check_names) __wrap_store_scrub_check_names;
typeof(log_say) __wrap_log_say;
/* NOLINTEND(bugprone-reserved-identifier) */

int __wrap_store_scrub_pass(struct store_shared *shared, struct error *ret_error)
{
	ASSERT(++world.begun_count < 100);
	if (world.during_pass)
		world.during_pass();
	world.ended_count++;
	(void)error_set(ret_error, -EIO, "a pass");
	return world.pass_result;
}

int __wrap_store_scrub_check_names(struct store_shared *shared, struct error *ret_error)
{
	world.names_count++;
	(void)error_set(ret_error, -EIO, "a name");
	return world.names_result;
}

void __wrap_log_say(enum log_level level, const char *area, const char *format, ...)
{
	world.line_counts[level]++;
	if (level == LOG_LEVEL_ERROR && world.during_error_line)
		world.during_error_line();
}

static int setup(void **state)
{
	struct rig *rig;

	world = (struct world){.now_ms = HOUR_MS};
	assert_int_equal(sem_init(&world.may_run, 0, 0), 0);
	assert_int_equal(sem_init(&world.has_paused, 0, 0), 0);
	assert_int_equal(store_setup(state), 0);
	rig = *state;
	store_must_open(rig);
	world.store = rig->store;
	memset(world.line_counts, 0, sizeof(world.line_counts));
	return 0;
}

static void start(msec_t interval_ms)
{
	store_scrub_start(world.store, interval_ms);
	elapse(0);
}

static void hurry(void)
{
	store_scrub_hurry(world.store);
	elapse(0);
}

static bool is_damaged(void)
{
	return store_scrub_report(world.store).is_damaged;
}

/* The next pass ends after exactly that time. */
static void must_end_pass_after(msec_t time_ms)
{
	unsigned count = world.ended_count;

	elapse(time_ms - 1);
	assert_int_equal(world.ended_count, count);
	elapse(1);
	assert_int_equal(world.ended_count, count + 1);
}

static void change_files(void)
{
	store_scrub_begin_change(&world.store->shared);
	store_scrub_end_change(&world.store->shared);
}

/* ---- when a pass begins ---- */

static void test_the_first_pass_comes_soon_and_the_others_at_the_interval(void **state)
{
	start(HOUR_MS);
	must_end_pass_after(5 * MINUTE_MS);
	must_end_pass_after(HOUR_MS);
	assert_int_equal(store_scrub_report(world.store).passed_ms, world.now_ms);
	assert_int_equal(world.line_counts[LOG_LEVEL_INFO], 2);
	assert_int_equal(world.line_counts[LOG_LEVEL_WARN], 0);
}

static void test_a_short_interval_also_shortens_the_first_wait(void **state)
{
	start(MINUTE_MS);
	must_end_pass_after(MINUTE_MS);
}

static void test_without_an_interval_a_pass_needs_a_reason(void **state)
{
	start(0);
	elapse(2 * HOUR_MS);
	assert_int_equal(world.begun_count, 0);
	hurry();
	assert_int_equal(world.ended_count, 1);
}

static void test_a_pass_that_could_not_finish_is_logged_and_repeated_soon(void **state)
{
	world.pass_result = -EAGAIN;
	start(0);
	hurry();
	assert_int_equal(world.line_counts[LOG_LEVEL_WARN], 1);
	world.pass_result = -ECANCELED;
	must_end_pass_after(5 * MINUTE_MS);
	must_end_pass_after(5 * MINUTE_MS);
	assert_int_equal(world.line_counts[LOG_LEVEL_WARN], 1);
	assert_false(is_damaged());
	assert_int_equal(store_scrub_report(world.store).passed_ms, 0);
}

static void test_failed_reads_cause_at_most_one_pass_in_ten_seconds(void **state)
{
	start(HOUR_MS);
	hurry();
	elapse(10 * SECOND_MS - 1);
	hurry();
	assert_int_equal(world.ended_count, 1);
	elapse(1);
	hurry();
	assert_int_equal(world.ended_count, 2);
}

static void test_an_urgent_pass_waits_until_the_files_are_settled(void **state)
{
	start(HOUR_MS);
	store_scrub_begin_change(&world.store->shared);
	hurry();
	store_scrub_end_change(&world.store->shared);
	world.store->shared.parked.generation = 1;
	elapse(SECOND_MS);
	world.store->shared.parked.generation = 0;
	world.store->shared.has_failed = true;
	elapse(SECOND_MS);
	world.store->shared.has_failed = false;
	assert_int_equal(world.begun_count, 0);
	elapse(0);
	assert_int_equal(world.ended_count, 1);
}

static void test_a_thread_that_cannot_start_is_logged(void **state)
{
	world.lacks_threads = true;
	store_scrub_start(world.store, HOUR_MS);
	assert_int_equal(world.line_counts[LOG_LEVEL_WARN], 1);
}

/* ---- findings ---- */

static void test_damage_is_logged_once_and_lasts_until_a_pass_finds_none(void **state)
{
	world.pass_result = -EBADMSG;
	start(HOUR_MS);
	hurry();
	elapse(MINUTE_MS);
	hurry();
	must_end_pass_after(4 * MINUTE_MS);
	assert_true(is_damaged());
	assert_int_equal(world.line_counts[LOG_LEVEL_ERROR], 1);
	world.pass_result = 0;
	must_end_pass_after(5 * MINUTE_MS);
	assert_false(is_damaged());
}

static void test_the_generation_that_replaces_damage_is_checked_at_once(void **state)
{
	world.pass_result = -EBADMSG;
	start(HOUR_MS);
	hurry();
	world.pass_result = 0;
	store_scrub_note_installed(&world.store->shared);
	assert_false(is_damaged());
	elapse(0);
	assert_int_equal(world.ended_count, 2);
}

static void test_a_finding_in_files_that_were_replaced_is_dropped(void **state)
{
	world.pass_result = -EBADMSG;
	world.during_pass = change_files;
	start(HOUR_MS);
	hurry();
	assert_int_equal(world.line_counts[LOG_LEVEL_ERROR], 0);
	world.during_pass = NULL;
	world.during_error_line = change_files;
	must_end_pass_after(5 * MINUTE_MS);
	assert_int_equal(world.line_counts[LOG_LEVEL_ERROR], 1);
	assert_false(is_damaged());
}

static void test_the_names_are_checked_every_two_seconds_but_not_during_a_change(void **state)
{
	start(HOUR_MS);
	for (int i = 0; i < 10; i++)
		elapse(SECOND_MS);
	assert_int_equal(world.names_count, 6);
	store_scrub_begin_change(&world.store->shared);
	assert_false(store_scrub_look_for_files(world.store));
	store_scrub_end_change(&world.store->shared);
	assert_int_equal(world.names_count, 6);
}

static void test_a_removed_file_ends_the_interval(void **state)
{
	world.names_result = -EACCES;
	start(HOUR_MS);
	elapse(20 * MINUTE_MS);
	assert_false(is_damaged());
	world.names_result = world.pass_result = -EBADMSG;
	must_end_pass_after(2 * SECOND_MS);
	assert_true(is_damaged());
}

static void leave_finding(void)
{
	store_scrub_leave_finding(&world.store->shared, &(struct error){.text = "a page"});
}

static void test_the_next_process_takes_over_a_finding(void **state)
{
	leave_finding();
	start(0);
	assert_true(is_damaged());
}

static void test_a_finding_does_not_outlast_data_that_was_given_up(void **state)
{
	leave_finding();
	world.store->state.standing = ZAB_DAMAGED;
	start(0);
	assert_false(is_damaged());
}

/* ---- rests ---- */

static void work_and_rest(void)
{
	world.now_ms += SECOND_MS;
	store_scrub_rest(&world.store->shared);
}

static void begin_rest(void)
{
	world.during_pass = work_and_rest;
	start(HOUR_MS);
	elapse(5 * MINUTE_MS);
	world.during_pass = NULL;
	assert_int_equal(world.begun_count, 1);
	assert_int_equal(world.ended_count, 0);
}

static void test_a_rest_is_thirty_times_as_long_as_the_work(void **state)
{
	begin_rest();
	must_end_pass_after(30 * SECOND_MS);
}

static void test_a_failed_read_ends_a_rest(void **state)
{
	begin_rest();
	hurry();
	assert_int_not_equal(world.ended_count, 0);
}

static void test_a_change_of_the_files_ends_a_rest(void **state)
{
	begin_rest();
	change_files();
	elapse(0);
	assert_int_equal(world.ended_count, 1);
}

static void test_a_stop_ends_a_rest(void **state)
{
	begin_rest();
	store_scrub_stop(world.store);
	assert_int_equal(world.ended_count, 1);
}

static void test_an_urgent_pass_does_not_rest(void **state)
{
	world.during_pass = work_and_rest;
	start(HOUR_MS);
	hurry();
	assert_int_equal(world.ended_count, 1);
}

static void pause_and_work(void)
{
	store_scrub_pause(&world.store->shared);
	work_and_rest();
}

static void test_the_second_look_comes_after_half_a_second_and_does_not_rest(void **state)
{
	world.during_pass = pause_and_work;
	start(HOUR_MS);
	must_end_pass_after(5 * MINUTE_MS + 500);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, store_teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_the_first_pass_comes_soon_and_the_others_at_the_interval),
		TEST(test_a_short_interval_also_shortens_the_first_wait),
		TEST(test_without_an_interval_a_pass_needs_a_reason),
		TEST(test_a_pass_that_could_not_finish_is_logged_and_repeated_soon),
		TEST(test_failed_reads_cause_at_most_one_pass_in_ten_seconds),
		TEST(test_an_urgent_pass_waits_until_the_files_are_settled),
		TEST(test_a_thread_that_cannot_start_is_logged),
		TEST(test_damage_is_logged_once_and_lasts_until_a_pass_finds_none),
		TEST(test_the_generation_that_replaces_damage_is_checked_at_once),
		TEST(test_a_finding_in_files_that_were_replaced_is_dropped),
		TEST(test_the_names_are_checked_every_two_seconds_but_not_during_a_change),
		TEST(test_a_removed_file_ends_the_interval),
		TEST(test_the_next_process_takes_over_a_finding),
		TEST(test_a_finding_does_not_outlast_data_that_was_given_up),
		TEST(test_a_rest_is_thirty_times_as_long_as_the_work),
		TEST(test_a_failed_read_ends_a_rest),
		TEST(test_a_change_of_the_files_ends_a_rest),
		TEST(test_a_stop_ends_a_rest),
		TEST(test_an_urgent_pass_does_not_rest),
		TEST(test_the_second_look_comes_after_half_a_second_and_does_not_rest),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
