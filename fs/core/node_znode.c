/* The node that stands for a znode. */
#include "fs/base/name.h"
#include "fs/core/fs.h"
#include "fs/core/inval.h"
#include "fs/core/place.h"
#include "src/zk/path.h"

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
	       (znode->stat.cversion != 0 || node->has_own_data || !has_value(znode));
}

bool node_shows_dir(const struct fs *fs, const struct znode *znode)
{
	struct bytes path = bytes_of_text(znode->path);
	const struct node *node = node_of_path(fs, path);

	if (node && stays_dir(node, znode))
		return true;
	return fs_is_root(fs, path) || znode_is_shown_as_dir(fs, znode);
}

static void check_node(struct fs *fs, struct node *node, const struct znode *znode,
		       enum node_kind kind)
{
	/* A znode that was created again elsewhere is not the one that the handles have open. */
	bool is_other = node->czxid && node->czxid != znode->stat.czxid;
	/* Another client's setACL can turn a link into a file, or a file into a link. */
	bool is_relinked = node->kind == NODE_FILE && node->is_link != node_shows_link(znode);

	node_hold(node);
	if (is_other || is_relinked)
		node_gone(node);
	if (!is_other && (is_relinked || node->kind != kind) && node_is_live(node) &&
	    fs->on_retyped)
		fs->on_retyped(fs, node);
	if (is_relinked)
		node_detach(fs, node);
	node_drop(fs, node);
}

struct node *node_of_znode(struct fs *fs, const struct znode *znode)
{
	struct bytes path = bytes_of_text(znode->path);
	struct node *node = node_of_path(fs, path);
	enum node_kind kind = node_shows_dir(fs, znode) ? NODE_DIR : NODE_FILE;

	if (node && !node_is_root(node) && !node_is_unborn(node))
		check_node(fs, node, znode, kind);
	else if (!node && fs->on_new_node)
		fs->on_new_node(fs, znode);
	return node_get(fs, kind, path, NULL, znode->stat.czxid);
}

/* Path walks wait for this where they can: see former_holds_back in fs/events/former.h. */
static void drop_name(struct fs *fs, struct node *parent, struct bytes path)
{
	char shown[NAME_SIZE_MAX + 1];

	if (!parent || !node_is_dir(parent))
		return;
	place_shown_name(fs, path, shown);
	inval_entry(fs, parent->nodeid, shown);
	parent->stale_until = inval_queued_count(fs);
	inval_inode(fs, parent->nodeid);
}

void node_retyped(struct fs *fs, struct bytes path)
{
	struct node *node = node_of_path(fs, path);

	if (!node || node_is_root(node))
		return;
	node_detach(fs, node);
	drop_name(fs, node_of_path_live(fs, zk_path_parent(path)), path);
}

void node_drop_old_names(struct fs *fs)
{
	list_for_each_safe (&fs->nodes.detached, at) {
		const struct node *node = list_item(at, struct node, detached_link);
		struct node *old_parent = node_find(fs, node->parent_nodeid);
		struct bytes path = bytes_of_text(node->path);

		list_remove(at);
		if (!node_is_live(node) || node->is_unlinked)
			continue;
		/* A process may still have the old directory open. */
		if (old_parent && !old_parent->attached)
			drop_name(fs, old_parent, path);
		else if (!node_of_path_live(fs, path))
			drop_name(fs, node_of_path_live(fs, zk_path_parent(path)), path);
	}
}
