#ifndef REPLICA_DATA_RESTORED_GRANTS_H
#define REPLICA_DATA_RESTORED_GRANTS_H

#include "src/base/buf.h"
#include "src/zk/grants.h"

/*
 * Append lines that say what a restore does to the grants, or nothing if both trees are open.
 * was_closed is about the data that is replaced, and `present` is its table, or NULL if that is
 * unknown. `restored` is NULL if the restored tree is open.
 */
void restored_grants_describe(struct buf *text, bool was_closed, const struct zk_grants *present,
			      const struct zk_grants *restored);

#endif
