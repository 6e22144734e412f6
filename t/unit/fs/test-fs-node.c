#include "t/unit/lib/cmocka.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "fs/core/fs.h"
#include "fs/core/inval.h"
#include "fs/handle/view.h"
#include "fs/inode/node.h"
#include "fs/request/shown.h"
#include "src/base/mem.h"

/* ---- what node.c asks of its neighbours ---- */

static struct znode the_znode;
static unsigned use_count;
static size_t pruned_count;
static msec_t fresh_ms;
static const struct node *dirty;
static int32_t dirty_size;
static const struct viewer somebody = {.thread = 1};

struct znode *znode_use(struct cache *cache, struct bytes path)
{
	use_count++;
	return &the_znode;
}

void znode_unuse(struct cache *cache, struct znode *znode)
{
	assert_true(use_count > 0);
	use_count--;
}

bool znode_is_empty_dir(const struct cache *cache, const struct znode *znode)
{
	return false;
}

bool znode_can_be_shown(const struct cache *cache, const struct znode *znode)
{
	return true;
}

bool znode_is_shown_as_dir(const struct cache *cache, const struct znode *znode)
{
	return false;
}

msec_t znode_fresh_ms(const struct cache *cache, const struct znode *znode)
{
	return fresh_ms;
}

msec_t fresh_limit_ms(const struct fs *fs, msec_t cache_ms)
{
	return cache_ms;
}

struct cache *fs_cache(const struct fs *fs)
{
	return fs->cache;
}

void inval_note_cached(struct fs *fs, struct node *node)
{
	if (!list_is_linked(&node->cached.link))
		list_append(&fs->nodes->cached, &node->cached.link);
}

bool inval_cached(struct fs *fs, struct node *node)
{
	list_remove(&node->cached.link);
	return true;
}

void inval_prune(struct fs *fs, const uint64_t *nodeids, size_t count)
{
	pruned_count += count;
}

void view_stat(const struct node *node, const struct viewer *viewer, struct zk_stat *stat)
{
	if (node == dirty)
		stat->data_length = dirty_size;
}

bool view_differs(const struct node *node, const struct zk_stat *stat)
{
	return node == dirty;
}

static void set_open(struct node *node, bool is_open)
{
	node->file = is_open ? (struct file *)&fresh_ms : NULL; /* opaque to node.c */
}

/* ---- */

static struct fs_options options = {.uid = 12, .gid = 34, .file_mode = 0640, .dir_mode = 0750};
static struct loop loop; /* Only its time is read, which is 0. */
static struct cache cache = {.options = &options, .root_path = "/root"};
static struct fs fs;

static int set_up(void **state)
{
	memset(&fs, 0, sizeof(fs));
	memset(&the_znode, 0, sizeof(the_znode));
	use_count = 0;
	pruned_count = 0;
	fresh_ms = 0;
	dirty = NULL;
	fs.loop = &loop;
	fs.options = &options;
	fs.root_path = "/root";
	fs.cache = &cache;
	fs.nodes = node_table_new(fs.cache);
	return 0;
}

static int tear_down(void **state)
{
	node_table_free(fs.nodes);
	assert_int_equal(use_count, 0);
	return 0;
}

static struct node *get(enum node_kind kind, const char *path, zxid_t czxid)
{
	return node_get(fs.nodes, kind, bytes_of_text(path), NULL, czxid);
}

/* As a reply does that names it. */
static struct node *look_up(enum node_kind kind, const char *path, zxid_t czxid)
{
	struct node *node = get(kind, path, czxid);

	node->slot.lookup_count++;
	return node_find(fs.nodes, node->nodeid);
}

static struct node *at_path(const char *path)
{
	return node_of_path(fs.nodes, bytes_of_text(path));
}

