#ifndef FS_ZNODE_LIVE_H
#define FS_ZNODE_LIVE_H

#include "fs/cache/znode.h"

/*
 * znode_get for a caller that takes the answer as proof that the session is alive. While a stale
 * mount still expects a quorum, it waits for the session as it does without the option. The caller
 * must check fs->lacks_quorum in `then`. After an error, the znode may be NULL.
 */
void znode_get_live(struct fs *fs, struct bytes path, unsigned want, znode_then_fn then,
		    void *data);

#endif
