#ifndef FS_OPS_H
#define FS_OPS_H

#include "fs/core/fs.h"

/*
 * FUSE operations. Each request goes first to fs/events/inject.h, which answers the
 * notifier's own requests, then to the module that it belongs to. The user data
 * of the FUSE session is the mount's struct fs. INIT belongs to fs/kernel.c.
 */
extern const struct fuse_lowlevel_ops fs_ops;

/*
 * Route the requests for .zkfs/at, since and stale to fs/past/, and all others on to fs_ops. The
 * operations that are not replaced here change something, and fs_ops refuses them with EROFS.
 */
void past_ops_install(struct fuse_lowlevel_ops *ops);

#endif
