/* A prefetch sees transactions before anything has checked them. */
#include "replica/tree/prefetch.h"

#include "replica/tree/txn.h"
#include "t/unit/lib/cmocka.h"

static void encode_set_data(struct buf *buf, const char *path)
{
	const struct txn txn = {
		.header = {.zxid = 1, .type = ZK_OP_SET_DATA},
		.record = {.type = ZK_OP_SET_DATA,
			   .set_data = {.path = bytes_of_text(path), .data = bytes_of_text("new")}},
	};

	buf_reset(buf);
	txn_encode(buf, &txn);
}

static void the_path_is_empty_unless_it_is_whole(void **state)
{
	static const char record[] = "\0\0\0\4/app and more";

	assert_true(bytes_equal_text(prefetch_guess_path(bytes_of(record, 12)), "/app"));
	for (size_t size = 0; size < 8; size++)
		assert_true(bytes_equal_text(prefetch_guess_path(bytes_of(record, size)), ""));
	assert_true(bytes_equal_text(prefetch_guess_path(BYTES_NULL), ""));
	assert_true(bytes_equal_text(prefetch_guess_path(bytes_of("\xff\xff\xff\xff", 4)), ""));
}

/* The sanitizers would report a read beyond the end of one. */
static void truncated_transactions_change_nothing(void **state)
{
	static const char *const paths[] = {"/", "/zookeeper", TREE_CONFIG_PATH, "/missing", ""};
	struct tree *tree = tree_new(false);
	size_t change_count = tree_change_count(tree);
	uint64_t digest = tree_digest(tree);
	struct buf buf;

	buf_init(&buf, SIZE_MAX);
	for (size_t i = 0; i < sizeof(paths) / sizeof(*paths); i++) {
		encode_set_data(&buf, paths[i]);
		for (size_t size = 0; size <= buf.size; size++) {
			struct blob *txn = blob_new(bytes_of(buf.data, size));
			const struct blob *txns[] = {txn, txn};

			prefetch_txns(tree, txns, 2);
			blob_unref(txn);
		}
	}
	assert_int_equal(tree_digest(tree), digest);
	assert_int_equal(tree_change_count(tree), change_count);
	buf_release(&buf);
	tree_free(tree);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_path_is_empty_unless_it_is_whole),
		cmocka_unit_test(truncated_transactions_change_nothing),
	};

	return cmocka_run_group_tests_name("prefetch", tests, NULL, NULL);
}
