/* A list of children that comes from the copy is the one that a walk would give. */
#include "replica/server/last_listing.h"

#include <stdio.h>

#include "replica/tree/tree.h"
#include "src/base/prng.h"
#include "src/zk/jute.h"
#include "t/unit/lib/cmocka.h"

enum { NAME_COUNT = LAST_LISTING_COUNT_MIN + 100 };

struct world {
	struct tree *tree;
	struct last_listing last;
	zxid_t zxid;
	int32_t cversion; /* Creates name it: -1 for the next one. */
};

static void toggle(struct world *world, const char *parent, uint64_t number)
{
	char text[32];
	struct tree_create create = {
		.data = BYTES_NULL,
		.acls = zk_acls_open(),
		.parent_cversion = world->cversion,
		.zxid = world->zxid,
	};

	(void)snprintf(text, sizeof(text), "%s/%d", parent, (int)number);
	create.path = bytes_of_text(text);
	if (tree_find(world->tree, create.path))
		assert_int_equal(tree_delete(world->tree, create.path, world->zxid), ZK_OK);
	else
		assert_int_equal(tree_create(world->tree, &create), ZK_OK);
}

static int setup(void **state)
{
	struct world *world = test_calloc(1, sizeof(*world));

	*world = (struct world){.tree = tree_new(false), .zxid = 1, .cversion = -1};
	last_listing_init(&world->last);
	toggle(world, "", 0);
	toggle(world, "", 1);
	for (int i = 0; i < NAME_COUNT; i++) {
		toggle(world, "/0", i);
		toggle(world, "/1", NAME_COUNT - 1 - i);
	}
	*state = world;
	return 0;
}

static int teardown(void **state)
{
	struct world *world = *state;

	last_listing_release(&world->last);
	tree_free(world->tree);
	test_free(world);
	return 0;
}

static void must_list(struct world *world, const char *path, msec_t now_ms)
{
	const struct znode *znode = tree_find(world->tree, bytes_of_text(path));
	struct buf listed, walked;

	buf_init(&listed, SIZE_MAX);
	buf_init(&walked, SIZE_MAX);
	buf_append_text(&listed, "header");
	buf_append_text(&walked, "header");
	last_listing_write(&world->last, znode, now_ms, &listed);
	jute_write_int(&walked, (int32_t)znode_child_count(znode));
	for (const struct znode *child = NULL; (child = znode_next_child(znode, child));)
		jute_write_ustring(&walked, znode_name(child));
	assert_int_equal(listed.size, walked.size);
	assert_memory_equal(listed.data, walked.data, walked.size);
	buf_release(&listed);
	buf_release(&walked);
}

/* Each round is a transaction with up to two changes. */
static void churn(struct world *world)
{
	struct prng prng;

	prng_init(&prng, 1);
	for (int round = 0; round < 500; round++) {
		world->zxid++;
		for (uint64_t count = prng_below(&prng, 3); count > 0; count--)
			toggle(world, "/0", prng_below(&prng, 4));
		must_list(world, prng_below(&prng, 8) == 0 ? "/1" : "/0", 0);
	}
}

static void every_change_is_listed(void **state)
{
	must_list(*state, "/0", 0);
	must_list(*state, "/1", 0);
	churn(*state);
}

static void every_change_is_listed_after_cversion_has_overflowed(void **state)
{
	struct world *world = *state;

	world->cversion = INT32_MIN;
	churn(world);
}

static void a_list_that_was_cut_short_is_not_kept(void **state)
{
	struct world *world = *state;
	struct buf small;

	buf_init(&small, 100);
	last_listing_write(&world->last, tree_find(world->tree, bytes_of_text("/0")), 0, &small);
	assert_int_not_equal(small.error, 0);
	buf_release(&small);
	must_list(world, "/0", 0);
}

static void only_a_large_list_is_kept_and_only_while_it_is_used(void **state)
{
	struct world *world = *state;

	must_list(world, "/", 0);
	assert_int_equal(world->last.encoded.capacity, 0);
	must_list(world, "/0", 0);
	must_list(world, "/0", 1);
	last_listing_tick(&world->last, LAST_LISTING_KEPT_MS);
	assert_int_not_equal(world->last.encoded.capacity, 0);
	last_listing_tick(&world->last, LAST_LISTING_KEPT_MS + 1);
	assert_int_equal(world->last.encoded.capacity, 0);
	must_list(world, "/0", LAST_LISTING_KEPT_MS + 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
		TEST(every_change_is_listed),
		TEST(every_change_is_listed_after_cversion_has_overflowed),
		TEST(a_list_that_was_cut_short_is_not_kept),
		TEST(only_a_large_list_is_kept_and_only_while_it_is_used),
	};

	return cmocka_run_group_tests_name("last listing", tests, NULL, NULL);
}
