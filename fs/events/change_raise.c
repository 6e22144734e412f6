/* What a change means for the kernel. */
#include <stdlib.h>

#include "fs/cache/root.h"
#include "fs/core/fs.h"
#include "fs/core/inval.h"
#include "fs/events/change_impl.h"
#include "fs/events/compare.h"
#include "fs/events/inject.h"
#include "fs/events/recall.h"
#include "fs/handle/state.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/zk/code.h"
#include "src/zk/name.h"
#include "src/zk/path.h"

static struct node *live_dir(struct fs *fs, struct bytes path)
{
	struct node *node = node_of_path(fs->nodes, path);

	return node && node_may_have_watchers(node) ? node : NULL;
}

void change_retype(struct fs *fs, struct node *node)
{
	struct bytes path = bytes_of_text(node->path);
	struct node *dir = fs_is_root(fs, path) ? NULL : live_dir(fs, zk_path_parent(path));

	if (!dir)
		return;
	node_hold(node);
	inject_deleted(fs, dir, path, node, node_is_dir(node));
	node_detach(fs->nodes, node);
	inject_created(fs, dir, path);
	recall_note_retyped(fs);
	/* The next stat gets ESTALE, and the kernel looks the name up again. */
	inval_inode(fs, node->nodeid);
	node_drop(fs->nodes, node);
}

static void check_node(struct fs *fs, struct node *node, const struct znode *znode,
		       enum node_kind kind)
{
	/* A znode that was created again elsewhere is not the one that the handles have open. */
	bool is_other = node->czxid && node->czxid != znode->stat.czxid;
	/* Another client's setACL can turn a link into a file, or a file into a link. */
	bool is_relinked = node->kind == NODE_FILE && node->is_link != znode_shows_link(znode);

	node_hold(node);
	if (is_other || is_relinked)
		file_gone(node);
	if (!is_other && (is_relinked || node->kind != kind))
		change_retype(fs, node);
	if (is_relinked)
		node_detach(fs->nodes, node);
	node_drop(fs->nodes, node);
}

struct node *node_of_znode(struct fs *fs, const struct znode *znode)
{
	struct bytes path = bytes_of_text(znode->path);
	struct node *node = node_of_path(fs->nodes, path);
	enum node_kind kind = node_shows_dir(fs->nodes, znode) ? NODE_DIR : NODE_FILE;

	if (node && !node_is_root(node) && !node->open.is_unborn)
		check_node(fs, node, znode, kind);
	else if (!node && !change_compare_forgotten(fs, znode))
		change_drop_forgotten(fs, path);
	return node_get(fs->nodes, kind, path, NULL, znode->stat.czxid);
}

void change_raise_created(struct fs *fs, struct bytes path)
{
	struct node *parent;

	if (name_is_contender(zk_path_name(path)))
		return;
	recall_note_created(fs, path, change_is_of_value);
	compare_created(fs->events.compare, path);
	change_drop_forgotten(fs, path);
	if (change_is_forgotten_file(fs, zk_path_parent(path)))
		change_retype_forgotten(fs, zk_path_parent(path));
	parent = node_of_path(fs->nodes, zk_path_parent(path));
	if (!parent || (node_is_dir(parent) && !node_may_have_watchers(parent)))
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
		data = node_of_key(fs->nodes, NODE_DATA, bytes_of_text(node->path), NULL);
	if (data) {
		file_gone(data);
		node_detach(fs->nodes, data);
	}
	file_gone(node);
	node_detach(fs->nodes, node);
}

/* node is what was at path until then, or NULL. */
static void take_deleted(struct fs *fs, struct bytes path, struct node *node, bool is_replaced)
{
	struct node *parent = live_dir(fs, zk_path_parent(path));
	struct node *newer = node_of_path(fs->nodes, path);

	if (name_is_contender(zk_path_name(path)))
		return;
	if (!newer || newer == node)
		compare_deleted(fs->events.compare, path);
	compare_drop_forgotten(fs->events.compare, path);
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
		node_drop(fs->nodes, node);
	}
}

/* ---- a changed value ---- */

/* data may be NULL. */
static void data_is_gone(struct fs *fs, struct node *data)
{
	const struct node *dir;

	if (!data)
		return;
	dir = node_of_path(fs->nodes, bytes_of_text(data->path));
	file_gone(data);
	node_detach(fs->nodes, data);
	inval_inode(fs, data->nodeid);
	if (dir)
		inval_entry(fs, dir->nodeid, ".data");
}

