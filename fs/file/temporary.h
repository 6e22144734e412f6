#ifndef FS_TEMPORARY_H
#define FS_TEMPORARY_H

#include "fs/file/file.h"

/*
 * The attributes of a temporary file. sed -i and rsync create one with mkstemp(3), give it a mode
 * and a time, and rename it. Those attributes stay due (fs/file/due.h) until the rename, which
 * stores them in its own transaction. So the file stays private under its temporary name, and an
 * edit takes three transactions.
 *
 * Only the creator's changes wait, and only if they take no permission away. Without a rename, they
 * are stored before the creator's next change, at a sync or an unlock, or after TEMPORARY_WAIT_MS.
 */

bool temporary_may_defer(const struct fs *fs, const struct node *node, const struct viewer *caller,
			 const struct attrs *change);
void temporary_defer(struct fs *fs, struct node *node, const struct author *author,
		     const struct attrs *change);

/* A rename of any node begins, has stored what was due, and ends. */
void temporary_pause(struct fs *fs, const struct node *node);
void temporary_renamed(struct fs *fs, struct node *node);
void temporary_resume(struct fs *fs, const struct node *node);

/*
 * file_after_released, which also stores what waits of the caller's files, and of node (or NULL).
 */
void file_before_change(struct fs *fs, const struct viewer *caller, const struct node *node,
			file_then_fn then, void *data);
/* The same for the files of all callers. */
void file_before_sync(struct fs *fs, file_then_fn then, void *data);

void temporary_free_all(struct fs *fs);

#endif