static void root_is_there_and_stays(void **state)
{
	struct node *root = node_find(fs.nodes, FUSE_ROOT_ID);

	assert_non_null(root);
	assert_ptr_equal(at_path("/root"), root);
	assert_true(node_is_root(root) && node_is_dir(root) && node_is_live(root));
	node_forget(fs.nodes, root, 1000);
	assert_ptr_equal(node_find(fs.nodes, FUSE_ROOT_ID), root);
	/* whatever its znode is */
	assert_ptr_equal(get(NODE_DIR, "/root", 77), root);
}

static void what_is_gone_has_a_node_beside_what_is_there(void **state)
{
	struct node *node = look_up(NODE_FILE, "/root/a", 5);
	struct node *gone = node_new_detached(fs.nodes, NODE_DIR, bytes_of_text("/root/a"));
	uint64_t nodeid = gone->nodeid;

	assert_int_not_equal(nodeid, node->nodeid);
	assert_ptr_equal(node_find(fs.nodes, nodeid), gone);
	assert_false(gone->attached);
	assert_true(node->attached);
	assert_ptr_equal(at_path("/root/a"), node);
	node_hold(gone);
	node_drop(fs.nodes, gone);
	assert_null(node_find(fs.nodes, nodeid));
	assert_ptr_equal(at_path("/root/a"), node);
}

static void one_path_is_one_node_until_it_is_forgotten(void **state)
{
	struct node *node = look_up(NODE_FILE, "/root/a", 5);
	uint64_t nodeid = node->nodeid;

	assert_ptr_equal(look_up(NODE_FILE, "/root/a", 5), node);
	assert_ptr_equal(at_path("/root/a"), node);
	node_forget(fs.nodes, node, 1);
	assert_ptr_equal(node_find(fs.nodes, nodeid), node);
	node_forget(fs.nodes, node, 1);
	assert_null(node_find(fs.nodes, nodeid));
	assert_null(at_path("/root/a"));
	assert_int_not_equal(look_up(NODE_FILE, "/root/a", 5)->nodeid, nodeid);
}

static void held_node_outlives_the_kernel(void **state)
{
	struct node *node = look_up(NODE_FILE, "/root/a", 5);

	node_hold(node);
	node_forget(fs.nodes, node, 1);
	assert_ptr_equal(at_path("/root/a"), node);
	assert_false(node_is_live(node));
	node_drop(fs.nodes, node);
	assert_null(at_path("/root/a"));
}

static void node_that_nobody_took_goes(void **state)
{
	struct node *node = get(NODE_FILE, "/root/a", 5);

	node_forget(fs.nodes, node, 0);
	assert_null(at_path("/root/a"));
}

static void other_type_is_another_node(void **state)
{
	struct node *file = look_up(NODE_FILE, "/root/a", 5);
	struct node *dir = look_up(NODE_DIR, "/root/a", 5);

	assert_ptr_not_equal(dir, file);
	assert_int_not_equal(dir->nodeid, file->nodeid);
	assert_false(file->attached);
	assert_ptr_equal(at_path("/root/a"), dir);
	/* The kernel still holds the old one, and forgets it in its time. */
	assert_ptr_equal(node_find(fs.nodes, file->nodeid), file);
	node_forget(fs.nodes, file, 1);
}

static void znode_made_anew_is_another_node(void **state)
{
	struct node *first = look_up(NODE_FILE, "/root/a", 5);
	struct node *second = look_up(NODE_FILE, "/root/a", 9);

	assert_ptr_not_equal(first, second);
	assert_int_not_equal(first->ino, second->ino);
	assert_false(first->attached);
}

static void file_that_was_unborn_takes_its_czxid_once(void **state)
{
	struct node *node = look_up(NODE_FILE, "/root/a", 0);
	uint64_t ino = node->ino;

	node->open.is_unborn = true;
	assert_ptr_equal(get(NODE_FILE, "/root/a", 5), node);
	assert_int_equal(node->czxid, 0);
	node->open.is_unborn = false;
	assert_ptr_equal(get(NODE_FILE, "/root/a", 5), node);
	assert_int_equal(node->czxid, 5);
	assert_int_equal(node->ino, ino);
	assert_ptr_not_equal(get(NODE_FILE, "/root/a", 6), node);
}