/* Whether the node is of another type than the znode is shown as by now. */
static bool has_other_type(const struct fs *fs, const struct node *node, const struct znode *znode)
{
	if (znode_is_shown_as_dir(fs->cache, znode))
		return node->kind == NODE_FILE;
	if (node->kind == NODE_DIR)
		return node->is_empty_dir ||
		       (node->czxid == znode->stat.czxid && !node_shows_dir(fs->nodes, znode));
	return node->kind == NODE_FILE && !node->open.is_unborn &&
	       node->is_link != znode_shows_link(znode);
}

bool change_is_of_value(struct fs *fs, struct node *node, const struct znode *znode)
{
	bool is_data = node->kind == NODE_DATA;
	struct node *shown = is_data ? node_of_path(fs->nodes, bytes_of_text(node->path)) : node;
	bool is_retyped = shown && has_other_type(fs, shown, znode);
	bool is_gone = is_data && (is_retyped || znode->value->is_null);

	list_remove(&node->events.retype_link);
	if (is_gone)
		data_is_gone(fs, node);
	else if (is_retyped && node->kind == NODE_DIR)
		data_is_gone(fs, node_of_key(fs->nodes, NODE_DATA, znode_path(znode), NULL));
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
	struct node *shown = node_of_path(change->fs->nodes, bytes_of_text(change->node->path));

	if (code == ZK_OK && change->node->attached)
		(void)change_is_of_value(change->fs, change->node, znode);
	else if (shown && code == ZK_CONNECTIONLOSS)
		change_outdate_node(change->fs, shown);
	change->fs->events.change->awaited_count -= change->is_awaited;
	node_drop(change->fs->nodes, change->node);
	free(change);
}

static void check_type(struct fs *fs, struct node *node, bool is_awaited)
{
	struct silent_change *change = mem_alloc(sizeof(*change));

	*change =
		(struct silent_change){.fs = fs, .node = node_hold(node), .is_awaited = is_awaited};
	fs->events.change->awaited_count += is_awaited;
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
	list_splice(&fs->nodes->to_check, &fs->nodes->changed);
}

bool change_continue_type_checks(struct fs *fs)
{
	enum { AWAITED_MAX = 256 };
	struct list *at;

	while (fs->events.change->awaited_count < AWAITED_MAX &&
	       (at = list_first(&fs->nodes->to_check))) {
		struct node *node = list_item(at, struct node, events.retype_link);

		list_remove(at);
		if (node->attached)
			check_type(fs, node, true);
	}
	return fs->events.change->awaited_count > 0;
}

void change_outdate_node(struct fs *fs, struct node *node)
{
	inval_inode(fs, node->nodeid);
	if (!list_is_linked(&node->events.retype_link))
		list_append(&fs->nodes->changed, &node->events.retype_link);
}

static void take_value(struct fs *fs, struct node *node)
{
	node_hold(node);
	change_outdate_node(fs, node);
	/* Without inotify nothing is raised, but the type may have changed all the same. */
	if (inject_off_reason(fs))
		change_check_type(fs, node);
	else
		inject_modified(fs, node);
	node_drop(fs->nodes, node);
}

/* Older data count as a change of every value, but a .data that was never listed has no end. */
static bool never_had_data(struct fs *fs, const struct node *dir)
{
	return compare_has_gone_back(fs->events.compare) && dir->stat.data_length == 0 &&
	       (dir->znode->known & ZNODE_STAT) && dir->znode->stat.data_length == 0 &&
	       !node_of_key(fs->nodes, NODE_DATA, bytes_of_text(dir->path), NULL);
}

