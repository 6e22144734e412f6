#include "fs/cache/znode_stale.h"

#include "fs/cache/root.h"
#include "fs/cache/znode_impl.h"
#include "fs/core/fs.h"

bool znode_stale_is_alone(const struct fs *fs)
{
	return fs->is_stale && !fs->standby_live;
}

bool znode_stale_recall(const struct fs *fs, struct znode *znode, unsigned want)
{
	unsigned parts = znode_last_known(fs, znode);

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
	znode->is_recalled = true;
	return true;
}
