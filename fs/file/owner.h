#ifndef FS_OWNER_H
#define FS_OWNER_H

#include "fs/file/file.h"

/*
 * Ask the ensemble whether this session owns the ephemeral of a node, which the caller holds. then
 * gets 0, ESTALE if the znode is gone or belongs to another session, or the errno of a failure.
 *
 * Scripts take the success of `echo >.ephemeral/leader` as proof that they lead, and shells report
 * only the errors of open(2). Neither the cache nor one server's tree is such a proof, so the Stat
 * is read after a transaction that changes nothing: only a quorum can commit that.
 */
void owner_confirm(struct request *request, const struct node *node, file_then_fn then, void *data);

#endif
