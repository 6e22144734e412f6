#include "fs/ops.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "fs/events/former.h"
#include "fs/events/inject.h"
#include "fs/file/fence.h"
#include "fs/file/file.h"
#include "fs/file/sync.h"
#include "fs/inode/zkfs_dir.h"
#include "fs/lock/lock.h"
#include "fs/lock/scope.h"
#include "fs/mount_flags.h"
#include "fs/names/attr.h"
#include "fs/names/dir.h"
#include "fs/names/link.h"
#include "fs/names/link_copy.h"
#include "fs/names/namespace.h"
#include "fs/names/statfs.h"
#include "fs/names/xattr.h"
#include "fs/past/past.h"
#include "fs/request/pause.h"
#include "fs/request/request.h"
#include "fs/request/shown.h"
#include "fs/request/trace.h"
#include "fs/session/ending.h"
#include "fs/session/gate.h"
#include "fs/virtual.h"
#include "src/base/lock_ioctl.h"
#include "src/base/log.h"
#include "src/base/text.h"

static struct fs *fs_of(fuse_req_t fuse)
{
	return fuse_req_userdata(fuse);
}

static void refuse(fuse_req_t fuse, int error)
{
	trace_end(&fs_of(fuse)->handoff.trace, error);
	/* libfuse fails for a caller that is gone. */
	(void)fuse_reply_err(fuse, error);
}

/* NULL: answered. The request would change the past, or the kernel or zkfs has made a mistake. */
static struct node *node_or_refuse(fuse_req_t fuse, fuse_ino_t nodeid)
{
	struct node *node = node_find(fs_of(fuse)->nodes, nodeid);

	if (!node)
		refuse(fuse, past_owns(nodeid) ? EROFS : ESTALE);
	return node;
}

static bool is_virtual(const struct node *node)
{
	const struct zkfs_entry *entry = zkfs_entry_of_kind(node->kind);

	return entry && entry->type == S_IFREG;
}

/* False: answered. Changes, locks and sync need a quorum. */
static bool has_quorum(fuse_req_t fuse)
{
	if (!fs_of(fuse)->outage.lacks_quorum)
		return true;
	refuse(fuse, EROFS);
	return false;
}

/* False: answered. fs/mount_flags.h says why the kernel alone can't enforce ro. */
static bool may_write(fuse_req_t fuse)
{
	if (!fs_of(fuse)->kernel.is_read_only)
		return has_quorum(fuse);
	refuse(fuse, EROFS);
	return false;
}

/* A request whose caller holds the locks of those directories. */
static struct request *begin_in_dir(fuse_req_t fuse, struct node *dir)
{
	struct request *request = request_begin(fs_of(fuse), fuse);

	request_locks_dir(request, dir);
	return request;
}

static struct request *begin_on_inode(fuse_req_t fuse, struct node *node)
{
	struct request *request = request_begin(fs_of(fuse), fuse);

	request_locks_inode(request, node);
	return request;
}

/* Its success means that all mounts show the change, whichever request has committed that. */
static struct request *as_change(struct request *request)
{
	request->awaits_readers = true;
	return request;
}

/* Give a change the locks of its caller. NULL: answered, because one of them is lost. */
static struct request *under_locks(struct request *request)
{
	scopes_find(request);
	if (!grants_have(&request->grants, GRANT_LOST))
		return request;
	request_reply_error(request, EIO);
	return NULL;
}

/* The same for an edit through a descriptor. */
static struct request *edit_under_locks(struct request *request, const struct fuse_file_info *fi)
{
	int error;

	scopes_find(request);
	error = fence_edit(handle_of(fi), request);
	if (!error)
		return request;
	request_reply_error(request, error);
	return NULL;
}

/* NULL: answered. */
static struct request *begin_change_in_dir(fuse_req_t fuse, struct node *dir)
{
	return may_write(fuse) ? under_locks(as_change(begin_in_dir(fuse, dir))) : NULL;
}

/* NULL: answered. */
static struct request *begin_change_on_inode(fuse_req_t fuse, struct node *node)
{
	return may_write(fuse) ? under_locks(as_change(begin_on_inode(fuse, node))) : NULL;
}

