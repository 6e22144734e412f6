#ifndef FS_PRIVACY_WALK_H
#define FS_PRIVACY_WALK_H

#include "fs/core/fs.h"

/*
 * A directory has become private, or is no longer. Narrow or widen the ACLs of all znodes below it
 * (fs/modes/privacy.h). A directory comes before its children, so that new ones inherit the result.
 *
 * then gets 0 or the first errno, which has been logged. The walk goes on after a refusal.
 */
void privacy_walk(struct fs *fs, struct bytes path, bool narrows, mode_t old_mode,
		  void (*then)(void *data, int error), void *data);

#endif
