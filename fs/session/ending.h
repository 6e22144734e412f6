#ifndef FS_ENDING_H
#define FS_ENDING_H

#include <uv.h>

#include "fs/core/fs.h"
#include "fs/host/service.h"
#include "fs/request/request.h"

/*
 * A stopping mount ends its session in three steps:
 *
 *  1. It keeps serving until the leased locks are released (fs/lock/lock.h), for at most half of
 *     the session timeout, or as long as a holder has asked for. zkrun stops its commands
 *     meanwhile. They, and whoever stores their output, close their files whether finished or
 *     not, so only fsync commits those files. For that half, it also waits for a service that
 *     is stopped together with it (fs/host/service.h).
 *  2. It commits closed files and appends, and accepts no more writes or locks. Files that are
 *     still being written keep their old values.
 *  3. It closes the session. If a leased lock remains, its holder may still be running, so the
 *     mount releases only the other locks, and leaves the session to expire.
 */
struct ending {
	struct fs *fs;
	uv_timer_t timer;
	struct service service;
	msec_t deadline_ms; /* for steps 2 and 3 */
	bool is_overdue;    /* the session was not closed by then, and the loop is stopped */
};

void ending_init(struct ending *ending, struct fs *fs);
void ending_begin(struct ending *ending);
/*
 * Call this before each FLUSH of a file. zkrun kills its command when the mount stops or is
 * detached, and the exit of such a writer must not commit a partial value.
 */
void ending_note_flush(const struct request *request, const struct fuse_file_info *fi);
/* The struct must stay valid until the loop is released. */
void ending_release(struct ending *ending);

#endif
