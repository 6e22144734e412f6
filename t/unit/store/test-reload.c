/* A running store gives its server the tree back, in slices. */
#include <errno.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>

#include "replica/data/reload.h"
#include "replica/tree/replay.h"
#include "src/base/mem.h"
#include "src/zk/opcode.h"
#include "t/unit/lib/cmocka.h"
#include "t/unit/store/store-fixture.h"

enum { VALUE_SIZE = 1000, COUNT = 4000 };

struct world {
	struct rig *rig; /* for its directory */
	struct store *store;
	sem_t news;
	struct tree *tree; /* with every transaction that was appended */
	struct replay replay;
	struct error why;
	unsigned slice_count;
};

static void notify(void *data)
{
	struct world *world = data;

	(void)sem_post(&world->news); /* its count stays small */
}

static void ignore_zxid(zxid_t zxid, void *data)
{
}

static void work(struct world *world)
{
	while (store_step(world->store, STORE_LOG_WORKER) ||
	       store_step(world->store, STORE_TREE_WORKER))
		;
	store_poll(world->store);
}

static int setup(void **state)
{
	static const struct store_events events = {
		.notify = notify, .log_durable = ignore_zxid, .tree_durable = ignore_zxid};
	struct world *world = mem_zalloc(sizeof(*world));
	struct store_options options = {.myid = 1, .segment_size = 1 << 20};
	void *rig;

	assert_int_equal(store_setup(&rig), 0);
	world->rig = rig;
	options.data_dir = world->rig->data_dir;
	assert_int_equal(sem_init(&world->news, 0, 0), 0);
	assert_int_equal(store_open(&options, &events, world, &world->store, &world->why), 0);
	assert_int_equal(store_load(world->store, &(struct store_loader){0}, NULL, &world->why), 0);
	world->tree = tree_new(false);
	replay_init(&world->replay, world->tree);
	*state = world;
	return 0;
}

static int teardown(void **state)
{
	struct world *world = *state;
	void *rig = world->rig;

	store_close(world->store);
	replay_release(&world->replay);
	tree_free(world->tree);
	assert_int_equal(sem_destroy(&world->news), 0);
	free(world);
	return store_teardown(&rig);
}

static void append(struct world *world, const struct txn_record *record)
{
	zxid_t zxid = tree_zxid(world->tree) + 1;
	const struct txn txn = {
		.header = {.session_id = zxid, .zxid = zxid, .type = record->type},
		.record = *record,
	};
	struct buf bytes;

	buf_init(&bytes, (size_t)2 * VALUE_SIZE);
	txn_encode(&bytes, &txn);
	assert_int_equal(replay_txn(&world->replay, zxid, buf_bytes(&bytes)), 0);
	assert_int_equal(store_append(world->store, zxid, buf_bytes(&bytes), 0), 0);
	buf_release(&bytes);
}

/* One session, and count znodes. */
static void fill(struct world *world, unsigned count)
{
	static const uint8_t value[VALUE_SIZE];
	char path[32];

	append(world, &(struct txn_record){.type = ZK_OP_CREATE_SESSION,
					   .create_session.timeout_ms = 4000});
	for (unsigned i = 1; i <= count; i++) {
		(void)snprintf(path, sizeof(path), "/%d", (int)tree_zxid(world->tree));
		append(world, &(struct txn_record){.type = ZK_OP_CREATE,
						   .create = {.path = bytes_of_text(path),
							      .data = bytes_of(value, VALUE_SIZE),
							      .acls.count = -1,
							      .parent_cversion = -1}});
		if (i % 100 == 0)
			work(world);
	}
	work(world);
}

static void write_out(struct world *world, uint64_t digest)
{
	struct store_writeout *writeout = store_writeout_new(tree_zxid(world->tree), digest);

	tree_take_changes(world->tree, store_writeout_add, writeout);
	store_write_tree(world->store, writeout);
	work(world);
}

/* As the driver does, but for at most slice_count_max slices. */
static int run(struct world *world, zxid_t zxid, unsigned slice_count_max, struct tree **ret_tree)
{
	struct reload *reload = reload_new(world->store, false, zxid);
	int result = RELOAD_CONTINUES;

	assert_true(store_is_idle(world->store));
	world->slice_count = 0;
	while (result >= 0 && result != RELOAD_DONE && world->slice_count < slice_count_max) {
		result = reload_step(reload, ret_tree, &world->why);
		world->slice_count += result == RELOAD_CONTINUES;
		if (result == RELOAD_WAITS)
			assert_int_equal(sem_wait(&world->news), 0);
	}
	reload_free(reload);
	return result;
}

static void must_reload(struct world *world, zxid_t zxid, uint64_t digest, size_t session_count)
{
	struct tree *tree = NULL;

	assert_int_equal(run(world, zxid, UINT32_MAX, &tree), RELOAD_DONE);
	tree_check(tree);
	assert_int_equal(tree_zxid(tree), zxid);
	assert_int_equal(tree_digest(tree), digest);
	assert_int_equal(tree_session_count(tree), session_count);
	tree_free(tree);
}

static void test_a_new_store_gives_an_empty_tree(void **state)
{
	struct world *world = *state;

	work(world);
	must_reload(world, 0, tree_digest(world->tree), 0);
}

static void test_the_log_and_the_tree_both_come_in_slices(void **state)
{
	struct world *world = *state;

	fill(world, COUNT);
	must_reload(world, tree_zxid(world->tree), tree_digest(world->tree), 1);
	assert_true(world->slice_count > 10);
	write_out(world, tree_digest(world->tree));
	must_reload(world, tree_zxid(world->tree), tree_digest(world->tree), 1);
	assert_true(world->slice_count > 3);
}

static void test_the_log_is_applied_as_far_as_it_is_committed(void **state)
{
	struct world *world = *state;
	uint64_t digest;
	zxid_t zxid;

	fill(world, 150);
	write_out(world, tree_digest(world->tree));
	fill(world, COUNT / 2);
	zxid = tree_zxid(world->tree);
	digest = tree_digest(world->tree);
	fill(world, 10);
	must_reload(world, zxid, digest, 2);
}

static void test_it_can_be_given_up_after_any_slice(void **state)
{
	struct world *world = *state;
	struct tree *tree = NULL;
	unsigned count = 0;

	fill(world, COUNT / 2);
	write_out(world, tree_digest(world->tree));
	fill(world, COUNT / 8);
	while (run(world, tree_zxid(world->tree), count, &tree) == RELOAD_CONTINUES)
		count++;
	assert_non_null(tree);
	tree_free(tree);
}

static void test_damage_is_reported(void **state)
{
	struct world *world = *state;
	struct tree *tree = NULL;

	fill(world, 10);
	assert_int_equal(run(world, tree_zxid(world->tree) + 1, UINT32_MAX, &tree), -EBADMSG);
	write_out(world, tree_digest(world->tree) + 1);
	assert_int_equal(run(world, tree_zxid(world->tree), UINT32_MAX, &tree), -EBADMSG);
	assert_null(tree);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_a_new_store_gives_an_empty_tree),
		TEST(test_the_log_and_the_tree_both_come_in_slices),
		TEST(test_the_log_is_applied_as_far_as_it_is_committed),
		TEST(test_it_can_be_given_up_after_any_slice),
		TEST(test_damage_is_reported),
	};

	return cmocka_run_group_tests_name("reload", tests, NULL, NULL);
}
