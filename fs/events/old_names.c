/* The names that the kernel still has for detached nodes. */
#include "fs/core/fs.h"
#include "fs/core/inval.h"
#include "fs/core/place.h"
#include "fs/events/change.h"
#include "src/zk/path.h"

/* Path walks wait for this where they can: see former_holds_back in fs/events/former.h. */
static void drop_name(struct fs *fs, struct node *parent, struct bytes path)
{
	char shown[NAME_SIZE_MAX + 1];

	if (!parent || !node_is_dir(parent))
		return;
	place_shown_name(fs, path, shown);
	inval_entry(fs, parent->nodeid, shown);
	parent->events.stale_until = inval_queued_count(fs);
	inval_inode(fs, parent->nodeid);
}

void node_retyped(struct fs *fs, struct bytes path)
{
	struct node *node = node_of_path(fs->nodes, path);

	if (!node || node_is_root(node))
		return;
	node_detach(fs->nodes, node);
	drop_name(fs, node_of_path_live(fs->nodes, zk_path_parent(path)), path);
}

void node_drop_old_names(struct fs *fs)
{
	list_for_each_safe (&fs->nodes->detached, at) {
		const struct node *node = list_item(at, struct node, detached.link);
		struct node *old_parent = node_find(fs->nodes, node->parent_nodeid);
		struct bytes path = bytes_of_text(node->path);

		list_remove(at);
		if (!node_is_live(node) || node->names.is_unlinked)
			continue;
		/* A process may still have the old directory open. */
		if (old_parent && !old_parent->attached)
			drop_name(fs, old_parent, path);
		else if (!node_of_path_live(fs->nodes, path))
			drop_name(fs, node_of_path_live(fs->nodes, zk_path_parent(path)), path);
	}
}