void change_raise_value(struct fs *fs, struct bytes path)
{
	struct node *node = node_of_path_live(fs->nodes, path);
	struct node *dir;

	if (node && node_is_dir(node)) {
		if (!never_had_data(fs, node))
			take_value(fs, node_get(fs->nodes, NODE_DATA, path, NULL, 0));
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

static void tell_of_attrs(struct fs *fs, struct bytes path)
{
	struct node *dir = fs_is_root(fs, path) ? NULL : live_dir(fs, zk_path_parent(path));

	if (dir)
		inject_attrs(fs, dir, path);
}

void change_invalidate_attrs(struct fs *fs, struct bytes path)
{
	struct znode *znode = znode_peek(fs_cache(fs), path);

	if (znode)
		znode_note_attrs_raised(znode);
	znode_forget(fs_cache(fs), path, ZNODE_ACL);
	inval_path(fs, path);
}

void change_raise_attrs(struct fs *fs, struct bytes path)
{
	change_invalidate_attrs(fs, path);
	tell_of_attrs(fs, path);
}

void change_raise_found_attrs(struct fs *fs, struct znode *znode)
{
	struct node *node = node_of_key(fs->nodes, NODE_FILE, bytes_of_text(znode->path), NULL);

	if (node && node->is_link != znode_shows_link(znode))
		change_check_type(fs, node);
	inval_path(fs, bytes_of_text(znode->path));
	tell_of_attrs(fs, bytes_of_text(znode->path));
}

/* The kernel cannot replace the inode of the root, so it stays while its znode comes and goes. */
static void invalidate_root(struct fs *fs, bool is_missing)
{
	struct node *data = node_of_key(fs->nodes, NODE_DATA, bytes_of_text(fs->root_path), NULL);

	if (data && is_missing)
		data_is_gone(fs, data);
	inval_inode(fs, FUSE_ROOT_ID);
}

void change_raise_root_type(struct fs *fs, bool is_link)
{
	if (is_link == fs->events.root_is_link)
		return;
	fs->events.root_is_link = is_link;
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
	if (is_missing && !fs->events.root_is_missing)
		log_warn("mount",
			 "%s, the root of this mount, was deleted or renamed; operations fail with "
			 "ENOENT until it exists again",
			 fs->root_path);
	else if (!is_missing && fs->events.root_is_missing)
		log_info("mount", "%s, the root of this mount, exists again", fs->root_path);
	fs->events.root_is_missing = is_missing;
	if (!is_missing && root_may_be_link(fs->cache, path))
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
			change_raise_created(fs, path);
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
	compare_told(fs->events.compare, ZK_EVENT_NODE_DELETED, path);
	compare_told(fs->events.compare, ZK_EVENT_NODE_CREATED, path);
	former_tell(fs, ZK_EVENT_NODE_DELETED, path);
	take_deleted(fs, path, node_of_path(fs->nodes, path), true);
	change_raise_created(fs, path);
}

/* ---- differences, which wait for own writes as events do ---- */

bool held_event_is(const struct held_event *held, enum zk_event_type type, struct bytes path)
{
	return held->type == type && bytes_equal_text(path, held->path);
}

struct held_event *held_event_new(struct fs *fs, enum zk_event_type type, struct bytes path)
{
	struct held_event *held = mem_zalloc(sizeof(*held));

	list_init(&held->link);
	held->type = type;
	held->path = bytes_dup(path);
	held->node = node_of_path(fs->nodes, path);
	if (held->node)
		node_hold(held->node);
	return held;
}

/* A difference is not held if the same event is already. */
static void hold_difference(struct fs *fs, struct own *own, enum zk_event_type type,
			    struct bytes path)
{
	struct held_event *difference;

	list_for_each (&own->held, at)
		if (held_event_is(list_item(at, struct held_event, link), type, path))
			return;
	difference = held_event_new(fs, type, path);
	difference->is_difference = true;
	/* A DELETED without an event was missed, and so came before all events. */
	if (type == ZK_EVENT_NODE_DELETED)
		list_prepend(&own->held, &difference->link);
	else
		list_append(&own->held, &difference->link);
}

void change_take_difference(struct fs *fs, enum zk_event_type type, struct bytes path)
{
	struct own *own = change_own_find(fs->events.change, path);

	/*
	 * With one-shot watches, each answer is compared when it comes (change_one_shot.c). Of a
	 * file without a node, only its watch tells, and that does not fire for an older value. A
	 * lookup may have given it a node since.
	 */
	if (fs->cache->one_shot &&
	    (!compare_has_gone_back(fs->events.compare) || type != ZK_EVENT_NODE_DATA_CHANGED))
		return;
	if (own)
		hold_difference(fs, own, type, path);
	else
		change_raise(fs, type, path, node_of_path(fs->nodes, path));
}
