/* The summary of a store has the result and the errors of loading its whole tree. */
#include <errno.h>
#include <glob.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "replica/data/data_summary.h"
#include "replica/data/recovery.h"
#include "replica/store/data_dir.h"
#include "replica/tree/replay.h"
#include "replica/tree/tree_digest.h"
#include "src/base/disk.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/base/number.h"
#include "src/base/prng.h"
#include "t/sim/store/store-rig.h"
#include "t/unit/lib/cmocka.h"

#define PICK(world, items) (items)[below(world, sizeof(items) / sizeof((items)[0]))]

enum { PATH_SIZE = 128, SESSION_COUNT = 6 };

struct world {
	uint64_t seed;
	struct prng prng;
	char *dir;
	char *databases;
	struct store *store;
	struct tree *tree; /* with every transaction that was appended */
	struct replay replay;
	struct error why;
};

static unsigned below(struct world *world, size_t bound)
{
	return (unsigned)prng_below(&world->prng, bound);
}

/* ---- a store ---- */

static void ignore_news(void *data)
{
}

static void ignore_zxid(zxid_t zxid, void *data)
{
}

static struct store_options options_of(const struct world *world)
{
	return (struct store_options){
		.data_dir = world->dir, .myid = STORE_MYID_NONE, .keeps_format = true};
}

static void open_store(struct world *world)
{
	static const struct store_events events = {
		.notify = ignore_news, .log_durable = ignore_zxid, .tree_durable = ignore_zxid};
	const struct store_options options = options_of(world);

	assert_int_equal(store_open(&options, &events, world, &world->store, &world->why), 0);
}

static void work(struct world *world)
{
	while (store_step(world->store, STORE_LOG_WORKER) ||
	       store_step(world->store, STORE_TREE_WORKER))
		;
	store_poll(world->store);
}

static void close_store(struct world *world)
{
	work(world);
	store_close(world->store);
}

static void world_init(struct world *world, uint64_t seed)
{
	*world = (struct world){.seed = seed, .dir = rig_make_dir(), .tree = tree_new(true)};
	world->databases = data_dir_databases(world->dir);
	prng_init(&world->prng, seed);
	replay_init(&world->replay, world->tree);
	open_store(world);
	assert_int_equal(store_load(world->store, &(struct store_loader){0}, NULL, &world->why), 0);
}

static void world_release(struct world *world)
{
	replay_release(&world->replay);
	tree_free(world->tree);
	rig_remove_dir(world->dir);
	free(world->databases);
	free(world->dir);
}

/* extra is one more row, which the digest includes; or NULL. */
static void write_out(struct world *world, const struct tree_change *extra, uint64_t digest_error)
{
	uint64_t digest = tree_digest(world->tree) + digest_error;
	struct store_writeout *writeout;

	if (extra && extra->type == TREE_ZNODE_PUT)
		digest += tree_row_digest(&extra->row);
	writeout = store_writeout_new(tree_zxid(world->tree), digest);
	tree_take_changes(world->tree, store_writeout_add, writeout);
	if (extra)
		store_writeout_add(writeout, extra);
	work(world);
	store_write_tree(world->store, writeout);
	work(world);
}

/* ---- random transactions, many of which do not fit the tree ---- */

static struct bytes make_path(struct world *world, unsigned depth_min, char path[PATH_SIZE])
{
	static const char *const odd[] = {"",
					  "/",
					  "a",
					  "//a",
					  "/a/",
					  "/a/..",
					  "/a//b",
					  "/zookeeper",
					  TREE_QUOTA_PATH,
					  TREE_CONFIG_PATH,
					  "/zookeeper/quota/a",
					  "/zookeeper/quota/a/zookeeper_limits",
					  "/zookeeper/quota/a/zookeeper_stats"};
	size_t size = 0;

