#ifndef FS_RESCUE_H
#define FS_RESCUE_H

#include <sys/types.h>

#include "fs/core/fs.h"

/*
 * A draft that can't be committed is saved as a local file, because its writer may never learn of
 * the failure. Each writer has a private directory for each kind, whose oldest files are removed
 * to stay within a limit. A thread writes the files, so a slow disk delays no request.
 *
 * The directories are in $XDG_STATE_HOME/zkfs-drafts. Its default is /var/lib for root, and
 * ~/.local/state for other users.
 */
struct rescue;

enum rescue_kind {
	RESCUE_LOST,
	/* Conflicts and refused writes. They can be frequent, and must not displace the others. */
	RESCUE_REFUSED,
};

struct rescue *rescue_new(struct fs *fs);
/* The drafts that are still queued are saved before the loop is released. */
void rescue_free(struct rescue *rescue);

/* Save what `user` has written to the znode `path`, and log where. `bytes` is empty afterwards. */
void rescue_save(struct rescue *rescue, enum rescue_kind kind, const char *path, uid_t user,
		 struct buf *bytes);

#endif
