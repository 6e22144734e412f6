#ifndef FS_LINK_H
#define FS_LINK_H

#include "fs/core/request.h"

/*
 * readlink(2). With the option posix, a symbolic link is a znode whose value is the target, and
 * whose stored type says so. The kernel caches no target, and the mount never interprets one.
 */
void link_read(struct request *request, struct node *node);

#endif
