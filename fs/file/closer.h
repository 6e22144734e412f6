#ifndef FS_CLOSER_H
#define FS_CLOSER_H

#include "fs/file/handle.h"

/*
 * Closers. The kernel sends a FLUSH for each descriptor that any process closes, also by dup2(2) or
 * by its death. While the closer waits for the answer, /proc shows what fs/file/policy.h needs to
 * know about it.
 *
 * FUSE names a caller by its thread ID, which is 0 outside the mount's PID namespace. Such callers
 * differ only by their lock owners, which OPEN does not carry. So the first one that writes or
 * closes is taken for the opener. In a redirection, that is the shell.
 */

/* Return whether this FLUSH commits the handle. It may discard the draft instead. */
bool closer_commits(struct handle *handle, pid_t thread, uint64_t lock_owner);

/*
 * Whether a closer waits for a late commit. close(2) reports the delay instead, and a killed
 * process must be able to end.
 */
bool closer_must_wait(pid_t thread);

/* The error of a FLUSH of a handle whose draft has been discarded. */
int closer_discard_error(const struct handle *handle, pid_t thread);

/* A FLUSH is about to release a lock, which commits the closer's other handles of the file. */
void closer_before_unlock(struct file *file, pid_t thread);

#endif
