/* What a change means for the kernel. */
#include <stdlib.h>

#include "fs/base/name.h"
#include "fs/cache/root.h"
#include "fs/core/fs.h"
#include "fs/core/inval.h"
#include "fs/events/change_impl.h"
#include "fs/events/compare.h"
#include "fs/events/former.h"
#include "fs/events/inject.h"
#include "fs/events/recall.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/zk/code.h"
#include "src/zk/path.h"

static struct node *live_dir(struct fs *fs, struct bytes path)
{
	struct node *node = node_of_path_live(fs, path);

	return node && node_is_dir(node) ? node : NULL;
}

void change_retype(struct fs *fs, struct node *node)
{
	struct bytes path = bytes_of_text(node->path);
	struct node *dir = fs_is_root(fs, path) ? NULL : live_dir(fs, zk_path_parent(path));

	if (!dir)
		return;
	node_hold(node);
	inject_deleted(fs, dir, path, node, node_is_dir(node));
	node_detach(fs, node);
	inject_created(fs, dir, path);
	recall_note_retyped(fs);
	/* The next stat gets ESTALE, and the kernel looks the name up again. */
	inval_inode(fs, node->nodeid);
	node_drop(fs, node);
}

static void take_created(struct fs *fs, struct bytes path)
{
	struct node *parent;

	if (name_is_contender(zk_path_name(path)))
		return;
	recall_note_created(fs, path, change_is_of_value);
	compare_created(fs->change->compare, path);
	change_drop_forgotten(fs, path);
	if (change_is_forgotten_file(fs, zk_path_parent(path)))
		change_retype_forgotten(fs, zk_path_parent(path));
	parent = node_of_path_live(fs, zk_path_parent(path));
	if (!parent)
		return;
	inval_inode(fs, parent->nodeid);
	if (node_is_dir(parent))
		inject_created(fs, parent, path);
	else
		change_retype(fs, parent);
}

/* Detach a node, and its .data with it. The .data of a detached node belongs to a later znode. */
static void detach_with_parts(struct fs *fs, struct node *node)
{
	struct node *data = NULL;

	if (node->attached)
		data = node_of_key(fs, NODE_DATA, bytes_of_text(node->path), NULL);
	if (data) {
		node_gone(data);
		node_detach(fs, data);
	}
	node_gone(node);
	node_detach(fs, node);
}

/* node is what was at path until then, or NULL. */
static void take_deleted(struct fs *fs, struct bytes path, struct node *node, bool is_replaced)
{
	struct node *parent = live_dir(fs, zk_path_parent(path));
	struct node *newer = node_of_path(fs, path);

	if (name_is_contender(zk_path_name(path)))
		return;
	if (!newer || newer == node)
		compare_deleted(fs->change->compare, path);
	compare_drop_forgotten(fs->change->compare, path);
	change_drop_forgotten(fs, path);
	if (node)
		node_hold(node);
	if (parent) {
		inval_inode(fs, parent->nodeid);
		if (is_replaced && !(node && node_is_dir(node)))
			inject_replaced(fs, parent, path, node);
		else
			inject_deleted(fs, parent, path, node, node && node_is_dir(node));
		/* An own create has been faster: the CREATE must come last. */
		if (newer && newer != node)
			inject_created(fs, parent, path);
	}
	if (node) {
		inval_inode(fs, node->nodeid);
		if (node_is_live(node))
			recall_note_deleted(fs, node);
		detach_with_parts(fs, node);
		node_drop(fs, node);
	}
}

/* ---- a changed value ---- */

static void data_is_gone(struct fs *fs, struct node *data)
{
	const struct node *dir = node_of_path(fs, bytes_of_text(data->path));

	node_gone(data);
	node_detach(fs, data);
	inval_inode(fs, data->nodeid);
	if (dir)
		inval_entry(fs, dir->nodeid, ".data");
}

/* Whether the node is of another type than the znode is shown as by now. */
static bool has_other_type(const struct fs *fs, const struct node *node, const struct znode *znode)
{
	if (znode_is_shown_as_dir(fs, znode))
		return node->kind == NODE_FILE;
	if (node->kind == NODE_DIR)
		return node->is_empty_dir ||
		       (node->czxid == znode->stat.czxid && !node_shows_dir(fs, znode));
	return node->kind == NODE_FILE && !node_is_unborn(node) &&
	       node->is_link != node_shows_link(znode);
}

