/* A rollback turns a whole tree into an earlier one, with the history files alone. */
#include "replica/history/rollback.h"
#include "t/unit/history/recording.h"
#include "t/unit/lib/cmocka.h"
#include "t/unit/lib/tree-copy.h"

static void count_erased(struct bytes path, void *data)
{
	(*(int *)data)++;
}

static void test_a_rollback_gives_each_earlier_tree(void **state)
{
	struct recording *recording = *state;
	uint64_t digests[8];
	int erased_count = 0;

	recording_start(recording);
	for (size_t i = 0; i < 8; i++) {
		static const char *const paths[] = {"/a", "/a/b", "/a/b/c", "/a/d"};

		digests[i] = tree_digest(recording->tree);
		recording->time_ms++;
		if (i < 4)
			recording_create(recording, paths[i], bytes_of_text(paths[i]));
		else if (i == 4)
			recording_set(recording, "/a/b", BYTES_NULL);
		else /* a leaf, a whole subtree, and a znode that is missing */
			recording_delete(recording, i == 5 ? "/a/d" : "/a");
		recording_write_out(recording);
	}
	for (zxid_t zxid = 0; zxid < 8; zxid++) {
		struct tree *tree = tree_copy(recording->tree, true);
		struct undo_log_rollback *rollback =
			undo_log_rollback_open(recording->dir, 8, tree_digest(tree));

		assert_non_null(rollback);
		assert_int_equal(undo_log_rollback_run(rollback, tree, zxid, count_erased,
						       &erased_count, &recording->why),
				 0);
		tree_check(tree);
		assert_int_equal(tree_digest(tree), digests[zxid]);
		undo_log_rollback_close(rollback);
		tree_free(tree);
	}
	assert_int_equal(erased_count, 0);
}

static void test_a_rollback_applies_deltas(void **state)
{
	struct recording *recording = *state;
	int erased_count = 0;
	zxid_t zxid;

	recording_start(recording);
	zxid = recording_write_edits(recording);
	recording_write_out(recording);
	for (int version = 0; version < EDIT_COUNT; version += 7) {
		struct tree *tree = tree_copy(recording->tree, true);
		struct undo_log_rollback *rollback =
			undo_log_rollback_open(recording->dir, tree_zxid(tree), tree_digest(tree));

		assert_int_equal(undo_log_rollback_run(rollback, tree, zxid + version, count_erased,
						       &erased_count, &recording->why),
				 0);
		assert_true(bytes_equal_text(znode_data(tree_find(tree, bytes_of_text("/a"))),
					     recording_edited_text(version)));
		undo_log_rollback_close(rollback);
		tree_free(tree);
	}
}

static void test_a_rollback_applies_an_erase_that_has_not_reached_the_files(void **state)
{
	struct recording *recording = *state;
	struct undo_log_rollback *rollback;
	struct tree *tree;
	int erased_count = 0;
	zxid_t zxid;

	recording_start(recording);
	zxid = recording_create(recording, "/a", bytes_of_text("secret"));
	recording_delete(recording, "/a");
	recording_create(recording, "/zookeeper/erased", BYTES_NULL);
	recording_create(recording, "/zookeeper/erased/0", bytes_of_text("/a"));
	recording_write_out(recording);
	tree = tree_copy(recording->tree, true);
	rollback = undo_log_rollback_open(recording->dir, tree_zxid(tree), tree_digest(tree));
	assert_int_equal(undo_log_rollback_run(rollback, tree, zxid, count_erased, &erased_count,
					       &recording->why),
			 0);
	assert_int_equal(erased_count, 1);
	assert_int_equal(tree_find(tree, bytes_of_text("/a"))->data_size, 0);
	undo_log_rollback_close(rollback);
	tree_free(tree);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, recording_setup, recording_teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_a_rollback_gives_each_earlier_tree),
		TEST(test_a_rollback_applies_deltas),
		TEST(test_a_rollback_applies_an_erase_that_has_not_reached_the_files),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
