#include "t/unit/lib/cmocka.h"

#include <stdio.h>

#include "fs/events/path_ring.h"

static void add_others(struct path_ring *ring, int first, int count)
{
	char path[32];

	for (int i = first; i < first + count; i++) {
		snprintf(path, sizeof(path), "/other-%d", i);
		path_ring_add(ring, bytes_of_text(path), 1);
	}
}

static void a_path_stays_until_the_ring_has_gone_round(void **state)
{
	const struct bytes path = bytes_of_text("/a");
	struct path_ring ring;

	path_ring_init(&ring);
	assert_false(path_ring_has(&ring, path, 1));
	path_ring_add(&ring, path, 1);
	add_others(&ring, 0, 10);
	path_ring_add(&ring, path, 1);
	add_others(&ring, 10, PATH_RING_COUNT - 1);
	assert_true(path_ring_has(&ring, path, 1));
	add_others(&ring, -1, 1);
	assert_false(path_ring_has(&ring, path, 1));
	path_ring_release(&ring);
}

static void the_slot_of_a_removed_path_takes_no_other_with_it(void **state)
{
	const struct bytes path = bytes_of_text("/a");
	struct path_ring ring;

	path_ring_init(&ring);
	path_ring_remove(&ring, path);
	path_ring_add(&ring, path, 1);
	path_ring_remove(&ring, path);
	assert_false(path_ring_has(&ring, path, 1));
	path_ring_add(&ring, path, 1);
	add_others(&ring, 0, PATH_RING_COUNT - 1);
	assert_true(path_ring_has(&ring, path, 1));
	path_ring_release(&ring);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_path_stays_until_the_ring_has_gone_round),
		cmocka_unit_test(the_slot_of_a_removed_path_takes_no_other_with_it),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
