#ifndef FS_MEMORY_H
#define FS_MEMORY_H

#include "fs/core/fs.h"

/*
 * Keeps the nodes, the cache of znodes, the watches and the past within the option cache=, and
 * returns freed memory to the system. It works in short slices between the turns of the loop, so no
 * handler finds a node or an entry gone in the middle of its work. The slices also drive
 * inval_continue.
 *
 * Once half of the limit is used, nodes age and are pruned until they take a sixteenth of it. The
 * kernel keeps those that are in use, and before Linux 6.18 all of them. They then displace the
 * cache, except for a small share that read-ahead needs, and may exceed the limit. So do open
 * files, up to the bound of fs/core/budget.h.
 */
struct memory *memory_new(struct fs *fs);
void memory_free(struct memory *memory);

/* Append its lines of .zkfs/status. */
void memory_print_status(const struct memory *memory, struct buf *buf);

#endif
