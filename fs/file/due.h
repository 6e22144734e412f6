#ifndef FS_DUE_H
#define FS_DUE_H

#include "fs/file/file.h"

/*
 * Due attributes: those that were set on an open file and wait for its commit. This mount shows
 * them at once (node->due). They wait in three cases:
 *
 *  - the file is unborn, so its create can carry them;
 *  - an mtime is set while a write is uncommitted, whose commit would replace that time;
 *  - the caller has just created the file with O_EXCL, and takes no permission away. tar and cp -p
 *    set time, owner and mode one by one, and this makes one setACL of them.
 *
 * A handle has the duty to store them (handle->duty). That counts as uncommitted, so whatever
 * settles the file stores them, too.
 */

/* Whether others lose a permission. They must lose it before the value is committed. */
bool due_restricts(const struct fs *fs, const struct node *node, const struct attrs *change);
/* Show the change from now on. The caller sees to it that it is stored. */
void due_add(struct node *node, const struct attrs *change);

/* True: the change is due now, or needs no server because the file is unlinked. */
bool due_defer(struct node *node, const struct viewer *caller, const struct author *author,
	       const struct attrs *change);

/* The caller writes or truncates. Unless that is root, the commit clears setuid and setgid. */
void due_clear_setuid(struct handle *handle, const struct viewer *caller);
/* The same after a setData, for bits that another client has set while the file was open. */
void due_check_setuid(struct handle *handle);

/* These fields are no longer due: a later change replaces them. */
void due_cancel(struct node *node, unsigned fields);

/*
 * The first setData of a new file is about to be sent. The attributes go right before it, so other
 * mounts read them at its event, and due_store usually finds nothing left to do.
 */
void due_store_ahead(struct handle *handle, size_t size, int32_t version);
/* For a commit: store what is due. mzxid is that of the value it has written, or 0. */
void due_store(struct handle *handle, zxid_t mzxid, file_then_fn then, void *data);
/* For a commit that has failed. An unlinked file keeps what was due, in memory. */
void due_drop(struct handle *handle);

#endif
