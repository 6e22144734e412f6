#include "fs/session/ending.h"

#include <string.h>

#include "fs/core/inval.h"
#include "fs/file/commit.h"
#include "fs/file/outage.h"
#include "fs/file/temporary.h"
#include "fs/host/mountpoint.h"
#include "fs/host/signals.h"
#include "fs/lock/lock.h"
#include "src/base/log.h"

enum { GRACE_STEP_MS = 10 };

static bool is_detached(const struct fs *fs)
{
	return !fs->kernel.device || mountpoint_device(fs->options->dir) != fs->kernel.device;
}

/* umount -f of a busy mount ends the FUSE session too, but leaves the mount attached. */
static bool is_unmounted(const struct fs *fs)
{
	return fs->fuse && fuse_session_exited(fs->fuse) && is_detached(fs);
}

static void on_deadline(uv_timer_t *timer)
{
	struct ending *ending = timer->data;

	log_error("session",
		  "the session could not be closed in time; it will expire after its timeout");
	ending->is_overdue = true;
	loop_stop(ending->fs->loop);
}

/* The server takes the end of the session for the end of its read lease. */
static void close_session(struct fs *fs)
{
	fs->fresh.has_ended = true;
	if (fresh_kernel_may_have_names(fs) && !is_unmounted(fs))
		inval_all_inodes(fs);
	client_close(fs->client);
}

/* A release can take several requests, and a closing client would refuse the later ones. */
static void await_other_locks(uv_timer_t *timer)
{
	struct ending *ending = timer->data;
	struct fs *fs = ending->fs;
	msec_t left_ms = msec_max(ending->deadline_ms - loop_now_ms(fs->loop), 0);
	bool has_server = fs->session.is_live || zk_client_is_moving(client_session(fs->client));

	if (lock_any_in_transit(fs) && has_server && left_ms > 0) {
		uv_timer_start(timer, await_other_locks, GRACE_STEP_MS, 0);
		return;
	}
	uv_timer_start(timer, on_deadline, (uint64_t)left_ms, 0);
	close_session(fs);
}

static void on_all_committed(void *data, int error)
{
	struct ending *ending = data;
	struct fs *fs = ending->fs;
	const char *leased = lock_find_leased(fs);

	if (error)
		log_error("mount", "cannot commit the changes to an open file: %s",
			  strerror(error));
	if (!leased) {
		close_session(fs);
		return;
	}
	log_warn("lock", "%s is still locked, so the session is left to expire", leased);
	lock_end_unleased(fs);
	client_keep_session(fs->client);
	await_other_locks(&ending->timer);
}

static void await_users(uv_timer_t *timer)
{
	struct ending *ending = timer->data;
	struct fs *fs = ending->fs;
	bool must_wait =
		service_must_wait(&ending->service,
				  fs->ending.stop_ms + fs->options->timeout_ms / STOP_SHARE) ||
		msec_monotonic() < lock_stop_deadline_ms(fs);
	struct join *join;

	/* After a forced unmount, the kernel reports no release. */
	if (must_wait && !fuse_session_exited(fs->fuse)) {
		uv_timer_start(timer, await_users, GRACE_STEP_MS, 0);
		return;
	}
	fs->ending.closing = true;
	outage_give_up(fs);
	/* The files are committed and the session is closed in the time of one request. */
	ending->deadline_ms = loop_now_ms(fs->loop) + fs->options->timeout_ms;
	uv_timer_start(timer, on_deadline, (uint64_t)fs->options->timeout_ms, 0);
	join = join_begin(on_all_committed, ending);
	join_wait(join);
	file_before_sync(fs, join_done, join);
	join_wait(join);
	file_commit_finished(fs, is_unmounted(fs), join_done, join);
	join_end(join);
}

void ending_init(struct ending *ending, struct fs *fs)
{
	*ending = (struct ending){.fs = fs};
	(void)uv_timer_init(&fs->loop->uv, &ending->timer); /* never fails */
	ending->timer.data = ending;
}

void ending_begin(struct ending *ending)
{
	struct fs *fs = ending->fs;
	const char *leased = lock_find_leased(fs);

	fs->ending.is_stopping = true;
	fs->ending.stop_ms = msec_monotonic();
	if (leased) {
		log_info("lock",
			 "the mount is stopping, and waits for the holder of %s for up to %.1f s",
			 leased, (double)(lock_stop_deadline_ms(fs) - fs->ending.stop_ms) / 1000);
		file_require_fsync(fs, 0);
	}
	await_users(&ending->timer);
}

void ending_note_flush(const struct request *request, const struct fuse_file_info *fi)
{
	const struct fs *fs = request->fs;
	struct handle *handle = handle_of(fi);

	/* The checks that read /proc come last. */
	if (!handle_is_unfinished(handle) || !(fs->ending.is_stopping || lock_find_leased(fs)))
		return;
	if (signals_are_fatal(request->caller.thread) &&
	    (fs->ending.is_stopping || is_detached(fs)))
		handle->remembered |= NEEDS_FSYNC;
}

void ending_release(struct ending *ending)
{
	uv_close((uv_handle_t *)&ending->timer, NULL);
}