/* Run the handler of a request that shows the node, once the mount is current. */
static void show(fuse_req_t fuse, enum gate_need need, struct gated call)
{
	call.request = request_begin(fs_of(fuse), fuse);
	gate_pass(&call, need);
}

/* ---- names ---- */

static void run_lookup(struct gated *call)
{
	namespace_lookup(call->request, call->node, call->name);
}

static void op_lookup(fuse_req_t fuse, fuse_ino_t parent, const char *name)
{
	struct node *dir = node_or_refuse(fuse, parent);

	if (dir && !inject_takes_lookup(fs_of(fuse), fuse, dir, name))
		gate_pass_lookup(
			&(struct gated){begin_in_dir(fuse, dir), dir, name, .then = run_lookup});
}

static void op_forget(fuse_req_t fuse, fuse_ino_t nodeid, uint64_t count)
{
	node_forget_id(fs_of(fuse)->nodes, nodeid, count);
	fuse_reply_none(fuse);
}

static void op_forget_multi(fuse_req_t fuse, size_t count, struct fuse_forget_data *forgets)
{
	for (size_t i = 0; i < count; i++)
		node_forget_id(fs_of(fuse)->nodes, forgets[i].ino, forgets[i].nlookup);
	fuse_reply_none(fuse);
}

static void op_create(fuse_req_t fuse, fuse_ino_t parent, const char *name, mode_t mode,
		      struct fuse_file_info *fi)
{
	struct node *dir = node_or_refuse(fuse, parent);
	struct request *request = dir ? begin_change_in_dir(fuse, dir) : NULL;

	if (request)
		namespace_create(request, dir, name, mode, fi);
}

static void op_mknod(fuse_req_t fuse, fuse_ino_t parent, const char *name, mode_t mode,
		     dev_t device)
{
	struct node *dir = node_or_refuse(fuse, parent);
	struct request *request;

	if (!dir || inject_takes_mknod(fs_of(fuse), fuse, dir, name, mode))
		return;
	request = begin_change_in_dir(fuse, dir);
	if (request)
		namespace_mknod(request, dir, name, mode);
}

static void op_mkdir(fuse_req_t fuse, fuse_ino_t parent, const char *name, mode_t mode)
{
	struct node *dir = node_or_refuse(fuse, parent);
	struct request *request;

	if (!dir || inject_takes_mknod(fs_of(fuse), fuse, dir, name, S_IFDIR | mode))
		return;
	request = begin_change_in_dir(fuse, dir);
	if (request)
		namespace_mkdir(request, dir, name, mode);
}

static void op_unlink(fuse_req_t fuse, fuse_ino_t parent, const char *name)
{
	struct node *dir = node_or_refuse(fuse, parent);
	struct request *request;

	if (!dir || inject_takes_remove(fs_of(fuse), fuse, dir, name))
		return;
	request = begin_change_in_dir(fuse, dir);
	if (request)
		namespace_unlink(request, dir, name);
}

static void op_rmdir(fuse_req_t fuse, fuse_ino_t parent, const char *name)
{
	struct node *dir = node_or_refuse(fuse, parent);
	struct request *request;

	if (!dir || inject_takes_remove(fs_of(fuse), fuse, dir, name))
		return;
	request = begin_change_in_dir(fuse, dir);
	if (request)
		namespace_rmdir(request, dir, name);
}

static void op_rename(fuse_req_t fuse, fuse_ino_t parent, const char *name, fuse_ino_t to_parent,
		      const char *to_name, unsigned flags)
{
	struct node *dir = node_or_refuse(fuse, parent);
	struct node *to_dir = dir ? node_or_refuse(fuse, to_parent) : NULL;
	struct request *request;

	if (!to_dir || inject_takes_remove(fs_of(fuse), fuse, dir, name))
		return;
	request = begin_change_in_dir(fuse, dir);
	if (!request)
		return;
	if (dir != to_dir) {
		request_locks_dir(request, to_dir);
		request->renames_between_dirs = true;
	}
	namespace_rename(request, dir, name, to_dir, to_name, flags);
}

