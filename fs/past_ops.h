#ifndef FS_PAST_OPS_H
#define FS_PAST_OPS_H

#include "fs/core/fs.h"

/*
 * Route the requests for .zkfs/at, since and stale to fs/past/, and all others on to fs_ops. The
 * operations that are not replaced here change something, and fs_ops refuses them with EROFS.
 */
void past_ops_install(struct fuse_lowlevel_ops *ops);

#endif
