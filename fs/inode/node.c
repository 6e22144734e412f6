#include "fs/inode/node_impl.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "fs/base/name.h"
#include "fs/core/fs.h"
#include "fs/inode/zkfs_dir.h"
#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/base/siphash.h"
#include "src/zk/path.h"

/* cp(1) and others read and write BLOCK_SIZE at a time, so that most values are one piece. */
enum { BLOCK_SIZE = 1 << 20, STAT_BLOCK_SIZE = 512 };

enum { NODEID_FIRST = FUSE_ROOT_ID + 1 };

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

static struct node_slot *slot_of_key(const struct fs *fs, struct bytes key)
{
	struct map_entry *found = map_find(&fs->nodes.by_key, key);

	return found ? map_item(found, struct node_slot, by_key) : NULL;
}

static struct node_slot *slot_of_id(const struct fs *fs, uint64_t nodeid)
{
	struct map_entry *found = map_find(&fs->nodes.by_id, bytes_of(&nodeid, sizeof(nodeid)));

	return found ? node_slot_at(found) : NULL;
}

struct bytes node_slot_path(const struct node_slot *slot)
{
	return slot->is_bare ? map_entry_key(&slot->by_key)
			     : bytes_of_text(node_of_full_slot(slot)->path);
}

void node_leave_age(struct fs *fs, struct node *node)
{
	fs->nodes.recent_count -= node->slot.is_recent;
	node->slot.is_recent = false;
	list_remove(&node->slot.age);
}

static bool is_referenced(const struct node *node)
{
	return node->lookup_count > 0 || node->hold_count > 0 || node->slot.child_count > 0;
}

void node_note_use(struct fs *fs, struct node *node)
{
	node_leave_age(fs, node);
	node->slot.is_recent = is_referenced(node);
	fs->nodes.recent_count += node->slot.is_recent;
	list_append(node->slot.is_recent ? &fs->nodes.recent : &fs->nodes.abandoned,
		    &node->slot.age);
}

struct node *node_of_slot(const struct fs *fs, struct node_slot *slot)
{
	/* The age and the form of a node are no part of the table's content. */
	struct fs *aging = (struct fs *)fs;
	struct node *node;

	if (!slot)
		return NULL;
	node = slot->is_bare ? node_restore(aging, slot) : node_of_full_slot(slot);
	node_note_use(aging, node);
	return node;
}

static struct node *find_key(const struct fs *fs, struct bytes key)
{
	return node_of_slot(fs, slot_of_key(fs, key));
}

/* The attached node that a node of this kind would replace, or NULL. */
static struct node *find_attached(const struct fs *fs, enum node_kind kind, struct bytes path,
				  const struct create_mode *mode)
{
	char *key = make_key(kind, path, mode);
	struct node *node = find_key(fs, bytes_of_text(key));

	free(key);
	return node;
}

void node_leave_formers(struct fs *fs, struct node *node)
{
	list_remove(&node->former_link);
	if (node->former_of)
		znode_unuse(fs, node->former_of);
	node->former_of = NULL;
}

/* The key is about as long as the path. */
static size_t node_cost(const struct node *node)
{
	return mem_cost(sizeof(*node)) + 2 * (mem_cost(strlen(node->path) + 1) + MAP_BUCKET_COST);
}

struct node *node_alloc(struct fs *fs, struct bytes path)
{
	struct node *node = slabs_zalloc(&fs->nodes.slabs);

	list_init(&node->slot.age);
	list_init(&node->unborn);
	list_init(&node->detached_link);
	list_init(&node->cached_link);
	list_init(&node->retype_link);
	list_init(&node->former_link);
	node->path = bytes_dup(path);
	fs->nodes.size += node_cost(node);
	return node;
}

