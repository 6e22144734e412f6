/* The tree database by itself: its keys, shared ACLs, its size, and what a change costs. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "replica/sqlite/store_format.h"
#include "replica/store/store_convert.h"
#include "replica/store/store_tree_schema.h"
#include "replica/store/store_writeout.h"
#include "src/base/disk.h"
#include "src/base/mem.h"
#include "src/base/prng.h"
#include "src/zk/jute.h"
#include "t/unit/lib/cmocka.h"
#include "t/unit/lib/records.h"
#include "t/unit/store/store-fixture.h"

enum { ZNODES_MAX = 4000, VALUE_SIZE_MAX = 100000, ACL_ENTRIES_MAX = 6 };

/* Znode n is /nNNNN. */
struct model {
	bool exists;
	zxid_t czxid;
	int32_t version;
	int32_t size; /* of its value; -1 for null */
	int32_t acl_count;
};

struct world {
	struct rig *rig;
	struct store_dir dir;
	struct store_tree_db tree;
	struct store_writeout *writeout;
	struct error why;
	struct model znodes[ZNODES_MAX];
	uint8_t value[VALUE_SIZE_MAX + ZNODES_MAX];
	struct buf entries; /* ACL_ENTRIES_MAX of one size */
	char path[16];
	/* of a load */
	unsigned loaded_count;
	zxid_t last_czxid;
	int last_number;
};

static int setup(void **state)
{
	struct world *world = mem_zalloc(sizeof(*world));
	void *rig;

	assert_int_equal(store_setup(&rig), 0);
	world->rig = rig;
	assert_int_equal(store_dir_open(&world->dir,
					&(struct store_options){.data_dir = world->rig->data_dir},
					&world->why),
			 0);
	assert_int_equal(store_tree_make(&world->dir, 1, 0, &world->why), 0);
	assert_int_equal(store_tree_open(&world->tree, &world->dir, 1, &world->why), 0);
	world->writeout = store_writeout_new(0, 0);
	for (size_t i = 0; i < sizeof(world->value); i++)
		world->value[i] = (uint8_t)(i % 251);
	buf_init(&world->entries, 1024);
	for (int i = 0; i < ACL_ENTRIES_MAX; i++) {
		jute_write_int(&world->entries, i + 1);
		jute_write_buffer(&world->entries, bytes_of_text("digest"));
		jute_write_buffer(&world->entries,
				  bytes_of_text("user:0123456789012345678901234567"));
	}
	*state = world;
	return 0;
}

static int teardown(void **state)
{
	struct world *world = *state;
	void *rig = world->rig;

	store_writeout_free(world->writeout);
	buf_release(&world->entries);
	store_tree_close(&world->tree);
	store_dir_close(&world->dir);
	free(world);
	return store_teardown(&rig);
}

static struct tree_row row_of(struct world *world, int n)
{
	const struct model *znode = &world->znodes[n];
	size_t entry_size = world->entries.size / ACL_ENTRIES_MAX;

	(void)snprintf(world->path, sizeof(world->path), "/n%04d", n);
	return (struct tree_row){
		.path = bytes_of_text(world->path),
		.data = znode->size < 0 ? BYTES_NULL
					: bytes_of(world->value + n, (size_t)znode->size),
		.acls = {.count = znode->acl_count,
			 .encoded = bytes_of(world->entries.data,
					     (size_t)znode->acl_count * entry_size)},
		.stat = {.czxid = znode->czxid, .version = znode->version},
	};
}

/* czxid is used only if the znode is new. */
static void put(struct world *world, int n, zxid_t czxid, int32_t size, int32_t acl_count)
{
	struct model *znode = &world->znodes[n];
	struct tree_change change = {.type = TREE_ZNODE_PUT, .is_new = !znode->exists};

	*znode = (struct model){
		.exists = true,
		.czxid = znode->exists ? znode->czxid : czxid,
		.version = znode->version + 1,
		.size = size,
		.acl_count = acl_count,
	};
	change.row = row_of(world, n);
	store_writeout_add(world->writeout, &change);
}

static void drop(struct world *world, int n)
{
	store_writeout_add(world->writeout, &(struct tree_change){.type = TREE_ZNODE_DELETED,
								  .row = row_of(world, n)});
	world->znodes[n].exists = false;
}

/* As the tree worker does. */
static void write_out(struct world *world)
{
	if (store_tree_write(&world->tree, world->writeout, &world->why) != 0)
		fail_msg("%s", world->why.text);
	store_writeout_free(world->writeout);
	world->writeout = store_writeout_new(0, 0);
	if (store_tree_wants_checkpoint(&world->tree))
		assert_int_equal(store_tree_checkpoint(&world->tree, &world->why), 0);
}

