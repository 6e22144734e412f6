#include "t/unit/fs/fake-mount.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "fs/cache/znode.h"
#include "fs/core/inval.h"
#include "fs/events/audience.h"
#include "fs/events/change.h"
#include "fs/events/former.h"
#include "fs/events/inject.h"
#include "fs/file/file.h"
#include "fs/lock/lock.h"
#include "fs/session/drain.h"
#include "src/base/mem.h"
#include "src/zk/client.h"
#include "t/unit/fs/fake-znodes.h"
#include "t/unit/lib/cmocka.h"

static struct fs the_fs;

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
	(void)drain(&the_fs);
	assert_string_equal(raised, events);
	raised[0] = '\0';
}

void assert_raised_also(const char *events)
{
	(void)drain(&the_fs);
	assert_non_null(strstr(raised, events));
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
	list_remove(&node->events.retype_link); /* its command checks the type */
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

const char *inject_off_reason(const struct fs *fs)
{
	return NULL;
}

/* ---- the other neighbours ---- */

void audience_tell(struct fs *fs, enum zk_event_type type, struct bytes path, zxid_t zxid)
{
}

void inject_own(struct fs *fs, struct bytes path, bool is_there)
{
}

bool inject_creates_predecessor(const struct fs *fs, struct bytes path, zxid_t czxid)
{
	return false;
}

void inject_pump(struct fs *fs)
{
}

void lock_end_lost(struct fs *fs, const char *why)
{
	fail();
}

void inject_resume(struct fs *fs)
{
}

void inval_inode(struct fs *fs, uint64_t nodeid)
{
}

unsigned fake_mount_inval_count;

void inval_path(struct fs *fs, struct bytes path)
{
	fake_mount_inval_count++;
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

static void ignore(void *data, int32_t code, int error, struct znode *znode)
{
}

struct node *fake_mount_hold(struct fs *fs, const char *path, enum node_kind kind)
{
	struct node *node;

	znode_get(fs, bytes_of_text(path), ZNODE_STAT | ZNODE_CHILDREN, ignore, NULL);
	fake_znodes_answer_all();
	node = node_get(fs->nodes, kind, bytes_of_text(path), NULL, fake_znodes_stat(path).czxid);
	node->slot.lookup_count = 1;
	znode_held(fs_cache(fs), node->znode);
	fake_znodes_answer_all();
	return node;
}

struct fs *fake_mount_begin(bool one_shot)
{
	struct fs *fs = &the_fs;

	raised[0] = '\0';
	fake_znodes_init(fs);
	fake_znodes_create("/d");
	fake_znodes_create("/d/f");
	fake_znodes_create("/d/old");
	memset(fs, 0, sizeof(*fs));
	fs->options = &options;
	fs->root_path = "/";
	fs->session.is_live = true;
	fs->client = (struct client *)&options; /* opaque */
	fs->cache = cache_new(&options, fs->root_path);
	fs->nodes = node_table_new(fs->cache);
	predecessors_init(&fs->names.predecessors);
	fs->events.change = change_new(fs);
	fs->cache->watched = !one_shot;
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
	change_free(fs->events.change);
	predecessors_release(&fs->names.predecessors);
	node_table_free(fs->nodes);
	cache_free(fs->cache);
	fake_znodes_release();
}
