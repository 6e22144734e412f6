/* The events of names whose inodes the kernel has forgotten (fs/inode/forgotten.h). */
#include "fs/core/fs.h"
#include "fs/events/change_impl.h"
#include "fs/events/inject.h"
#include "fs/inode/forgotten.h"
#include "src/zk/code.h"
#include "src/zk/path.h"

/* NULL also if the kernel does not hold the directory, because then nobody watches it. */
static struct forgotten *find(struct fs *fs, struct bytes path)
{
	const struct node *dir = fs->nodes->forgotten && !fs_is_root(fs, path)
					 ? node_of_path_live(fs->nodes, zk_path_parent(path))
					 : NULL;

	return dir ? forgotten_find(fs->nodes, dir->nodeid, path) : NULL;
}

void change_drop_forgotten(struct fs *fs, struct bytes path)
{
	struct forgotten *record = find(fs, path);

	if (record)
		record->czxid = 0;
}

void change_move_forgotten(struct fs *fs, struct bytes path, zxid_t czxid)
{
	struct forgotten *record = find(fs, path);

	if (record)
		record->czxid = node_of_path(fs->nodes, path) ? 0 : czxid;
}

bool change_is_forgotten_file(struct fs *fs, struct bytes path)
{
	const struct forgotten *record = find(fs, path);

	return record && !record->is_dir && !node_of_path(fs->nodes, path);
}

/* ---- events ---- */

void change_retype_forgotten(struct fs *fs, struct bytes path)
{
	struct forgotten *record = find(fs, path);
	struct node *dir = node_of_path(fs->nodes, zk_path_parent(path));

	record->czxid = 0;
	inject_deleted(fs, dir, path, NULL, record->is_dir);
	inject_created(fs, dir, path);
}

static bool has_other_type(const struct fs *fs, const struct forgotten *record,
			   const struct znode *znode)
{
	if (znode_is_shown_as_dir(fs->cache, znode))
		return !record->is_dir;
	if (record->is_dir)
		return record->is_empty_dir ||
		       (znode->stat.cversion == 0 && znode->stat.version != 0 && !znode->refused);
	return record->is_link != znode_shows_link(znode);
}

bool change_compare_forgotten(struct fs *fs, const struct znode *znode)
{
	struct bytes path = bytes_of_text(znode->path);
	const struct forgotten *record = find(fs, path);
	bool differs;

	if (!record || node_of_path(fs->nodes, path) || change_own_find(fs->events.change, path))
		return false;
	/* A recursive watch reports a replacement, but after a restore only as a write. */
	differs = (fs->cache->one_shot && record->czxid != znode->stat.czxid) ||
		  has_other_type(fs, record, znode);
	if (differs)
		change_retype_forgotten(fs, path);
	return differs;
}

static void on_shown(void *data, int32_t code, int error, struct znode *znode)
{
	if (code == ZK_OK)
		(void)change_compare_forgotten(data, znode);
}

static void on_children(void *data, int32_t code, int error, struct znode *znode)
{
	if (code == ZK_OK)
		znode_get_shown(data, bytes_of_text(znode->path), on_shown, data);
}

void change_check_forgotten(struct fs *fs, struct bytes path)
{
	if (!change_is_forgotten_file(fs, path))
		return;
	/* The list sets the child watch again. */
	if (fs->cache->one_shot)
		znode_get(fs, path, ZNODE_CHILDREN, on_children, fs);
	else
		znode_get_shown(fs, path, on_shown, fs);
}
