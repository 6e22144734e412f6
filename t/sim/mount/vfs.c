#include "t/sim/mount/vfs.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

/* Linux hands out no such ID, so the mount finds none of these threads in the real /proc. */
enum { PID_MIN = 1 << 23, PID_COUNT = 1 << 29 };

enum { NO_FLUSH = 1 << 5 }; /* FOPEN_NOFLUSH, from Linux 5.16 on */

#define BYTES_OF_RECORD(record) bytes_of(&(record), sizeof(record))

void sim_thread_start(struct sim_thread *thread, struct sim_kernel *kernel, const char *name,
		      uint64_t seed, void (*run)(struct sim_task *task))
{
	*thread = (struct sim_thread){.kernel = kernel, .pid = PID_MIN + (pid_t)(seed % PID_COUNT)};
	list_init(&thread->link);
	buf_init(&thread->reply, SIZE_MAX);
	sim_task_start(&thread->task, kernel->world, name, seed, run);
}

void sim_thread_release(struct sim_thread *thread)
{
	buf_release(&thread->reply);
	sim_task_release(&thread->task);
}

/* ---- what all calls share ---- */

static struct sim_inode *begin_call(struct sim_thread *thread, enum sim_call call,
				    struct sim_inode *from)
{
	thread->call = call;
	thread->is_retry = false;
	return from ? from : thread->kernel->root;
}

/* retry_estale. This also leaves the place of the try. */
static bool must_retry(struct sim_thread *thread, struct sim_place *place, int error)
{
	sim_walk_leave(thread, place);
	if (error != -ESTALE || thread->is_retry)
		return false;
	thread->kernel->counts.retries++;
	thread->is_retry = true;
	return true;
}

static bool is_dir_inode(const struct sim_inode *inode)
{
	return S_ISDIR(inode->attr.mode);
}

static struct bytes name_of(const struct sim_place *place)
{
	return bytes_of(place->name, strlen(place->name) + 1);
}

static void raise_event(struct sim_kernel *kernel, struct sim_inode *dir, const char *name,
			const char *event)
{
	if (!dir)
		return;
	sim_say(kernel->world, "kernel", "raises %s %" PRIu64 " %s", event, dir->nodeid,
		name ? name : "");
	if (!dir->is_watched)
		return;
	kernel->counts.events++;
	kernel->on_event(kernel->event_data, dir, name);
}

/* ---- attributes ---- */

int vfs_stat(struct sim_thread *thread, struct sim_inode *from, const char *path,
	     struct fuse_attr *ret_attr)
{
	struct sim_place place;
	int error;

	from = begin_call(thread, SIM_CALL_STAT, from);
	do {
		error = sim_walk_to_inode(thread, from, path, &place);
		if (!error)
			error = sim_walk_refresh(thread, place.inode, ret_attr);
	} while (must_retry(thread, &place, error));
	return error;
}

/* fuse_do_setattr */
static int set_time(struct sim_thread *thread, const struct sim_place *place, const char *event)
{
	const struct fuse_setattr_in setattr = {.valid = FATTR_MTIME | FATTR_MTIME_NOW};
	int error;

	sim_inode_lock(place->inode, true);
	error = sim_device_ask(thread, FUSE_SETATTR, place->inode, BYTES_OF_RECORD(setattr),
			       BYTES_NULL);
	if (!error) {
		const struct fuse_attr_out *answer = (const void *)thread->reply.data;

		sim_inode_take_attr(thread->kernel, place->inode, &answer->attr,
				    timeout_us_of(answer->attr_valid, answer->attr_valid_nsec), 0);
		raise_event(thread->kernel, place->dir, place->name, event);
	}
	sim_inode_unlock(place->inode);
	return error;
}

int vfs_touch(struct sim_thread *thread, struct sim_inode *from, const char *path)
{
	struct sim_place place;
	int error;

	from = begin_call(thread, SIM_CALL_OTHER, from);
	do {
		error = sim_walk_to_inode(thread, from, path, &place);
		if (!error)
			error = set_time(thread, &place, "IN_ATTRIB");
	} while (must_retry(thread, &place, error));
	return error;
}

int vfs_touch_file(struct sim_thread *thread, struct sim_file *file)
{
	return set_time(thread, &file->place, "IN_MODIFY");
}

