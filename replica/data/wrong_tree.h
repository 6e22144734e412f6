#ifndef REPLICA_DATA_WRONG_TREE_H
#define REPLICA_DATA_WRONG_TREE_H

#include "src/base/error.h"

/*
 * The files in dataDir that concern a wrong tree (zab/suspect.h):
 *
 *	tree-is-wrong   The member must replace its tree. A takeover, the server or the operator
 *	                creates this file. It also records that the tree has been saved.
 *	replaced-tree/  A backup of the last tree that was wrong.
 */
#define WRONG_TREE_FLAG   "tree-is-wrong"
#define WRONG_TREE_BACKUP "replaced-tree"

bool wrong_tree_is_flagged(const char *data_dir);
int wrong_tree_set_flag(const char *data_dir, bool is_wrong, struct error *ret_error);

/* Sets the flag, and makes the backup once. This blocks, so it is not for the loop's thread. */
int wrong_tree_save(const char *data_dir, const char *log_dir, struct error *ret_error);
bool wrong_tree_has_backup(const char *data_dir);

#endif
