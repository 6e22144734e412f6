#ifndef FS_OPENER_H
#define FS_OPENER_H

#include <sys/types.h>

#include "fs/core/process.h"

/*
 * Openers: the FLUSH of which process commits a handle. Descriptors are
 * inherited: in `{ echo a; date; echo b; } > f` the exit of date sends a FLUSH
 * too, and a commit there would show everybody the first half. So only the
 * process (thread group) that opened the file commits it; its children don't, as
 * long as it lives.
 *
 * FUSE names callers by thread id, as seen from the mount's pid namespace; 0 for
 * one that can't be seen from here. For such callers fs/file/file.c compares lock
 * owners instead: each process has its own, but OPEN does not carry it. So the
 * first process that closes a descriptor of the handle, or writes to it, is taken
 * for the opener. In a redirection that is the shell.
 */

/*
 * Whether a FLUSH by caller commits what the process group `opener` (0: not
 * known) has written. Pure: leader is what became of the process with that id.
 */
bool opener_decides(pid_t opener, const struct process *caller, const struct process *leader);

/* The same, reading /proc only where the ids alone don't tell. */
bool opener_flush_commits(pid_t opener, pid_t caller_thread);

/* Whether the thread belongs to the process `opener`. */
bool opener_is_process_of(pid_t opener, pid_t thread);
/*
 * Whether it belongs to the process `opener` or to a descendant of that. Process 1 has only itself:
 * it adopts whatever is left behind.
 */
bool opener_is_ancestor(pid_t opener, pid_t thread);

#endif
