#ifndef FS_FENCE_H
#define FS_FENCE_H

#include "fs/file/handle.h"

/*
 * Fences: the locks on which the commit of a handle depends, and which its transaction checks
 * (fs/core/checks.h). They are the handle's own lock, shared or not, and the grants under which its
 * draft was edited. A grant stops counting once the server has confirmed its release. One that is
 * lost fails the draft, even after the lock's descriptor has been closed.
 *
 * The checks take space in the request, so the largest value is smaller under a lock.
 */

/* The znode of the handle's own lock, or NULL. path must stay valid until the next call. */
void fence_set(struct handle *handle, const char *path);

/* The request is about to edit the handle's draft. Return 0, or EIO if it must not. */
int fence_edit(struct handle *handle, const struct request *request);

#endif
