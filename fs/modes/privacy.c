#include "fs/modes/privacy.h"

#include "src/zk/path.h"

/* The directories above the root are out of sight, but they have narrowed it. */
bool privacy_is_inside(const struct fs *fs, struct bytes path)
{
	while (!fs_is_root(fs, path)) {
		const struct znode *znode;
		const struct node *node;
		const struct attrs *attrs;

		path = zk_path_parent(path);
		node = node_of_path(fs->nodes, path);
		znode = znode_peek(fs_cache(fs), path);
		attrs = znode && znode->acl.is_known ? &znode->attrs : node ? &node->attrs : NULL;
		if (attrs && (attrs_are_private(attrs) ||
			      (fs_is_root(fs, path) && attrs->narrowing.world_perms)))
			return true;
	}
	return false;
}

bool privacy_has_unknown_cause(const struct fs *fs, struct bytes path, const struct attrs *attrs)
{
	return attrs->narrowing.world_perms && !attrs_are_private(attrs) &&
	       !privacy_is_inside(fs, path);
}

struct zk_acls privacy_for_move(const struct fs *fs, bool is_inside, const struct zk_acls *acls,
				struct attrs *attrs, bool sets_mode, struct buf *memory)
{
	return privacy_apply(&fs->identity,
			     is_inside || sets_mode ? identity_entry(&fs->identity) : NULL, acls,
			     attrs, is_inside || attrs_are_private(attrs), 0, memory);
}
