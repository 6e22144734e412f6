#ifndef FS_LINK_H
#define FS_LINK_H

#include "fs/request/request.h"

/*
 * readlink(2). A symbolic link is a znode whose value is the target, and
 * whose stored type says so. fs/request/confine.h decides whether the kernel may follow it.
 */
void link_read(struct request *request, struct node *node);

#endif