static void data_and_modes_stand_beside_their_directory(void **state)
{
	struct create_mode ephemeral = {.ephemeral = true}, sequential = {.sequential = true};
	struct bytes path = bytes_of_text("/root/d");
	struct node *dir = look_up(NODE_DIR, "/root/d", 5);
	struct node *data = look_up(NODE_DATA, "/root/d", 0);
	struct node *mode = node_get(fs.nodes, NODE_MODE, path, &ephemeral, 0);

	mode->slot.lookup_count++;
	assert_ptr_equal(at_path("/root/d"), dir);
	assert_ptr_equal(node_of_key(fs.nodes, NODE_DATA, path, NULL), data);
	assert_ptr_equal(node_of_key(fs.nodes, NODE_MODE, path, &ephemeral), mode);
	assert_null(node_of_key(fs.nodes, NODE_MODE, path, &sequential));
	assert_null(node_of_key(fs.nodes, NODE_FILE, path, NULL));
	assert_true(dir->ino != data->ino && dir->ino != mode->ino && data->ino != mode->ino);
}

static void moved_node_keeps_its_number(void **state)
{
	struct node *source = look_up(NODE_FILE, "/root/from", 5);
	struct node *target = look_up(NODE_FILE, "/root/to", 6);
	uint64_t ino = source->ino;

	node_move(fs.nodes, source, bytes_of_text("/root/to"), 6);
	assert_null(at_path("/root/from"));
	assert_ptr_equal(at_path("/root/to"), source);
	assert_int_equal(source->ino, ino);
	assert_string_equal(source->path, "/root/to");
	assert_false(target->attached);
	/* What lookup finds there is this one. */
	assert_ptr_equal(get(NODE_FILE, "/root/to", 6), source);
}

static void ino_tells_paths_and_lives_apart(void **state)
{
	struct bytes a = bytes_of_text("/root/a"), b = bytes_of_text("/root/b");

	assert_int_not_equal(node_ino(NODE_FILE, a, 5), node_ino(NODE_FILE, b, 5));
	assert_int_not_equal(node_ino(NODE_FILE, a, 5), node_ino(NODE_FILE, a, 6));
	assert_int_equal(node_ino(NODE_FILE, a, 5), get(NODE_FILE, "/root/a", 5)->ino);
	assert_true(node_ino(NODE_FILE, a, 5) > FUSE_ROOT_ID);
}

static void stat_shows_the_znode(void **state)
{
	struct node *node = look_up(NODE_FILE, "/root/a", 5);
	struct stat stat;

	the_znode.known = ZNODE_STAT;
	the_znode.exists = true;
	the_znode.stat = (struct zk_stat){
		.czxid = 5, .mtime = 1700000000123, .ctime = 1600000000456, .data_length = 1025};
	node_stat(&fs, node, &somebody, &stat);
	assert_int_equal(stat.st_mode, S_IFREG | 0640);
	assert_int_equal(stat.st_size, 1025);
	assert_int_equal(stat.st_blocks, 3);
	assert_int_equal(stat.st_blksize, 1 << 20);
	assert_int_equal(stat.st_nlink, 1);
	assert_int_equal(stat.st_uid, 12);
	assert_int_equal(stat.st_gid, 34);
	assert_int_equal(stat.st_mtim.tv_sec, 1700000000);
	assert_int_equal(stat.st_mtim.tv_nsec, 123000000);
	assert_int_equal(stat.st_ctim.tv_sec, 1700000000);
	assert_int_equal(stat.st_ctim.tv_nsec, 123000000);

	the_znode.stat.ephemeral_owner = 42;
	node_stat(&fs, node, &somebody, &stat);
	assert_int_equal(stat.st_mode, S_IFREG | S_ISVTX | 0640);

	/* What is gone shows as it last was. */
	node_detach(fs.nodes, node);
	node_stat(&fs, node, &somebody, &stat);
	assert_int_equal(stat.st_nlink, 0);
	assert_int_equal(stat.st_size, 1025);
}

