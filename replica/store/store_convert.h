#ifndef REPLICA_STORE_STORE_CONVERT_H
#define REPLICA_STORE_STORE_CONVERT_H

#include "replica/store/store_tree.h"

/*
 * Conversion of a tree database to the current format (store_tree_schema.h).
 *
 * The rows are copied to tree.new.db, which every zkfsd removes at its start. One rename then puts
 * the copy in the place of the original. So after a crash or an error, the store has the same tree
 * in one format or the other. The disk needs free space for the copy. Progress goes to the log.
 */

/*
 * tree is open for writing, and its directory is locked. It is open in the current format
 * afterwards; after a failure it may be closed.
 */
int store_convert_tree(struct store_tree_db *tree, const struct store_dir *dir, uint32_t generation,
		       struct error *ret_error);

#endif