	if (below(world, 8) == 0)
		return bytes_of_text(PICK(world, odd));
	for (unsigned depth = depth_min + below(world, 5 - depth_min); depth > 0; depth--) {
		path[size++] = '/';
		path[size++] = (char)('a' + below(world, 3));
	}
	return bytes_of(path, size);
}

static struct txn_record make_record(struct world *world, char path[PATH_SIZE])
{
	static const int32_t creates[] = {ZK_OP_CREATE, ZK_OP_CREATE, ZK_OP_CREATE2,
					  ZK_OP_CREATE_CONTAINER, ZK_OP_CREATE_TTL};
	static const int32_t deletes[] = {ZK_OP_DELETE, ZK_OP_DELETE_CONTAINER};
	static const char value[400];
	struct bytes data = bytes_of(value, below(world, sizeof(value)));
	unsigned kind = below(world, 100);

	if (kind < 75)
		return (struct txn_record){.type = PICK(world, creates),
					   .create = {.path = make_path(world, 1, path),
						      .data = data,
						      .acls = zk_acls_open(),
						      .ephemeral = below(world, 6) == 0,
						      .parent_cversion = -1,
						      .ttl_ms = 1000}};
	if (kind < 85)
		return (struct txn_record){.type = PICK(world, deletes),
					   .delete.path = make_path(world, 1, path)};
	if (kind < 98)
		return (struct txn_record){
			.type = ZK_OP_SET_DATA,
			.set_data = {.path = make_path(world, 1, path), .data = data}};
	return (struct txn_record){.type = ZK_OP_ERROR, .error.err = ZK_NONODE};
}

static struct txn_record make_multi(struct world *world, struct buf *parts)
{
	int32_t count = (int32_t)below(world, 8);
	char path[PATH_SIZE];

	for (int32_t i = 0; i < count; i++) {
		const struct txn_record record = make_record(world, path);

		txn_multi_append(parts, &record);
	}
	return (struct txn_record){.type = ZK_OP_MULTI, .multi = {count, buf_bytes(parts)}};
}

static struct txn_record make_close(struct world *world, struct buf *paths)
{
	int32_t count = (int32_t)below(world, 3);
	char path[PATH_SIZE];

	for (int32_t i = 0; i < count; i++)
		jute_write_buffer(paths, make_path(world, 3, path));
	return (struct txn_record){
		.type = ZK_OP_CLOSE_SESSION,
		.close_session = {.has_paths = count > 0, .paths = {count, buf_bytes(paths)}}};
}

/* The times have no order, so that any znode can be the newest. */
static void append_random(struct world *world)
{
	struct txn txn = {.header = {.session_id = 1 + below(world, SESSION_COUNT),
				     .zxid = tree_zxid(world->tree) + 1,
				     .time = below(world, 1000000)}};
	unsigned kind = below(world, 100);
	struct buf parts, bytes;
	char path[PATH_SIZE];

	buf_init(&parts, SIZE_MAX);
	buf_init(&bytes, SIZE_MAX);
	if (kind < 30)
		txn.record = make_multi(world, &parts);
	else if (kind < 34)
		txn.record = make_close(world, &parts);
	else if (kind < 40)
		txn.record = (struct txn_record){.type = ZK_OP_CREATE_SESSION};
	else
		txn.record = make_record(world, path);
	txn.header.type = txn.record.type;
	txn_encode(&bytes, &txn);
	assert_int_equal(replay_txn(&world->replay, txn.header.zxid, buf_bytes(&bytes)), 0);
	assert_int_equal(store_append(world->store, txn.header.zxid, buf_bytes(&bytes), 0), 0);
	buf_release(&bytes);
	buf_release(&parts);
}

static void append_some(struct world *world, unsigned count)
{
	while (count-- > 0)
		append_random(world);
}

/* ---- the comparison ---- */

struct result {
	int error;
	char text[sizeof(struct error)];
};