bool change_is_of_value(struct fs *fs, struct node *node, const struct znode *znode)
{
	bool is_data = node->kind == NODE_DATA;
	struct node *shown = is_data ? node_of_path(fs, bytes_of_text(node->path)) : node;
	bool is_retyped = shown && has_other_type(fs, shown, znode);
	bool is_gone = is_data && (is_retyped || znode->value->is_null);

	list_remove(&node->retype_link);
	if (is_gone)
		data_is_gone(fs, node);
	if (is_gone && shown && !is_retyped)
		inject_deleted_data(fs, shown, node);
	if (is_retyped && shown->attached)
		change_retype(fs, shown);
	return !is_gone && !is_retyped;
}

struct silent_change {
	struct fs *fs;
	struct node *node; /* held */
	bool is_awaited;
};

static void on_value(void *data, int32_t code, int error, struct znode *znode)
{
	struct silent_change *change = data;

	if (code == ZK_OK && change->node->attached)
		(void)change_is_of_value(change->fs, change->node, znode);
	change->fs->change->awaited_count -= change->is_awaited;
	node_drop(change->fs, change->node);
	free(change);
}

static void check_type(struct fs *fs, struct node *node, bool is_awaited)
{
	struct silent_change *change = mem_alloc(sizeof(*change));

	*change = (struct silent_change){.fs = fs, .node = node, .is_awaited = is_awaited};
	fs->change->awaited_count += is_awaited;
	node_hold(node);
	if (node->kind == NODE_DATA)
		znode_get(fs, bytes_of_text(node->path), ZNODE_STAT | ZNODE_DATA, on_value, change);
	else
		znode_get_shown(fs, bytes_of_text(node->path), on_value, change);
}

void change_check_type(struct fs *fs, struct node *node)
{
	check_type(fs, node, false);
}

void change_begin_type_checks(struct fs *fs)
{
	list_splice(&fs->nodes.to_check, &fs->nodes.changed);
}

bool change_continue_type_checks(struct fs *fs)
{
	enum { AWAITED_MAX = 256 };
	struct list *at;

	while (fs->change->awaited_count < AWAITED_MAX && (at = list_first(&fs->nodes.to_check))) {
		struct node *node = list_item(at, struct node, retype_link);

		list_remove(at);
		if (node->attached)
			check_type(fs, node, true);
	}
	return fs->change->awaited_count > 0;
}

static void take_value(struct fs *fs, struct node *node)
{
	node_hold(node);
	inval_inode(fs, node->nodeid);
	if (!list_is_linked(&node->retype_link))
		list_append(&fs->nodes.changed, &node->retype_link);
	/* Without inotify nothing is raised, but the type may have changed all the same. */
	if (inject_off_reason(fs))
		change_check_type(fs, node);
	else
		inject_modified(fs, node);
	node_drop(fs, node);
}

/* Older data count as a change of every value, but a .data that was never listed has no end. */
static bool never_had_data(struct fs *fs, const struct node *dir)
{
	return compare_has_gone_back(fs->change->compare) && dir->stat.data_length == 0 &&
	       (dir->znode->known & ZNODE_STAT) && dir->znode->stat.data_length == 0 &&
	       !node_of_key(fs, NODE_DATA, bytes_of_text(dir->path), NULL);
}

void change_raise_value(struct fs *fs, struct bytes path)
{
	struct node *node = node_of_path_live(fs, path);
	struct node *dir;

	if (node && node_is_dir(node)) {
		if (!never_had_data(fs, node))
			take_value(fs, node_get(fs, NODE_DATA, path, NULL, 0));
		inval_inode(fs, node->nodeid);
		recall_note_value(fs, node, change_is_of_value);
		return;
	}
	if (node) {
		take_value(fs, node);
		return;
	}
	if (fs_is_root(fs, path) || name_is_contender(zk_path_name(path)))
		return;
	/* A watcher of the directory hears of files that nobody has looked up, too. */
	dir = live_dir(fs, zk_path_parent(path));
	if (dir)
		inject_modified_name(fs, dir, path);
}

static void invalidate_inodes(struct fs *fs, struct bytes path)
{
	const struct node *nodes[] = {node_of_path(fs, path),
				      node_of_key(fs, NODE_DATA, path, NULL)};

	for (size_t i = 0; i < sizeof(nodes) / sizeof(nodes[0]); i++) {
		if (nodes[i])
			inval_inode(fs, nodes[i]->nodeid);
	}
}

