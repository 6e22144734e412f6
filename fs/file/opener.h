#ifndef FS_OPENER_H
#define FS_OPENER_H

#include <sys/types.h>

#include "fs/host/process.h"

/*
 * The opener of a handle is the process (thread group) whose open(2) has made it. Descriptors are
 * inherited, so others may write and close it too. An opener of 0 is not known.
 */

/* Whether the process has closed all its files for good. */
bool opener_has_ended(pid_t opener);

/* Whether the thread belongs to the process `opener`. */
bool opener_is_process_of(pid_t opener, pid_t thread);
/*
 * Whether it belongs to the process `opener` or to a descendant of that. Process 1 has only itself:
 * it adopts whatever is left behind.
 */
bool opener_is_ancestor(pid_t opener, pid_t thread);

#endif
