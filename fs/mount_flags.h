#ifndef FS_MOUNT_FLAGS_H
#define FS_MOUNT_FLAGS_H

#include "fs/core/fs.h"
#include "src/base/error.h"

/*
 * The options that the kernel enforces, and remount.
 *
 * zkfs itself enforces ro (fs->kernel.is_read_only), in every mount namespace. A read-only file
 * system would refuse the notifier too. But the flag of a mount point is what access(2), statvfs(3)
 * and /proc/mounts show, and it does not affect the notifier's clone (fs/events/reach.h). So that
 * flag is set as well wherever the notifier has a clone or is not needed.
 */

/* The options for libfuse, as text that the caller frees. */
char *mount_flags_text(const struct fs_options *options);

/* Set the flags that libfuse can't. The notifier must be attached. 0 or a negative errno. */
int mount_flags_apply(const struct fs *fs, struct error *ret_error);

/*
 * With auto_unmount, return a copy of the FUSE descriptor that must stay open until the unmount;
 * otherwise -1. Call it after the mount.
 */
int mount_flags_keep_auto_unmount(const struct fs *fs);

/*
 * The command `mount -o remount`, in a process of its own. Returns an exit status. It changes
 * nothing if a given option differs from the running mount's and can't be changed.
 */
int mount_flags_remount(const struct fs_options *options, struct error *ret_error);
/* Answer an ioctl(2) on .zkfs/status, which is how that command reaches the mount. */
void mount_flags_ioctl(struct fs *fs, fuse_req_t fuse, unsigned command, struct bytes input);

#endif
