#include "t/unit/lib/cmocka.h"

#include "src/run/pace.h"

static const struct run_options plain;
static const struct run_options patient = {.settle_ms = 1000, .retry_ms = 300};

static void by_default_only_a_change_starts_a_run_and_at_once(void **state)
{
	struct pace pace = {0};

	pace_note_run(&pace, &plain, 1, 100);
	assert_int_equal(pace_next_run_ms(&pace, &plain), RUN_NEVER);
	pace_note_change(&pace, 1, 200);
	assert_int_equal(pace_next_run_ms(&pace, &plain), 200);
}

static void each_new_state_begins_the_quiet_period_again(void **state)
{
	struct pace pace = {0};

	pace_note_change(&pace, 0, 100);
	pace_note_change(&pace, 0, 600);
	assert_int_equal(pace_next_run_ms(&pace, &patient), 1100);
	pace_note_change(&pace, 2, 900);
	assert_int_equal(pace_next_run_ms(&pace, &patient), 1900);
}

static void endless_changes_delay_a_run_by_five_periods(void **state)
{
	struct pace pace = {0};

	for (msec_t ms = 100; ms < 5000; ms += 500)
		pace_note_change(&pace, (uint64_t)ms, ms);
	assert_int_equal(pace_next_run_ms(&pace, &patient), 5100);
	pace_note_run(&pace, &patient, 0, 5200);
	pace_note_change(&pace, 1, 5300);
	assert_int_equal(pace_next_run_ms(&pace, &patient), 6300);
}

static void a_failed_run_is_repeated_but_not_during_changes(void **state)
{
	struct pace pace = {0};

	pace_note_run(&pace, &patient, 143, 100);
	assert_int_equal(pace_next_run_ms(&pace, &patient), 400);
	pace_note_change(&pace, 1, 200);
	assert_int_equal(pace_next_run_ms(&pace, &patient), 1200);
	pace_note_run(&pace, &patient, 0, 1300);
	assert_int_equal(pace_next_run_ms(&pace, &patient), RUN_NEVER);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(by_default_only_a_change_starts_a_run_and_at_once),
		cmocka_unit_test(each_new_state_begins_the_quiet_period_again),
		cmocka_unit_test(endless_changes_delay_a_run_by_five_periods),
		cmocka_unit_test(a_failed_run_is_repeated_but_not_during_changes),
	};

	return cmocka_run_group_tests_name("pace", tests, NULL, NULL);
}
