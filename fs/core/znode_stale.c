#include "fs/core/znode_stale.h"

#include "fs/core/fs.h"
#include "fs/core/listing.h"
#include "fs/core/root.h"

void znode_stale_keep(struct fs *fs)
{
	map_for_each (&fs->znodes.by_path, at) {
		struct znode *znode = map_item(at, struct znode, by_path);

		znode->known = 0;
		znode->is_kept = znode->last_known != 0;
		listing_drop(&fs->znodes, znode);
	}
}

void znode_stale_drop(struct fs *fs)
{
	map_for_each (&fs->znodes.by_path, at) {
		struct znode *znode = map_item(at, struct znode, by_path);

		znode->known = znode->last_known = 0;
	}
}

bool znode_stale_is_alone(const struct fs *fs)
{
	return fs->is_stale && !fs->standby_live;
}

bool znode_stale_recall(const struct fs *fs, struct znode *znode, unsigned want)
{
	unsigned parts = znode->last_known;

	/* Memory may have been needed, or the ACL may have changed. */
	if (!znode->value || !znode->readable)
		parts &= ~(unsigned)ZNODE_DATA;
	if (!znode->children_memory || !znode->readable)
		parts &= ~(unsigned)ZNODE_CHILDREN;
	/* The ACL has the file's mode. */
	if (!znode_stale_is_alone(fs) || !znode->acl.is_known || (parts & want) != want ||
	    root_is_link(fs, znode))
		return false;
	znode->known = parts;
	return true;
}
