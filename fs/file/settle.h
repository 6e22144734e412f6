#ifndef FS_SETTLE_H
#define FS_SETTLE_H

#include "fs/file/handle.h"
#include "fs/file/policy.h"

/*
 * Settling: committing all that is uncommitted of a file, or of several, before
 * something else is done. fs/file/file.h has the functions for other modules.
 */

/* ---- waiting for several things ---- */

struct join;
/* A join runs then after join_end, and a join_done for each join_wait. */
struct join *join_begin(file_then_fn then, void *data);
void join_wait(struct join *join);
void join_done(void *join, int error); /* a file_then_fn; the first error counts */
void join_end(struct join *join);

/* Let each draft of the file react to an event that the thread has caused. then may be NULL. */
void file_react(struct file *file, enum policy_event event, pid_t thread, file_then_fn then,
		void *data);

#endif
