/* When revocation data is fetched again, and when its use causes a warning. */
#include "src/tls/freshness.h"

#include "t/unit/lib/cmocka.h"

enum { START_S = 1000000 };

static struct freshness taken(time_t next_update_s)
{
	struct freshness freshness = {0};

	freshness_ask(&freshness, START_S);
	freshness.is_awaited = false;
	freshness_take(&freshness, START_S, next_update_s);
	return freshness;
}

static void the_refresh_comes_before_the_promised_age(void **state)
{
	struct freshness freshness = taken(0);

	assert_false(freshness_is_due(&freshness, START_S + FRESHNESS_REFRESH_S - 1, 5));
	assert_true(freshness_is_due(&freshness, START_S + FRESHNESS_REFRESH_S, 5));
	assert_false(freshness_needs_warning(&freshness, START_S + FRESHNESS_AGE_S - 1));
}

static void a_failed_try_is_repeated_after_a_pause(void **state)
{
	struct freshness freshness = {0};

	assert_true(freshness_is_due(&freshness, START_S, 5));
	freshness_ask(&freshness, START_S);
	assert_false(freshness_is_due(&freshness, START_S + 100, 5));
	freshness.is_awaited = false;
	assert_false(freshness_is_due(&freshness, START_S + 4, 5));
	assert_true(freshness_is_due(&freshness, START_S + 5, 5));
	assert_false(freshness_needs_warning(&freshness, START_S + 5));
}

static void old_data_causes_one_warning_in_each_period(void **state)
{
	struct freshness freshness = taken(0);

	assert_true(freshness_needs_warning(&freshness, START_S + FRESHNESS_AGE_S));
	assert_false(freshness_needs_warning(&freshness, START_S + FRESHNESS_AGE_S + 1));
	assert_true(freshness_needs_warning(&freshness, START_S + 2 * FRESHNESS_AGE_S));
}

static void data_is_old_after_its_own_next_update(void **state)
{
	struct freshness freshness = taken(START_S + 60);

	assert_false(freshness_is_due(&freshness, START_S + 60, 5));
	assert_true(freshness_is_due(&freshness, START_S + 61, 5));
	assert_true(freshness_needs_warning(&freshness, START_S + 61));
}

static void a_clock_that_was_set_back_does_not_delay_the_refresh(void **state)
{
	struct freshness freshness = taken(0);

	assert_true(freshness_is_due(&freshness, START_S - 3600, 5));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_refresh_comes_before_the_promised_age),
		cmocka_unit_test(a_failed_try_is_repeated_after_a_pause),
		cmocka_unit_test(old_data_causes_one_warning_in_each_period),
		cmocka_unit_test(data_is_old_after_its_own_next_update),
		cmocka_unit_test(a_clock_that_was_set_back_does_not_delay_the_refresh),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
