#ifndef FS_INJECT_H
#define FS_INJECT_H

#include <sys/types.h>

#include "fs/core/fs.h"
#include "fs/events/notifier.h"
#include "fs/request/request.h"
#include "src/zk/opcode.h"

/*
 * Raising inotify events. inotify shows only what passes the kernel's VFS, and
 * no FUSE call injects an event. So a change that another client has made is
 * repeated on the mount by the notifier process (fs/events/notifier.h). This module has
 * the queue of those changes, and answers the requests that the notifier causes.
 *
 *  1. Each directory has a FIFO, and the directories are served in turn (fs/events/turn.h).
 *     The server is asked about the znodes ahead of time (fs/events/prefetch.h).
 *  2. The notifier's requests are answered here and change nothing.
 *  3. Beyond INJECT_COUNT_MAX commands, the names of a directory are compared with
 *     the server instead (fs/events/overflow.h). The other commands are bounded by the
 *     inodes that the kernel holds.
 *  4. Only two replies wait for the notifier (inject_when_done): that to the first
 *     FLUSH of a file that was created in a mode directory, and that to the OPEN of
 *     a program that is about to run.
 */
struct inject *inject_new(struct fs *fs);
void inject_free(struct inject *inject);

/*
 * Begin to work: the mount is at dir. Without a notifier process, inotify is
 * off. then runs once it is known which; until then the notifier looks at the
 * mount by its name, and an umount would be EBUSY.
 */
void inject_attach(struct fs *fs, struct helper *notifier, const char *dir,
		   void (*then)(void *data), void *data);
/* Why inotify is off, for .zkfs/status; NULL while it works. */
const char *inject_off_reason(const struct fs *fs);

/* Queue a creation in the live directory dir. The server is asked for the type. */
void inject_created(struct fs *fs, struct node *dir, struct bytes path);
/* node is what the kernel had under that name; NULL if nothing is known of it. */
void inject_deleted(struct fs *fs, struct node *dir, struct bytes path, struct node *node,
		    bool was_dir);
/*
 * The same for a file that a mv has replaced by a new znode. As on a local disk, only the watchers
 * of its inode hear of a deletion. inject_created has to follow.
 */
void inject_replaced(struct fs *fs, struct node *dir, struct bytes path, struct node *node);
/* A deletion of the detached node of dir/.data. It is left out if too many changes wait. */
void inject_deleted_data(struct fs *fs, struct node *dir, struct node *data);
void inject_modified(struct fs *fs, struct node *node);
/* The same for path in the live directory dir, of which the kernel holds nothing but perhaps a
 * name. */
void inject_modified_name(struct fs *fs, struct node *dir, struct bytes path);
/* Raise IN_ATTRIB for path in the live directory dir. It is left out if too many changes wait. */
void inject_attrs(struct fs *fs, struct node *dir, struct bytes path);
/*
 * Raise a DATA_CHANGED or a DELETED on an inode that has no name, such as a former inode
 * (fs/events/former.h). No directory gets the event.
 */
void inject_former(struct fs *fs, struct node *node, enum zk_event_type type);
/* The znode at path has changed or is deleted, whoever did it: raise that on its former inodes. */
void former_tell(struct fs *fs, enum zk_event_type type, struct bytes path);
/*
 * Raise IN_MOVED_FROM and IN_MOVED_TO, and nothing else: the kernel moves a stand-in, and
 * looks both names up again afterwards. A directory that isn't live is NULL. Where
 * is_dir is false, the type is asked for.
 */
void inject_moved(struct fs *fs, struct node *dir, struct bytes path, struct node *to_dir,
		  struct bytes to_path, bool is_dir);
/* Note an own create or delete, which the kernel has raised itself. */
void inject_own(struct fs *fs, struct bytes path, bool is_there);
/* Whether the creation of an older znode of that path is being raised, and no deletion follows. */
bool inject_creates_predecessor(const struct fs *fs, struct bytes path, zxid_t czxid);
/* An own rename has moved directories: the commands that wait in them get their new paths. */
void inject_follow_dirs(struct fs *fs);
/* The server is back. */
void inject_resume(struct fs *fs);

/* Reveal a file that was created as mode_dir/shown: move the kernel's entry to its real name. */
void inject_reveal(struct fs *fs, struct node *mode_dir, const char *shown, struct node *node);
/* Run then when the file is revealed, and the notifier is not at it; at once if that is so. */
void inject_when_done(struct fs *fs, struct node *node, void (*then)(void *data), void *data);

/* The notifier's requests. fs/ops.c asks these first; true: the request was answered here. */
bool inject_takes_lookup(struct fs *fs, fuse_req_t fuse, struct node *dir, const char *shown);
/* For getattr and setattr. */
bool inject_takes_attr(struct fs *fs, fuse_req_t fuse, struct node *node);
/* For mknod, mkdir and symlink. */
bool inject_takes_mknod(struct fs *fs, fuse_req_t fuse, struct node *dir, const char *shown,
			mode_t mode);
/* For unlink, rmdir, and rename, which removes the old name. */
bool inject_takes_remove(struct fs *fs, fuse_req_t fuse, struct node *dir, const char *shown);
bool inject_takes_open(struct fs *fs, fuse_req_t fuse, struct node *node,
		       struct fuse_file_info *fi);
/* FLUSH and RELEASE carry no pid that can be trusted; fi->fh tells the notifier's handles. */
bool inject_takes_handle(struct fs *fs, fuse_req_t fuse, struct fuse_file_info *fi);

/* Perform what may be performed. Only fs/session/drain.h calls this. */
void inject_pump(struct fs *fs);

#endif
