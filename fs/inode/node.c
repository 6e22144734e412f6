#include "fs/inode/node_impl.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "fs/inode/forgotten.h"
#include "fs/inode/zkfs_dir.h"
#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/base/siphash.h"
#include "src/zk/path.h"

/* ---- the table ---- */

/*
 * The key of a file or a directory is its path, because the two exclude each other. No other key
 * begins with a slash.
 */
static char *make_key(enum node_kind kind, struct bytes path, const struct create_mode *mode)
{
	char mode_text[64];

	switch (kind) {
	case NODE_FILE:
	case NODE_DIR:
		return bytes_dup(path);
	case NODE_DATA:
		return mem_printf("d%.*s", path.size, (const char *)path.data);
	case NODE_MODE:
		name_mode_format(mode, mode_text);
		return mem_printf("m%s:%.*s", mode_text, path.size, (const char *)path.data);
	case NODE_ZKFS:
		return mem_strdup(".zkfs");
	default:
		return mem_printf(".zkfs/%s", zkfs_entry_of_kind(kind)->name);
	}
}

static struct node_slot *slot_of_key(struct node_table *nodes, struct bytes key)
{
	struct map_entry *found = map_find(&nodes->by_key, key);

	return found ? map_item(found, struct node_slot, by_key) : NULL;
}

struct node *node_of_slot(struct node_table *nodes, struct node_slot *slot)
{
	struct node *node;

	if (!slot)
		return NULL;
	node = slot->is_bare ? node_restore(nodes, slot) : node_of_full_slot(slot);
	node_note_use(nodes, node);
	return node;
}

/* The attached node that a node of this kind would replace, or NULL. */
static struct node *find_attached(struct node_table *nodes, enum node_kind kind, struct bytes path,
				  const struct create_mode *mode)
{
	char *key = make_key(kind, path, mode);
	struct node *node = node_of_slot(nodes, slot_of_key(nodes, bytes_of_text(key)));

	free(key);
	return node;
}

/* D/.data and the mode directories have the path of their parent D. */
static struct node_slot *find_parent(struct node_table *nodes, const struct node *node)
{
	struct bytes path = bytes_of_text(node->path);

	if (node->kind == NODE_DATA || node->kind == NODE_MODE)
		return slot_of_key(nodes, path);
	return cache_is_root(nodes->cache, path) ? NULL : slot_of_key(nodes, zk_path_parent(path));
}

/* Attach a node under its path. */
static void attach(struct node_table *nodes, struct node *node)
{
	struct bytes path = bytes_of_text(node->path);
	struct node_slot *parent = find_parent(nodes, node);

	node->parent_nodeid = parent ? node_slot_id(parent) : 0;
	if (parent)
		parent->child_count++;
	node->key = make_key(node->kind, path, &node->mode);
	node->attached = true;
	node->events.is_removed = false;
	list_remove(&node->detached.link);
	if (node_has_znode(node))
		node->znode = znode_use(nodes->cache, path);
	map_insert(&nodes->by_key, &node->slot.by_key, bytes_of_text(node->key));
}

static void detach(struct node_table *nodes, struct node *node)
{
	if (!node->attached)
		return;
	node->attached = false;
	if (node->slot.lookup_count > 0)
		list_append(&nodes->detached, &node->detached.link);
	map_remove(&nodes->by_key, &node->slot.by_key);
	node_leave_parent(nodes, node->parent_nodeid);
	if (node->znode)
		znode_unuse(nodes->cache, node->znode);
	node->znode = NULL;
}

static bool is_file_or_dir(const struct node *node)
{
	return node->kind == NODE_FILE || node->kind == NODE_DIR;
}

void node_detach(struct node_table *nodes, struct node *node)
{
	ASSERT(!node_is_root(node));
	if (node->attached && node_is_live(node) && is_file_or_dir(node) && !node->open.is_unborn)
		node_add_record(&nodes->detach_records, &node->slot, node->czxid, node->stat.mzxid,
				node->kind == NODE_DIR);
	node->detached.named_until_ms = nodes->named_until_ms;
	detach(nodes, node);
}

static struct node *make_detached(struct node_table *nodes, uint64_t nodeid, enum node_kind kind,
				  struct bytes path, const struct create_mode *mode, zxid_t czxid)
{
	struct node *node = node_alloc(nodes, path);

