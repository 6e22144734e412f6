#ifndef FS_FENCE_H
#define FS_FENCE_H

#include "fs/file/handle.h"

/*
 * Fences. Another client can delete the znode of a lock, and the next holder can write before this
 * mount hears of it. So a handle that holds a lock commits with a multi: a check that the lock's
 * znode exists, then the setData. That znode's name is never used again.
 *
 * The check takes space in the request, so the largest value is smaller under a lock. Attributes
 * are not fenced, because a multi cannot hold a setACL.
 */

/* Later commits depend on this znode; NULL: on none. path must stay valid until the next call. */
void fence_set(struct handle *handle, const char *path);

/* Whether the handle's commit depends on a lock. */
bool fence_covers(const struct handle *handle);

/* The request that sets the file's data to handle->commit.value. */
void fence_request(struct handle *handle, int32_t version, struct zk_request *ret_request);

/*
 * The reply to that request, as a plain setData would have got it. If the lock's znode is gone, the
 * outcome is that of an expired session.
 */
struct zk_reply fence_reply(const struct handle *handle, const struct zk_reply *reply);

#endif
