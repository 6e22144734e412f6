#ifndef FS_REQUEST_H
#define FS_REQUEST_H

#include <stdint.h>

#include "fs/core/checks.h"

/*
 * A FUSE request from its arrival until both its answer has been given and the
 * work that it began has ended. The two may come in either order: a signal
 * (FUSE_INTERRUPT) or a timeout answers the caller at once with EINTR or
 * ETIMEDOUT, while what was sent to the server goes on and its continuation
 * still runs, because own changes must be known whether or not somebody still
 * waits for them. A reply after the first one is dropped silently.
 *
 * EINTR and ETIMEDOUT from request_submit mean that nothing was changed. So while a
 * change is under way, the answer is EIO instead and the log says "outcome unknown";
 * and no change is submitted after the caller has stopped waiting. To keep that rare,
 * only a fatal signal ends the wait for a change before the timeout.
 *
 * While it is unanswered, a request counts in the nodes whose kernel lock its
 * caller holds, so that the notifier passes those over (fs/events/inject.h):
 *   request_locks_dir    lookup, readdir, create, mknod, mkdir, link, unlink, rmdir, rename
 *   request_locks_inode  write, fsync, setattr, fallocate, link
 * On Linux 5.10 and 6.1, but not 6.12, O_CREAT of an existing file needs its directory's lock.
 *
 * The success of a change reaches the kernel only when no other mount can miss it
 * (fs/core/fresh.h). The handler does not notice that, and no signal ends that wait.
 *
 * Life cycle: request_begin, any number of request_submit (each keeps it alive
 * until its continuation has returned), one request_reply_*; it is freed when
 * it is answered and nothing is in flight for it.
 */
struct request {
	struct list link; /* in fs->requests.all while unanswered or late */
	struct fs *fs;
	fuse_req_t fuse;
	struct viewer caller;
	struct author author; /* see request_author */
	struct grants grants; /* the locks that its changes depend on */
	struct node *dirs[2];
	struct node *inode;
	uint64_t moved_ino; /* of the node that request_follow has left, or 0 */
	bool renames_between_dirs;
	bool precedes_root; /* The kernel did not know the root's real mode yet. */
	bool answered;
	bool awaits_readers; /* Its success waits until no lease hides the mount's writes. */
	bool is_late;        /* It is answered, but the kernel has not got that answer yet. */
	bool withdrawn;      /* answered because the caller stopped waiting */
	char *changing;      /* the path of the change that is under way, or NULL */
	unsigned in_flight;
	bool interrupted; /* by a signal: the wait ends soon */
	msec_t interrupted_ms;
	msec_t patient_until_ms; /* at fs/session/gate.h: a handled signal waits until then; or 0 */
	uv_timer_t *deadline;    /* while unanswered: the latest end of the wait, or NULL */
	msec_t begun_ms;
	struct trace *trace; /* or NULL */
	/* Runs once if the caller stops waiting (EINTR, ETIMEDOUT), before the answer. */
	void (*on_withdraw)(struct request *request, int error);
	void *data; /* the handler's own state; freed by the handler's last continuation */
};

struct request *request_begin(struct fs *fs, fuse_req_t fuse);
void request_locks_dir(struct request *request, struct node *dir);
void request_locks_inode(struct request *request, struct node *node);

/*
 * The node whose attributes the request is about: the one that has the handles of node now
 * (file_move), or node itself. The kernel names no handle in fstat(2) and its kin.
 */
struct node *request_follow(struct request *request, struct node *node);

/* Let the caller wait no longer than that: on_withdraw runs then, and the answer is ETIMEDOUT. */
void request_wait_at_most(struct request *request, uint64_t ms);
/* No request waits beyond fs->kernel.wait_max_ms. Whether this one has reached that limit. */
bool request_is_overdue(const struct request *request);

/*
 * The answer now depends on a change of that znode; NULL: no longer. request_submit calls this, and
 * it sets awaits_readers.
 */
void request_awaits_change(struct request *request, const char *path);

/* Return the caller as the author of changes. request_submit names it by itself. */
const struct author *request_author(struct request *request);

/* Keep the request while something other than request_submit will come back to it. */
struct request *request_hold(struct request *request);
void request_drop(struct request *request);

/*
 * Send to the server (client_submit: zk_request is taken over); then runs
 * exactly once, with the final outcome: a LATE one answers the caller with
 * EIO and is not passed on. If the client refuses at once (too large, no
 * server), the caller is answered with that errno and then runs before this
 * returns, with ZK_OUTCOME_TIMED_OUT: it has had no effect. Only then is the result false.
 * A change carries the checks of the request's grants, and is refused with EIO if one is lost.
 */
typedef void (*request_then_fn)(struct request *request, const struct zk_reply *reply, void *data);
bool request_submit(struct request *request, struct zk_request *zk_request, request_then_fn then,
		    void *data);

/* Return the size of the largest multi that still has space for those checks. */
static inline size_t request_multi_size_max(const struct request *request)
{
	size_t size_max = fs_request_size_max(request->fs);
	size_t size = checks_size(&request->grants, NULL);

	return size_max > size ? size_max - size : 0;
}

void request_reply_error(struct request *request, int error); /* 0: success without a body */
void request_reply_entry(struct request *request, struct node *node);
/*
 * For READDIRPLUS. Each node whose entry is put into the answer gets a reference at once.
 * request_reply_entries takes those back if the kernel does not accept the answer.
 */
void request_take_entry(struct request *request, struct node *node,
			struct fuse_entry_param *ret_entry);
void request_reply_entries(struct request *request, struct bytes data, struct node *const *nodes,
			   size_t count);
/* False if the kernel didn't take the handle, as its caller is gone: release it then. */
bool request_reply_create(struct request *request, struct node *node, struct fuse_file_info *fi);
bool request_reply_open(struct request *request, struct fuse_file_info *fi);
void request_reply_attr(struct request *request, struct node *node);
/* For inodes that are no nodes (fs/past/old.h). False: the kernel has not taken the reference. */
bool request_reply_own_entry(struct request *request, const struct fuse_entry_param *entry);
void request_reply_own_attr(struct request *request, const struct stat *stat, double timeout);
void request_reply_write(struct request *request, size_t size);
void request_reply_data(struct request *request, const void *data, size_t size);
/* size is that of the caller's buffer. With 0, it wants only the size of the value. */
void request_reply_xattr(struct request *request, size_t size, struct bytes value);
void request_reply_statfs(struct request *request, const struct statvfs *statfs);
void request_reply_offset(struct request *request, off_t offset);
void request_reply_lock(struct request *request, const struct flock *lock);
void request_reply_ioctl(struct request *request, const void *output, size_t size);

/* Whether a READ fills the page cache. The kernel names the lock owner in each direct one. */
static inline bool zkfs_read_is_for_cache(const struct fuse_file_info *fi)
{
	return fi->lock_owner == 0;
}

/* Answer every waiting caller with error: the mount is ending. Call fresh_release first. */
void request_fail_all(struct fs *fs, int error);

#endif
