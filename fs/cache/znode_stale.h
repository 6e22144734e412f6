#ifndef FS_ZNODE_STALE_H
#define FS_ZNODE_STALE_H

#include "fs/cache/znode.h"

/*
 * With the option stale, the cache answers while no server does. It gives a part of a znode as a
 * server last showed it, unless an event has reported a change of that part since. It never says
 * that a znode is missing. znode_suspend ends this for all entries.
 */

/* Whether the mount is stale and has no server at all. */
bool znode_stale_is_alone(const struct fs *fs);
/* If so, and the wanted parts were kept: make them known, and return true. */
bool znode_stale_recall(const struct fs *fs, struct znode *znode, unsigned want);

#endif
