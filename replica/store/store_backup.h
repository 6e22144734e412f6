#ifndef REPLICA_STORE_STORE_BACKUP_H
#define REPLICA_STORE_STORE_BACKUP_H

#include <stddef.h>

#include "replica/store/store.h"

/*
 * A copy of a server's databases, whether it runs or not: of one zxid, with all that was
 * in its log before. They are only read.
 *
 * The copy is another server's data directory: a standalone that is started with it serves it, and
 * in an ensemble its standing is ZAB_COPY (replica/quorum/standing.h).
 */
struct store_backup_summary {
	zxid_t tree_zxid;
	zxid_t last_zxid;   /* of the log behind the tree */
	size_t znode_count; /* of the tree */
};

/*
 * data_dir and log_dir are the server's. to is made, or has no server's data. When 0 is returned
 * the copy is durable, and was read again; otherwise there is none.
 */
int store_backup(const char *data_dir, const char *log_dir, const char *to,
		 struct store_backup_summary *ret_summary, struct error *ret_error);

/* The same for a tree that is known to be wrong. Its digest and structure are not checked. */
int store_backup_as_evidence(const char *data_dir, const char *log_dir, const char *to,
			     struct error *ret_error);

/*
 * Like store_backup, for a store that write makes in the data directory that it is given, and that
 * must end at last_zxid.
 */
typedef int store_backup_write_fn(const char *directory, void *data, struct error *ret_error);
int store_backup_make(const char *to, zxid_t last_zxid, store_backup_write_fn *write, void *data,
		      size_t *ret_znode_count, struct error *ret_error);

#endif