static void op_symlink(fuse_req_t fuse, const char *target, fuse_ino_t parent, const char *name)
{
	struct node *dir = node_or_refuse(fuse, parent);
	struct request *request;

	if (!dir || inject_takes_mknod(fs_of(fuse), fuse, dir, name, S_IFLNK))
		return;
	request = begin_change_in_dir(fuse, dir);
	if (request)
		namespace_symlink(request, dir, name, target);
}

static void run_readlink(struct gated *call)
{
	link_read(call->request, call->node);
}

static void op_readlink(fuse_req_t fuse, fuse_ino_t nodeid)
{
	struct node *node = node_or_refuse(fuse, nodeid);

	if (node)
		show(fuse, GATE_VALUE, (struct gated){.node = node, .then = run_readlink});
}

/*
 * dpkg links a file to such a name right before it replaces the file, so a copy does as well. If
 * that fails for an edited conffile, dpkg replaces it anyway.
 */
static bool is_backup_by_dpkg(const char *name)
{
	return bytes_ends_with(bytes_of_text(name), bytes_of_text(".dpkg-old")) ||
	       bytes_ends_with(bytes_of_text(name), bytes_of_text(".dpkg-tmp"));
}

/* False: answered. */
static bool may_link(fuse_req_t fuse, fuse_ino_t nodeid, const char *to_name)
{
	struct fs *fs = fs_of(fuse);
	bool copies = fs->options->link_copies || is_backup_by_dpkg(to_name);

	if (copies && !past_owns(nodeid))
		return true;
	if (!copies && !fs->warned.of_link)
		log_warn("mount", "a hard link was refused; with the option link=copy, link(2) "
				  "copies the file: see HARD LINKS in zkfs-semantics(7)");
	fs->warned.of_link |= !copies;
	refuse(fuse, EPERM);
	return false;
}

static void op_link(fuse_req_t fuse, fuse_ino_t nodeid, fuse_ino_t to_parent, const char *to_name)
{
	struct node *source = may_link(fuse, nodeid, to_name) ? node_or_refuse(fuse, nodeid) : NULL;
	struct node *to_dir = source ? node_or_refuse(fuse, to_parent) : NULL;
	struct request *request = to_dir ? begin_change_in_dir(fuse, to_dir) : NULL;

	if (!request)
		return;
	request_locks_inode(request, source);
	link_copy(request, source, to_dir, to_name);
}

/* ---- attributes ---- */

static void getattr_when_ready(struct request *request, struct node *node)
{
	if (former_holds_back(request, node))
		pause_request(request, node, getattr_when_ready);
	else
		attr_get(request, node);
}

static void run_getattr(struct gated *call)
{
	getattr_when_ready(call->request, call->node);
}

static void op_getattr(fuse_req_t fuse, fuse_ino_t nodeid, struct fuse_file_info *fi)
{
	struct node *node = node_or_refuse(fuse, nodeid);

	if (!node || inject_takes_attr(fs_of(fuse), fuse, node))
		return;
	if (node_is_root(node))
		gate_pass_root(&(struct gated){request_begin(fs_of(fuse), fuse), node,
					       .then = run_getattr});
	else
		show(fuse, GATE_ATTRS, (struct gated){.node = node, .then = run_getattr});
}

static void op_setattr(fuse_req_t fuse, fuse_ino_t nodeid, struct stat *attr, int to_set,
		       struct fuse_file_info *fi)
{
	struct node *node = node_or_refuse(fuse, nodeid);
	struct request *request;

	if (!node)
		return;
	node_note_being_set(node);
	if (inject_takes_attr(fs_of(fuse), fuse, node) || !may_write(fuse))
		return;
	request = as_change(begin_on_inode(fuse, node));
	if (fi && (to_set & FUSE_SET_ATTR_SIZE) && !is_virtual(node))
		request = edit_under_locks(request, fi);
	else
		request = under_locks(request);
	if (request)
		attr_set(request, node, attr, to_set, fi);
}

