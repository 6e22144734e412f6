#ifndef FS_LATEST_H
#define FS_LATEST_H

#include "fs/past/old.h"

/*
 * The old nodes of .zkfs/stale, which show the latest state that the mount can get (latest_ask.h).
 *
 *  1. The kernel caches neither their names nor their attributes, so each path walk asks again.
 *  2. A file or a link is one version of a znode, as its lookup has found it. A write elsewhere
 *     gives the name a new inode, as a rename would. So a value never differs from its size.
 *  3. A directory is one znode, and follows its changes. After its deletion it is ESTALE.
 *  4. The root stands for any znode at its path.
 *
 * The kernel enforces the modes, but checks a directory before it sends a request for it. With
 * OLD_MODES, that request therefore gets ESTALE if the mode or the znode has changed meanwhile. The
 * kernel then walks the path again.
 */

/* As old_get, with OLD_VALUE, OLD_NAMES and OLD_MODES. */
void latest_get(struct old *old, unsigned need, old_then_fn then, void *data);

/*
 * Look up an OLD_ZNODE or the OLD_DATA in dir, which the caller holds. need is OLD_MODES or 0. then
 * runs once. It takes over a reference to found, unless that is NULL.
 */
typedef void (*latest_found_fn)(void *data, int error, struct old *found);
void latest_find(struct old *dir, enum old_kind kind, struct bytes name, unsigned need,
		 latest_found_fn then, void *data);

#endif
