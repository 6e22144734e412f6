#ifndef FS_REPAIR_H
#define FS_REPAIR_H

#include "fs/core/fs.h"

/*
 * No transaction can depend on an ACL, and no watch reports a setACL. To save a round trip, a
 * create or a mv can go out with an ACL from the cache, right after a getACL that checks it. If
 * that shows another ACL, the new znode is repaired before the caller gets its answer.
 */

struct repair_order {
	struct bytes path;
	struct zk_acls acls; /* empty if the server hides the right one */
	int32_t aversion;    /* of the wrong one */
	bool may_delete;     /* the znode is new, and is deleted again if the repair fails */
};

/* then gets 0, or EIO, which has been logged. */
void repair_acl(struct fs *fs, const struct repair_order *order,
		void (*then)(void *data, int error), void *data);

#endif
