/* The scan for the largest znodes, while the tree changes between its steps. */
#include "replica/tree/size_scan.h"
#include "t/unit/lib/cmocka.h"

static const char *const paths[] = {"/gone",     "/gone/a",
				    "/gone/a/b", "/gone/c",
				    "/kept",     "/kept/the-longest-name-in-the-whole-tree"};
enum { GONE_COUNT = 4, PATH_COUNT = 6, STEPS_MAX = 40 };

/* Each value is the znode's own path. */
static struct tree *new_tree(void)
{
	struct tree *tree = tree_new(false);

	for (size_t i = 0; i < PATH_COUNT; i++) {
		const struct tree_create create = {
			.path = bytes_of_text(paths[i]),
			.data = bytes_of_text(paths[i]),
			.acls = acl_list_acls(tree_find(tree, bytes_of_text("/"))->acls),
			.parent_cversion = -1,
			.zxid = 1,
		};

		assert_int_equal(tree_create(tree, &create), ZK_OK);
	}
	return tree;
}

static bool may_read(const void *data, const struct znode *znode)
{
	return true;
}

static void a_subtree_may_be_deleted_after_any_step(void **state)
{
	for (size_t count = 1; count < STEPS_MAX; count++) {
		struct tree *tree = new_tree();
		struct size_scan *scan = size_scan_new(tree);
		bool has_more = size_scan_step(scan, count);
		struct zk_largest largest;
		const struct zk_largest_row *list = largest.tables[ZK_LARGEST_LISTS].rows;

		assert_true(has_more || count > PATH_COUNT);
		for (size_t i = GONE_COUNT; i > 0; i--)
			assert_int_equal(tree_delete(tree, bytes_of_text(paths[i - 1]), 2), ZK_OK);
		while (has_more)
			has_more = size_scan_step(scan, 1);
		size_scan_report(scan, may_read, NULL, &largest);
		assert_int_equal(largest.tables[ZK_LARGEST_VALUES].count, PATH_COUNT - GONE_COUNT);
		assert_true(bytes_equal_text(zk_largest_name(list), "/kept"));
		assert_int_equal(list->size, 4 + 34);
		size_scan_free(scan);
		tree_free(tree);
	}
}

static void only_a_changed_tree_is_scanned_again(void **state)
{
	struct tree *tree = new_tree();
	struct size_scan *scan = size_scan_new(tree);

	assert_false(size_scan_step(scan, SIZE_MAX));
	assert_false(size_scan_step(scan, 1));
	tree_set_zxid(tree, 2);
	assert_true(size_scan_step(scan, 1));
	assert_int_equal(size_scan_maximum(scan, ZK_LARGEST_VALUES), 40);
	tree_free(tree);
	size_scan_free(scan);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_subtree_may_be_deleted_after_any_step),
		cmocka_unit_test(only_a_changed_tree_is_scanned_again),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
