#ifndef FS_KERNEL_H
#define FS_KERNEL_H

#include "fs/core/fs.h"

/* The FUSE session of a mount, and what it negotiates with the kernel. */

/* Returns a session that is not mounted yet, or NULL. */
struct fuse_session *kernel_new_session(struct fs *fs);
/*
 * Answers the kernel's INIT. Call it once fs->fuse is mounted, before another thread uses it. Its
 * descriptor no longer blocks afterwards. Returns false on failure.
 */
bool kernel_handshake(struct fs *fs);
/* Hands a request from fuse_session_receive_buf to its operation. */
void kernel_dispatch(struct fs *fs, const struct fuse_buf *request);

#endif
