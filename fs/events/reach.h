#ifndef FS_REACH_H
#define FS_REACH_H

#include <sys/types.h>

/*
 * How the notifier process (fs/events/notifier.h) reaches the directories of the mount, without
 * ever touching another file system.
 *
 * As root it acts on a private clone of the mount (open_tree(2)). The clone does not make
 * umount(8) fail with EBUSY, but it would keep the file system alive. So it is dropped as soon as
 * no mount of the file system is left in any mount namespace that /proc shows. The kernel reports
 * changes of the notifier's own namespace; the others are looked at every REACH_POLL_MS, and only
 * while the own one has no mount.
 *
 * Without a clone, each command opens the mount point and compares st_dev. When the first mount
 * point is gone, the bind mounts in the own namespace are tried.
 *
 * Paths are resolved beneath that, following no link and crossing no mount.
 */
enum { REACH_POLL_MS = 1000 };

struct reach {
	int mountinfo; /* poll it for POLLPRI; -1: not open */
	int clone;     /* -1: there is none */
	char *dir;     /* the first mount point */
	dev_t device;
	bool is_attached;
	bool is_elsewhere; /* only other mount namespaces have a mount */
};

void reach_init(struct reach *reach);

/* The mount is at dir now. 0 or a negative errno. */
int reach_attach(struct reach *reach, const char *dir);

/* Call it when mountinfo has changed, and every REACH_POLL_MS while is_elsewhere. */
void reach_check(struct reach *reach);

/*
 * Open a directory with O_PATH. path is relative to the root of the mount, which is "". Returns the
 * descriptor or a negative errno; -ENODEV when no mount is left.
 */
int reach_open(const struct reach *reach, const char *path);

#endif
