#ifndef REPLICA_STORE_STORE_REPLACE_H
#define REPLICA_STORE_STORE_REPLACE_H

#include "replica/store/store.h"
#include "replica/store/store_dir.h"

/*
 * Replaces the store of a stopped server with a new one, and keeps the old one, however damaged:
 *
 *	dataDir/restore.new/zkfs-1     the new store, while it is written
 *	dataDir/restore.new/old-data   the name ASIDE; from here on the replacement is decided
 *	dataDir/ASIDE/zkfs-1           the old store
 *	dataLogDir/ASIDE/zkfs-1        its log, if that has a directory of its own
 *
 * A crash before the decision leaves the old store in place. After the decision, whoever next
 * starts the server or begins a replacement completes it. So the server never starts empty.
 *
 *	store_replace_begin(&replacement, data_dir, log_dir, &refusal)
 *	... the caller makes a store whose data_dir is replacement.staging, and closes it ...
 *	store_replace_commit(&replacement, &refusal)
 *	store_replace_end(&replacement)
 */
struct store_replacement {
	const char *data_dir; /* both belong to the caller */
	const char *log_dir;
	char *staging;
	int staging_fd;       /* locked */
	struct store_dir old; /* locked */
	/* After the commit: where the old data is. NULL if there was none in that directory. */
	char *data_aside;
	char *log_aside;
};

/* Both directories must exist. -EBUSY: the server, or another replacement, is running. */
int store_replace_begin(struct store_replacement *replacement, const char *data_dir,
			const char *log_dir, struct error *ret_error);
/* It is durable when it returns. What root has made goes to the owner of the directory. */
int store_replace_commit(struct store_replacement *replacement, struct error *ret_error);
/* Call it after a failed begin too. Without a commit, the new store is removed. */
void store_replace_end(struct store_replacement *replacement);

/* Return the error that store_replace_begin would give for a store that can't be moved aside. */
int store_replace_check(const char *data_dir, const char *log_dir, struct error *ret_error);

/* For a starting server: completes a replacement that was interrupted, if there is one. */
int store_replace_resume(const char *data_dir, const char *log_dir, struct error *ret_error);
bool store_replace_is_pending(const char *data_dir);

#endif