static int expect_row(const struct tree_row *row, void *data)
{
	struct world *world = data;
	char *path = bytes_dup(row->path);
	int n = (int)strtol(path + 2, NULL, 10);
	struct tree_row expected = row_of(world, n);

	free(path);
	assert_true(world->znodes[n].exists);
	assert_true(bytes_equal(row->data, expected.data));
	assert_int_equal(row->data.size, expected.data.size);
	assert_true(zk_acls_equal(&row->acls, &expected.acls));
	assert_int_equal(row->stat.czxid, expected.stat.czxid);
	assert_int_equal(row->stat.version, expected.stat.version);
	assert_true(row->stat.czxid > world->last_czxid ||
		    (row->stat.czxid == world->last_czxid && n > world->last_number));
	world->last_czxid = row->stat.czxid;
	world->last_number = n;
	world->loaded_count++;
	return 0;
}

static int load(struct world *world)
{
	static const struct store_loader loader = {.row = expect_row};

	world->loaded_count = 0;
	world->last_czxid = INT64_MIN;
	return store_tree_load(&world->tree, &loader, world, &world->why);
}

static int64_t query(struct world *world, const char *sql)
{
	int64_t number;

	assert_int_equal(store_db_query_number(&world->tree.db, sql, &number, &world->why), 0);
	return number;
}

static void must_equal_model(struct world *world)
{
	unsigned count = 0;

	for (int n = 0; n < ZNODES_MAX; n++)
		count += world->znodes[n].exists;
	if (load(world) != 0)
		fail_msg("%s", world->why.text);
	assert_int_equal(world->loaded_count, count);
	assert_int_equal(query(world, "select count(*) from znode where typeof(acl) = 'blob'"),
			 count);
	assert_int_equal(query(world, "select count(*) from znode where typeof(data) = 'text'"), 0);
	if (world->tree.db.format == STORE_TREE_FORMAT)
		assert_int_equal(query(world, "select count(*) from prefix"),
				 query(world, "select count(*) from node where has_prefix"));
}

static void convert(struct world *world)
{
	assert_int_equal(store_convert_tree(&world->tree, &world->dir, 1, &world->why), 0);
	assert_int_equal(query(world, "pragma user_version"), STORE_TREE_FORMAT);
}

static void rewrite_as_format_1(struct world *world)
{
	store_tree_close(&world->tree);
	rig_rewrite_as_format_1(world->rig->data_dir, NULL, "czxid, path");
	assert_int_equal(store_tree_open(&world->tree, &world->dir, 1, &world->why), 0);
	assert_int_equal(world->tree.db.format, 1);
}

static size_t size_on_disk(const struct world *world)
{
	char *wal = mem_printf("%s-wal", world->tree.db.path);
	size_t size = disk_file_size(world->tree.db.path) + disk_file_size(wal);

	free(wal);
	return size;
}

/* ---- the tests ---- */

/* The czxids repeat, go down, and are negative or extreme. */
static void change_at_random(struct world *world, struct prng *prng, int round)
{
	static const int32_t sizes[] = {-1, 0, 10, 100, 950, 1024, 5000};
	const zxid_t last_with_id = (INT64_C(1) << 54) - 1;
	const zxid_t czxids[] = {(zxid_t)prng_below(prng, 40) - 5,
				 100 + round,
				 INT64_MAX,
				 INT64_MIN + 1,
				 round < 45 ? (zxid_t)round * 1000 : last_with_id + round % 2,
				 (zxid_t)round * 1000 + (zxid_t)prng_below(prng, 1000)};
	int n = (int)prng_below(prng, round % 10 == 0 ? 2000 : 200);

	if (world->znodes[n].exists && prng_below(prng, 2))
		drop(world, n);
	else
		put(world, n, czxids[prng_below(prng, 6)], sizes[prng_below(prng, 7)],
		    1 + (int32_t)prng_below(prng, ACL_ENTRIES_MAX));
}

static void test_random_changes_and_conversions_keep_every_row(void **state)
{
	struct world *world = *state;
	struct prng prng;

	prng_init(&prng, 1);
	for (int round = 0; round < 60; round++) {
		for (uint64_t count = prng_below(&prng, 300); count > 0; count--)
			change_at_random(world, &prng, round);
		write_out(world);
		must_equal_model(world);
		if (round % 20 != 10)
			continue;
		rewrite_as_format_1(world);
		must_equal_model(world);
		convert(world);
	}
	assert_int_equal(store_db_check(&world->tree.db, &world->why), 0);
}

