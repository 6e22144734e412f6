#include "fs/ops.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/file.h>
#include <unistd.h>

#include "fs/past/at.h"
#include "fs/past/since.h"
#include "fs/request/trace.h"

static struct fs *fs_of(fuse_req_t fuse)
{
	return fuse_req_userdata(fuse);
}

static struct request *begin(fuse_req_t fuse)
{
	return request_begin(fs_of(fuse), fuse);
}

static void answer(fuse_req_t fuse, int error)
{
	trace_end(&fs_of(fuse)->handoff.trace, error);
	(void)fuse_reply_err(fuse, error); /* it fails for a caller that is gone */
}

/* NULL for a node of the present. */
static struct old *use_old(fuse_req_t fuse, fuse_ino_t nodeid)
{
	struct old *old = past_owns(nodeid) ? old_find(fs_of(fuse)->past, nodeid) : NULL;

	if (old)
		old_note_use(old);
	return old;
}

/* ---- names ---- */

static bool is_top(fuse_req_t fuse, fuse_ino_t parent, const char *name, enum old_kind *ret_kind)
{
	const struct node *dir =
		at_is_top(name, ret_kind) ? node_find(fs_of(fuse)->nodes, parent) : NULL;

	return dir && dir->kind == NODE_ZKFS;
}

static void op_lookup(fuse_req_t fuse, fuse_ino_t parent, const char *name)
{
	struct old *dir = use_old(fuse, parent);
	enum old_kind kind;

	if (dir)
		at_lookup(begin(fuse), dir, name);
	else if (is_top(fuse, parent, name, &kind))
		at_lookup_top(begin(fuse), kind, name);
	else
		fs_ops.lookup(fuse, parent, name);
}

static void op_forget_multi(fuse_req_t fuse, size_t count, struct fuse_forget_data *forgets)
{
	for (size_t i = 0; i < count; i++) {
		struct old *old = old_find(fs_of(fuse)->past, forgets[i].ino);

		if (old)
			old_drop(old, forgets[i].nlookup);
	}
	fs_ops.forget_multi(fuse, count, forgets); /* it skips the nodeids that it does not know */
}

static void op_forget(fuse_req_t fuse, fuse_ino_t nodeid, uint64_t count)
{
	op_forget_multi(fuse, 1, &(struct fuse_forget_data){nodeid, count});
}

static void op_readlink(fuse_req_t fuse, fuse_ino_t nodeid)
{
	struct old *old = use_old(fuse, nodeid);

	if (old)
		at_readlink(begin(fuse), old);
	else
		fs_ops.readlink(fuse, nodeid);
}

/* ---- attributes ---- */

static void op_getattr(fuse_req_t fuse, fuse_ino_t nodeid, struct fuse_file_info *fi)
{
	struct old *old = use_old(fuse, nodeid);

	if (old)
		at_getattr(begin(fuse), old);
	else
		fs_ops.getattr(fuse, nodeid, fi);
}

static void op_ioctl(fuse_req_t fuse, fuse_ino_t nodeid, unsigned command, void *argument,
		     struct fuse_file_info *fi, unsigned flags, const void *input,
		     size_t input_size, size_t output_size)
{
	if (past_owns(nodeid))
		answer(fuse, ENOTTY);
	else
		fs_ops.ioctl(fuse, nodeid, command, argument, fi, flags, input, input_size,
			     output_size);
}

static void op_statfs(fuse_req_t fuse, fuse_ino_t nodeid)
{
	fs_ops.statfs(fuse, past_owns(nodeid) ? FUSE_ROOT_ID : nodeid);
}

static void op_getxattr(fuse_req_t fuse, fuse_ino_t nodeid, const char *name, size_t size)
{
	const struct old *old = use_old(fuse, nodeid);

	if (old)
		at_getxattr(begin(fuse), old, name, size);
	else
		fs_ops.getxattr(fuse, nodeid, name, size);
}

/* No inode lists any attribute. */
static void op_listxattr(fuse_req_t fuse, fuse_ino_t nodeid, size_t size)
{
	fs_ops.listxattr(fuse, past_owns(nodeid) ? FUSE_ROOT_ID : nodeid, size);
}

/* ---- directories ---- */

static void op_opendir(fuse_req_t fuse, fuse_ino_t nodeid, struct fuse_file_info *fi)
{
	struct old *dir = use_old(fuse, nodeid);

	if (dir)
		at_opendir(begin(fuse), dir);
	else
		fs_ops.opendir(fuse, nodeid, fi);
}

static void op_readdir(fuse_req_t fuse, fuse_ino_t nodeid, size_t size, off_t offset,
		       struct fuse_file_info *fi)
{
	if (use_old(fuse, nodeid))
		at_readdir(begin(fuse), fi, size, offset, false);
	else
		fs_ops.readdir(fuse, nodeid, size, offset, fi);
}

static void op_readdirplus(fuse_req_t fuse, fuse_ino_t nodeid, size_t size, off_t offset,
			   struct fuse_file_info *fi)
{
	if (use_old(fuse, nodeid))
		at_readdir(begin(fuse), fi, size, offset, true);
	else
		fs_ops.readdirplus(fuse, nodeid, size, offset, fi);
}

static void op_releasedir(fuse_req_t fuse, fuse_ino_t nodeid, struct fuse_file_info *fi)
{
	if (use_old(fuse, nodeid))
		at_release(begin(fuse), fi);
	else
		fs_ops.releasedir(fuse, nodeid, fi);
}

/* A sync of any directory brings the whole mount up to date. */
static void op_fsyncdir(fuse_req_t fuse, fuse_ino_t nodeid, int datasync, struct fuse_file_info *fi)
{
	fs_ops.fsyncdir(fuse, past_owns(nodeid) ? FUSE_ROOT_ID : nodeid, datasync, fi);
}

