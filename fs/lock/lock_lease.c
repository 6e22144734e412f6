/* Leased locks: their holders have asked how long they are certainly held. */
#include <errno.h>
#include <string.h>

#include "fs/lock/lease.h"
#include "fs/lock/lock_impl.h"
#include "src/base/lock_ioctl.h"

static struct lock *find_strongest(const struct handle *handle)
{
	struct lock *found = NULL;

	list_for_each (&handle->file->locks, at) {
		struct lock *lock = list_item(at, struct lock, link);

		if (lock->handle == handle && lock_is_held(lock) &&
		    (!found || contender_is_exclusive(lock->contender)))
			found = lock;
	}
	return found;
}

/* Returns NULL after it has answered the request with an error. */
static struct lock *find_or_refuse(struct request *request, const struct fuse_file_info *fi)
{
	const struct handle *handle = handle_of(fi);
	struct lock *lock = find_strongest(handle);

	if (handle->lost || (lock && contender_is_unlinked(lock->contender))) {
		request_reply_error(request, EIO);
		return NULL;
	}
	if (!lock)
		request_reply_error(request, ENOLCK);
	return lock;
}

static struct zkfs_lease grant_lease(struct fs *fs, struct lock *lock)
{
	struct zkfs_lease lease = {
		.token = contender_token(lock->contender),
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

	return fs->stop_ms + msec_max(timeout_ms / 2, lock->wait_ms);
}

void lock_lease(struct request *request, const struct fuse_file_info *fi)
{
	struct lock *lock = find_or_refuse(request, fi);
	struct zkfs_lease lease;

	if (!lock)
		return;
	if (request->fs->is_stopping) {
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
	if (fs->closing || (fs->is_stopping && !lock->is_leased)) {
		request_reply_error(request, ESHUTDOWN);
		return;
	}
	memcpy(&hold, input, sizeof(hold));
	lock->wait_ms = msec_min(hold.wait_ms, ZKFS_HOLD_WAIT_MAX_MS);
	hold.lease = grant_lease(fs, lock);
	hold.stop_ms = -1;
	if (fs->is_stopping) {
		announce_stop(fs, lock);
		hold.stop_ms = msec_max(stop_deadline_of(fs, lock) - msec_monotonic(), 0);
	}
	request_reply_ioctl(request, &hold, sizeof(hold));
}

bool lock_handle_is_leased(const struct handle *handle)
{
	list_for_each (&handle->file->locks, at) {
		const struct lock *lock = list_item(at, struct lock, link);

		if (lock->handle == handle && lock_is_held(lock) && lock->is_leased)
			return true;
	}
	return false;
}

/* Returns the leased lock whose holder has asked for the longest wait, or NULL. */
static const struct lock *find_leased(const struct fs *fs)
{
	const struct lock *found = NULL;

	list_for_each (&fs->files->all, at) {
		list_for_each (&list_item(at, struct file, link)->locks, link) {
			const struct lock *lock = list_item(link, struct lock, link);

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