static void ctime_moves_with_each_change_of_value_or_acl(void **state)
{
	struct node *node = look_up(NODE_FILE, "/root/a", 5);
	struct stat stat;

	the_znode.known = ZNODE_STAT;
	the_znode.stat =
		(struct zk_stat){.czxid = 5, .mtime = 1700000000123, .version = 7, .aversion = 2};
	node_stat(&fs, node, &somebody, &stat);
	assert_int_equal(stat.st_ctim.tv_nsec, 123009000);
	assert_int_equal(stat.st_mtim.tv_nsec, 123000000);
	/* The version wraps to a negative one. */
	the_znode.stat.version = INT32_MIN;
	node_stat(&fs, node, &somebody, &stat);
	assert_in_range(stat.st_ctim.tv_nsec, 123000000, 123999999);
}

static void mtime_of_a_directory_moves_when_a_name_comes_or_goes(void **state)
{
	struct node *node = look_up(NODE_DIR, "/root/d", 5);
	struct stat stat;

	the_znode.known = ZNODE_STAT;
	the_znode.stat = (struct zk_stat){.czxid = 5, .mtime = 1700000000123, .cversion = 3};
	the_znode.local.names_changed_ms = 0;
	node_stat(&fs, node, &somebody, &stat);
	assert_int_equal(stat.st_mtim.tv_sec, 1700000000);
	assert_int_equal(stat.st_mtim.tv_nsec, 123003000);
	the_znode.local.names_changed_ms = 1700000009001;
	the_znode.stat.cversion = 4;
	node_stat(&fs, node, &somebody, &stat);
	assert_int_equal(stat.st_mtim.tv_sec, 1700000009);
	assert_int_equal(stat.st_mtim.tv_nsec, 1004000);
	assert_int_equal(stat.st_ctim.tv_sec, 1700000009);
	the_znode.local.names_changed_ms = 0;
}

static void uncommitted_size_is_shown_and_not_cached(void **state)
{
	struct node *node = look_up(NODE_FILE, "/root/a", 5);
	struct fuse_entry_param entry;
	struct stat stat;

	the_znode.known = ZNODE_STAT;
	fresh_ms = 2500;
	node_entry(&fs, node, &somebody, &entry);
	assert_true(entry.attr_timeout > 2.4 && entry.attr_timeout < 2.6);
	assert_true(entry.entry_timeout == entry.attr_timeout);
	assert_int_equal(entry.ino, node->nodeid);

	dirty = node;
	set_open(node, true);
	dirty_size = 7;
	node_stat(&fs, node, &somebody, &stat);
	assert_int_equal(stat.st_size, 7);
	assert_true(node_cache_timeout(&fs, node) == 0);

	set_open(node, false);
	the_znode.known = 0;
	assert_true(node_cache_timeout(&fs, node) == 0);
}

static bool is_cached_when_shown(struct node *node)
{
	struct fuse_entry_param entry;

	node_entry(&fs, node, &somebody, &entry);
	return entry.attr_timeout > 0;
}

static void new_size_is_cached_from_its_second_reply_on(void **state)
{
	struct node *node = look_up(NODE_FILE, "/root/a", 5);

	the_znode.known = ZNODE_STAT;
	the_znode.stat = (struct zk_stat){.czxid = 5, .mzxid = 5};
	fresh_ms = 2500;
	assert_true(is_cached_when_shown(node));
	the_znode.stat.mzxid = 6;
	the_znode.stat.data_length = 7;
	assert_false(is_cached_when_shown(node));
	assert_true(is_cached_when_shown(node));
}

