#include "t/unit/lib/cmocka.h"

#include <stdint.h>
#include <string.h>

#include "src/base/prng.h"
#include "src/base/slab.h"

enum { ITEM_COUNT = 200, ROUND_COUNT = 20000 };

static void assert_filled(const uint8_t *item, size_t size, uint8_t byte)
{
	for (size_t i = 0; i < size; i++)
		assert_int_equal(item[i], byte);
}

static void try_size(size_t size)
{
	uint8_t *items[ITEM_COUNT] = {0};
	struct slabs slabs;
	struct prng prng;

	prng_init(&prng, size);
	slabs_init(&slabs, size);
	for (int round = 0; round < ROUND_COUNT; round++) {
		uint8_t i = (uint8_t)prng_below(&prng, ITEM_COUNT);

		if (items[i]) {
			assert_filled(items[i], size, i + 1);
			slabs_free(&slabs, items[i]);
			items[i] = NULL;
		} else {
			items[i] = slabs_zalloc(&slabs);
			assert_int_equal((uintptr_t)items[i] % alignof(uint64_t), 0);
			assert_filled(items[i], size, 0);
			memset(items[i], i + 1, size);
		}
	}
	for (int i = 0; i < ITEM_COUNT; i++) {
		if (items[i])
			slabs_free(&slabs, items[i]);
	}
	assert_true(list_is_empty(&slabs.open));
}

static void items_are_zeroed_and_separate_and_no_slab_stays(void **state)
{
	try_size(1);
	try_size(617);
	try_size(SLAB_ITEM_SIZE_MAX);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(items_are_zeroed_and_separate_and_no_slab_stays),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