int vfs_watch(struct sim_thread *thread, const char *path, struct sim_inode **ret_dir)
{
	struct sim_place place;
	int error =
		sim_walk_to_inode(thread, begin_call(thread, SIM_CALL_WATCH, NULL), path, &place);

	if (!error)
		error = is_dir_inode(place.inode) ? sim_walk_refresh(thread, place.inode, NULL)
						  : -ENOTDIR;
	/* A directory that was removed meanwhile ends its watch at once. */
	if (!error && place.inode->is_dead)
		error = -ENOENT;
	if (!error) {
		place.inode->is_watched = true;
		*ret_dir = place.inode;
	}
	sim_walk_leave(thread, &place);
	return error;
}

/* ---- names ---- */

/* create_new_entry. The directory is locked, and the name is missing. */
static int create(struct sim_thread *thread, struct sim_place *place, uint32_t opcode,
		  struct bytes head)
{
	int error = sim_walk_refresh(thread, place->dir, NULL);

	if (!error)
		error = sim_device_ask(thread, opcode, place->dir, head, name_of(place));
	if (error == -EEXIST)
		sim_dentry_invalidate(thread->kernel, sim_dentry_find(place->dir, place->name));
	if (error)
		return error;
	sim_walk_take_entry(thread, place, (const void *)thread->reply.data, 0);
	sim_inode_outdate(place->dir);
	raise_event(thread->kernel, place->dir, place->name, "IN_CREATE");
	return 0;
}

static int make(struct sim_thread *thread, struct sim_place *place, mode_t mode)
{
	const struct fuse_mkdir_in mkdir = {.mode = mode & ~S_IFMT};
	const struct fuse_mknod_in mknod = {.mode = mode};
	int error = sim_walk_look_up(thread, place, true);

	if (error || place->inode)
		return error ? error : -EEXIST;
	if (S_ISDIR(mode))
		return create(thread, place, FUSE_MKDIR, BYTES_OF_RECORD(mkdir));
	return create(thread, place, FUSE_MKNOD, BYTES_OF_RECORD(mknod));
}

int vfs_make(struct sim_thread *thread, struct sim_inode *from, const char *path, mode_t mode)
{
	struct sim_place place;
	int error;

	from = begin_call(thread, SIM_CALL_OTHER, from);
	do {
		error = sim_walk_to_name(thread, from, path, &place);
		if (error)
			continue;
		sim_inode_lock(place.dir, true);
		error = make(thread, &place, mode);
		sim_inode_unlock(place.dir);
	} while (must_retry(thread, &place, error));
	return error;
}

/* fuse_entry_unlinked and d_delete_notify */
static void take_removal(struct sim_kernel *kernel, struct sim_place *place)
{
	sim_inode_outdate(place->dir);
	sim_inode_outdate(place->inode);
	place->inode->attr_version = ++kernel->version;
	(void)sim_dentry_set(kernel, place->dir, place->name, NULL, 0);
	if (is_dir_inode(place->inode)) {
		place->inode->is_dead = true;
		raise_event(kernel, place->inode, NULL, "IN_DELETE_SELF");
		place->inode->is_watched = false;
	}
	raise_event(kernel, place->dir, place->name, "IN_DELETE");
}

static int remove_name(struct sim_thread *thread, struct sim_place *place, bool is_dir)
{
	int error = sim_walk_look_up(thread, place, thread->is_retry);

	if (error || !place->inode)
		return error ? error : -ENOENT;
	error = sim_walk_refresh(thread, place->dir, NULL);
	if (error)
		return error;
	if (is_dir != is_dir_inode(place->inode))
		return is_dir ? -ENOTDIR : -EISDIR;
	sim_inode_lock(place->inode, true);
	error = sim_device_ask(thread, is_dir ? FUSE_RMDIR : FUSE_UNLINK, place->dir, BYTES_NULL,
			       name_of(place));
	sim_inode_unlock(place->inode);
	if (!error)
		take_removal(thread->kernel, place);
	else if (error == -ENOENT || error == -EINTR)
		sim_dentry_invalidate(thread->kernel, sim_dentry_find(place->dir, place->name));
	return error;
}

int vfs_remove(struct sim_thread *thread, struct sim_inode *from, const char *path, bool is_dir)
{
	struct sim_place place;
	int error;

	from = begin_call(thread, SIM_CALL_OTHER, from);
	do {
		error = sim_walk_to_name(thread, from, path, &place);
		if (error)
			continue;
		sim_inode_lock(place.dir, true);
		error = remove_name(thread, &place, is_dir);
		sim_inode_unlock(place.dir);
	} while (must_retry(thread, &place, error));
	return error;
}