	node->nodeid = nodeid;
	node->kind = kind;
	if (mode)
		node->mode = *mode;
	node->czxid = czxid;
	/* An unborn file has no czxid; nor have ZooKeeper's own znodes. */
	if (czxid == 0 && kind == NODE_FILE && !zk_path_is_system(path))
		node->ino = node_ino(kind, path, (zxid_t)nodeid);
	else
		node->ino = node_ino(kind, path, czxid);
	map_insert(&nodes->by_id, &node->slot.by_id, bytes_of(&node->nodeid, sizeof(node->nodeid)));
	return node;
}

static struct node *make_node(struct node_table *nodes, uint64_t nodeid, enum node_kind kind,
			      struct bytes path, const struct create_mode *mode, zxid_t czxid)
{
	struct node *node = make_detached(nodes, nodeid, kind, path, mode, czxid);

	attach(nodes, node);
	/* The Stat can be outdated before the node is first shown, and fmode is no safe guess. */
	if (node->znode && node->znode->acl.is_known)
		node->attrs = node->znode->attrs;
	if (kind == NODE_FILE && czxid && node->znode) {
		node->ino = node_ino_of_znode(node->znode, path, czxid);
		node->is_link = node->znode->stat.czxid == czxid && znode_shows_link(node->znode);
	}
	node->is_empty_dir = kind == NODE_DIR && znode_is_empty_dir(nodes->cache, node->znode);
	return node;
}

struct node *node_new_detached(struct node_table *nodes, enum node_kind kind, struct bytes path)
{
	return make_detached(nodes, nodes->nodeid_next++, kind, path, NULL, 0);
}

struct node_table *node_table_new(struct cache *cache)
{
	struct node_table *nodes = mem_zalloc(sizeof(*nodes));

	nodes->cache = cache;
	list_init(&nodes->detach_records);
	list_init(&nodes->free_records);
	slabs_init(&nodes->slabs, sizeof(struct node));
	map_init_for_ids(&nodes->by_id);
	map_init(&nodes->by_key);
	list_init(&nodes->recent);
	list_init(&nodes->idle);
	list_init(&nodes->abandoned);
	list_init(&nodes->cached);
	list_init(&nodes->outdated);
	list_init(&nodes->unsettled);
	list_init(&nodes->detached);
	list_init(&nodes->changed);
	list_init(&nodes->to_check);
	nodes->nodeid_next = NODE_ROOT_ID + 1;
	node_hold(make_node(nodes, NODE_ROOT_ID, NODE_DIR, bytes_of_text(nodes->cache->root_path),
			    NULL, 0));
	return nodes;
}

static void remove_node(struct node_table *nodes, struct node *node)
{
	if (node->attached && is_file_or_dir(node))
		forgotten_add(nodes, &node->slot, node->parent_nodeid,
			      (struct forgotten){.czxid = node->czxid,
						 .is_dir = node->kind == NODE_DIR,
						 .is_link = node->is_link,
						 .is_empty_dir = node->is_empty_dir});
	detach(nodes, node);
	map_remove(&nodes->by_id, &node->slot.by_id);
	node_free(nodes, node);
}

void node_table_free(struct node_table *nodes)
{
	map_for_each (&nodes->by_id, at) {
		struct node_slot *slot = node_slot_at(at);

		if (slot->is_bare)
			node_free_bare(nodes, slot);
		else
			remove_node(nodes, node_of_full_slot(slot));
	}
	ASSERT(nodes->size == 0);
	map_release(&nodes->by_key);
	map_release(&nodes->by_id);
	list_splice(&nodes->free_records, &nodes->detach_records);
	list_for_each_safe (&nodes->free_records, at)
		free(list_item(at, struct node_record, link));
	free(nodes->forgotten);
	free(nodes);
}

struct node *node_find(struct node_table *nodes, uint64_t nodeid)
{
	return node_of_slot(nodes, node_slot_of_id(nodes, nodeid));
}

struct node *node_of_key(struct node_table *nodes, enum node_kind kind, struct bytes path,
			 const struct create_mode *mode)
{
	struct node *node = find_attached(nodes, kind, path, mode);

	return node && node->kind == kind ? node : NULL;
}

struct node *node_of_path(struct node_table *nodes, struct bytes path)
{
	return node_of_slot(nodes, slot_of_key(nodes, path));
}

struct node *node_of_path_live(struct node_table *nodes, struct bytes path)
{
	struct node *node = node_of_path(nodes, path);

	return node && node_is_live(node) ? node : NULL;
}