static struct result result_of(int error, const struct data_summary *summary,
			       const struct error *why)
{
	struct result result = {.error = error};

	if (error)
		(void)snprintf(result.text, sizeof(result.text), "%s", why->text);
	else
		(void)snprintf(result.text, sizeof(result.text),
			       "%zu znodes, %zu sessions, zxid %" PRId64 ", time %" PRId64,
			       summary->znode_count, summary->session_count, summary->zxid,
			       summary->newest_ms);
	return result;
}

/* Without options, this loads the whole tree. */
static struct result read_files(struct world *world, const struct data_summary_options *options)
{
	const struct store_files files = {.data = world->databases, .log = world->databases};
	struct data_summary summary = {0};
	struct store_reader reader;
	struct tree *tree = NULL;
	int error = store_reader_open(&reader, &files, &world->why);

	if (!error && options)
		error = data_summary_of_reader(&reader, options, &summary, &world->why);
	else if (!error)
		error = recovery_read_whole(&reader, true, &tree, &world->why);
	if (tree)
		summary = data_summary_of_tree(tree);
	tree_free(tree);
	store_reader_close(&reader);
	return result_of(error, &summary, &world->why);
}

static struct result read_store(struct world *world)
{
	const struct store_files files = {
		.data = world->databases, .log = world->databases, .is_locked = true};
	const struct data_summary_options options = {.extended_types = true};
	struct data_summary summary = {0};
	int error;

	open_store(world);
	error = data_summary_of_store(world->store, &files, &options, &summary, &world->why);
	store_close(world->store);
	return result_of(error, &summary, &world->why);
}

static void must_equal(const struct world *world, struct result expected, struct result actual)
{
	if (expected.error != actual.error || strcmp(expected.text, actual.text) != 0)
		fail_msg("seed %" PRIu64 ": expected \"%s\", got \"%s\"", world->seed,
			 expected.text, actual.text);
}

/* Return the result of the full load, after comparing it with one pass and with many. */
static struct result compare(struct world *world)
{
	struct data_summary_options options = {.extended_types = true};
	struct result whole = read_files(world, NULL);

	must_equal(world, whole, read_files(world, &options));
	options.pass_size_min = 1 + below(world, 40);
	must_equal(world, whole, read_files(world, &options));
	return whole;
}

/* ---- the tests ---- */

static void test_generated_stores(void **state)
{
	static const unsigned tails[] = {0, 1, 3, 10, 10, 30, 100};

	for (uint64_t seed = 0; seed < 100; seed++) {
		struct store_options options;
		struct world world;
		struct result whole;

		world_init(&world, seed);
		if (seed % 10 != 0) {
			append_some(&world, 300);
			write_out(&world, NULL, 0);
		}
		append_some(&world, PICK(&world, tails));
		close_store(&world);
		options = options_of(&world);
		if (seed % 7 == 0)
			rig_rewrite_as_format_1(options.data_dir, NULL, "czxid, path");
		whole = compare(&world);
		assert_int_equal(whole.error, 0);
		must_equal(&world, whole, read_store(&world));
		world_release(&world);
	}
}

/* The checksums and the digest are right. A low czxid puts the row before its parent. */
static void test_rows_that_may_not_fit(void **state)
{
	unsigned refused_count = 0;

	for (uint64_t seed = 0; seed < 100; seed++) {
		struct tree_change extra = {.type = TREE_ZNODE_PUT, .is_new = true};
		char path[PATH_SIZE];
		struct world world;

		world_init(&world, seed);
		append_some(&world, 100);
		extra.row = (struct tree_row){.path = make_path(&world, 2, path),
					      .acls = zk_acls_open(),
					      .stat.czxid = seed % 2 ? -1 : 1000};
		write_out(&world, &extra, 0);
		append_some(&world, 20);
		close_store(&world);
		refused_count += compare(&world).error != 0;
		world_release(&world);
	}
	assert_in_range(refused_count, 30, 90);
}

