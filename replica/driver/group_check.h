#ifndef REPLICA_DRIVER_GROUP_CHECK_H
#define REPLICA_DRIVER_GROUP_CHECK_H

#include <sys/types.h>

#include "src/io/loop.h"

/*
 * A check finds out whether a user is in a group. It runs on libuv's thread pool, because the user
 * database may be on the network. It frees itself after its callback.
 */
struct group_check;

typedef void group_check_on_done(uid_t user, bool is_member, void *data);

struct group_check *group_check_start(struct loop *loop, uid_t user, gid_t group,
				      group_check_on_done *on_done, void *data);
/* The callback is not called. NULL is ignored. */
void group_check_abandon(struct group_check *check);

#endif
