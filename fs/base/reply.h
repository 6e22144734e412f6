#ifndef FS_REPLY_H
#define FS_REPLY_H

#include <stddef.h>
#include <stdint.h>

#include "src/zk/client.h"
#include "src/zk/record.h"

/*
 * Replies: what the final reply to a request says. Where the reply itself was
 * lost, the client may know only that the request was applied (RESOLVED); there is
 * no body then, and a Stat only for a create.
 */

/*
 * The positive errno of a reply, 0 for success: the code's where there is one,
 * ETIMEDOUT (TIMED_OUT), ECONNABORTED (DROPPED), or EIO.
 */
int reply_errno(const struct zk_reply *reply);

/* For a change: whether it may have been applied, although the reply is no success. */
bool reply_is_unknown(const struct zk_reply *reply);

/* The same of a multi: the errno of the operation that failed, with its code and position. */
int reply_multi_errno(const struct zk_reply *reply, int32_t *ret_code, size_t *ret_at);

/* The Stat after a setData that has succeeded; false if the reply has none. */
bool reply_stat(const struct zk_reply *reply, struct zk_stat *ret_stat);

/* The same of a create, with the path; that is left as it is where only the Stat is known. */
bool reply_created(const struct zk_reply *reply, struct zk_create2_response *ret_created);

/* Each returns 0 and the answer to a getACL, getData or getChildren2, or a positive errno. */
int reply_acl(const struct zk_reply *reply, struct zk_get_acl_response *ret_response);
int reply_data(const struct zk_reply *reply, struct zk_get_data_response *ret_response);
int reply_children(const struct zk_reply *reply, struct zk_get_children2_response *ret_response);

#endif
