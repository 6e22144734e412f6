#ifndef FS_MOUNT_H
#define FS_MOUNT_H

#include "fs/events/notifier.h"
#include "fs/host/options.h"
#include "fs/host/report.h"

/*
 * The life of a mount, on one loop:
 *
 *	session ---> chroot is there ---> watch is set ---> mounted ---> INIT answered: ready
 *	                                                                     |
 *	   exit <--- session closed <--- dirty files committed <--- umount, or SIGTERM
 *
 * A failure before "ready" is reported with one sentence and ends it; nothing
 * stays mounted.
 *
 * With the option bg, "mounted" does not wait for the steps before it. They follow when a server
 * answers.
 */
struct mount_parts {
	const struct fs_options *options;
	struct helper *notifier; /* The caller starts and stops both helpers. */
	struct helper *invalidator;
	struct report *report;
};

/* Returns the exit status, when the mount has ended. */
int mount_run(const struct mount_parts *parts);

#endif
