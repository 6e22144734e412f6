/* A disk that fills is told of a few times, and not again and again. */
#include "replica/system/room.h"
#include "t/unit/lib/cmocka.h"

#define MIB (UINT64_C(1) << 20)
#define GIB (1024 * MIB)

static void test_each_mark_is_told_once_on_the_way_down(void **state)
{
	struct room room = {0};
	unsigned told = 0;

	for (uint64_t free_size = GIB; free_size > 0; free_size -= MIB)
		told += room_look(&room, GIB, free_size) == ROOM_IS_SHORT;
	assert_int_equal(told, ROOM_LEVELS);
	assert_int_equal(room_look(&room, GIB, 0), ROOM_NOTHING_NEW);
}

static void test_a_fall_through_all_is_told_once(void **state)
{
	struct room room = {0};

	assert_int_equal(room_look(&room, GIB, GIB / 2), ROOM_NOTHING_NEW);
	assert_int_equal(room_look(&room, GIB, 0), ROOM_IS_SHORT);
	assert_int_equal(room_look(&room, GIB, 0), ROOM_NOTHING_NEW);
}

static void test_room_that_is_back_is_told_and_so_is_its_next_end(void **state)
{
	struct room room = {0};

	assert_int_equal(room_look(&room, GIB, 0), ROOM_IS_SHORT);
	/* Better, but not good. */
	assert_int_equal(room_look(&room, GIB, room_mark(GIB, 2) * 2), ROOM_NOTHING_NEW);
	assert_int_equal(room_look(&room, GIB, GIB / 2), ROOM_IS_BACK);
	assert_int_equal(room_look(&room, GIB, GIB / 2), ROOM_NOTHING_NEW);
	assert_int_equal(room_look(&room, GIB, room_mark(GIB, 1) - 1), ROOM_IS_SHORT);
}

static void test_what_comes_and_goes_at_a_mark_is_told_once(void **state)
{
	struct room room = {0};
	uint64_t mark = room_mark(GIB, 1);

	assert_int_equal(room_look(&room, GIB, mark - 1), ROOM_IS_SHORT);
	for (int i = 0; i < 100; i++)
		assert_int_equal(room_look(&room, GIB, i % 2 ? mark - MIB : mark + MIB),
				 ROOM_NOTHING_NEW);
}

static void test_a_large_disk_is_not_told_of_while_it_has_plenty(void **state)
{
	struct room room = {0};

	assert_int_equal(room_look(&room, 20000 * GIB, 5 * GIB), ROOM_NOTHING_NEW);
	assert_int_equal(room_look(&room, 20000 * GIB, 3 * GIB), ROOM_IS_SHORT);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_each_mark_is_told_once_on_the_way_down),
		cmocka_unit_test(test_a_fall_through_all_is_told_once),
		cmocka_unit_test(test_room_that_is_back_is_told_and_so_is_its_next_end),
		cmocka_unit_test(test_what_comes_and_goes_at_a_mark_is_told_once),
		cmocka_unit_test(test_a_large_disk_is_not_told_of_while_it_has_plenty),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
