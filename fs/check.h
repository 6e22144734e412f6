#ifndef FS_CHECK_H
#define FS_CHECK_H

#include "fs/core/fs.h"

/*
 * Checks of the mount's invariants, for tests: the environment variable ZKFS_CHECK turns them on. A
 * violation ends the process. They run after each FUSE request and each turn of the loop. On a
 * mount with more than CHECK_ITEMS_PER_STEP znodes and nodes, they run less often, at the same
 * total cost.
 */
enum { CHECK_ITEMS_PER_STEP = 128 };

/* NULL if the checks are off. The other two functions accept that. */
struct check *check_new(struct fs *fs);
void check_free(struct check *check);
void check_step(struct check *check);

#endif