void node_free(struct fs *fs, struct node *node)
{
	fs->nodes.size -= node_cost(node);
	node_leave_age(fs, node);
	node_leave_formers(fs, node);
	list_remove(&node->cached_link);
	list_remove(&node->retype_link);
	list_remove(&node->detached_link);
	value_drop(node->remains);
	free(node->path);
	free(node->key);
	slabs_free(&fs->nodes.slabs, node);
}

/* D/.data and the mode directories have the path of their parent D. */
static struct node_slot *find_parent(const struct fs *fs, const struct node *node)
{
	struct bytes path = bytes_of_text(node->path);

	if (node->kind == NODE_DATA || node->kind == NODE_MODE)
		return slot_of_key(fs, path);
	return fs_is_root(fs, path) ? NULL : slot_of_key(fs, zk_path_parent(path));
}

/* The caller may still use the parent, so node_table_age frees it if nothing else keeps it. */
void node_leave_parent(struct fs *fs, uint64_t parent_nodeid)
{
	struct node_slot *parent = slot_of_id(fs, parent_nodeid);

	if (!parent || --parent->child_count > 0)
		return;
	if (!parent->is_bare) {
		node_note_use(fs, node_of_full_slot(parent));
	} else if (!node_bare_is_looked_up(parent)) {
		list_remove(&parent->age);
		list_append(&fs->nodes.abandoned, &parent->age);
	}
}

/* Attach a node under its path. */
static void attach(struct fs *fs, struct node *node)
{
	struct bytes path = bytes_of_text(node->path);
	struct node_slot *parent = find_parent(fs, node);

	node->parent_nodeid = parent ? node_slot_id(parent) : 0;
	if (parent)
		parent->child_count++;
	node->key = make_key(node->kind, path, &node->mode);
	node->attached = true;
	node->is_removed = false;
	list_remove(&node->detached_link);
	if (node_has_znode(node))
		node->znode = znode_use(fs, path);
	map_insert(&fs->nodes.by_key, &node->slot.by_key, bytes_of_text(node->key));
}

static void detach(struct fs *fs, struct node *node)
{
	if (!node->attached)
		return;
	node->attached = false;
	if (node->lookup_count > 0)
		list_append(&fs->nodes.detached, &node->detached_link);
	map_remove(&fs->nodes.by_key, &node->slot.by_key);
	node_leave_parent(fs, node->parent_nodeid);
	if (node->znode)
		znode_unuse(fs, node->znode);
	node->znode = NULL;
}

void node_detach(struct fs *fs, struct node *node)
{
	ASSERT(!node_is_root(node));
	if (fs->on_detaching)
		fs->on_detaching(fs, node);
	node->named_until_ms = fs->fresh.cached_until_ms;
	detach(fs, node);
}

static struct node *make_detached(struct fs *fs, uint64_t nodeid, enum node_kind kind,
				  struct bytes path, const struct create_mode *mode, zxid_t czxid)
{
	struct node *node = node_alloc(fs, path);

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
	map_insert(&fs->nodes.by_id, &node->slot.by_id,
		   bytes_of(&node->nodeid, sizeof(node->nodeid)));
	return node;
}

static struct node *make_node(struct fs *fs, uint64_t nodeid, enum node_kind kind,
			      struct bytes path, const struct create_mode *mode, zxid_t czxid)
{
	struct node *node = make_detached(fs, nodeid, kind, path, mode, czxid);

	attach(fs, node);
	/* The Stat can be outdated before the node is first shown, and fmode is no safe guess. */
	if (node->znode && node->znode->acl.is_known)
		node->attrs = node->znode->attrs;
	if (kind == NODE_FILE && czxid && node->znode) {
		node->ino = node_ino_of_znode(node->znode, path, czxid);
		node->is_link = node->znode->stat.czxid == czxid && node_shows_link(node->znode);
	}
	node->is_empty_dir = kind == NODE_DIR && znode_is_empty_dir(fs, node->znode);
	return node;
}

struct node *node_new_detached(struct fs *fs, enum node_kind kind, struct bytes path)
{
	return make_detached(fs, fs->nodes.nodeid_next++, kind, path, NULL, 0);
}

