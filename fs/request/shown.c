#include "fs/request/shown.h"

#include <string.h>
#include <sys/stat.h>

#include "fs/core/inval.h"
#include "fs/handle/view.h"
#include "fs/inode/zkfs_dir.h"

/* cp(1) and others read and write BLOCK_SIZE at a time, so that most values are one piece. */
enum { BLOCK_SIZE = 1 << 20, STAT_BLOCK_SIZE = 512 };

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
	msec_t ms = node_changed_ms(is_dir ? node->znode : NULL, zk_stat, stored);

	stat->st_mtim = node_time_of(ms, lists);
	if (node->open.due.has & ATTRS_MTIME)
		stat->st_mtim = node->open.due.mtime;
	/* A viewer's uncommitted write is newer than the stored time. */
	else if (zk_stat->mtime == node->stat.mtime &&
		 attrs_mtime_holds(stored, bytes_of_text(node->path), zk_stat, is_dir))
		stat->st_mtim = stored->mtime;
	if ((stored->has & ATTRS_CTIME) && stored->ctime_ms > ms)
		ms = stored->ctime_ms;
	stat->st_ctim = node_time_of(ms, changes + lists);
	stat->st_atim = stat->st_mtim;
}

/* The stored attributes that apply to the node. A mode directory has those of its directory. */
static struct attrs stored_for(const struct fs *fs, const struct node *node)
{
	const struct node *dir =
		node->kind == NODE_MODE ? node_of_path(fs->nodes, bytes_of_text(node->path)) : NULL;
	struct attrs attrs = dir ? dir->attrs : node->attrs;

	attrs_merge(&attrs, &node->open.due);
	if (node->open.loses_setuid)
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

/*
 * When the kernel prunes the name of an inode without links, it ends the inode's watches. The
 * notifier still has to raise the last events in a deleted directory, so it is shown a link.
 */
static bool has_link(const struct node *node, const struct viewer *viewer)
{
	return node->attached || node->events.former_of ||
	       (viewer->is_notifier && node_is_dir(node) && !node->names.is_unlinked);
}

void node_stat(struct fs *fs, struct node *node, const struct viewer *viewer, struct stat *ret_stat)
{
	struct zk_stat seen;
	struct attrs stored;
	struct attrs shown;

	/* An open file keeps its attributes when another znode has taken its path. */
	if (node->znode && (node->znode->known & ZNODE_STAT) &&
	    (!node->file || !node->czxid || node->czxid == node->znode->stat.czxid)) {
		node_take_stat(node, node->znode);
		fs->requests.knows_root |= node_is_root(node) && node->znode->acl.is_known;
	}
	stored = stored_for(fs, node);
	shown = attrs_shown(&stored, node_type(node), fs->options);
	seen = node->stat;
	if (node->file)
		view_stat(node, viewer, &seen);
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

/* The notifier creates a file by an answer that may be outdated when the kernel gets the node. */
static bool may_have_become_dir(const struct cache *cache, const struct node *node)
{
	return node->kind == NODE_FILE && (!znode_can_be_shown(cache, node->znode) ||
					   znode_is_shown_as_dir(cache, node->znode));
}

double node_cache_timeout(const struct fs *fs, const struct node *node)
{
	if (!node->znode || !(node->znode->known & ZNODE_STAT) || node->events.stale_until ||
	    node->shown.is_unvisited || may_have_become_dir(fs_cache(fs), node) ||
	    (node->file && view_differs(node, &node->znode->stat)) ||
	    retry_forbids_caching(&fs->requests.retries, node->nodeid, loop_now_ms(fs->loop)))
		return 0;
	return (double)fresh_limit_ms(fs, znode_fresh_ms(fs_cache(fs), node->znode)) / 1000;
}

void node_note_being_set(struct node *node)
{
	node->shown.is_being_set = true;
}

void node_note_unvisited(struct node *node)
{
	node->shown.is_unvisited = true;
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
	bool is_new = (node->shown.access.has && attrs_differences(&node->shown.access, &shown)) ||
		      (node->shown.mzxid && node->shown.mzxid != node->stat.mzxid);
	/* Older kernels apply the reply to a SETATTR even after an invalidation. */
	double timeout = is_new || node->shown.is_being_set ? 0 : node_cache_timeout(fs, node);

	node->shown.is_being_set = false;
	if (node->shown.access.has && node->shown.access.uid != shown.uid)
		node->shown.former_uid = node->shown.access.uid;
	node->shown.access = shown;
	node->shown.mzxid = node->stat.mzxid;
	node->shown.count++;
	node->shown.cached_mzxid = timeout > 0 ? node->stat.mzxid : 0;
	if (timeout > 0)
		inval_note_cached(fs, node);
	return timeout;
}

void node_entry(struct fs *fs, struct node *node, const struct viewer *viewer,
		struct fuse_entry_param *ret_entry)
{
	node->shown.is_unvisited &= viewer->is_notifier;
	*ret_entry = (struct fuse_entry_param){.ino = node->nodeid};
	node_stat(fs, node, viewer, &ret_entry->attr);
	ret_entry->attr_timeout = node_note_shown(fs, node, &ret_entry->attr);
	ret_entry->entry_timeout = ret_entry->attr_timeout;
}

bool node_is_move_target(const struct fs *fs, const struct node *dir)
{
	return fs->events.move_target && fs->events.move_target->kind == dir->kind &&
	       strcmp(fs->events.move_target->path, dir->path) == 0;
}

bool node_is_behind(const struct fs *fs, const struct node *dir)
{
	return dir->events.queue || node_is_move_target(fs, dir);
}
