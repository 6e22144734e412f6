#include "t/unit/fs/fake-mount.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "fs/cache/znode.h"
#include "fs/core/inval.h"
#include "fs/events/change.h"
#include "fs/events/former.h"
#include "fs/events/inject.h"
#include "fs/file/file.h"
#include "src/base/mem.h"
#include "src/zk/client.h"
#include "t/unit/fs/fake-znodes.h"
#include "t/unit/lib/cmocka.h"

/* ---- what is raised ---- */

static char raised[1000];

static void note(const char *event, const char *path)
{
	size_t size = strlen(raised);

	assert_true(size + strlen(event) + strlen(path) + 4 < sizeof(raised));
	sprintf(raised + size, "%s%s %s", size ? ", " : "", event, path);
}

void assert_raised(const char *events)
{
	assert_string_equal(raised, events);
	raised[0] = '\0';
}

void inject_created(struct fs *fs, struct node *dir, struct bytes path)
{
	char *text = bytes_dup(path);

	note("CREATE", text);
	free(text);
}

void inject_deleted(struct fs *fs, struct node *dir, struct bytes path, struct node *node,
		    bool was_dir)
{
	char *text = bytes_dup(path);

	note("DELETE", text);
	free(text);
}

void inject_replaced(struct fs *fs, struct node *dir, struct bytes path, struct node *node)
{
}

void inject_deleted_data(struct fs *fs, struct node *dir, struct node *data)
{
}

void inject_modified(struct fs *fs, struct node *node)
{
	note("MODIFY", node->path);
}

void inject_modified_name(struct fs *fs, struct node *dir, struct bytes path)
{
	char *text = bytes_dup(path);

	note("MODIFY", text);
	free(text);
}

void inject_moved(struct fs *fs, struct node *dir, struct bytes path, struct node *to_dir,
		  struct bytes to_path, bool is_dir)
{
	char *text = mem_printf("%.*s to %.*s", path.size, (const char *)path.data, to_path.size,
				(const char *)to_path.data);

	note("MOVE", text);
	free(text);
}

void inject_attrs(struct fs *fs, struct node *dir, struct bytes path)
{
}

struct znode *znode_of_hash(const struct fs *fs, uint64_t hash)
{
	return NULL;
}

const char *inject_off_reason(const struct fs *fs)
{
	return NULL;
}

/* ---- the other neighbours ---- */

void inject_own(struct fs *fs, struct bytes path, bool is_there)
{
}

bool inject_creates_predecessor(const struct fs *fs, struct bytes path, zxid_t czxid)
{
	return false;
}

void inject_resume(struct fs *fs)
{
}

/* All values are "x", so only a node can make a directory of a znode without children. */
bool node_shows_dir(const struct fs *fs, const struct znode *znode)
{
	return node_of_key(fs, NODE_DIR, bytes_of_text(znode->path), NULL);
}

void inval_inode(struct fs *fs, uint64_t nodeid)
{
}

void inval_all_inodes_soon(struct fs *fs)
{
}

void inval_entry(struct fs *fs, uint64_t parent_nodeid, const char *shown)
{
}

void former_replaced(struct fs *fs, struct bytes path, zxid_t zxid)
{
}

void former_answered(struct fs *fs, struct znode *znode)
{
}

void former_tell(struct fs *fs, enum zk_event_type type, struct bytes path)
{
}

size_t zk_client_frame_size_max(const struct zk_client *client)
{
	return 1 << 20;
}

zk_features_t zk_client_features(const struct zk_client *client)
{
	return 0;
}

session_id_t zk_client_session_id(const struct zk_client *client)
{
	return 1;
}

void file_move(struct node *node, struct node *successor)
{
}

void file_renamed(struct node *node, const struct value *copied, zxid_t zxid)
{
}

/* ---- the mount ---- */

static struct fs_options options = {.acl = "world:anyone:cdrwa"};
static struct fs the_fs;

static void ignore(void *data, int32_t code, int error, struct znode *znode)
{
}

struct node *fake_mount_hold(struct fs *fs, const char *path, enum node_kind kind)
{
	struct node *node;

	znode_get(fs, bytes_of_text(path), ZNODE_STAT | ZNODE_CHILDREN, ignore, NULL);
	fake_znodes_answer_all();
	node = node_get(fs, kind, bytes_of_text(path), NULL, fake_znodes_stat(path).czxid);
	node->lookup_count = 1;
	znode_held(fs, node->znode);
	fake_znodes_answer_all();
	return node;
}

struct fs *fake_mount_begin(bool one_shot)
{
	struct fs *fs = &the_fs;

	raised[0] = '\0';
	fake_znodes_init();
	fake_znodes_create("/d");
	fake_znodes_create("/d/f");
	fake_znodes_create("/d/old");
	memset(fs, 0, sizeof(*fs));
	fs->options = &options;
	fs->root_path = "/";
	fs->session_live = true;
	znode_cache_init(&fs->znodes);
	node_table_init(fs);
	predecessors_init(&fs->predecessors);
	fs->change = change_new(fs);
	fs->znodes.watched = !one_shot;
	if (one_shot)
		change_use_one_shot(fs);
	fake_znodes_answer_all();
	fake_mount_hold(fs, "/d", NODE_DIR);
	fake_mount_hold(fs, "/d/f", NODE_FILE);
	assert_raised("");
	return fs;
}

void fake_mount_end(struct fs *fs)
{
	fake_znodes_answer_all();
	change_free(fs->change);
	predecessors_release(&fs->predecessors);
	node_table_release(fs);
	znode_cache_release(&fs->znodes);
	fake_znodes_release();
}
