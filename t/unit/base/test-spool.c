/* Memory that is cut from chunks, and blobs. What is freed too early or never, the sanitizers find.
 */
#include "src/base/spool.h"

#include <malloc.h>
#include <string.h>

#include "src/base/blob.h"
#include "src/base/prng.h"
#include "t/unit/lib/cmocka.h"

enum { CHUNK_SIZE = 1024, ITEM_COUNT = 100 };

struct item {
	uint8_t *bytes; /* NULL: none */
	size_t size;
	uint8_t filling;
};

static void check_and_free(struct item *item)
{
	if (!item->bytes)
		return;
	for (size_t i = 0; i < item->size; i++)
		assert_int_equal(item->bytes[i], item->filling);
	spool_free(item->bytes);
}

static void items_of_any_size_are_kept_and_outlive_their_spool(void **state)
{
	struct item items[ITEM_COUNT] = {0};
	struct spool spool;
	struct prng prng;

	prng_init(&prng, 1);
	spool_init(&spool, CHUNK_SIZE);
	for (int round = 0; round < 20000; round++) {
		struct item *item = &items[prng_below(&prng, ITEM_COUNT)];

		check_and_free(item);
		item->size = prng_below(&prng, round % 10 == 0 ? 2 * CHUNK_SIZE : CHUNK_SIZE / 7);
		item->filling = (uint8_t)round;
		item->bytes = spool_alloc(&spool, item->size);
		assert_int_equal((uintptr_t)item->bytes % sizeof(uint64_t), 0);
		memset(item->bytes, item->filling, item->size);
	}
	spool_release(&spool);
	for (size_t i = 0; i < ITEM_COUNT; i++)
		check_and_free(&items[i]);
}

static void small_items_lie_in_their_order_with_a_large_one_between(void **state)
{
	struct spool spool;
	uint8_t *first, *large, *second;

	spool_init(&spool, CHUNK_SIZE);
	first = spool_alloc(&spool, 40);
	large = spool_alloc(&spool, CHUNK_SIZE / 2);
	second = spool_alloc(&spool, 40);
	assert_in_range((uintptr_t)second - (uintptr_t)first, 40, 48);
	spool_free(first);
	spool_free(large);
	spool_free(second);
	spool_release(&spool);
}

static void a_queue_takes_no_more_memory_the_longer_it_runs(void **state)
{
	void *queue[ITEM_COUNT];
	size_t before = mallinfo2().uordblks;
	struct spool spool;

#ifdef __SANITIZE_ADDRESS__
	skip(); /* mallinfo2 does not see the sanitizer's malloc */
#endif
	spool_init(&spool, CHUNK_SIZE);
	for (size_t i = 0; i < 100000; i++) {
		if (i >= ITEM_COUNT)
			spool_free(queue[i % ITEM_COUNT]);
		queue[i % ITEM_COUNT] = spool_alloc(&spool, 100);
	}
	assert_true(mallinfo2().uordblks < before + (size_t)ITEM_COUNT * CHUNK_SIZE / 4);
	for (size_t i = 0; i < ITEM_COUNT; i++)
		spool_free(queue[i]);
	spool_release(&spool);
}

static void a_spooled_blob_lives_until_its_last_reference(void **state)
{
	struct spool spool;
	struct blob *blob;

	spool_init(&spool, CHUNK_SIZE);
	blob = blob_new_spooled(&spool, bytes_of_text("txn"));
	spool_release(&spool);
	blob_unref(blob_ref(blob));
	assert_true(bytes_equal_text(blob_bytes(blob), "txn"));
	blob_unref(blob);
}

static void a_blob_is_overwritten_only_where_nobody_else_has_it(void **state)
{
	struct blob *first = blob_replace(NULL, bytes_of_text("one"));
	struct blob *blob = blob_replace(first, bytes_of_text("two"));
	struct blob *kept = blob_ref(blob);

	assert_ptr_equal(blob, first);
	blob = blob_replace(blob, bytes_of_text("six"));
	assert_true(bytes_equal_text(blob_bytes(kept), "two"));
	assert_true(bytes_equal_text(blob_bytes(blob), "six"));
	blob_unref(kept);
	blob = blob_replace(blob, bytes_of(blob->bytes + 1, 2));
	assert_true(bytes_equal_text(blob_bytes(blob), "ix"));
	assert_null(blob_replace(blob, BYTES_NULL));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(items_of_any_size_are_kept_and_outlive_their_spool),
		cmocka_unit_test(small_items_lie_in_their_order_with_a_large_one_between),
		cmocka_unit_test(a_queue_takes_no_more_memory_the_longer_it_runs),
		cmocka_unit_test(a_spooled_blob_lives_until_its_last_reference),
		cmocka_unit_test(a_blob_is_overwritten_only_where_nobody_else_has_it),
	};

	return cmocka_run_group_tests_name("spool", tests, NULL, NULL);
}