static void op_ioctl(fuse_req_t fuse, fuse_ino_t nodeid, unsigned command, void *argument,
		     struct fuse_file_info *fi, unsigned flags, const void *input,
		     size_t input_size, size_t output_size)
{
	struct node *node = node_or_refuse(fuse, nodeid);
	bool may_have_lock = node && !(flags & FUSE_IOCTL_DIR) && !is_virtual(node);

	if (node && node->kind == NODE_STATUS)
		mount_flags_ioctl(fs_of(fuse), fuse, command, bytes_of(input, input_size));
	else if (may_have_lock && command == ZKFS_IOC_LEASE)
		lock_lease(request_begin(fs_of(fuse), fuse), fi);
	else if (may_have_lock && command == ZKFS_IOC_HOLD &&
		 input_size == sizeof(struct zkfs_hold))
		lock_hold(request_begin(fs_of(fuse), fuse), fi, input);
	else if (node)
		refuse(fuse, ENOTTY);
}

static void op_statfs(fuse_req_t fuse, fuse_ino_t nodeid)
{
	struct node *node = node_or_refuse(fuse, nodeid);

	if (node)
		statfs_get(request_begin(fs_of(fuse), fuse), node);
}

static void run_getxattr(struct gated *call)
{
	xattr_get(call->request, call->node, call->name, call->size);
}

/* The kernel asks for security.capability before each write(2), and no znode has that. */
static void op_getxattr(fuse_req_t fuse, fuse_ino_t nodeid, const char *name, size_t size)
{
	struct node *node = node_or_refuse(fuse, nodeid);

	if (node && text_begins_with(name, "user."))
		show(fuse, GATE_ATTRS,
		     (struct gated){
			     .node = node, .name = name, .size = size, .then = run_getxattr});
	else if (node)
		xattr_get(request_begin(fs_of(fuse), fuse), node, name, size);
}

static void op_setxattr(fuse_req_t fuse, fuse_ino_t nodeid, const char *name, const char *value,
			size_t size, int flags)
{
	struct node *node = node_or_refuse(fuse, nodeid);
	struct request *request = node ? begin_change_on_inode(fuse, node) : NULL;

	if (request)
		xattr_set(request, node, name, value, size);
}

static void op_removexattr(fuse_req_t fuse, fuse_ino_t nodeid, const char *name)
{
	struct node *node = node_or_refuse(fuse, nodeid);
	struct request *request = node ? begin_change_on_inode(fuse, node) : NULL;

	if (request)
		xattr_remove(request, node, name);
}

static void op_listxattr(fuse_req_t fuse, fuse_ino_t nodeid, size_t size)
{
	struct node *node = node_or_refuse(fuse, nodeid);

	if (node)
		xattr_list(request_begin(fs_of(fuse), fuse), size);
}

/* ---- directories ---- */

static void run_opendir(struct gated *call)
{
	dir_open(call->request, call->node, &call->fi);
}

/*
 * False: answered. The kernel grants the lock of a directory without asking the mount, so it would
 * hold on this machine only. flock(1) opens a directory as programs do that sync one, and only its
 * name tells it from those.
 */
static bool may_open_dir(fuse_req_t fuse, const struct node *dir, int flags)
{
	if ((flags & O_DIRECTORY) || !process_is_named(fuse_req_ctx(fuse)->pid, "flock"))
		return true;
	log_warn("lock",
		 "%s: flock was refused, because the lock of a directory would hold on this "
		 "machine only; lock a file",
		 dir->path);
	refuse(fuse, EISDIR);
	return false;
}

static void op_opendir(fuse_req_t fuse, fuse_ino_t nodeid, struct fuse_file_info *fi)
{
	struct node *dir = node_or_refuse(fuse, nodeid);

	if (dir && !node_is_dir(dir))
		refuse(fuse, ENOTDIR);
	else if (dir && may_open_dir(fuse, dir, fi->flags))
		show(fuse, GATE_NAMES, (struct gated){.node = dir, .fi = *fi, .then = run_opendir});
}

static void run_readdir(struct gated *call)
{
	dir_read(call->request, &call->fi, call->size, call->offset, false);
}