/* The large multi takes the ids of the czxids that follow it. */
static void test_the_znodes_of_a_multi_are_appended(void **state)
{
	struct world *world = *state;

	for (int n = 0; n < 2000; n++) {
		put(world, n, n < 1000 ? 1 : n < 1010 ? n - 998 : n / 10, 10, 1);
		if (n % 1002 == 1001)
			write_out(world);
	}
	write_out(world);
	assert_int_equal(query(world, "select count(*) from (select path, lag(path) over "
				      "(order by id) as previous from node) where path < previous"),
			 0);
	for (int n = 0; n < 2000; n++)
		if (n % 3 == 0)
			drop(world, n);
		else
			put(world, n, 0, 20, 1);
	write_out(world);
	must_equal_model(world);
}

static void test_a_long_acl_is_stored_once_and_goes_with_its_last_use(void **state)
{
	struct world *world = *state;

	for (int n = 0; n < 100; n++)
		put(world, n, n, 10, n % 2 ? 5 : 6);
	write_out(world);
	assert_int_equal(query(world, "select count(*) from acl"), 2);
	for (int n = 0; n < 100; n += 2)
		put(world, n, n, 10, 1);
	for (int n = 1; n < 99; n += 2)
		drop(world, n);
	write_out(world);
	assert_int_equal(query(world, "select count(*) from acl"), 1);
	drop(world, 99);
	write_out(world);
	assert_int_equal(query(world, "select count(*) from acl"), 0);
	must_equal_model(world);
}

static void test_two_acls_with_one_crc_stay_apart(void **state)
{
	struct world *world = *state;
	char *collide;

	put(world, 0, 1, 10, 5);
	write_out(world);
	collide = mem_printf("update acl set crc = %lld",
			     (long long)query(world, "select crc from acl"));
	put(world, 0, 1, 10, 6);
	write_out(world);
	assert_int_equal(store_db_run(&world->tree.db, collide, &world->why), 0);
	free(collide);
	put(world, 1, 2, 10, 5);
	write_out(world);
	assert_int_equal(query(world, "select count(*) from acl"), 1);
	must_equal_model(world);
}

static void test_damage_to_acls_ids_and_prefixes_is_found_by_the_load(void **state)
{
	static const char *const damages[] = {
		"update acl set uses = 1",
		"update acl set entries = zeroblob(200)",
		"delete from acl",
		"delete from prefix",
		"update prefix set bytes = zeroblob(length(bytes))",
		"update node set has_prefix = not has_prefix",
		"update node set id = id + 7 where czxid is null",
		"update node set id = 0x7fffffffffffffff where czxid is not null",
	};
	struct world *world = *state;

	put(world, 0, 1, 10, 5);
	put(world, 1, 1, 1024, 5);
	write_out(world);
	for (size_t i = 0; i < sizeof(damages) / sizeof(damages[0]); i++) {
		assert_int_equal(store_db_run(&world->tree.db, "begin", &world->why), 0);
		assert_int_equal(store_db_run(&world->tree.db, damages[i], &world->why), 0);
		assert_int_equal(load(world), -EBADMSG);
		assert_int_equal(store_db_run(&world->tree.db, "rollback", &world->why), 0);
	}
	must_equal_model(world);
}

static void drop_all_but_every(struct world *world, int step)
{
	for (int n = 0; n < ZNODES_MAX; n++) {
		if (world->znodes[n].exists && n % step != 0)
			drop(world, n);
		if (n % 500 == 499)
			write_out(world);
	}
}

static void fill(struct world *world)
{
	for (int n = 0; n < ZNODES_MAX; n++)
		put(world, n, n / 2, 300, 1);
	write_out(world);
}

static void test_the_files_shrink_with_the_tree(void **state)
{
	struct world *world = *state;
	size_t full;

	fill(world);
	full = size_on_disk(world);
	drop_all_but_every(world, 20);
	assert_true(size_on_disk(world) < full * 3 / 10);
	must_equal_model(world);
}

static void test_a_reader_delays_the_shrinking_and_nothing_else(void **state)
{
	struct world *world = *state;
	struct store_tree_db reader;
	size_t full;

	fill(world);
	full = size_on_disk(world);
	assert_int_equal(store_tree_open_to_read(&reader, &world->dir, 1, &world->why), 0);
	drop_all_but_every(world, ZNODES_MAX);
	assert_false(store_tree_wants_checkpoint(&world->tree));
	store_tree_close(&reader);
	put(world, 0, 0, 10, 1);
	write_out(world);
	assert_true(size_on_disk(world) < full / 10);
}

/* A follower that is sent the tree is such a reader. */
static void test_a_wal_that_grew_beside_a_reader_shrinks_again(void **state)
{
	struct world *world = *state;
	struct store_tree_db reader;

	assert_int_equal(store_tree_open_to_read(&reader, &world->dir, 1, &world->why), 0);
	for (int round = 0; size_on_disk(world) < 70 << 20; round++) {
		for (int n = 0; n < 50; n++)
			put(world, n, n, VALUE_SIZE_MAX - round, 1);
		write_out(world);
	}
	store_tree_close(&reader);
	put(world, 50, 50, 10, 1);
	write_out(world);
	assert_true(size_on_disk(world) < 10 << 20);
	must_equal_model(world);
}

