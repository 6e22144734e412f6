#ifndef FS_ROOT_H
#define FS_ROOT_H

#include "fs/cache/cache.h"

/*
 * A root that is a symbolic link. The kernel takes the root of a mount for a directory, but a new
 * child would turn the link into one for everybody, and .data would be its target. Such a root
 * therefore counts as missing: it is never fresh in the cache, and znode_get answers ZK_NONODE. Its
 * watches stay, and report when it is replaced.
 *
 * Its children are no evidence, because they may be contenders for a lock. Only a link in which the
 * start has found real children is a directory; cache->former_link_czxid identifies it.
 */

/* Whether path is the chroot of the mount. */
bool root_may_be_link(const struct cache *cache, struct bytes path);
/* Whether znode is that chroot, and is known to be a link. */
bool root_is_link(const struct cache *cache, const struct znode *znode);
/* Whether the answer to a getACL is that of a link. */
bool root_acl_shows_link(const struct cache *cache, const struct zk_get_acl_response *response);

#endif
