#ifndef FS_FILE_H
#define FS_FILE_H

#include "fs/base/join.h"
#include "fs/file/policy.h"
#include "fs/request/request.h"

struct birth;
struct handle;

/*
 * Open files and their values. struct file is what all handles of one node
 * share: the handles, a failure that is kept until fsync reports it, and whether
 * the file is unborn.
 *
 * Regular files are opened with FOPEN_DIRECT_IO, so every read(2) and write(2)
 * comes here, and each handle has a value of its own (fs/handle/content.h). The page
 * cache belongs to the inode: it would show one handle pieces of two versions.
 * Some system calls use it all the same (fs/file/pages.c).
 *
 * Open, write and close are one setData, so that nobody sees a value half
 * written. The table in fs/file/policy.c decides when a handle is committed.
 * Until then, fs/handle/view.h says who sees what.
 *
 * The znode of a new file is made together with its value, by the first commit.
 * Only with O_EXCL, in a mode directory, and where the parent isn't known to
 * allow children, it is made by open(2): shells ignore what close(2) returns.
 *
 * At most one commit of a handle is in flight, and it is never sent twice: its
 * outcome is known before anything else of the same handle is sent.
 */

/* State of all open files of a mount: fs->files. */
struct files *files_new(struct fs *fs);
/*
 * Call it after the FUSE session and the client are gone. Handles that were
 * never released are freed too; struct files itself is freed when the loop has
 * closed its timer.
 */
void files_free(struct files *files);

/* The ACL of the option acl. */
const struct zk_acls *file_acls(const struct fs *fs);

/* ---- FUSE operations (fs/ops.c calls these; node is NODE_FILE or NODE_DATA) ---- */

void file_open(struct request *request, struct node *node, struct fuse_file_info *fi);

/*
 * open(O_CREAT) of a name that isn't there; or mknod of a regular file, with fi
 * NULL. path is the znode's, without the digits of a sequential one. dir is the
 * directory that the kernel creates it in, which may be a mode directory. birth is taken over.
 */
void file_create(struct request *request, struct node *dir, const char *shown_name,
		 struct bytes path, const struct create_mode *mode, struct birth *birth,
		 struct fuse_file_info *fi);
void file_read(struct request *request, struct fuse_file_info *fi, size_t size, off_t offset);
/* Return whether that read may go on to a newer version of the file. */
bool file_read_takes_newest(const struct fuse_file_info *fi, off_t offset);
/* In pages.c. False: the handle reads what is not committed, as file_read gives it. */
bool file_read_pages(struct request *request, struct handle *handle, size_t size, size_t offset);
void file_write(struct request *request, struct fuse_file_info *fi, const void *data, size_t size,
		off_t offset);
void file_flush(struct request *request, struct fuse_file_info *fi);
void file_fsync(struct request *request, struct fuse_file_info *fi);
void file_release(struct request *request, struct fuse_file_info *fi);
void file_lseek(struct request *request, struct fuse_file_info *fi, off_t offset, int whence);
void file_fallocate(struct request *request, struct fuse_file_info *fi, int mode, off_t offset,
		    off_t size);
void file_copy_range(struct request *request, struct fuse_file_info *in, off_t in_offset,
		     struct fuse_file_info *out, off_t out_offset, size_t size);
/* With fi NULL it is truncate(2), by path. The reply is the attributes. */
void file_truncate(struct request *request, struct node *node, struct fuse_file_info *fi,
		   off_t size);

/* ---- for the other modules ---- */

/* The unborn files of a directory, .data included, in the order of creation; NULL at the end. */
struct node *file_unborn_first(const struct node *dir);
struct node *file_unborn_next(const struct node *dir, const struct node *node);

/*
 * Settle a file: commit all that is uncommitted, and so make it if it is unborn.
 * then gets 0 or an errno, at once where there is nothing to do.
 */
typedef void (*file_then_fn)(void *data, int error);
void file_settle(struct node *node, file_then_fn then, void *data);

/* Run then, with 0, when the commit of the file that is under way has ended. */
void file_after_commit(struct node *node, file_then_fn then, void *data);

/*
 * Run then, with 0, when the commits of files that are closed already have ended. What a program
 * does after close(2) must not overtake them.
 */
void file_after_released(struct fs *fs, file_then_fn then, void *data);

/*
 * A lock was granted to a handle, which the caller holds. If it is clean, it goes on from the
 * newest version. Truncations by open(2) yield to what earlier holders have written since.
 */
void file_refresh(struct handle *handle, file_then_fn then, void *data);
/*
 * touch(1) of a file that has uncommitted data, or is unborn: its commit will date
 * it. Only what the caller has opened and not written to is committed now. False:
 * it has none, and nothing was done.
 */
bool file_settle_touched(struct node *node, const struct viewer *caller, file_then_fn then,
			 void *data);
/* Settle all unborn files of a directory. */
void file_settle_dir(struct node *dir, file_then_fn then, void *data);
/* Let each draft of the file react to an event that the thread has caused. then may be NULL. */
void file_react(struct file *file, enum policy_event event, pid_t thread, file_then_fn then,
		void *data);

/*
 * The node was unlinked through this mount. Who has it open reads and writes on, in
 * the mount's memory alone.
 */
void file_unlinked(struct node *node);
/* The handles of node, which the caller holds, are those of successor from now on. */
void file_move(struct node *node, struct node *successor);

/* An own rename has copied that version of the node's file, by the txn zxid (0: not known). */
void file_renamed(struct node *node, const struct value *copied, zxid_t zxid);

/*
 * The caller has made a directory, or a file with O_EXCL. If its name is FILE.lock, that is how
 * sqlite3 -vfs unix-dotfile and mailboxes lock FILE. So the handles of FILE that the caller has
 * open for reading and writing show the newest version next, as after a granted flock.
 */
void file_locked_by_name(struct fs *fs, const struct node *made, const struct viewer *caller);

/*
 * The mount is ending: commit closed files and appends, wait for the commits under way, then run
 * then. The changes of lost handles fail. An unmount drops the RELEASEs that the mount has not
 * read, so with is_unmounted a file that may be closed counts as closed.
 */
void file_commit_finished(struct fs *fs, bool is_unmounted, file_then_fn then, void *data);
/* Discard and log the unfinished changes of all handles. */
void file_discard_unfinished(struct fs *fs);
/* Let only fsync commit the unfinished changes of a process's descendants, or with 0 of all. */
void file_require_fsync(struct fs *fs, pid_t ancestor);

/* Return whether the server will choose the end of an unborn file's name. */
bool file_is_sequential(const struct node *node);

/* Return whether the caller's process has the file open for writing. */
bool file_is_written_by(const struct node *node, const struct viewer *caller);

#endif