static void must_refuse(struct world *world, const char *about)
{
	struct result whole;

	close_store(world);
	whole = compare(world);
	if (whole.error != -EBADMSG || !strstr(whole.text, about))
		fail_msg("\"%s\" is not about \"%s\"", whole.text, about);
	must_equal(world, whole, read_store(world));
	world_release(world);
}

static void test_invalid_paths(void **state)
{
	static const char *const paths[] = {"", "x", "//x", "/.", "/zookeeper/", "/", "/zookeeper"};

	for (size_t i = 0; i < sizeof(paths) / sizeof(paths[0]); i++) {
		const struct tree_change extra = {.type = TREE_ZNODE_PUT,
						  .is_new = true,
						  .row = {.path = bytes_of_text(paths[i]),
							  .acls = zk_acls_open(),
							  .stat.czxid = 1000}};
		struct world world;

		world_init(&world, i);
		append_some(&world, 10);
		write_out(&world, &extra, 0);
		must_refuse(&world, "does not fit");
	}
}

static void test_a_wrong_digest(void **state)
{
	struct world world;

	world_init(&world, 0);
	append_some(&world, 100);
	write_out(&world, NULL, 1);
	must_refuse(&world, "has digest");
}

static void test_an_invalid_session(void **state)
{
	struct world world;

	world_init(&world, 0);
	append_some(&world, 100);
	write_out(&world, &(struct tree_change){.type = TREE_SESSION_PUT, .session_id = 0}, 0);
	must_refuse(&world, "session 0x0 does not fit");
}

static void test_a_transaction_that_does_not_decode(void **state)
{
	struct world world;

	world_init(&world, 0);
	append_some(&world, 100);
	assert_int_equal(store_append(world.store, 101, bytes_of_text("nonsense"), 0), 0);
	must_refuse(&world, "can't be applied");
}

static void flip_bit(const char *path, long offset)
{
	FILE *file = fopen(path, "r+e");
	int byte;

	assert_non_null(file);
	assert_int_equal(fseek(file, offset, SEEK_SET), 0);
	byte = fgetc(file);
	assert_int_equal(fseek(file, offset, SEEK_SET), 0);
	assert_int_equal(fputc(byte ^ 4, file), byte ^ 4);
	assert_int_equal(fclose(file), 0);
}

static void test_flipped_bits(void **state)
{
	unsigned refused_count = 0;
	struct world world;
	glob_t files;
	char *pattern;

	world_init(&world, 0);
	append_some(&world, 300);
	write_out(&world, NULL, 0);
	append_some(&world, 50);
	close_store(&world);
	pattern = mem_printf("%s/[lt]*.db*", world.databases);
	assert_int_equal(glob(pattern, 0, NULL, &files), 0);
	for (unsigned i = 0; i < 500; i++) {
		const char *path = files.gl_pathv[below(&world, files.gl_pathc)];
		size_t size = (size_t)number_min((int64_t)disk_file_size(path), 100000);
		long offset;

		if (size == 0 || strstr(path, "-shm"))
			continue;
		offset = (long)below(&world, size);
		flip_bit(path, offset);
		refused_count += compare(&world).error != 0;
		flip_bit(path, offset);
	}
	assert_true(refused_count >= 20);
	assert_int_equal(compare(&world).error, 0);
	globfree(&files);
	free(pattern);
	world_release(&world);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_generated_stores),
		cmocka_unit_test(test_rows_that_may_not_fit),
		cmocka_unit_test(test_invalid_paths),
		cmocka_unit_test(test_a_wrong_digest),
		cmocka_unit_test(test_an_invalid_session),
		cmocka_unit_test(test_a_transaction_that_does_not_decode),
		cmocka_unit_test(test_flipped_bits),
	};

	log_set_level(LOG_LEVEL_WARN);
	return cmocka_run_group_tests_name("data summary", tests, NULL, NULL);
}
