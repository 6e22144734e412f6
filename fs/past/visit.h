#ifndef FS_VISIT_H
#define FS_VISIT_H

#include "fs/past/old.h"
#include "fs/request/request.h"

/*
 * A request for an old node. The kernel enforces the modes of that time. A visit also enforces the
 * last modes of the same znodes, so that the past is no way around a later chmod: of the node, and
 * of every directory above it, because the kernel may have cached their names. In .zkfs/stale the
 * kernel enforces the last modes itself (latest.h).
 *
 * want is R_OK to read the node, X_OK to look a name up in it, or 0. need is as for old_get, of the
 * node's znode. then runs once, with 0 or an errno; the request and the node are held until then.
 */
typedef void (*visit_then_fn)(struct request *request, struct old *old, void *data, int error);
void visit_old(struct request *request, struct old *old, int want, unsigned need,
	       visit_then_fn then, void *data);

#endif
