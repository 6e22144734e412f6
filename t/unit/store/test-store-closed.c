/* A store that may have grants has a format that 1.3.0 refuses. */
#include "replica/tree/txn.h"
#include "src/zk/grants.h"
#include "t/unit/lib/cmocka.h"
#include "t/unit/store/store-fixture.h"

static int64_t format_of(struct rig *rig)
{
	while (store_step(rig->store, STORE_LOG_WORKER) ||
	       store_step(rig->store, STORE_TREE_WORKER))
		continue;
	return store_query(rig, "state.db", "pragma user_version");
}

static void append_create(struct rig *rig, zxid_t zxid, const char *path, struct zk_acls acls)
{
	const struct txn txn = {
		.header = {.zxid = zxid, .type = ZK_OP_CREATE},
		.record = {.type = ZK_OP_CREATE,
			   .create = {.path = bytes_of_text(path),
				      .data = BYTES_NULL,
				      .acls = acls}},
	};
	struct buf bytes;

	buf_init(&bytes, SIZE_MAX);
	txn_encode(&bytes, &txn);
	assert_int_equal(store_append(rig->store, zxid, buf_bytes(&bytes), 0), 0);
	buf_release(&bytes);
}

static void test_the_format_is_raised_before_the_closing_is_logged(void **state)
{
	struct rig *rig = *state;

	store_must_open(rig);
	append_create(rig, 1, ZK_GRANTS_PATH, zk_grants_mark());
	assert_true(store_step(rig->store, STORE_LOG_WORKER));
	assert_int_equal(store_query(rig, "state.db", "pragma user_version"), STORE_CLOSED_FORMAT);
	assert_int_equal(store_count_segments(rig), 0);
}

static void test_an_unmarked_znode_closes_nothing(void **state)
{
	struct rig *rig = *state;

	store_must_open(rig);
	append_create(rig, 1, ZK_GRANTS_PATH, zk_acls_open());
	assert_int_equal(format_of(rig), STORE_FORMAT);
}

static void test_it_is_lowered_only_when_the_tree_has_passed_the_closing(void **state)
{
	struct rig *rig = *state;

	store_must_open(rig);
	append_create(rig, 5, ZK_GRANTS_PATH, zk_grants_mark());
	store_note_committed(rig->store, 4, false);
	assert_int_equal(format_of(rig), STORE_CLOSED_FORMAT);
	store_note_committed(rig->store, 6, false);
	assert_int_equal(format_of(rig), STORE_FORMAT);
}

static void test_after_a_restart_the_whole_log_may_close_it(void **state)
{
	struct rig *rig = *state;

	store_must_open(rig);
	store_note_committed(rig->store, 0, true);
	rig_append(rig, 3);
	rig_work(rig);
	store_must_come_back(rig);
	store_note_committed(rig->store, rig_zxid(2), false);
	assert_int_equal(format_of(rig), STORE_CLOSED_FORMAT);
	store_note_committed(rig->store, rig_zxid(3), false);
	assert_int_equal(format_of(rig), STORE_FORMAT);
}

static void test_a_staged_table_raises_it(void **state)
{
	struct rig *rig = *state;

	store_must_open(rig);
	store_begin_generation(rig->store, 7);
	store_stage_row(rig->store, &(struct tree_row){.path = bytes_of_text(ZK_GRANTS_PATH),
						       .data = BYTES_NULL,
						       .acls = zk_grants_mark()});
	store_note_committed(rig->store, 0, false);
	assert_int_equal(format_of(rig), STORE_CLOSED_FORMAT);
}

static void test_a_repair_keeps_it(void **state)
{
	struct rig *rig = *state;

	store_make_some(rig);
	store_note_committed(rig->store, 0, true);
	rig_begin_generation(rig, 40);
	rig_install_generation(rig);
	rig_work(rig);
	rig_begin_repair(rig);
	for (int tries = 0; !rig_finish_repair(rig, 40); tries++) {
		assert_true(tries < 10);
		rig_work(rig);
	}
	rig_work(rig);
	assert_int_equal(format_of(rig), STORE_CLOSED_FORMAT);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, store_setup, store_teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_the_format_is_raised_before_the_closing_is_logged),
		TEST(test_an_unmarked_znode_closes_nothing),
		TEST(test_it_is_lowered_only_when_the_tree_has_passed_the_closing),
		TEST(test_after_a_restart_the_whole_log_may_close_it),
		TEST(test_a_staged_table_raises_it),
		TEST(test_a_repair_keeps_it),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
