/* Znodes by path, against an array that says which are there. */
#include "replica/tree/znode_index.h"

#include <stdio.h>

#include "src/base/prng.h"
#include "t/unit/lib/cmocka.h"

enum { PATH_COUNT = 3000, PATH_COUNT_MAX = ZNODE_INDEX_WHOLE_MAX + PATH_COUNT, PATH_SIZE = 16 };

struct model {
	struct znode_index index;
	struct znode *root;
	char paths[PATH_COUNT_MAX][PATH_SIZE];
	struct znode_key keys[PATH_COUNT_MAX];
	struct znode *znodes[PATH_COUNT_MAX]; /* NULL: not in the index */
};

static int setup(void **state)
{
	struct model *model = test_calloc(1, sizeof(*model));

	znode_index_init(&model->index);
	model->root = znode_new(NULL, bytes_of_text(""), BYTES_NULL, 0, 0);
	for (size_t i = 0; i < PATH_COUNT_MAX; i++) {
		(void)snprintf(model->paths[i], PATH_SIZE, "/%zu", i);
		model->keys[i] = znode_index_key(&model->index, bytes_of_text(model->paths[i]));
	}
	*state = model;
	return 0;
}

static int teardown(void **state)
{
	struct model *model = *state;

	for (size_t i = 0; i < PATH_COUNT_MAX; i++)
		if (model->znodes[i])
			znode_free(model->znodes[i]);
	znode_free(model->root);
	znode_index_release(&model->index);
	test_free(model);
	return 0;
}

static void toggle(struct model *model, size_t i)
{
	const struct znode_key *key = &model->keys[i];

	if (model->znodes[i]) {
		znode_index_remove(&model->index, key, model->znodes[i]);
		znode_free(model->znodes[i]);
		model->znodes[i] = NULL;
	} else {
		model->znodes[i] = znode_new(model->root, key->path, BYTES_NULL, 1, 1);
		znode_index_insert(&model->index, key, model->znodes[i]);
	}
}

/* The first path_count paths come and go, and after each turn all are looked for. */
static void churn(struct model *model, size_t path_count, size_t turn_size)
{
	struct prng prng;

	prng_init(&prng, 1);
	for (int turn = 0; turn < 200; turn++) {
		size_t count = 0;

		for (size_t i = 0; i < turn_size; i++)
			toggle(model, prng_below(&prng, path_count));
		for (size_t i = 0; i < path_count; i++) {
			assert_ptr_equal(znode_index_find(&model->index, &model->keys[i]),
					 model->znodes[i]);
			count += model->znodes[i] != NULL;
		}
		assert_int_equal(model->index.count, count);
	}
}

static void it_has_what_was_inserted_and_not_removed(void **state)
{
	churn(*state, PATH_COUNT, 100);
}

static void reserving_loses_nothing(void **state)
{
	struct model *model = *state;

	churn(model, PATH_COUNT, 10);
	znode_index_reserve(&model->index, (size_t)10 * PATH_COUNT);
	znode_index_reserve(&model->index, 1);
	churn(model, PATH_COUNT, 10);
	znode_index_reserve(&model->index, PATH_COUNT_MAX);
	assert_int_not_equal(model->index.part_mask, 0);
	churn(model, PATH_COUNT, 10);
}

static void a_table_that_is_split_loses_nothing(void **state)
{
	struct model *model = *state;

	for (size_t i = 0; i < PATH_COUNT_MAX; i++)
		toggle(model, i);
	assert_int_not_equal(model->index.part_mask, 0);
	for (size_t i = 0; i < PATH_COUNT_MAX; i++) {
		assert_ptr_equal(znode_index_find(&model->index, &model->keys[i]),
				 model->znodes[i]);
		toggle(model, i);
	}
	churn(model, PATH_COUNT, 100);
}

/* The index never reads a znode to insert it, so none is needed. */
static void the_parts_of_a_large_table_grow_at_different_times(void **state)
{
	enum { START = 1000000, BURST = 10000 };
	struct model *model = *state;
	uint32_t capacities[ZNODE_INDEX_PARTS] = {0};
	struct prng prng;

	prng_init(&prng, 1);
	while (model->index.count < (size_t)2 * START) {
		size_t grown = 0;

		for (int i = 0; i < BURST; i++)
			znode_index_insert(
				&model->index,
				&(struct znode_key){.hash = (uint32_t)prng_next(&prng) | 1}, NULL);
		for (size_t i = 0; i < ZNODE_INDEX_PARTS; i++) {
			grown += capacities[i] != model->index.parts[i].capacity;
			capacities[i] = model->index.parts[i].capacity;
		}
		if (model->index.count > START)
			assert_in_range(grown, 0, ZNODE_INDEX_PARTS / 16);
	}
}

/* Few hashes, of the first and the last slots of one part: runs of slots go around its end. */
static void equal_hashes_are_told_apart_around_the_end(void **state)
{
	static const uint32_t hashes[] = {1, 0x10000001, 0xe0000001, 0xf0000001, UINT32_MAX};
	enum { CROWD = 40 };
	struct model *model = *state;

	for (size_t i = 0; i < CROWD; i++)
		model->keys[i].hash = hashes[i % (sizeof(hashes) / sizeof(hashes[0]))];
	churn(model, CROWD, 3);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
#define MODEL(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
		MODEL(it_has_what_was_inserted_and_not_removed),
		MODEL(reserving_loses_nothing),
		MODEL(a_table_that_is_split_loses_nothing),
		MODEL(the_parts_of_a_large_table_grow_at_different_times),
		MODEL(equal_hashes_are_told_apart_around_the_end),
	};

	return cmocka_run_group_tests_name("znode index", tests, NULL, NULL);
}