/* ---- open files ---- */

static void take_handle(struct sim_file *file, const struct fuse_open_out *answer)
{
	file->handle = answer->fh;
	file->needs_flush = !is_dir_inode(file->place.inode) && !(answer->open_flags & NO_FLUSH);
}

/* do_open */
static int open_inode(struct sim_thread *thread, struct sim_file *file)
{
	const struct fuse_open_in open = {.flags = (uint32_t)(file->flags & ~O_CREAT)};
	struct sim_inode *inode = file->place.inode;
	int error;

	if ((file->flags & O_DIRECTORY) && !is_dir_inode(inode))
		return -ENOTDIR;
	if ((file->flags & O_ACCMODE) != O_RDONLY && is_dir_inode(inode))
		return -EISDIR;
	if (file->flags & O_PATH)
		return 0;
	error = sim_walk_refresh(thread, inode, NULL);
	if (!error)
		error = sim_device_ask(thread, is_dir_inode(inode) ? FUSE_OPENDIR : FUSE_OPEN,
				       inode, BYTES_OF_RECORD(open), BYTES_NULL);
	if (error)
		return error;
	take_handle(file, (const void *)thread->reply.data);
	if (file->flags & O_TRUNC) {
		inode->attr_version = ++thread->kernel->version;
		sim_inode_outdate(inode);
		raise_event(thread->kernel, file->place.dir, file->place.name, "IN_MODIFY");
	}
	return 0;
}

/* lookup_open and fuse_atomic_open */
static int open_or_create(struct sim_thread *thread, struct sim_file *file)
{
	const struct fuse_create_in head = {.flags = (uint32_t)file->flags, .mode = S_IFREG | 0644};
	struct sim_place *place = &file->place;
	bool is_missing;
	int error;

	sim_inode_lock(place->dir, true);
	error = sim_walk_look_up(thread, place, thread->is_retry);
	is_missing = !error && !place->inode;
	if (is_missing)
		error = create(thread, place, FUSE_CREATE, BYTES_OF_RECORD(head));
	sim_inode_unlock(place->dir);
	if (error || !is_missing)
		return error ? error : open_inode(thread, file);
	take_handle(file, (const void *)(thread->reply.data + sizeof(struct fuse_entry_out)));
	return 0;
}

static int try_to_open(struct sim_thread *thread, struct sim_inode *from, const char *path,
		       struct sim_file *file)
{
	int error;

	if (file->flags & O_CREAT) {
		error = sim_walk_to_name(thread, from, path, &file->place);
		return error ? error : open_or_create(thread, file);
	}
	error = sim_walk_to_inode(thread, from, path, &file->place);
	return error ? error : open_inode(thread, file);
}

int vfs_open(struct sim_thread *thread, struct sim_inode *from, const char *path, int flags,
	     struct sim_file *ret_file)
{
	int error;

	from = begin_call(thread, flags & O_CREAT ? SIM_CALL_CREATE : SIM_CALL_OPEN, from);
	*ret_file = (struct sim_file){.flags = flags};
	do
		error = try_to_open(thread, from, path, ret_file);
	while (error && must_retry(thread, &ret_file->place, error));
	thread->call = SIM_CALL_OTHER;
	return error;
}

int vfs_close(struct sim_thread *thread, struct sim_file *file)
{
	const struct fuse_flush_in flush = {.fh = file->handle,
					    .lock_owner = (uint64_t)thread->pid};
	const struct fuse_release_in release = {.fh = file->handle, .flags = (uint32_t)file->flags};
	struct sim_inode *inode = file->place.inode;
	int error = 0;

	if (file->needs_flush)
		error = sim_device_ask(thread, FUSE_FLUSH, inode, BYTES_OF_RECORD(flush),
				       BYTES_NULL);
	if ((file->flags & O_ACCMODE) != O_RDONLY)
		raise_event(thread->kernel, file->place.dir, file->place.name, "IN_CLOSE_WRITE");
	if (!(file->flags & O_PATH)) /* Nobody gets the result of a release. */
		(void)sim_device_ask(thread, is_dir_inode(inode) ? FUSE_RELEASEDIR : FUSE_RELEASE,
				     inode, BYTES_OF_RECORD(release), BYTES_NULL);
	sim_walk_leave(thread, &file->place);
	return error;
}

