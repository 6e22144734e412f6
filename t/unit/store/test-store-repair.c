/* The scrub finds damage in the files of an open store, and a repair replaces them. */
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "replica/sqlite/store_live.h"
#include "replica/store/store_backup.h"
#include "replica/store/store_work.h"
#include "replica/tree/tree_copy.h"
#include "src/base/disk.h"
#include "src/base/mem.h"
#include "src/base/prng.h"
#include "t/unit/lib/cmocka.h"
#include "t/unit/store/store-fixture.h"

enum { NAME_COUNT = 40, SESSION_COUNT = 5, VALUE_SIZE_MAX = 3000, SEED_COUNT = 20 };

struct world {
	struct rig *rig; /* It provides the directory. */
	struct store *store;
	struct tree *tree;
	struct prng prng;
	struct error why;
};

/* ---- a tree and its store ---- */

static void work(struct world *world)
{
	for (int round = 0; round < 2; round++) {
		while (store_step(world->store, STORE_LOG_WORKER) ||
		       store_step(world->store, STORE_TREE_WORKER))
			continue;
		store_poll(world->store);
	}
	assert_false(world->store->shared.has_failed);
}

static int load_row(const struct tree_row *row, void *tree)
{
	return tree_load_next(tree, row);
}

static int load_session(session_id_t id, int32_t timeout_ms, void *tree)
{
	return tree_load_session(tree, id, timeout_ms);
}

static void open_store(struct world *world)
{
	const struct store_loader loader = {
		.row = load_row, .session = load_session, .checks_digest = true};
	const struct store_options options = {
		.data_dir = world->rig->data_dir, .myid = 1, .segment_size = 1 << 20};

	world->tree = tree_new(false);
	if (store_open(&options, &(struct store_events){0}, NULL, &world->store, &world->why) < 0 ||
	    store_load(world->store, &loader, world->tree, &world->why) < 0)
		fail_msg("%s", world->why.text);
	tree_set_zxid(world->tree, store_state(world->store)->tree_zxid);
}

/* A change that does not fit the tree is a failed transaction. */
static void change_once(struct world *world)
{
	static const uint8_t zeros[VALUE_SIZE_MAX];
	struct bytes value = bytes_of(zeros, prng_below(&world->prng, VALUE_SIZE_MAX));
	session_id_t session = 1 + (session_id_t)prng_below(&world->prng, SESSION_COUNT);
	uint64_t kind = prng_below(&world->prng, 10);
	struct tree *tree = world->tree;
	zxid_t zxid = tree_zxid(tree) + 1;
	char name[32];
	struct bytes path = bytes_of(name, prng_below(&world->prng, 4) ? 6 : 3);
	const struct znode *znode;

	(void)snprintf(name, sizeof(name), "/%02d", (int)prng_below(&world->prng, NAME_COUNT));
	(void)snprintf(name + 3, sizeof(name) - 3, "/%02d",
		       (int)prng_below(&world->prng, NAME_COUNT));
	znode = tree_find(tree, path);
	if (kind == 0 && tree_find_session(tree, session))
		tree_close_session(tree, session);
	else if (kind == 0)
		tree_open_session(tree, session, (int32_t)zxid);
	else if (!znode)
		(void)tree_create(tree, &(struct tree_create){.path = path,
							      .data = value,
							      .acls = zk_acls_open(),
							      .parent_cversion = -1,
							      .zxid = zxid});
	else if (kind < 6 && znode_child_count(znode) == 0)
		(void)tree_delete(tree, path, zxid);
	else
		(void)tree_set_data(tree, path, value, (int32_t)zxid, zxid, 0);
	tree_set_zxid(tree, zxid);
	assert_int_equal(store_append(world->store, zxid, path, 0), 0);
}

static void change(struct world *world, uint64_t count)
{
	while (count-- > 0)
		change_once(world);
	work(world);
}

static void write_out(struct world *world, uint64_t digest)
{
	struct store_writeout *writeout = store_writeout_new(tree_zxid(world->tree), digest);

	tree_take_changes(world->tree, store_writeout_add, writeout);
	store_write_tree(world->store, writeout);
	work(world);
}