/* Whether the node stands for another thing than what is there now; an unborn file is any. */
static bool contradicts(const struct node *node, enum node_kind kind, zxid_t czxid)
{
	if (node_is_root(node))
		return false;
	return node->kind != kind || (node->czxid && czxid && node->czxid != czxid);
}

struct node *node_get(struct node_table *nodes, enum node_kind kind, struct bytes path,
		      const struct create_mode *mode, zxid_t czxid)
{
	struct node *node = find_attached(nodes, kind, path, mode);
	struct node_slot *parent;

	if (node && contradicts(node, kind, czxid)) {
		node_detach(nodes, node);
		node = NULL;
	}
	if (!node)
		return make_node(nodes, nodes->nodeid_next++, kind, path, mode, czxid);
	if (node->czxid == 0 && !node->open.is_unborn && !node_is_root(node))
		node->czxid = czxid;
	/* The directory may have been replaced since the node was attached. */
	if ((parent = find_parent(nodes, node))) {
		parent->child_count++;
		node_leave_parent(nodes, node->parent_nodeid);
		node->parent_nodeid = node_slot_id(parent);
	}
	return node;
}

void node_move(struct node_table *nodes, struct node *node, struct bytes path, zxid_t czxid)
{
	char *new_path = bytes_dup(path); /* path may be the node's own */
	struct node *other = find_attached(nodes, node->kind, path, &node->mode);

	if (other && other != node)
		node_detach(nodes, other);
	node_detach(nodes, node);
	nodes->size -= node_cost(node);
	free(node->path);
	free(node->key);
	node->names.move_count++;
	node->names.is_claimed = false;
	if (is_file_or_dir(node) || node->czxid)
		node->czxid = czxid;
	node->path = new_path;
	nodes->size += node_cost(node);
	attach(nodes, node);
}

static bool has_value(const struct znode *znode)
{
	return znode->stat.data_length > 0 ||
	       ((znode->known & ZNODE_DATA) && !znode->value->is_null);
}

/*
 * rm -r must be able to finish with rmdir, and the writer of .data to read it. But clients often
 * create a znode with null data, and then set its value. That is a file.
 */
static bool stays_dir(const struct node *node, const struct znode *znode)
{
	return node->kind == NODE_DIR && node->czxid == znode->stat.czxid &&
	       (znode->stat.cversion != 0 || node->events.has_own_data || !has_value(znode));
}

bool node_shows_dir(struct node_table *nodes, const struct znode *znode)
{
	struct bytes path = bytes_of_text(znode->path);
	const struct node *node = node_of_path(nodes, path);

	if (node && stays_dir(node, znode))
		return true;
	return cache_is_root(nodes->cache, path) || znode_is_shown_as_dir(nodes->cache, znode);
}

/* ---- references ---- */

static void free_unreferenced(struct node_table *nodes, struct node *node)
{
	if (node_is_referenced(node)) {
		node_note_use(nodes, node);
		return;
	}
	ASSERT(!node->file && list_is_empty(&node->open.unborn));
	ASSERT(!node_is_root(node));
	remove_node(nodes, node);
}

struct node *node_hold(struct node *node)
{
	node->hold_count++;
	return node;
}

void node_drop(struct node_table *nodes, struct node *node)
{
	if (!node)
		return;
	ASSERT(node->hold_count > 0);
	node->hold_count--;
	free_unreferenced(nodes, node);
}

void node_forget(struct node_table *nodes, struct node *node, uint64_t lookup_count)
{
	/* The kernel counts references to the root that nobody gave it. */
	ASSERT(node_is_root(node) || lookup_count <= node->slot.lookup_count);
	if (node_is_root(node))
		return;
	node->slot.lookup_count -= lookup_count;
	free_unreferenced(nodes, node);
}

void node_forget_id(struct node_table *nodes, uint64_t nodeid, uint64_t lookup_count)
{
	struct node_slot *slot = node_slot_of_id(nodes, nodeid);

	if (slot && !slot->is_bare) {
		node_forget(nodes, node_of_full_slot(slot), lookup_count);
	} else if (slot) {
		ASSERT(lookup_count <= slot->lookup_count);
		slot->lookup_count -= lookup_count;
		if (slot->lookup_count == 0 && slot->child_count == 0)
			node_free_bare(nodes, slot);
	}
}

/* ---- attributes ---- */

bool node_is_dir(const struct node *node)
{
	return node->kind == NODE_DIR || node->kind == NODE_MODE || node->kind == NODE_ZKFS;
}