static void run_readdirplus(struct gated *call)
{
	dir_read(call->request, &call->fi, call->size, call->offset, true);
}

/* A read from the start takes the names. The later ones only pass on attributes to be cached. */
static void read_dir(fuse_req_t fuse, fuse_ino_t nodeid, struct gated call)
{
	call.node = node_or_refuse(fuse, nodeid);
	if (!call.node)
		return;
	call.request = begin_in_dir(fuse, call.node);
	gate_pass(&call, call.offset == 0 ? GATE_NAMES : GATE_NOTHING);
}

static void op_readdir(fuse_req_t fuse, fuse_ino_t nodeid, size_t size, off_t offset,
		       struct fuse_file_info *fi)
{
	read_dir(fuse, nodeid,
		 (struct gated){.fi = *fi, .size = size, .offset = offset, .then = run_readdir});
}

static void op_readdirplus(fuse_req_t fuse, fuse_ino_t nodeid, size_t size, off_t offset,
			   struct fuse_file_info *fi)
{
	read_dir(
		fuse, nodeid,
		(struct gated){.fi = *fi, .size = size, .offset = offset, .then = run_readdirplus});
}

static void op_releasedir(fuse_req_t fuse, fuse_ino_t nodeid, struct fuse_file_info *fi)
{
	dir_release(request_begin(fs_of(fuse), fuse), fi);
}

static void op_fsyncdir(fuse_req_t fuse, fuse_ino_t nodeid, int datasync, struct fuse_file_info *fi)
{
	struct node *dir = node_or_refuse(fuse, nodeid);

	if (dir && has_quorum(fuse))
		sync_dir(as_change(request_begin(fs_of(fuse), fuse)), dir);
}

/* ---- values ---- */

static bool opens_for_writing(const struct fuse_file_info *fi)
{
	return (fi->flags & O_ACCMODE) != O_RDONLY || (fi->flags & O_TRUNC);
}

static void run_open(struct gated *call)
{
	file_open(call->request, call->node, &call->fi);
}

static void open_truncating(fuse_req_t fuse, struct node *node, const struct fuse_file_info *fi)
{
	struct request *request = under_locks(request_begin(fs_of(fuse), fuse));

	if (request)
		gate_pass(&(struct gated){request, node, .fi = *fi, .then = run_open}, GATE_VALUE);
}

static void op_open(fuse_req_t fuse, fuse_ino_t nodeid, struct fuse_file_info *fi)
{
	struct node *node = node_or_refuse(fuse, nodeid);

	if (!node || inject_takes_open(fs_of(fuse), fuse, node, fi))
		return;
	if (opens_for_writing(fi) && !may_write(fuse))
		return;
	if (is_virtual(node))
		virtual_open(request_begin(fs_of(fuse), fuse), node, fi);
	else if (fi->flags & O_TRUNC)
		open_truncating(fuse, node, fi);
	else
		show(fuse, GATE_VALUE, (struct gated){.node = node, .fi = *fi, .then = run_open});
}

static void run_read(struct gated *call)
{
	file_read(call->request, &call->fi, call->size, call->offset);
}

/* A READ for the page cache has no lock owner. It must not wait, because its page is locked. */
static void op_read(fuse_req_t fuse, fuse_ino_t nodeid, size_t size, off_t offset,
		    struct fuse_file_info *fi)
{
	struct node *node = node_or_refuse(fuse, nodeid);

	if (node && is_virtual(node))
		virtual_read(request_begin(fs_of(fuse), fuse), node, fi, size, offset);
	else if (node && fi->lock_owner && file_read_takes_newest(fi, offset))
		show(fuse, GATE_ATTRS,
		     (struct gated){.node = node,
				    .fi = *fi,
				    .size = size,
				    .offset = offset,
				    .then = run_read});
	else if (node)
		file_read(request_begin(fs_of(fuse), fuse), fi, size, offset);
}

static void op_write(fuse_req_t fuse, fuse_ino_t nodeid, const char *data, size_t size,
		     off_t offset, struct fuse_file_info *fi)
{
	struct node *node = node_or_refuse(fuse, nodeid);
	struct request *request = node ? edit_under_locks(begin_on_inode(fuse, node), fi) : NULL;

	if (request)
		file_write(request, fi, data, size, offset);
}