/* Afterwards, every database and every WAL has content that a start needs. */
static void fill(struct world *world)
{
	change(world, 2000);
	write_out(world, tree_digest(world->tree));
	assert_int_equal(store_tree_checkpoint(&world->store->tree_worker.tree, &world->why), 0);
	write_out(world, 0);
	write_out(world, tree_digest(world->tree));
	store_set_epochs(world->store,
			 &(struct store_epochs){7, 6, ZAB_MEMBER, bytes_of_text("marks")});
	change(world, 3);
}

static int setup(void **state)
{
	struct world *world = mem_zalloc(sizeof(*world));
	void *rig;

	assert_int_equal(store_setup(&rig), 0);
	world->rig = rig;
	prng_init(&world->prng, 1);
	open_store(world);
	fill(world);
	*state = world;
	return 0;
}

static int teardown(void **state)
{
	struct world *world = *state;
	void *rig = world->rig;

	store_close(world->store);
	tree_free(world->tree);
	free(world);
	return store_teardown(&rig);
}

static int scrub(struct world *world)
{
	world->store->shared.scrub.skips_rests = true;
	world->store->shared.scrub.pass_revision = world->store->shared.scrub.revision;
	return store_scrub_pass(&world->store->shared, &world->why);
}

static void repair(struct world *world, uint64_t changes_per_step)
{
	struct tree_copy copy;
	int result;

	assert_int_equal(store_repair_begin(world->store, &world->why), 0);
	tree_copy_init(&copy, world->tree, store_repair_add, world->store);
	while ((result = tree_copy_step(&copy, 50000)) > 0 || !store_repair_is_ready(world->store))
		change(world, changes_per_step);
	assert_int_equal(result, 0);
	tree_copy_finish(&copy);
	tree_copy_release(&copy);
	store_repair_finish(world->store, tree_zxid(world->tree), tree_digest(world->tree),
			    &(struct history){.base = tree_zxid(world->tree)});
	work(world);
	assert_int_equal(store_repair_phase(world->store), STORE_REPAIR_NONE);
}

static void must_come_back(struct world *world)
{
	struct tree *before = world->tree;

	assert_int_equal(scrub(world), 0);
	store_close(world->store);
	open_store(world);
	assert_int_equal(tree_zxid(world->tree), tree_zxid(before));
	assert_int_equal(tree_digest(world->tree), tree_digest(before));
	assert_int_equal(tree_znode_count(world->tree), tree_znode_count(before));
	for (session_id_t id = 1; id <= SESSION_COUNT; id++)
		assert_int_equal(!tree_find_session(world->tree, id),
				 !tree_find_session(before, id));
	assert_int_equal(store_state(world->store)->accepted_epoch, 7);
	assert_int_equal(store_state(world->store)->current_epoch, 6);
	assert_int_equal(store_state(world->store)->standing, ZAB_MEMBER);
	assert_memory_equal(store_state(world->store)->marks.bytes, "marks", 5);
	tree_free(before);
}

/* ---- damage ---- */

/* Return the last file that matches. The caller frees the name. */
static char *find(const struct world *world, const char *pattern)
{
	char *path = store_file(world->rig, pattern);
	glob_t found;

	assert_int_equal(glob(path, 0, NULL, &found), 0);
	free(path);
	path = mem_strdup(found.gl_pathv[found.gl_pathc - 1]);
	globfree(&found);
	return path;
}

static void flip(const char *path, off_t offset)
{
	int fd = open(path, O_RDWR | O_CLOEXEC);
	uint8_t byte;

	assert_int_equal(pread(fd, &byte, 1, offset), 1);
	byte ^= 1;
	assert_int_equal(pwrite(fd, &byte, 1, offset), 1);
	assert_int_equal(close(fd), 0);
}

/* A running SQLite never looks at the checksum of a frame. */
static void flip_frame_checksum(const char *path)
{
	flip(path, 32 + 16);
}

/* No query reads the pointer map on page 2. */
static void flip_pointer_map(const char *path)
{
	flip(path, 2048 + 5 * 100);
}

static void flip_magic(const char *path)
{
	flip(path, 0);
}

static void cut(const char *path)
{
	assert_int_equal(truncate(path, 4096), 0);
}

static void empty(const char *path)
{
	assert_int_equal(truncate(path, 0), 0);
}

static void unname(const char *path)
{
	assert_int_equal(unlink(path), 0);
}