enum attrs_type node_type(const struct node *node)
{
	if (node->is_link || node->kind == NODE_LOCAL)
		return ATTRS_LINK;
	return node_is_dir(node) ? ATTRS_DIR : ATTRS_FILE;
}

struct bytes node_local_target(char ret_target[NODE_LOCAL_SIZE_MAX])
{
	char host[64 + 1] = ""; /* the limit of Linux; HOST_NAME_MAX of musl is larger */

	(void)gethostname(host, sizeof(host)); /* it fails only if the name does not fit */
	(void)snprintf(ret_target, NODE_LOCAL_SIZE_MAX, "../nodes/%s", host);
	return bytes_of_text(ret_target);
}

bool node_is_created_by(const struct node *node, const struct viewer *caller)
{
	const struct creator *creator = &node->creator;

	return creator->czxid != 0 && creator->czxid == node->czxid &&
	       creator->aversion >= node->stat.aversion &&
	       viewer_is_same_process(&creator->caller, caller);
}

bool node_has_znode(const struct node *node)
{
	return node->kind == NODE_FILE || node->kind == NODE_DIR || node->kind == NODE_DATA;
}

bool node_is_root(const struct node *node)
{
	return node->nodeid == NODE_ROOT_ID;
}

bool node_is_live(const struct node *node)
{
	return node->slot.lookup_count > 0 || node->slot.child_count > 0 || node_is_root(node);
}

bool node_may_have_watchers(const struct node *node)
{
	return node_is_dir(node) && node_is_live(node) &&
	       (!node->shown.is_unvisited || node->slot.child_count > 0);
}

/* Path and czxid together identify a znode: a multi creates many with one czxid. */
uint64_t node_ino(enum node_kind kind, struct bytes path, zxid_t czxid)
{
	/* A file and a directory of one path never exist together, so they needn't differ. */
	uint64_t key[2] = {kind == NODE_DIR ? NODE_FILE : kind, (uint64_t)czxid};
	uint64_t ino;

	if (kind == NODE_DATA || kind == NODE_MODE)
		key[1] = 0;
	ino = siphash(key, path.data, bytes_size(path));
	/* 0 reads as "no entry", 1 is the root's, and the last is libfuse's "unknown". */
	return ino > NODE_ROOT_ID && ino != 0xffffffff ? ino : ~ino;
}

uint64_t node_ino_of_znode(const struct znode *znode, struct bytes path, zxid_t czxid)
{
	/* The count goes where a zxid has the unused bits of its epoch. */
	uint64_t salt = (uint64_t)znode->local.replaced_count << 48;

	return node_ino(NODE_FILE, path, (zxid_t)((uint64_t)czxid ^ salt));
}

struct timespec node_time_of(msec_t ms, uint32_t count)
{
	return (struct timespec){.tv_sec = ms / 1000,
				 .tv_nsec = ms % 1000 * 1000000 + count % 1000 * 1000};
}

/*
 * A directory's mtime moves, too, when a name comes or goes. ZooKeeper counts
 * that (cversion), but keeps no time of it, so it is the time when this mount heard
 * of it, and not before its stored mtime was set.
 */
msec_t node_changed_ms(const struct znode *dir, const struct zk_stat *zk_stat,
		       const struct attrs *stored)
{
	msec_t ms = zk_stat->mtime;

	if (dir && (stored->has & ATTRS_CTIME) && stored->ctime_ms > ms)
		ms = stored->ctime_ms;
	return dir && dir->local.names_changed_ms > ms ? dir->local.names_changed_ms : ms;
}

struct attrs node_attrs_to_keep(const struct znode *znode, bool is_dir)
{
	struct attrs attrs = znode->attrs;

	if (!attrs.has)
		return attrs;
	if (!attrs_mtime_holds(&attrs, bytes_of_text(znode->path), &znode->stat, is_dir))
		attrs.mtime =
			node_time_of(node_changed_ms(is_dir ? znode : NULL, &znode->stat, &attrs),
				     is_dir ? (uint32_t)znode->stat.cversion : 0);
	attrs.has |= ATTRS_MTIME;
	return attrs;
}

void node_take_stat(struct node *node, const struct znode *znode)
{
	node->stat = znode->stat;
	/* An unborn file is not the znode that a rival may have created at its path. */
	if (znode->acl.is_known && (node->kind != NODE_FILE || !node->open.is_unborn))
		node->attrs = znode->attrs;
}