void node_table_init(struct fs *fs)
{
	slabs_init(&fs->nodes.slabs, sizeof(struct node));
	map_init_for_ids(&fs->nodes.by_id);
	map_init(&fs->nodes.by_key);
	list_init(&fs->nodes.recent);
	list_init(&fs->nodes.idle);
	list_init(&fs->nodes.abandoned);
	list_init(&fs->nodes.cached);
	list_init(&fs->nodes.outdated);
	list_init(&fs->nodes.unsettled);
	list_init(&fs->nodes.detached);
	list_init(&fs->nodes.changed);
	list_init(&fs->nodes.to_check);
	fs->nodes.nodeid_next = NODEID_FIRST;
	node_hold(make_node(fs, FUSE_ROOT_ID, NODE_DIR, bytes_of_text(fs->root_path), NULL, 0));
}

static void remove_node(struct fs *fs, struct node *node)
{
	if (fs->on_forgetting && node->attached &&
	    (node->kind == NODE_FILE || node->kind == NODE_DIR))
		fs->on_forgetting(fs, &(struct forgotten_node){
					      .path = bytes_of_text(node->path),
					      .parent_nodeid = node->parent_nodeid,
					      .czxid = node->czxid,
					      .is_dir = node->kind == NODE_DIR,
					      .is_link = node->is_link,
					      .is_empty_dir = node->is_empty_dir,
				      });
	detach(fs, node);
	map_remove(&fs->nodes.by_id, &node->slot.by_id);
	node_free(fs, node);
}

void node_table_release(struct fs *fs)
{
	map_for_each (&fs->nodes.by_id, at) {
		struct node_slot *slot = node_slot_at(at);

		if (slot->is_bare)
			node_free_bare(fs, slot);
		else
			remove_node(fs, node_of_full_slot(slot));
	}
	ASSERT(fs->nodes.size == 0);
	map_release(&fs->nodes.by_key);
	map_release(&fs->nodes.by_id);
}

struct node *node_find(const struct fs *fs, uint64_t nodeid)
{
	return node_of_slot(fs, slot_of_id(fs, nodeid));
}

struct node *node_of_key(const struct fs *fs, enum node_kind kind, struct bytes path,
			 const struct create_mode *mode)
{
	struct node *node = find_attached(fs, kind, path, mode);

	return node && node->kind == kind ? node : NULL;
}

struct node *node_of_path(const struct fs *fs, struct bytes path)
{
	return find_key(fs, path);
}

struct node *node_of_path_live(const struct fs *fs, struct bytes path)
{
	struct node *node = node_of_path(fs, path);

	return node && node_is_live(node) ? node : NULL;
}

/* Whether the node stands for another thing than what is there now; an unborn file is any. */
static bool contradicts(const struct node *node, enum node_kind kind, zxid_t czxid)
{
	if (node_is_root(node))
		return false;
	return node->kind != kind || (node->czxid && czxid && node->czxid != czxid);
}

struct node *node_get(struct fs *fs, enum node_kind kind, struct bytes path,
		      const struct create_mode *mode, zxid_t czxid)
{
	struct node *node = find_attached(fs, kind, path, mode);

	if (node && contradicts(node, kind, czxid)) {
		node_detach(fs, node);
		node = NULL;
	}
	if (!node)
		return make_node(fs, fs->nodes.nodeid_next++, kind, path, mode, czxid);
	if (node->czxid == 0 && !node_is_unborn(node) && !node_is_root(node))
		node->czxid = czxid;
	return node;
}