static void age_all(void)
{
	while (node_table_age(&fs, 0))
		continue;
}

static void idle_node_is_small_and_shows_the_same_afterwards(void **state)
{
	size_t root_size = fs.nodes->size;
	struct node *node = look_up(NODE_FILE, "/root/a", 5);
	size_t full_size = fs.nodes->size - root_size;
	uint64_t nodeid = node->nodeid;
	struct stat before, after;

	node->stat = (struct zk_stat){.czxid = 5, .mtime = 1700000000000, .data_length = 3};
	node->attrs = (struct attrs){.has = ATTRS_MODE, .mode = 0600};
	node_stat(&fs, node, &somebody, &before);
	age_all();
	assert_true(fs.nodes->size - root_size < full_size / 2);
	assert_int_equal(use_count, 1); /* the root's */

	node_stat(&fs, node_find(fs.nodes, nodeid), &somebody, &after);
	assert_memory_equal(&before, &after, sizeof(before));
	assert_int_equal(at_path("/root/a")->nodeid, nodeid);
	assert_int_equal(the_znode.attrs.mode, 0600);
}

static void only_idle_nodes_are_pruned_and_each_once(void **state)
{
	struct node *held = look_up(NODE_FILE, "/root/held", 5);

	look_up(NODE_FILE, "/root/idle", 6);
	node_hold(held);
	age_all();
	look_up(NODE_FILE, "/root/recent", 7);
	assert_true(node_table_prune(&fs));
	assert_false(node_table_prune(&fs));
	assert_int_equal(pruned_count, 1);
	assert_ptr_equal(at_path("/root/held"), held);
}

static void forgotten_directory_stays_until_its_last_child_goes(void **state)
{
	uint64_t dir_id = look_up(NODE_DIR, "/root/d", 5)->nodeid;
	uint64_t file_id = look_up(NODE_FILE, "/root/d/f", 6)->nodeid;

	node_forget_id(fs.nodes, dir_id, 1);
	age_all();
	assert_true(node_is_live(node_find(fs.nodes, dir_id)));
	age_all();
	node_forget_id(fs.nodes, file_id, 1);
	age_all();
	assert_int_equal(fs.nodes->by_id.count, 1);
}

static void new_directory_takes_over_a_node_that_is_found_in_it(void **state)
{
	struct node *old = node_hold(get(NODE_DIR, "/root/d", 5));
	struct node *file = look_up(NODE_FILE, "/root/d/f", 7);
	struct node *new = node_hold(get(NODE_DIR, "/root/d", 6));

	assert_ptr_equal(get(NODE_FILE, "/root/d/f", 7), file);
	assert_int_equal(file->parent_nodeid, new->nodeid);
	assert_true(node_is_live(new));
	assert_false(node_is_live(old));
}

#define test(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		test(root_is_there_and_stays),
		test(what_is_gone_has_a_node_beside_what_is_there),
		test(one_path_is_one_node_until_it_is_forgotten),
		test(held_node_outlives_the_kernel),
		test(node_that_nobody_took_goes),
		test(other_type_is_another_node),
		test(znode_made_anew_is_another_node),
		test(file_that_was_unborn_takes_its_czxid_once),
		test(data_and_modes_stand_beside_their_directory),
		test(moved_node_keeps_its_number),
		test(ino_tells_paths_and_lives_apart),
		test(stat_shows_the_znode),
		test(ctime_moves_with_each_change_of_value_or_acl),
		test(mtime_of_a_directory_moves_when_a_name_comes_or_goes),
		test(uncommitted_size_is_shown_and_not_cached),
		test(new_size_is_cached_from_its_second_reply_on),
		test(idle_node_is_small_and_shows_the_same_afterwards),
		test(only_idle_nodes_are_pruned_and_each_once),
		test(forgotten_directory_stays_until_its_last_child_goes),
		test(new_directory_takes_over_a_node_that_is_found_in_it),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
