#include "t/unit/lib/cmocka.h"

#include <string.h>

#include "src/zk/ensemble_warnings.h"

enum { A = 7, B = 8 };

static void add(struct ensemble_view *view, int64_t sid, uint16_t tag, int32_t count)
{
	ensemble_add_crowd(&ensemble_find(view, sid)->checkup.crowds,
			   (struct ensemble_crowd){tag, count});
}

/* Three members allow 60 connections each, and have 40 of the address A. */
static int set_up(void **state)
{
	static struct ensemble_view view;

	ensemble_view_init(&view);
	view.tolerated_failures = 1;
	for (int64_t sid = 1; sid <= 3; sid++) {
		struct ensemble_member *member = ensemble_add(&view, sid);

		member->state = ENSEMBLE_IN_SYNC;
		member->checkup.freshness = ENSEMBLE_CURRENT;
		member->checkup.crowds.limit = 60;
		add(&view, sid, A, 40);
	}
	*state = &view;
	return 0;
}

static int tear_down(void **state)
{
	ensemble_view_release(*state);
	return 0;
}

static void one_connection_too_many_is_a_warning(void **state)
{
	struct ensemble_view *view = *state;
	struct ensemble_warnings warnings;

	assert_int_equal(ensemble_count_warnings(view), 0);
	view->members[2].checkup.crowds.largest[0].count++;
	assert_int_equal(ensemble_count_warnings(view), 3);
	ensemble_get_warnings(view, &view->members[0], &warnings);
	assert_string_equal(warnings.items[0].kind, "connections");
	assert_non_null(strstr(warnings.items[0].text, "has 121 "));
	assert_non_null(strstr(warnings.items[0].text, "only 120 "));
}

static void addresses_are_counted_apart(void **state)
{
	struct ensemble_view *view = *state;

	add(view, 1, B, 60);
	add(view, 2, B, 60);
	for (uint16_t tag = 100; tag < 110; tag++)
		add(view, 3, tag, 1);
	assert_int_equal(ensemble_count_warnings(view), 0);
	add(view, 3, B, 2);
	assert_int_equal(ensemble_count_warnings(view), 3);
}

static void a_member_without_a_known_limit_may_take_all(void **state)
{
	struct ensemble_view *view = *state;

	view->members[0].checkup.crowds.largest[0].count = 60;
	view->members[1].checkup.crowds.largest[0].count = 60;
	view->members[2].checkup.crowds = (struct ensemble_crowds){0};
	assert_int_equal(ensemble_count_warnings(view), 0);
}

static void a_member_that_is_down_takes_and_has_none(void **state)
{
	struct ensemble_view *view = *state;
	struct ensemble_member *down = ensemble_add(view, 4);

	down->state = ENSEMBLE_UNREACHABLE;
	down->checkup = view->members[0].checkup;
	assert_int_equal(ensemble_count_warnings(view), 0);
	view->members[2].checkup.crowds.largest[0].count++;
	assert_int_equal(ensemble_count_warnings(view), 3);
	view->tolerated_failures = 0;
	assert_int_equal(ensemble_count_warnings(view), 0);
}

static void crowds_are_encoded_without_a_capacity(void **state)
{
	struct ensemble_view *view = *state;
	struct ensemble_view read;
	struct buf buf;

	view->members[2].checkup.crowds.largest[0].count++;
	buf_init(&buf, ENSEMBLE_ENCODED_SIZE_MAX);
	ensemble_view_write(&buf, view);
	assert_int_equal(ensemble_view_read(buf_bytes(&buf), &read), 0);
	assert_int_equal(ensemble_count_warnings(&read), 3);
	assert_int_equal(read.members[0].checkup.capacity.size_max, 0);
	ensemble_view_release(&read);
	buf_release(&buf);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(one_connection_too_many_is_a_warning),
		TEST(addresses_are_counted_apart),
		TEST(a_member_without_a_known_limit_may_take_all),
		TEST(a_member_that_is_down_takes_and_has_none),
		TEST(crowds_are_encoded_without_a_capacity),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
