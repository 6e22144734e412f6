#ifndef FS_GONE_H
#define FS_GONE_H

#include "fs/request/request.h"

/*
 * Requests for an inode whose znode was removed, replaced or given another type. A caller reaches
 * such an inode in one of two ways, and FUSE does not say in which:
 *
 *  - By a name that the kernel still has in its cache. The answer is ESTALE: the kernel then looks
 *    the path up again and repeats the call, once.
 *  - By a descriptor or a working directory. ESTALE would reach the program, so the answer is that
 *    of a local disk: the last attributes for a stat, and ENOENT for anything else.
 *
 * A thread holds the inode if it returns to it after ESTALE (fs/inode/retry.h). A call that the
 * kernel does not repeat (fs/host/call.h) is treated alike at its first try.
 */

void gone_getattr(struct request *request, struct node *node);

/* Answer a request that would change or list the node with ESTALE or ENOENT. */
void gone_refuse(struct request *request, struct node *node);
/* The same for a LOOKUP in dir. */
void gone_refuse_lookup(struct request *request, struct node *dir);

#endif