static void op_flush(fuse_req_t fuse, fuse_ino_t nodeid, struct fuse_file_info *fi)
{
	struct node *node;

	if (inject_takes_handle(fs_of(fuse), fuse, fi))
		return;
	node = node_or_refuse(fuse, nodeid);
	if (node && is_virtual(node)) {
		refuse(fuse, 0);
	} else if (node) {
		struct request *request = request_begin(fs_of(fuse), fuse);

		ending_note_flush(request, fi);
		lock_flush(request, fi);
	}
}

static void op_fsync(fuse_req_t fuse, fuse_ino_t nodeid, int datasync, struct fuse_file_info *fi)
{
	struct node *node = node_or_refuse(fuse, nodeid);

	if (node && is_virtual(node))
		refuse(fuse, EINVAL);
	else if (node && has_quorum(fuse))
		file_fsync(as_change(begin_on_inode(fuse, node)), fi);
}

static void op_release(fuse_req_t fuse, fuse_ino_t nodeid, struct fuse_file_info *fi)
{
	struct node *node;

	if (inject_takes_handle(fs_of(fuse), fuse, fi))
		return;
	node = node_or_refuse(fuse, nodeid);
	if (node && is_virtual(node)) {
		virtual_release(request_begin(fs_of(fuse), fuse), fi);
	} else if (node) {
		lock_release(fi);
		file_release(request_begin(fs_of(fuse), fuse), fi);
	}
}

static void op_lseek(fuse_req_t fuse, fuse_ino_t nodeid, off_t offset, int whence,
		     struct fuse_file_info *fi)
{
	struct node *node = node_or_refuse(fuse, nodeid);

	if (node && is_virtual(node))
		refuse(fuse, EINVAL);
	else if (node)
		file_lseek(request_begin(fs_of(fuse), fuse), fi, offset, whence);
}

static void op_fallocate(fuse_req_t fuse, fuse_ino_t nodeid, int mode, off_t offset, off_t size,
			 struct fuse_file_info *fi)
{
	struct node *node = node_or_refuse(fuse, nodeid);
	struct request *request = node ? edit_under_locks(begin_on_inode(fuse, node), fi) : NULL;

	if (request)
		file_fallocate(request, fi, mode, offset, size);
}

static void run_copy_range(struct gated *call)
{
	file_copy_range(call->request, &call->fi, call->offset, &call->to_fi, call->to_offset,
			call->size);
}

static void op_copy_file_range(fuse_req_t fuse, fuse_ino_t nodeid, off_t offset,
			       struct fuse_file_info *fi, fuse_ino_t to_nodeid, off_t to_offset,
			       struct fuse_file_info *to_fi, size_t size, int flags)
{
	struct node *node = node_or_refuse(fuse, nodeid);
	struct node *to = node ? node_or_refuse(fuse, to_nodeid) : NULL;
	struct request *request;

	if (!to)
		return;
	if (is_virtual(node)) {
		refuse(fuse, EINVAL);
		return;
	}
	request = edit_under_locks(begin_on_inode(fuse, to), to_fi);
	if (!request)
		return;
	gate_pass(&(struct gated){request, node, .fi = *fi, .size = size, .offset = offset,
				  .to_fi = *to_fi, .to_offset = to_offset, .then = run_copy_range},
		  file_read_takes_newest(fi, offset) ? GATE_ATTRS : GATE_NOTHING);
}

static void op_poll(fuse_req_t fuse, fuse_ino_t nodeid, struct fuse_file_info *fi,
		    struct fuse_pollhandle *poll)
{
	struct node *node = node_or_refuse(fuse, nodeid);
	unsigned events = POLLIN | POLLOUT | POLLRDNORM | POLLWRNORM;

	if (node && is_virtual(node))
		events = virtual_poll(node, fi, poll);
	else if (poll)
		fuse_pollhandle_destroy(poll);
	/* libfuse fails for a caller that is gone. */
	if (node)
		(void)fuse_reply_poll(fuse, events);
}

