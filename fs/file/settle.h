#ifndef FS_SETTLE_H
#define FS_SETTLE_H

#include "fs/base/join.h"
#include "fs/file/handle.h"
#include "fs/file/policy.h"

/*
 * Settling: committing all that is uncommitted of a file, or of several, before
 * something else is done. fs/file/file.h has the functions for other modules.
 */

/* Let each draft of the file react to an event that the thread has caused. then may be NULL. */
void file_react(struct file *file, enum policy_event event, pid_t thread, file_then_fn then,
		void *data);

#endif
