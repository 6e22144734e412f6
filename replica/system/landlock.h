#ifndef REPLICA_SYSTEM_LANDLOCK_H
#define REPLICA_SYSTEM_LANDLOCK_H

#include <stddef.h>

/*
 * From now on this thread, and those that it starts, can execute no file and can write only to
 * /dev/null and below these directories. A directory that can't be opened is skipped.
 *
 * The caller has set no_new_privs. 0 or a negative errno; -ENOSYS if Landlock is not available.
 */
int landlock_confine(char *const *directories, size_t count);

#endif
