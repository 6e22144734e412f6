#ifndef REPLICA_DATA_RESTORED_GRANTS_H
#define REPLICA_DATA_RESTORED_GRANTS_H

#include "replica/tree/tree.h"
#include "src/base/buf.h"
#include "src/zk/grants.h"

/*
 * A restore keeps the revocations of the data that it replaces, the present data:
 *
 *  - A revoked name stays revoked, also in the data of another ensemble.
 *  - A removed row stays removed, if the present table is a later state of the restored one.
 *  - If that removes an administrator, the present administrators stay.
 *  - Data without a table gets the present one, so a closed ensemble stays closed.
 *
 * A second restore of the same source gives the same table.
 */

/* Return a new tree that has only the table of that one, or NULL if it has none. */
struct tree *restored_grants_save(const struct tree *tree);

/*
 * Apply those rules to the restored tree, and append lines that say what has become of the grants.
 * `saved` is from the present data, or NULL. is_complete is false if that data was closed, and some
 * or all of it could not be read. `initial` is the table of the configuration, or NULL.
 */
void restored_grants_keep(struct tree *tree, const struct tree *saved, bool is_complete,
			  struct zk_grants *initial, struct buf *text);

/* Mix the tree's table into the hash. The digest of a tree leaves it out. */
uint64_t restored_grants_hash(const struct tree *tree, uint64_t hash);

#endif