int vfs_read(struct sim_thread *thread, struct sim_file *file, struct bytes *ret_bytes)
{
	const struct fuse_read_in read = {.fh = file->handle,
					  .size = VFS_SIZE_MAX,
					  .read_flags = FUSE_READ_LOCKOWNER,
					  .lock_owner = (uint64_t)thread->pid};
	int error;

	if (is_dir_inode(file->place.inode))
		return -EISDIR;
	error = sim_device_ask(thread, FUSE_READ, file->place.inode, BYTES_OF_RECORD(read),
			       BYTES_NULL);
	if (!error)
		*ret_bytes = buf_bytes(&thread->reply);
	return error;
}

int vfs_write(struct sim_thread *thread, struct sim_file *file, struct bytes bytes)
{
	const struct fuse_write_in write = {.fh = file->handle,
					    .size = (uint32_t)bytes_size(bytes),
					    .write_flags = FUSE_WRITE_LOCKOWNER,
					    .lock_owner = (uint64_t)thread->pid,
					    .flags = (uint32_t)file->flags};
	struct sim_inode *inode = file->place.inode;
	int error;

	sim_inode_lock(inode, true);
	error = sim_device_ask(thread, FUSE_WRITE, inode, BYTES_OF_RECORD(write), bytes);
	inode->attr_version = ++thread->kernel->version;
	sim_inode_outdate(inode);
	sim_inode_unlock(inode);
	if (!error)
		raise_event(thread->kernel, file->place.dir, file->place.name, "IN_MODIFY");
	return error;
}

/* ---- listings ---- */

/* fuse_direntplus_link. It gives up a name that is being looked up, where Linux waits. */
static void link_entry(struct sim_thread *thread, struct sim_inode *dir, const char *name,
		       const struct fuse_entry_out *entry)
{
	struct sim_place place = {.dir = sim_inode_hold(dir)};
	const struct sim_dentry *dentry = sim_dentry_find(dir, name);

	sim_say(thread->task.world, "mount", "lists %s as inode %" PRIu64 " for %" PRId64 " ms",
		name, entry->nodeid,
		timeout_us_of(entry->entry_valid, entry->entry_valid_nsec) / 1000);
	(void)snprintf(place.name, sizeof(place.name), "%s", name);
	if (dentry && dentry->is_in_lookup)
		sim_device_forget(thread->kernel, entry->nodeid, 1);
	else
		sim_walk_take_entry(thread, &place, entry, thread->version);
	sim_walk_leave(thread, &place);
}

/* Return the offset after the last entry of the answer. */
static uint64_t take_entries(struct sim_thread *thread, struct sim_inode *dir, struct buf *names)
{
	size_t plus_size = thread->opcode == FUSE_READDIRPLUS ? sizeof(struct fuse_entry_out) : 0;
	uint64_t offset = 0;

	for (size_t at = 0; at < thread->reply.size;) {
		const struct fuse_entry_out *entry = (const void *)(thread->reply.data + at);
		const struct fuse_dirent *dirent =
			(const void *)(thread->reply.data + at + plus_size);
		char name[SIM_NAME_SIZE];

		(void)snprintf(name, sizeof(name), "%.*s", (int)dirent->namelen, dirent->name);
		buf_printf(names, "/%s/", name);
		if (plus_size > 0 && entry->nodeid != 0 && strcmp(name, ".") != 0 &&
		    strcmp(name, "..") != 0)
			link_entry(thread, dir, name, entry);
		offset = dirent->off;
		at += plus_size + FUSE_DIRENT_SIZE(dirent);
	}
	return offset;
}

/* With READDIRPLUS_AUTO, only the first read of a directory asks for attributes. */
int vfs_list(struct sim_thread *thread, struct sim_file *dir, struct buf *names)
{
	struct fuse_read_in read = {.fh = dir->handle, .size = VFS_SIZE_MAX};
	struct sim_inode *inode = dir->place.inode;
	int error;

	do {
		sim_inode_lock(inode, false);
		error = inode->is_dead
				? -ENOENT
				: sim_device_ask(thread,
						 read.offset ? FUSE_READDIR : FUSE_READDIRPLUS,
						 inode, BYTES_OF_RECORD(read), BYTES_NULL);
		read.offset = error ? 0 : take_entries(thread, inode, names);
		sim_inode_unlock(inode);
	} while (read.offset != 0);
	return error;
}