void node_move(struct fs *fs, struct node *node, struct bytes path, zxid_t czxid)
{
	char *new_path = bytes_dup(path); /* path may be the node's own */
	struct node *other = find_attached(fs, node->kind, path, &node->mode);

	if (other && other != node)
		node_detach(fs, other);
	node_detach(fs, node);
	fs->nodes.size -= node_cost(node);
	free(node->path);
	free(node->key);
	node->move_count++;
	node->is_claimed = false;
	if (node->kind == NODE_FILE || node->kind == NODE_DIR || node->czxid)
		node->czxid = czxid;
	node->path = new_path;
	fs->nodes.size += node_cost(node);
	attach(fs, node);
}

/* ---- references ---- */

static void free_unreferenced(struct fs *fs, struct node *node)
{
	if (is_referenced(node)) {
		node_note_use(fs, node);
		return;
	}
	ASSERT(!node->file && list_is_empty(&node->unborn));
	ASSERT(!node_is_root(node));
	remove_node(fs, node);
}

void node_hold(struct node *node)
{
	node->hold_count++;
}

void node_drop(struct fs *fs, struct node *node)
{
	ASSERT(node->hold_count > 0);
	node->hold_count--;
	free_unreferenced(fs, node);
}

void node_forget(struct fs *fs, struct node *node, uint64_t lookup_count)
{
	/* The kernel counts references to the root that nobody gave it. */
	ASSERT(node_is_root(node) || lookup_count <= node->lookup_count);
	if (node_is_root(node))
		return;
	node->lookup_count -= lookup_count;
	free_unreferenced(fs, node);
}

