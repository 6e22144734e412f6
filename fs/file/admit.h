#ifndef FS_ADMIT_H
#define FS_ADMIT_H

#include "fs/file/file.h"

/*
 * Shells ignore what close(2) returns, so an edit fails at once if the server would refuse its
 * commit. The mount asks only when it has a reason to doubt:
 *
 *	EACCES   the ACL may have changed                                    access.h
 *	ESTALE   the commit compares, and the cached version is outdated     fs/cache/znode.h
 *	EDQUOT   a hard quota seems to be exceeded, or can't be read         allowance.h, a dry run
 *	ENOSPC   the leader is short of memory                               allowance.h, a dry run
 *
 * A dry run (src/zk/write_limits.h) costs a transaction. The first one of a handle has the exact
 * size. Later ones double it, or halve the distance to a refused size, so that a file needs a
 * logarithmic number of them.
 *
 * An outage is no refusal: an edit is admitted if a question fails, or after ADMIT_PATIENCE_MS.
 */

struct handle;

struct admit_edit {
	enum { ADMIT_EXTEND, ADMIT_APPEND, ADMIT_TRUNCATE } kind;
	size_t size; /* the least new size, the added size, or the new size */
};

struct admission *admit_new(struct fs *fs);
/* Call it after the client is gone. Those who still wait get EIO. */
void admit_free(struct admission *admission);

/*
 * Both return 0, an errno, or EINPROGRESS. Only after EINPROGRESS, then runs with the result in a
 * later turn, and the arguments must live until then.
 */
int admit_edit(struct request *request, struct handle *handle, struct admit_edit edit,
	       file_then_fn then, void *data);
/* Whether the limits allow an empty znode. */
int admit_create(struct request *request, const char *path, int32_t flags,
		 const struct zk_acls *acls, file_then_fn then, void *data);

/* A file is being opened for writing, which waits for the server anyway. */
void admit_prepare(struct fs *fs, struct bytes path);
/* The mount has stored a value of that size. */
void admit_note_stored(struct fs *fs, struct bytes path, size_t size, bool is_new);

#endif
