#ifndef REPLICA_STORE_STORE_CONVERT_H
#define REPLICA_STORE_STORE_CONVERT_H

#include "replica/store/store_tree.h"

/*
 * Conversion of a tree database to the current format or to format 1 (store_tree_schema.h).
 *
 * The rows are copied to tree.new.db, which every zkfsd removes at its start. One rename then puts
 * the copy in the place of the original. So after a crash or an error, the store has the same tree
 * in one format or the other, and a zkfsd that knows only format 1 either serves it or refuses it.
 * The disk needs free space for the copy. Progress goes to the log.
 */

/*
 * tree is open for writing, and its directory is locked. It is open in the given format
 * afterwards; after a failure it may be closed.
 */
int store_convert_tree(struct store_tree_db *tree, const struct store_dir *dir, uint32_t generation,
		       int format, struct error *ret_error);

/*
 * Converts the tree of a stopped server to format 1, if it is not of that format already.
 * Errors are those of store_open, and -ENOENT if there is no store.
 */
int store_downgrade(const struct store_options *options, struct error *ret_error);

#endif
