#ifndef FS_STATFS_H
#define FS_STATFS_H

#include "fs/request/request.h"

/*
 * df(1). Within a quota: its limits, and what is used of them. Else the number
 * of znodes, and a size that stands for "no limit": no server tells one, df
 * hides a mount of size 0, and programs check for free space. The latter is also
 * the answer while no server is connected.
 */
void statfs_get(struct request *request, struct node *node);

#endif