static void tell_of_attrs(struct fs *fs, struct bytes path)
{
	struct node *dir = fs_is_root(fs, path) ? NULL : live_dir(fs, zk_path_parent(path));

	if (dir)
		inject_attrs(fs, dir, path);
}

void change_invalidate_attrs(struct fs *fs, struct bytes path)
{
	struct znode *znode = znode_peek(fs, path);

	if (znode)
		znode->attrs_are_raised = true;
	znode_forget(fs, path, ZNODE_ACL);
	invalidate_inodes(fs, path);
}

void change_raise_attrs(struct fs *fs, struct bytes path)
{
	change_invalidate_attrs(fs, path);
	tell_of_attrs(fs, path);
}

void change_raise_found_attrs(struct fs *fs, struct znode *znode)
{
	struct node *node = node_of_key(fs, NODE_FILE, bytes_of_text(znode->path), NULL);

	if (node && node->is_link != node_shows_link(znode))
		change_check_type(fs, node);
	invalidate_inodes(fs, bytes_of_text(znode->path));
	tell_of_attrs(fs, bytes_of_text(znode->path));
}

/* The kernel cannot replace the inode of the root, so it stays while its znode comes and goes. */
static void invalidate_root(struct fs *fs, bool is_missing)
{
	struct node *data = node_of_key(fs, NODE_DATA, bytes_of_text(fs->root_path), NULL);

	if (data && is_missing)
		data_is_gone(fs, data);
	inval_inode(fs, FUSE_ROOT_ID);
}

void change_raise_root_type(struct fs *fs, bool is_link)
{
	if (is_link == fs->root_is_link)
		return;
	fs->root_is_link = is_link;
	invalidate_root(fs, is_link);
	if (is_link)
		log_warn("mount",
			 "%s, the root of this mount, is a symbolic link; operations fail with "
			 "ENOENT until it is a directory",
			 fs->root_path);
}

static void on_new_root(void *data, int32_t code, int error, struct znode *znode)
{
	/* The answer has gone to change_raise_root_type. */
}

static void take_root(struct fs *fs, bool is_missing)
{
	struct bytes path = bytes_of_text(fs->root_path);

	invalidate_root(fs, is_missing);
	if (is_missing && !fs->root_is_missing)
		log_warn("mount",
			 "%s, the root of this mount, was deleted or renamed; operations fail with "
			 "ENOENT until it exists again",
			 fs->root_path);
	else if (!is_missing && fs->root_is_missing)
		log_info("mount", "%s, the root of this mount, exists again", fs->root_path);
	fs->root_is_missing = is_missing;
	if (!is_missing && root_may_be_link(fs, path))
		znode_get(fs, path, ZNODE_STAT, on_new_root, NULL);
}

void change_raise(struct fs *fs, enum zk_event_type type, struct bytes path, struct node *node)
{
	former_tell(fs, type, path);
	switch (type) {
	case ZK_EVENT_NODE_CREATED:
		if (fs_is_root(fs, path))
			take_root(fs, false);
		else
			take_created(fs, path);
		break;
	case ZK_EVENT_NODE_DELETED:
		if (fs_is_root(fs, path))
			take_root(fs, true);
		else
			take_deleted(fs, path, node, false);
		break;
	case ZK_EVENT_NODE_DATA_CHANGED:
		change_raise_value(fs, path);
		break;
	default:
		break;
	}
}

void change_raise_replacement(struct fs *fs, struct bytes path)
{
	compare_told(fs->change->compare, ZK_EVENT_NODE_DELETED, path);
	compare_told(fs->change->compare, ZK_EVENT_NODE_CREATED, path);
	former_tell(fs, ZK_EVENT_NODE_DELETED, path);
	take_deleted(fs, path, node_of_path(fs, path), true);
	take_created(fs, path);
}

/* ---- .zkfs/events ---- */

void change_observe(struct fs *fs, change_observer_fn observe, void *data)
{
	fs->change->observe = observe;
	fs->change->observer_data = data;
}

void change_tell_observer(struct fs *fs, enum zk_event_type type, struct bytes path, zxid_t zxid)
{
	if (fs->change->observe)
		fs->change->observe(fs->change->observer_data, type, path, zxid);
}
