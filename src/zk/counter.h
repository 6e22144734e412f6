#ifndef ZK_COUNTER_H
#define ZK_COUNTER_H

#include "src/zk/client_request.h"
#include "src/zk/record.h"

/*
 * The sequence counter of a znode is the number that its next sequential child gets. The create of
 * any child adds one to it.
 *
 * A raise is zkfsd's extension that sets a counter to at least N. It is two parts of a multi:
 *
 *	create	a persistent child without data, whose ACL is the one entry "zkfs-counter:N"
 *	delete	the same child
 *
 * The leader makes an ordinary transaction of them, in which nobody may read the child. A create
 * transaction carries the parent's new counter, so every follower can forward and apply a raise.
 * A leader without the extension answers INVALIDACL.
 *
 * The client needs the admin permission on the znode, unless the same multi has created it. The
 * create and delete permissions and quotas do not apply. A malformed raise is BADARGUMENTS.
 */

int32_t zk_counter_of(const struct zk_stat *stat);

/* Append both parts. */
void zk_request_multi_raise(struct zk_request *multi, struct bytes child, int32_t counter);

/* Whether a create with this ACL begins a raise. The counter is -1 if it is malformed. */
bool zk_counter_read_raise(const struct zk_acls *acls, int32_t *ret_counter);

#endif
