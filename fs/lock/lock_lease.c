/* Leased locks: their holders have asked how long they are certainly held. */
#include <errno.h>
#include <string.h>

#include "fs/core/fs.h"
#include "fs/lock/lock_impl.h"
#include "src/base/lock_ioctl.h"

static struct lock *find_strongest(const struct handle *handle)
{
	struct lock *found = NULL;

	list_for_each_item (&handle->file->locks, struct lock, lock) {
		if (lock->handle == handle && lock_is_held(lock) &&
		    (!found || lock->contender->exclusive))
			found = lock;
	}
	return found;
}

/* Returns NULL after it has answered the request with an error. */
static struct lock *find_or_refuse(struct request *request, const struct fuse_file_info *fi)
{
	const struct handle *handle = handle_of(fi);
	struct lock *lock = find_strongest(handle);

	if (handle->lost || (lock && lock->contender->is_unlinked)) {
		request_reply_error(request, EIO);
		return NULL;
	}
	if (!lock)
		request_reply_error(request, ENOLCK);
	return lock;
}

/*
 * Return for how long from now no leader can expire the mount's current session, or 0 if that is
 * not known. src/zk/client_lease.c has the proof and its assumptions.
 *
 * The call never waits. It begins a renewal if one is due, and nothing else does, so callers poll.
 * A renewal takes two round trips through the leader, and leaves more than half of the timeout.
 * With Apache's servers, renewals cost each mount 20 transactions per timeout.
 */
static msec_t lease_remaining_ms(struct fs *fs)
{
	client_renew_lease(fs->client);
	/* The loop's time is too old if the process was stopped during this turn. */
	return zk_client_lease_ms(client_session(fs->client), msec_monotonic());
}

static struct zkfs_lease grant_lease(struct fs *fs, struct lock *lock)
{
	struct zkfs_lease lease = {
		.token = lock->contender->czxid,
		.timeout_ms = zk_client_timeout_ms(client_session(fs->client)),
	};

	lock->is_leased = true;
	if (lease.token != 0)
		lease.remaining_ms = lease_remaining_ms(fs);
	return lease;
}

/*
 * The holder now stops its command, which may have begun more files since the stop began. Files
 * that the command begins after this are its deliberate last writes.
 */
static void announce_stop(struct fs *fs, struct lock *lock)
{
	if (lock->process != 0 && !lock->knows_stop)
		file_require_fsync(fs, lock->process);
	lock->knows_stop = true;
}

static msec_t stop_deadline_of(const struct fs *fs, const struct lock *lock)
{
	msec_t timeout_ms = zk_client_timeout_ms(client_session(fs->client));

	return fs->ending.stop_ms + msec_max(timeout_ms / STOP_SHARE, lock->wait_ms);
}

void lock_lease(struct request *request, const struct fuse_file_info *fi)
{
	struct lock *lock = find_or_refuse(request, fi);
	struct zkfs_lease lease;

	if (!lock)
		return;
	if (request->fs->ending.is_stopping) {
		announce_stop(request->fs, lock);
		request_reply_error(request, ESHUTDOWN);
		return;
	}
	lease = grant_lease(request->fs, lock);
	request_reply_ioctl(request, &lease, sizeof(lease));
}

void lock_hold(struct request *request, const struct fuse_file_info *fi, const void *input)
{
	struct fs *fs = request->fs;
	struct lock *lock = find_or_refuse(request, fi);
	struct zkfs_hold hold;

	if (!lock)
		return;
	if (fs->ending.closing || (fs->ending.is_stopping && !lock->is_leased)) {
		request_reply_error(request, ESHUTDOWN);
		return;
	}
	memcpy(&hold, input, sizeof(hold));
	lock->wait_ms = msec_min(hold.wait_ms, ZKFS_HOLD_WAIT_MAX_MS);
	hold.lease = grant_lease(fs, lock);
	hold.stop_ms = -1;
	if (fs->ending.is_stopping) {
		announce_stop(fs, lock);
		hold.stop_ms = msec_max(stop_deadline_of(fs, lock) - msec_monotonic(), 0);
	}
	request_reply_ioctl(request, &hold, sizeof(hold));
}

bool lock_handle_is_leased(const struct handle *handle)
{
	list_for_each_item (&handle->file->locks, const struct lock, lock) {
		if (lock->handle == handle && lock_is_held(lock) && lock->is_leased)
			return true;
	}
	return false;
}

/* Returns the leased lock whose holder has asked for the longest wait, or NULL. */
static const struct lock *find_leased(const struct fs *fs)
{
	const struct lock *found = NULL;

	list_for_each_item (&fs->files->all, struct file, file) {
		list_for_each_item (&file->locks, const struct lock, lock) {
			if (lock_is_held(lock) && lock->is_leased &&
			    (!found || lock->wait_ms > found->wait_ms))
				found = lock;
		}
	}
	return found;
}

const char *lock_find_leased(const struct fs *fs)
{
	const struct lock *lock = find_leased(fs);

	return lock ? lock->handle->file->node->path : NULL;
}

msec_t lock_stop_deadline_ms(const struct fs *fs)
{
	const struct lock *lock = find_leased(fs);

	return lock ? stop_deadline_of(fs, lock) : 0;
}