static void replace_with_copy(const char *path)
{
	size_t size;
	char *bytes;
	int fd;

	assert_int_equal(disk_read_file(path, INT32_MAX, &bytes, &size), 0);
	unname(path);
	fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	assert_int_equal(write(fd, bytes, size), size);
	assert_int_equal(close(fd), 0);
	free(bytes);
}

static void test_each_kind_of_damage_is_found_and_repaired(void **state)
{
	static const struct {
		const char *pattern;
		void (*damage)(const char *path);
	} cases[] = {
		{"state.db", flip_magic},
		{"state.db", unname},
		{"state.db-wal", flip_frame_checksum},
		{"tree.*.db", flip_pointer_map},
		{"tree.*.db", cut},
		{"tree.*.db", empty},
		{"tree.*.db", replace_with_copy},
		{"tree.*.db-wal", flip_frame_checksum},
		{"tree.*.db-wal", unname},
		{"log.*.0*.db", unname},
		{"log.*.0*.db-wal", flip_magic},
		{"log.*.0*.db-wal", cut},
		{"log.*.0*.db-wal", replace_with_copy},
	};
	struct world *world = *state;

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		char *path = find(world, cases[i].pattern);

		/* The WAL of state.db has frames only until its next checkpoint. */
		if (strcmp(cases[i].pattern, "state.db-wal") == 0)
			assert_int_equal(store_db_run(&world->store->log_worker.state_db.db,
						      "pragma user_version = 1", &world->why),
					 0);
		assert_int_equal(scrub(world), 0);
		cases[i].damage(path);
		if (scrub(world) != -EBADMSG)
			fail_msg("case %zu was not found: %s", i, world->why.text);
		path[strlen(path) - (strstr(cases[i].pattern, "-wal") ? 4 : 0)] = '\0';
		assert_non_null(strstr(world->why.text, path));
		free(path);
		repair(world, 0);
		must_come_back(world);
		fill(world);
	}
}

static void test_a_closed_segment_that_lost_its_end_is_found(void **state)
{
	struct world *world = *state;
	char *wal = find(world, "log.*.0*.db-wal");
	off_t size =
		32 + (off_t)(world->store->log_worker.segment.wal_frame_count - 1) * (24 + 4096);

	store_end_segment(&world->store->log_worker);
	change(world, 1);
	assert_int_equal(scrub(world), 0);
	assert_int_equal(truncate(wal, size), 0);
	assert_int_equal(scrub(world), -EBADMSG);
	assert_non_null(strstr(world->why.text, "was written to it"));
	free(wal);
}

static void test_rows_that_contradict_the_digest_do_not_spread(void **state)
{
	struct world *world = *state;
	const char *dir = world->rig->data_dir;
	char *backup = mem_printf("%s/backup", dir);
	struct store_backup_summary summary;
	struct store_snapshot *snapshot;
	struct bytes piece;
	int result;

	write_out(world, tree_digest(world->tree) + 1);
	assert_int_equal(scrub(world), -EBADMSG);
	assert_int_equal(store_open_snapshot(world->store, &snapshot, &world->why), 0);
	while ((result = store_snapshot_wait(snapshot, &piece, &world->why)) ==
	       STORE_SNAPSHOT_PIECE)
		continue;
	store_close_snapshot(snapshot);
	assert_int_equal(result, -EBADMSG);
	assert_int_equal(store_backup(dir, dir, backup, &summary, &world->why), -EBADMSG);
	assert_false(disk_exists(backup));
	assert_int_equal(store_backup_as_evidence(dir, dir, backup, &world->why), 0);
	free(backup);
}

/* ---- no damage ---- */

static void test_a_locked_segment_is_not_damaged(void **state)
{
	struct world *world = *state;
	char *path = find(world, "log.*.0*.db");
	struct store_db other;

	store_end_segment(&world->store->log_worker);
	assert_int_equal(store_db_open(&other, NULL, path, &world->why), 0);
	assert_int_equal(store_db_run(&other, "pragma locking_mode = exclusive; begin exclusive",
				      &world->why),
			 0);
	assert_int_equal(scrub(world), -EAGAIN);
	store_db_close(&other);
	assert_int_equal(scrub(world), 0);
	free(path);
}

static void test_a_truncation_cancels_a_pass(void **state)
{
	struct world *world = *state;

	assert_int_equal(scrub(world), 0);
	store_truncate(world->store, tree_zxid(world->tree) - 1);
	work(world);
	assert_int_equal(store_scrub_pass(&world->store->shared, &world->why), -ECANCELED);
	assert_int_equal(scrub(world), 0);
}

