#ifndef REPLICA_DATA_BACKUP_TREE_H
#define REPLICA_DATA_BACKUP_TREE_H

#include "replica/config/configuration.h"
#include "replica/store/store_reader.h"

/* A tree in memory becomes a backup (store/store_backup.h). */
struct backup_tree {
	struct tree *tree; /* The call may free it, and then sets this to NULL. */
	const struct config *config;
	const struct store_files *source; /* The backup is no more readable than these folders. */
	int64_t accepted_epoch;           /* A restore continues above it. */
};

int backup_tree_write(struct backup_tree *backup, const char *dir, size_t *ret_znode_count,
		      struct error *ret_error);

#endif
