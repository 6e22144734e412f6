#ifndef REPLICA_APACHE_APACHE_SOURCE_H
#define REPLICA_APACHE_APACHE_SOURCE_H

#include <stdint.h>

#include "replica/store/store.h"
#include "replica/tree/tree.h"

/* Data in Apache's format that an operator names, read into memory as a whole. */
struct apache_source {
	struct tree *tree;       /* its zxid is at least every czxid, mzxid and pzxid in it */
	int64_t epoch;           /* the highest of the tree's zxid and the folder's epoch files */
	bool has_partial_end;    /* as in struct apache_base */
	bool contradicts_digest; /* the tree does not have the source's digest; the log says so too
				  */
};

/*
 * path is a snapshot file, a version-2 folder under any name, or a folder that contains version-2.
 * A folder yields its newest complete snapshot with all later transactions applied. log_path is
 * the folder that corresponds to it below dataLogDir, or path again.
 *
 * The caller frees the tree. An error is a negative errno with a sentence: -EBADMSG if data is
 * damaged or missing (a folder needs a log), -ENOENT if the folder has no snapshot and no log.
 */
int apache_source_load(const char *path, const char *log_path, bool extended_types,
		       struct apache_source *ret_source, struct error *ret_error);

#endif