void node_forget_id(struct fs *fs, uint64_t nodeid, uint64_t lookup_count)
{
	struct node_slot *slot = slot_of_id(fs, nodeid);

	if (slot && slot->is_bare)
		node_forget_bare(fs, slot, lookup_count);
	else if (slot)
		node_forget(fs, node_of_full_slot(slot), lookup_count);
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

bool node_shows_link(const struct znode *znode)
{
	return attrs_show_link(&znode->attrs, &znode->stat);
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
	return node->nodeid == FUSE_ROOT_ID;
}

bool node_is_live(const struct node *node)
{
	return node->lookup_count > 0 || node->slot.child_count > 0 || node_is_root(node);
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
	return ino > FUSE_ROOT_ID && ino != 0xffffffff ? ino : ~ino;
}

uint64_t node_ino_of_znode(const struct znode *znode, struct bytes path, zxid_t czxid)
{
	/* The count goes where a zxid has the unused bits of its epoch. */
	uint64_t salt = (uint64_t)znode->replaced_count << 48;

	return node_ino(NODE_FILE, path, (zxid_t)((uint64_t)czxid ^ salt));
}

/*
 * A time that differs from others in the same millisecond by a count, in microseconds: where
 * times are floating-point numbers, as in Python, nanoseconds are lost.
 */
static struct timespec time_of(msec_t ms, uint32_t count)
{
	return (struct timespec){.tv_sec = ms / 1000,
				 .tv_nsec = ms % 1000 * 1000000 + count % 1000 * 1000};
}

/*
 * A directory's mtime moves, too, when a name comes or goes. ZooKeeper counts
 * that (cversion), but keeps no time of it, so it is the time when this mount heard
 * of it, and not before its stored mtime was set. dir is the entry of a directory, or NULL.
 */
static msec_t changed_ms(const struct znode *dir, const struct zk_stat *zk_stat,
			 const struct attrs *stored)
{
	msec_t ms = zk_stat->mtime;

	if (dir && (stored->has & ATTRS_CTIME) && stored->ctime_ms > ms)
		ms = stored->ctime_ms;
	return dir && dir->names_changed_ms > ms ? dir->names_changed_ms : ms;
}

struct attrs node_attrs_to_keep(const struct znode *znode, bool is_dir)
{
	struct attrs attrs = znode->attrs;

	if (!attrs.has)
		return attrs;
	if (!attrs_mtime_holds(&attrs, bytes_of_text(znode->path), &znode->stat, is_dir))
		attrs.mtime = time_of(changed_ms(is_dir ? znode : NULL, &znode->stat, &attrs),
				      is_dir ? (uint32_t)znode->stat.cversion : 0);
	attrs.has |= ATTRS_MTIME;
	return attrs;
}

/*
 * ctime moves with each change of the value or the ACL, as backups rely on it: the
 * counts of both are in its microseconds. It is the same on every mount.
 */
static void set_times(struct stat *stat, const struct node *node, const struct zk_stat *zk_stat,
		      const struct attrs *stored)
{
	bool is_dir = node->kind == NODE_DIR;
	uint32_t changes = (uint32_t)zk_stat->version + (uint32_t)zk_stat->aversion;
	uint32_t lists = is_dir ? (uint32_t)zk_stat->cversion : 0;
	msec_t ms = changed_ms(is_dir ? node->znode : NULL, zk_stat, stored);

	stat->st_mtim = time_of(ms, lists);
	if (node->due.has & ATTRS_MTIME)
		stat->st_mtim = node->due.mtime;
	/* A viewer's uncommitted write is newer than the stored time. */
	else if (zk_stat->mtime == node->stat.mtime &&
		 attrs_mtime_holds(stored, bytes_of_text(node->path), zk_stat, is_dir))
		stat->st_mtim = stored->mtime;
	if ((stored->has & ATTRS_CTIME) && stored->ctime_ms > ms)
		ms = stored->ctime_ms;
	stat->st_ctim = time_of(ms, changes + lists);
	stat->st_atim = stat->st_mtim;
}

/* The stored attributes that apply to the node. A mode directory has those of its directory. */
static struct attrs stored_for(const struct fs *fs, const struct node *node)
{
	const struct node *dir =
		node->kind == NODE_MODE ? node_of_path(fs, bytes_of_text(node->path)) : NULL;
	struct attrs attrs = dir ? dir->attrs : node->attrs;

	attrs_merge(&attrs, &node->due);
	if (node->loses_setuid)
		attrs.mode = attrs_without_setuid(attrs.mode);
	if (dir || node->kind == NODE_DATA)
		attrs.has &= ATTRS_ACCESS;
	return attrs;
}

static mode_t mode_of(const struct node *node, const struct zk_stat *zk_stat, mode_t mode)
{
	switch (node->kind) {
	case NODE_FILE:
		if (node->is_link)
			return S_IFLNK | 0777;
		return S_IFREG | mode | (zk_stat->ephemeral_owner ? S_ISVTX : 0);
	case NODE_DATA:
		return S_IFREG | mode;
	case NODE_DIR:
	case NODE_MODE:
		return S_IFDIR | mode;
	case NODE_ZKFS:
		return S_IFDIR | (mode & 0555);
	default:
		return zkfs_entry_of_kind(node->kind)->type == S_IFLNK ? S_IFLNK | 0777
								       : S_IFREG | (mode & 0444);
	}
}

static void set_size(const struct node *node, const struct zk_stat *zk_stat, struct stat *stat)
{
	char target[NODE_LOCAL_SIZE_MAX];

	if (node->kind == NODE_FILE || node->kind == NODE_DATA)
		stat->st_size = zk_stat->data_length;
	if (node->kind == NODE_LOCAL)
		stat->st_size = node_local_target(target).size;
	else if (zkfs_entry_of_kind(node->kind))
		stat->st_size = zkfs_file_size();
	stat->st_blocks = (stat->st_size + STAT_BLOCK_SIZE - 1) / STAT_BLOCK_SIZE;
}

void node_take_stat(struct node *node, const struct znode *znode)
{
	node->stat = znode->stat;
	/* An unborn file is not the znode that a rival may have created at its path. */
	if (znode->acl.is_known && (node->kind != NODE_FILE || !node_is_unborn(node)))
		node->attrs = znode->attrs;
}

void node_lend_attrs(struct node *node)
{
	if (!node->znode || node->znode->attrs_czxid >= node->czxid ||
	    attrs_are_blank(&node->attrs))
		return;
	node->znode->attrs = node->attrs;
	node->znode->attrs_czxid = node->czxid;
}

/*
 * When the kernel prunes the name of an inode without links, it ends the inode's watches. The
 * notifier still has to raise the last events in a deleted directory, so it is shown a link.
 */
static bool has_link(const struct node *node, const struct viewer *viewer)
{
	return node->attached || node->former_of ||
	       (viewer->is_notifier && node_is_dir(node) && !node->is_unlinked);
}

void node_stat(struct fs *fs, struct node *node, const struct viewer *viewer, struct stat *ret_stat)
{
	struct zk_stat seen;
	struct attrs stored;
	struct attrs shown;

	/* An open file keeps its attributes when another znode has taken its path. */
	if (node->znode && (node->znode->known & ZNODE_STAT) &&
	    (!node->file || !node->czxid || node->czxid == node->znode->stat.czxid))
		node_take_stat(node, node->znode);
	stored = stored_for(fs, node);
	shown = attrs_shown(&stored, node_type(node), fs->options);
	seen = node->stat;
	if (node->file)
		node->file_ops->stat(node, viewer, &seen);
	*ret_stat = (struct stat){
		.st_ino = node_is_root(node) ? FUSE_ROOT_ID : node->ino,
		.st_mode = mode_of(node, &seen, shown.mode),
		.st_nlink = has_link(node, viewer),
		.st_uid = shown.uid,
		.st_gid = shown.gid,
		.st_blksize = BLOCK_SIZE,
	};
	set_times(ret_stat, node, &seen, &stored);
	set_size(node, &seen, ret_stat);
}

double node_cache_timeout(const struct fs *fs, const struct node *node)
{
	if (!node->znode || !(node->znode->known & ZNODE_STAT) || node->stale_until ||
	    (node->file && node->file_ops->differs(node, &node->znode->stat)) ||
	    retry_forbids_caching(&fs->retries, node->nodeid, loop_now_ms(fs->loop)))
		return 0;
	return (double)fresh_limit_ms(fs, znode_fresh_ms(fs, node->znode)) / 1000;
}

double node_note_shown(struct fs *fs, struct node *node, const struct stat *stat)
{
	const struct attrs shown = {.has = ATTRS_ACCESS,
				    .mode = stat->st_mode & 07777,
				    .uid = stat->st_uid,
				    .gid = stat->st_gid};
	/*
	 * A new mode is not cached at first, so that no invalidation can overtake it. Nor is a new
	 * size: the kernel marks attributes as valid before it stores them, and stat takes no lock.
	 */
	bool is_new = (node->shown.has && attrs_differences(&node->shown, &shown)) ||
		      (node->shown_mzxid && node->shown_mzxid != node->stat.mzxid);
	/* Older kernels apply the reply to a SETATTR even after an invalidation. */
	double timeout = is_new || node->is_being_set ? 0 : node_cache_timeout(fs, node);

	node->is_being_set = false;
	if (node->shown.has && node->shown.uid != shown.uid)
		node->former_uid = node->shown.uid;
	node->shown = shown;
	node->shown_mzxid = node->stat.mzxid;
	node->shown_count++;
	node->cached_mzxid = timeout > 0 ? node->stat.mzxid : 0;
	if (timeout > 0 && !list_is_linked(&node->cached_link))
		list_append(&fs->nodes.cached, &node->cached_link);
	return timeout;
}

void node_entry(struct fs *fs, struct node *node, const struct viewer *viewer,
		struct fuse_entry_param *ret_entry)
{
	memset(ret_entry, 0, sizeof(*ret_entry));
	ret_entry->ino = node->nodeid;
	node_stat(fs, node, viewer, &ret_entry->attr);
	ret_entry->attr_timeout = node_note_shown(fs, node, &ret_entry->attr);
	ret_entry->entry_timeout = ret_entry->attr_timeout;
}
