#ifndef REPLICA_IO_RESTORE_SOURCE_H
#define REPLICA_IO_RESTORE_SOURCE_H

#include <stdint.h>

#include "replica/config/configuration.h"
#include "replica/data/data_summary.h"
#include "replica/store/store_reader.h"
#include "replica/tree/tree.h"

/* What --restore, --recover and --verify read, as a whole and without changing it. */
struct restore_source {
	struct tree *tree;           /* with every transaction that the source has logged */
	struct data_summary summary; /* Only restore_source_summarize sets it. */
	int64_t epoch;               /* the highest that the source knows */
	zxid_t last_zxid;  /* If the tree ends before it, the writes up to here are missing. */
	bool is_doubtful;  /* Apache's log ends in a partial entry, or contradicts its digests. */
	struct error flaw; /* Why it had to be read as a live copy (live_copy.h), or empty. */
};

/* Whether path is a folder or a snapshot file, and so no configuration. */
bool restore_source_is_one(const char *path);

/*
 * path is absolute, and one of these:
 *
 *	a folder that contains zkfs-1, such as a backup, or zkfs-1 itself
 *	a folder that contains version-2, or version-2 itself
 *	a snapshot file in Apache's format
 *
 * config may be NULL. If path is inside its dataDir, the log is at the same place in its
 * dataLogDir. The log of a live copy is applied up to its first gap. The caller frees the tree.
 */
int restore_source_load(const char *path, const struct config *config,
			struct restore_source *ret_source, struct error *ret_error);

/* The same for the store of that configuration, whose log may lack only its end. */
int restore_source_load_own(const struct config *config, const struct store_files *files,
			    struct restore_source *ret_source, struct error *ret_error);

/*
 * Like restore_source_load without a configuration, but return the summary instead of the tree.
 * Only Apache's files and a live copy whose files contradict each other need memory for the tree.
 */
int restore_source_summarize(const char *path, struct restore_source *ret_source,
			     struct error *ret_error);

#endif
