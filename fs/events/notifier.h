#ifndef FS_NOTIFIER_H
#define FS_NOTIFIER_H

#include <limits.h>
#include <stdint.h>

#include "fs/host/helper.h"

/*
 * The notifier: a helper that does system calls on the mount, so that the kernel
 * raises the inotify events of changes that others made. As root, it holds a
 * private clone of the mount.
 *
 * The notifier never touches another file system: see fs/events/reach.h.
 *
 * One command is in flight at a time. All file names are shown names, relative
 * to the mount's root; "" is the root itself.
 */
enum notifier_op {
	NOTIFIER_ATTACH,  /* path: DIR, absolute; the mount is there now */
	NOTIFIER_MKNOD,   /* dir/name: CREATE, then OPEN, MODIFY if has_data, CLOSE_WRITE */
	NOTIFIER_MKDIR,   /* dir/name: CREATE,ISDIR */
	NOTIFIER_MODIFY,  /* dir/name: OPEN, MODIFY, CLOSE_WRITE */
	NOTIFIER_SYMLINK, /* dir/name: CREATE */
	NOTIFIER_ATTRIB,  /* dir/name: ATTRIB */
	NOTIFIER_UNLINK,  /* dir/name: DELETE */
	NOTIFIER_RMDIR,   /* dir/name: DELETE,ISDIR */
	NOTIFIER_RENAME,  /* dir/name to to_dir/to_name: MOVED_FROM, MOVED_TO */
	NOTIFIER_LOOKUP,  /* dir/name: no event */
};

struct notifier_command {
	enum notifier_op op;
	bool has_data;
	bool is_running;  /* or is a link: it can't be opened for writing, so MODIFY comes alone */
	bool looks_again; /* the kernel must not use what it has cached of the names */
	const char *dir;
	const char *name;
	const char *to_dir;
	const char *to_name;
};

enum {
	/* Of a directory. The packet of a command has two, and must fit the socket's buffer. */
	NOTIFIER_PATH_SIZE_MAX = 48 << 10,
	NOTIFIER_COMMAND_SIZE_MAX = 2 * NOTIFIER_PATH_SIZE_MAX + 2 * PATH_MAX,
};

int notifier_start(struct helper *notifier); /* as helper_start */

/*
 * Send one command; the previous one must have been answered. -ENAMETOOLONG for
 * a path beyond the limit, another negative errno when the process is gone.
 */
int notifier_send(struct helper *notifier, const struct notifier_command *command);

/* Receive a result (0 or a negative errno). 0, -EAGAIN (not yet) or -EPIPE (process is gone). */
int notifier_receive(struct helper *notifier, int *ret_result);

#endif
