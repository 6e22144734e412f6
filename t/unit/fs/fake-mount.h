#ifndef T_UNIT_FAKE_MOUNT_H
#define T_UNIT_FAKE_MOUNT_H

#include "fs/core/fs.h"

/*
 * A mount of the server in fake-znodes.h: the cache, the nodes, and what hears
 * of changes are the real ones; what they raise is written down. The kernel
 * holds /d with the file /d/f in it; there is /d/old besides.
 */
struct fs *fake_mount_begin(bool one_shot);
void fake_mount_end(struct fs *fs);

/* The kernel looks path up, and keeps it. */
struct node *fake_mount_hold(struct fs *fs, const char *path, enum node_kind kind);

/* How often the kernel was told to drop the attributes of a path. */
extern unsigned fake_mount_inval_count;

/* The events raised since the last look are these: "MODIFY /d/f, DELETE /d/old". */
void assert_raised(const char *events);
/* The same for some of them. */
void assert_raised_also(const char *events);

#endif
