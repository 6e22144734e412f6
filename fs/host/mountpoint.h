#ifndef FS_MOUNTPOINT_H
#define FS_MOUNTPOINT_H

#include <stdint.h>
#include <sys/types.h>

/* Mount points: what is mounted where, from /proc/self/mountinfo. */

/* The file system type as mountinfo and mount(8) show it. */
#define MOUNTPOINT_TYPE "fuse.zkfs"

/*
 * Remove dead mounts from dir, with all that waits on them: a daemon that was
 * killed leaves one, on which every call fails with ENOTCONN. 0, or a negative
 * errno.
 */
int mountpoint_clean(const char *dir);

/* Whether dir itself is the root of a zkfs mount now. */
bool mountpoint_is_zkfs(const char *dir);

/* Returns the device of the top mount at dir, or 0 if mountinfo lists none or is unreadable. */
dev_t mountpoint_device(const char *dir);

/* Whether path, which need not exist yet, lies on a zkfs mount. */
bool mountpoint_is_inside_zkfs(const char *path);

/*
 * How long a request to a FUSE file system may take before the kernel ends the mount, less what
 * a clean answer needs; 0: as long as it wants. Since Linux 6.15, fs.fuse.max_request_timeout is
 * such a limit. So is default_request_timeout, but the mount then asks for the longest one instead.
 */
enum { MOUNTPOINT_REQUEST_TIMEOUT_S = UINT16_MAX };
uint64_t mountpoint_request_max_ms(void);

#endif
