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
/*
 * Ends the connection, and unmounts the directory unless another file system is on top there, as
 * after "umount -l" and a new mount. device is what mountpoint_device returned after the mount.
 */
void kernel_unmount(struct fs *fs, dev_t device);

#endif