static int take_pages(struct world *world, int counter)
{
	int count, unused;

	assert_int_equal(sqlite3_db_status(world->tree.db.sqlite, counter, &count, &unused, 1),
			 SQLITE_OK);
	return count;
}

static void test_large_values_cost_their_neighbours_nothing(void **state)
{
	struct world *world = *state;
	int changed = 0;

	for (int n = 0; n < ZNODES_MAX; n++)
		put(world, n, n, n % 100 == 0 ? VALUE_SIZE_MAX : 100, 1);
	write_out(world);
	(void)take_pages(world, SQLITE_DBSTATUS_CACHE_MISS);
	(void)take_pages(world, SQLITE_DBSTATUS_CACHE_WRITE);
	for (int n = 1; n < ZNODES_MAX; n += 50, changed++)
		put(world, n, n, 99, 1);
	write_out(world);
	assert_true(take_pages(world, SQLITE_DBSTATUS_CACHE_MISS) < changed * 3 / 2);
	assert_true(take_pages(world, SQLITE_DBSTATUS_CACHE_WRITE) < changed * 3 / 2);
}

static void test_no_size_of_value_leaves_pages_half_empty(void **state)
{
	struct world *world = *state;
	enum { COUNT = 100, OTHER_COLUMNS_SIZE = 90 };
	int64_t empty_count = world->tree.page_count;

	for (int32_t size = 512; size < 4500; size += 32) {
		int64_t used_size;

		for (int n = 0; n < COUNT; n++)
			put(world, n, n, size, 1);
		write_out(world);
		must_equal_model(world);
		used_size =
			(world->tree.page_count - empty_count) * query(world, "pragma page_size");
		if (used_size > (size + OTHER_COLUMNS_SIZE) * COUNT * (size == 1024 ? 11 : 16) / 10)
			fail_msg("a value of %d bytes takes %d", size, (int)(used_size / COUNT));
		for (int n = 0; n < COUNT; n++)
			drop(world, n);
		write_out(world);
	}
}

static void rewrite_as_format_2(struct world *world)
{
	static const char sql[] =
		"begin; "
		"create temp table copy as select id, czxid, mzxid, pzxid, ctime, mtime, version, "
		"cversion, aversion, ephemeral_owner, checksum, path, acl, "
		"iif(has_prefix, cast(bytes || data as blob), data) "
		"from node left join prefix using (id); "
		"drop view znode; drop table node; drop table prefix; "
		"create table node (id integer primary key, czxid integer, mzxid integer, "
		"pzxid integer, ctime integer, mtime integer, version integer, cversion integer, "
		"aversion integer, ephemeral_owner integer, checksum integer, path text, acl, "
		"data blob); "
		"create index node_by_czxid on node (czxid, path) where czxid is not null; "
		"create view znode (" STORE_ZNODE_COLUMNS ") as select " STORE_NODE_COLUMNS_2
		" from node; "
		"insert into node select * from copy; pragma user_version = 2; commit";

	assert_int_equal(store_db_run(&world->tree.db, sql, &world->why), 0);
	store_tree_close(&world->tree);
	assert_int_equal(store_tree_open(&world->tree, &world->dir, 1, &world->why), 0);
}

static void test_format_2_is_read_and_converted(void **state)
{
	struct world *world = *state;
	struct prng prng;

	prng_init(&prng, 2);
	for (int i = 0; i < 1000; i++)
		change_at_random(world, &prng, 0);
	write_out(world);
	rewrite_as_format_2(world);
	must_equal_model(world);
	convert(world);
	must_equal_model(world);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_random_changes_and_conversions_keep_every_row),
		TEST(test_the_znodes_of_a_multi_are_appended),
		TEST(test_a_long_acl_is_stored_once_and_goes_with_its_last_use),
		TEST(test_two_acls_with_one_crc_stay_apart),
		TEST(test_damage_to_acls_ids_and_prefixes_is_found_by_the_load),
		TEST(test_the_files_shrink_with_the_tree),
		TEST(test_a_reader_delays_the_shrinking_and_nothing_else),
		TEST(test_a_wal_that_grew_beside_a_reader_shrinks_again),
		TEST(test_large_values_cost_their_neighbours_nothing),
		TEST(test_no_size_of_value_leaves_pages_half_empty),
		TEST(test_format_2_is_read_and_converted),
	};

	return cmocka_run_group_tests_name("store-tree", tests, NULL, NULL);
}
