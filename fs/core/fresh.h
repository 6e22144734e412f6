#ifndef FS_FRESH_H
#define FS_FRESH_H

#include <stdint.h>

#include "src/base/list.h"
#include "src/client/client.h"
#include "src/zk/read_lease.h"

struct fs;

/*
 * Once the call that commits a write has returned, no later call on any mount misses it. The
 * protocol is that of src/zk/read_lease.h, and these modules are the mount's part of it:
 *
 *	fs/session/gate.h            a request that shows something waits for a lease, or for a sync
 *	fs/events/recall.h   a recall is confirmed when the kernel has dropped what has changed
 *	here                 the kernel's cache ends with the lease, and a change's answer waits
 *
 * A mount with the option nocto does none of this.
 */
struct fresh {
	struct zk_read_lease lease;
	bool is_listening; /* The server reports the changes that no event does. */
	bool has_limits;   /* It has sent a note with them. */
	struct zk_write_limits limits;
	msec_t synced_ms;           /* loop time of the last sync for a lease or for the limits */
	uint64_t synced_connection; /* fs->session.connection_count at that time */
	bool has_ended;             /* The session is being closed, which gives the lease back. */
	bool is_declining;   /* The session will move, so it syncs without asking for a lease. */
	struct list answers; /* They wait for the barrier, oldest first. */
	struct loop_hook hook;
	uv_timer_t *timer;
	uint64_t wait_count;    /* of the requests that have waited for a sync */
	uint64_t timeout_count; /* of the waits at the barrier that ended by their time limit */
};

void fresh_init(struct fs *fs);
/* This blocks until the answers that still wait can be given, for at most a lease. */
void fresh_release(struct fs *fs);

/* ---- the lease ---- */

/* Return the time of the lease's clock, which advances while the machine is suspended. */
msec_t fresh_now_ms(void);
/* Return for how long the cache may answer without a sync. */
msec_t fresh_left_ms(const struct fs *fs);
/* Return for how long the kernel may cache what the cache alone would allow it for cache_ms. */
msec_t fresh_limit_ms(const struct fs *fs, msec_t cache_ms);
/* Return whether the kernel may still use names that it has got under a lease. */
bool fresh_kernel_may_have_names(const struct fs *fs);

/* Return the loop time from which an answer is recent enough for a write that came at then_ms. */
msec_t fresh_proof_since_ms(const struct fs *fs, msec_t then_ms);

/* ---- the barrier ---- */

/* Return whether a lease may still hide a write of this mount. */
bool fresh_has_hidden_writes(const struct fs *fs);
/* Run then in a later turn, when no lease hides the writes that have been answered by now. */
void fresh_when_visible(struct fs *fs, void (*then)(void *data), void *data);

#endif