static bool refuse(void *data)
{
	return false;
}

static void test_a_guard_stops_the_integrity_check(void **state)
{
	struct world *world = *state;
	struct store_live_guard guard;
	struct store_db db;

	assert_int_equal(
		store_db_open_in_passing(&db, world->store->tree_worker.tree.db.path, &world->why),
		0);
	store_live_begin_guard(&guard, &db, refuse, NULL);
	assert_int_not_equal(store_db_check(&db, &world->why), 0);
	assert_false(store_live_end_guard(&guard));
	assert_int_equal(store_db_check(&db, &world->why), 0);
	store_db_close(&db);
}

/* ---- repairs ---- */

static void test_a_tree_that_changes_is_copied_exactly(void **state)
{
	struct world *world = *state;

	for (uint64_t seed = 0; seed < SEED_COUNT; seed++) {
		prng_init(&world->prng, seed);
		change(world, seed % 3 * 100);
		repair(world, seed * 5);
		if (seed % 2) {
			change(world, 500);
			write_out(world, tree_digest(world->tree));
		}
		must_come_back(world);
	}
}

static void test_a_repair_does_not_look_like_a_received_snapshot(void **state)
{
	struct rig *rig = *state;

	store_make_some(rig);
	rig_begin_repair(rig);
	while (!rig_finish_repair(rig, rig->now.appended - 1))
		rig_work(rig);
	rig_work(rig);
	store_must_come_back(rig);
	assert_int_equal(store_state(rig->store)->generation, 2);
	assert_int_equal(store_state(rig->store)->base_zxid, 0);
}

static void test_damaged_memory_is_not_copied(void **state)
{
	struct world *world = *state;
	struct znode *znode = (struct znode *)tree_find(world->tree, bytes_of_text("/07"));
	struct tree_copy copy;

	assert_int_equal(store_repair_begin(world->store, &world->why), 0);
	tree_copy_init(&copy, world->tree, store_repair_add, world->store);
	znode->ctime ^= 1;
	assert_int_equal(tree_copy_step(&copy, SIZE_MAX), -EBADMSG);
	znode->ctime ^= 1;
	tree_copy_release(&copy);
	/* This time, the damage comes after the walk. */
	tree_copy_init(&copy, world->tree, store_repair_add, world->store);
	assert_int_equal(tree_copy_step(&copy, SIZE_MAX), 1);
	znode->ctime ^= 1;
	assert_int_equal(tree_copy_step(&copy, SIZE_MAX), -EBADMSG);
	znode->ctime ^= 1;
	tree_copy_release(&copy);
	work(world);
	store_repair_abort(world->store);
	write_out(world, tree_digest(world->tree));
	assert_false(disk_exists_in(world->store->fixed.dir.data, "tree.2.db"));
	must_come_back(world);
}

static void test_a_lost_directory_is_not_repaired(void **state)
{
	struct world *world = *state;
	const char *path = world->store->fixed.dir.data;
	char *aside = mem_printf("%s/aside", world->rig->data_dir);

	assert_int_equal(rename(path, aside), 0);
	assert_int_equal(scrub(world), -EBADMSG);
	assert_int_equal(store_repair_begin(world->store, &world->why), -EBADMSG);
	assert_int_equal(store_repair_directories(world->store, &world->why), -ESTALE);
	assert_int_equal(mkdir(path, 0700), 0);
	assert_int_equal(store_repair_directories(world->store, &world->why), -ESTALE);
	assert_int_equal(rename(aside, path), 0);
	assert_int_equal(scrub(world), 0);
	free(aside);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_each_kind_of_damage_is_found_and_repaired),
		TEST(test_a_closed_segment_that_lost_its_end_is_found),
		TEST(test_rows_that_contradict_the_digest_do_not_spread),
		TEST(test_a_locked_segment_is_not_damaged),
		TEST(test_a_truncation_cancels_a_pass),
		TEST(test_a_guard_stops_the_integrity_check),
		TEST(test_a_tree_that_changes_is_copied_exactly),
		cmocka_unit_test_setup_teardown(
			test_a_repair_does_not_look_like_a_received_snapshot, store_setup,
			store_teardown),
		TEST(test_damaged_memory_is_not_copied),
		TEST(test_a_lost_directory_is_not_repaired),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