/* ---- files ---- */

static void op_open(fuse_req_t fuse, fuse_ino_t nodeid, struct fuse_file_info *fi)
{
	struct old *old = use_old(fuse, nodeid);

	if (!old)
		fs_ops.open(fuse, nodeid, fi);
	else if ((fi->flags & O_ACCMODE) != O_RDONLY || (fi->flags & O_TRUNC))
		answer(fuse, EROFS);
	else if (old->kind == OLD_STREAM)
		since_open(begin(fuse), old);
	else
		at_open(begin(fuse), old);
}

static void op_read(fuse_req_t fuse, fuse_ino_t nodeid, size_t size, off_t offset,
		    struct fuse_file_info *fi)
{
	const struct old *old = use_old(fuse, nodeid);

	if (!old)
		fs_ops.read(fuse, nodeid, size, offset, fi);
	else if (old->kind == OLD_STREAM)
		since_read(begin(fuse), fi, size);
	else
		at_read(begin(fuse), fi, size, offset);
}

static void op_flush(fuse_req_t fuse, fuse_ino_t nodeid, struct fuse_file_info *fi)
{
	if (past_owns(nodeid))
		answer(fuse, 0);
	else
		fs_ops.flush(fuse, nodeid, fi);
}

static void op_fsync(fuse_req_t fuse, fuse_ino_t nodeid, int datasync, struct fuse_file_info *fi)
{
	if (past_owns(nodeid))
		answer(fuse, 0);
	else
		fs_ops.fsync(fuse, nodeid, datasync, fi);
}

static void op_release(fuse_req_t fuse, fuse_ino_t nodeid, struct fuse_file_info *fi)
{
	const struct old *old = use_old(fuse, nodeid);

	if (!old)
		fs_ops.release(fuse, nodeid, fi);
	else if (old->kind == OLD_STREAM)
		since_release(begin(fuse), fi);
	else
		at_release(begin(fuse), fi);
}

static void op_lseek(fuse_req_t fuse, fuse_ino_t nodeid, off_t offset, int whence,
		     struct fuse_file_info *fi)
{
	const struct old *old = use_old(fuse, nodeid);

	if (!old)
		fs_ops.lseek(fuse, nodeid, offset, whence, fi);
	else if (old->kind == OLD_STREAM)
		answer(fuse, EINVAL);
	else
		at_lseek(begin(fuse), fi, offset, whence);
}

/* After EINVAL, programs copy by read(2) and write(2). */
static void op_copy_file_range(fuse_req_t fuse, fuse_ino_t nodeid, off_t offset,
			       struct fuse_file_info *fi, fuse_ino_t to_nodeid, off_t to_offset,
			       struct fuse_file_info *to_fi, size_t size, int flags)
{
	if (past_owns(nodeid))
		answer(fuse, EINVAL);
	else
		fs_ops.copy_file_range(fuse, nodeid, offset, fi, to_nodeid, to_offset, to_fi, size,
				       flags);
}

static void op_poll(fuse_req_t fuse, fuse_ino_t nodeid, struct fuse_file_info *fi,
		    struct fuse_pollhandle *poll)
{
	const struct old *old = use_old(fuse, nodeid);
	unsigned events = POLLIN | POLLRDNORM;

	if (!old) {
		fs_ops.poll(fuse, nodeid, fi, poll);
		return;
	}
	if (old->kind == OLD_STREAM)
		events = since_poll(fi, poll);
	else if (poll)
		fuse_pollhandle_destroy(poll);
	(void)fuse_reply_poll(fuse, events); /* it fails for a caller that is gone */
}

/* ---- locks: nobody can write, so a shared lock is always free. SQLite needs one to read. ---- */

static void op_flock(fuse_req_t fuse, fuse_ino_t nodeid, struct fuse_file_info *fi, int operation)
{
	if (past_owns(nodeid))
		answer(fuse, operation & LOCK_EX ? EROFS : 0);
	else
		fs_ops.flock(fuse, nodeid, fi, operation);
}

static void op_getlk(fuse_req_t fuse, fuse_ino_t nodeid, struct fuse_file_info *fi,
		     struct flock *lock)
{
	if (past_owns(nodeid))
		request_reply_lock(begin(fuse), &(struct flock){.l_type = F_UNLCK});
	else
		fs_ops.getlk(fuse, nodeid, fi, lock);
}

static void op_setlk(fuse_req_t fuse, fuse_ino_t nodeid, struct fuse_file_info *fi,
		     struct flock *lock, int may_wait)
{
	if (past_owns(nodeid))
		answer(fuse, lock->l_type == F_WRLCK ? EROFS : 0);
	else
		fs_ops.setlk(fuse, nodeid, fi, lock, may_wait);
}

void past_ops_install(struct fuse_lowlevel_ops *ops)
{
	ops->lookup = op_lookup;
	ops->forget = op_forget;
	ops->forget_multi = op_forget_multi;
	ops->readlink = op_readlink;
	ops->getattr = op_getattr;
	ops->ioctl = op_ioctl;
	ops->statfs = op_statfs;
	ops->getxattr = op_getxattr;
	ops->listxattr = op_listxattr;
	ops->opendir = op_opendir;
	ops->readdir = op_readdir;
	ops->readdirplus = op_readdirplus;
	ops->releasedir = op_releasedir;
	ops->fsyncdir = op_fsyncdir;
	ops->open = op_open;
	ops->read = op_read;
	ops->flush = op_flush;
	ops->fsync = op_fsync;
	ops->release = op_release;
	ops->lseek = op_lseek;
	ops->copy_file_range = op_copy_file_range;
	ops->poll = op_poll;
	ops->flock = op_flock;
	ops->getlk = op_getlk;
	ops->setlk = op_setlk;
}
