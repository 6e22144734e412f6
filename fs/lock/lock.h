#ifndef FS_LOCK_H
#define FS_LOCK_H

#include "fs/request/request.h"

#include <sys/types.h>

/*
 * Locks: flock(2) and fcntl(2) locks hold cluster-wide. Each is a
 * contender of its own (fs/lock/contender.h), so those of one mount exclude each other
 * as those of several do.
 *
 *  1. An owner is an open file description (flock, and F_OFD_SETLK), or a process
 *     (fcntl), as the kernel names it. It has one lock of a file. For another type it
 *     takes a second one, and releases the first when it has that: no writer comes in
 *     between, and a failure leaves what it had. Only flock(LOCK_EX) releases first, as
 *     Linux does.
 *  2. A process that takes a file's lock in both ways, as mail programs do, doesn't
 *     wait for itself.
 *  3. What the owner has written to the file is committed before its lock is released.
 *  4. A lock ends with the close of its descriptor, and with its process. It is lost when the
 *     session expires or another client deletes its znode. Its handle then loses all its locks,
 *     and gives EIO. So does every change in the scope of an exclusive lock (fs/lock/scope.h).
 *     Until the mount hears of the loss, the server refuses them (fs/core/checks.h).
 *  5. Taking a lock that the owner has already asks the ensemble whether it still has it.
 *  6. A lock is leased once its holder has asked how long it is certainly held. The mount keeps
 *     that promise: it neither removes the file nor closes the session (fs/session/ending.h).
 */

/*
 * The ranges of a file that can be locked: the whole, and the three by which SQLite locks a
 * database. Those lie at 1 GiB, far behind any value.
 *
 * ZooKeeper's recipe knows no ranges, so an owner has the whole file, by the strongest type that
 * it has of any range. That is right for SQLite, whose ranges all stand for the whole database.
 * Programs that lock records count on holding different ones at once, and are refused.
 */
enum lock_type { LOCK_TYPE_NONE, LOCK_TYPE_SHARED, LOCK_TYPE_EXCLUSIVE };

enum {
	LOCK_RANGE_PENDING = 1 << 0,
	LOCK_RANGE_RESERVED = 1 << 1,
	LOCK_RANGE_READERS = 1 << 2,
	LOCK_RANGE_REST = 1 << 3,
	LOCK_RANGE_WHOLE = (1 << 4) - 1,
};

/* What one owner has, as sets of LOCK_RANGE_*. */
struct lock_ranges {
	unsigned locked;
	unsigned exclusive; /* a part of locked */
};

/* The set that fcntl(2) means by start and length; 0 if it can't be locked. */
unsigned lock_range_of(off_t start, off_t length);

struct lock_owner {
	bool is_flock;
	uint64_t id; /* flock: the handle; fcntl: fi->lock_owner */
};

/* The arguments of flock(2) or fcntl(2). */
struct lock_call {
	struct lock_owner owner;
	unsigned range; /* LOCK_RANGE_*, not empty */
	enum lock_type type;
	bool may_wait; /* false: EWOULDBLOCK if others have it */
};

/* Set the lock of an owner, and answer. */
void lock_set(struct request *request, struct fuse_file_info *fi, const struct lock_call *call);

/* F_GETLK: which lock would keep an owner from having one of that type? */
void lock_get(struct request *request, struct node *node, const struct lock_call *call);

/*
 * A close(2): the locks that a process has by fcntl end, after what it has written is
 * committed; then FLUSH is answered as without them.
 */
void lock_flush(struct request *request, struct fuse_file_info *fi);

/* Call this when the kernel releases a handle. It releases the locks taken through that handle. */
void lock_release(const struct fuse_file_info *fi);

/*
 * Whether the caller, or a process that it descends from, holds all locks that this mount has
 * of the file and is not releasing. Then unlink(2) removes them together with it: lock_add_deletes
 * adds them to a multi, and lock_end_deletes takes the outcome.
 */
bool lock_is_of(const struct node *node, const struct viewer *caller);
void lock_add_deletes(const struct node *node, struct zk_request *request);
void lock_end_deletes(struct fs *fs, struct bytes path, bool succeeded);

/* For .zkfs/locks. line has the fields before the path; visit may append to it. */
typedef void (*lock_visit_fn)(void *data, struct bytes path, struct buf *line);
void lock_describe_all(const struct fs *fs, lock_visit_fn visit, void *data);

/* Read the lines of user.zk.holders from the server. The caller holds the request meanwhile. */
typedef void (*lock_holders_fn)(void *data, int error, const struct buf *lines);
void lock_holders(struct request *request, struct bytes path, lock_holders_fn then, void *data);

/* Answer ZKFS_IOC_LEASE (src/base/lock_ioctl.h), without waiting for a server. */
void lock_lease(struct request *request, const struct fuse_file_info *fi);
/* Answer ZKFS_IOC_HOLD in the same way. input has the bytes of a struct zkfs_hold. */
void lock_hold(struct request *request, const struct fuse_file_info *fi, const void *input);
/* Return until when the stopping mount waits for the leased locks that are still held, or 0. */
msec_t lock_stop_deadline_ms(const struct fs *fs);
/* Return the path of a file whose lock is leased, or NULL. */
const char *lock_find_leased(const struct fs *fs);
/* End all other locks, and all waits. */
void lock_end_unleased(struct fs *fs);
/* Whether a lock that is not granted yet, or is being released, may have a znode. */
bool lock_any_in_transit(const struct fs *fs);

/* Log and end the locks whose contenders are lost. */
void lock_end_lost(struct fs *fs, const char *why);

/* The connection is lost, or back: how long callers wait depends on it. */
void lock_connection_changed(struct fs *fs);

/* Assert the invariants of locks and contenders. They hold between the callbacks of the loop. */
void locks_check(const struct fs *fs);

/* The mount is ending, and its client is gone. */
void lock_free_all(struct fs *fs);

#endif