/* ---- locks ---- */

/* False: refused. Only files have handles that locks can belong to. */
static bool may_lock(fuse_req_t fuse, const struct node *node, enum lock_type type)
{
	if (is_virtual(node)) {
		refuse(fuse, ENOLCK);
		return false;
	}
	if (type == LOCK_TYPE_NONE)
		return true;
	return type == LOCK_TYPE_SHARED ? has_quorum(fuse) : may_write(fuse);
}

static void op_flock(fuse_req_t fuse, fuse_ino_t nodeid, struct fuse_file_info *fi, int operation)
{
	struct node *node = node_or_refuse(fuse, nodeid);
	/* fi->lock_owner is an address, which the next open(2) may get before the RELEASE. */
	struct lock_call call = {
		.owner = {.is_flock = true, .id = fi->fh},
		.range = LOCK_RANGE_WHOLE,
		.may_wait = !(operation & LOCK_NB),
	};

	if (operation & LOCK_EX)
		call.type = LOCK_TYPE_EXCLUSIVE;
	else if (operation & LOCK_SH)
		call.type = LOCK_TYPE_SHARED;
	if (node && may_lock(fuse, node, call.type))
		lock_set(request_begin(fs_of(fuse), fuse), fi, &call);
}

static struct lock_call call_of(const struct fuse_file_info *fi, const struct flock *lock)
{
	struct lock_call call = {
		.owner = {.id = fi->lock_owner},
		.range = lock_range_of(lock->l_start, lock->l_len),
	};

	if (lock->l_type != F_UNLCK)
		call.type = lock->l_type == F_WRLCK ? LOCK_TYPE_EXCLUSIVE : LOCK_TYPE_SHARED;
	return call;
}

static void op_getlk(fuse_req_t fuse, fuse_ino_t nodeid, struct fuse_file_info *fi,
		     struct flock *lock)
{
	struct node *node = node_or_refuse(fuse, nodeid);
	struct lock_call call = call_of(fi, lock);

	if (node && (is_virtual(node) || !call.range))
		refuse(fuse, ENOLCK);
	else if (node && has_quorum(fuse))
		lock_get(request_begin(fs_of(fuse), fuse), node, &call);
}

static void op_setlk(fuse_req_t fuse, fuse_ino_t nodeid, struct fuse_file_info *fi,
		     struct flock *lock, int may_wait)
{
	struct node *node = node_or_refuse(fuse, nodeid);
	struct lock_call call = call_of(fi, lock);

	call.may_wait = may_wait;
	if (node && !call.range)
		refuse(fuse, lock->l_type == F_UNLCK ? 0 : ENOLCK);
	else if (node && may_lock(fuse, node, call.type))
		lock_set(request_begin(fs_of(fuse), fuse), fi, &call);
}

const struct fuse_lowlevel_ops fs_ops = {
	.lookup = op_lookup,
	.forget = op_forget,
	.forget_multi = op_forget_multi,
	.getattr = op_getattr,
	.setattr = op_setattr,
	.mknod = op_mknod,
	.mkdir = op_mkdir,
	.unlink = op_unlink,
	.rmdir = op_rmdir,
	.symlink = op_symlink,
	.readlink = op_readlink,
	.rename = op_rename,
	.link = op_link,
	.open = op_open,
	.read = op_read,
	.write = op_write,
	.flush = op_flush,
	.release = op_release,
	.fsync = op_fsync,
	.opendir = op_opendir,
	.readdir = op_readdir,
	.readdirplus = op_readdirplus,
	.releasedir = op_releasedir,
	.fsyncdir = op_fsyncdir,
	.ioctl = op_ioctl,
	.statfs = op_statfs,
	.setxattr = op_setxattr,
	.getxattr = op_getxattr,
	.listxattr = op_listxattr,
	.removexattr = op_removexattr,
	.create = op_create,
	.poll = op_poll,
	.fallocate = op_fallocate,
	.copy_file_range = op_copy_file_range,
	.lseek = op_lseek,
	.flock = op_flock,
	.getlk = op_getlk,
	.setlk = op_setlk,
};
