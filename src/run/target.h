#ifndef RUN_TARGET_H
#define RUN_TARGET_H

#include <limits.h>
#include <sys/stat.h>

#include "src/run/changes.h"

/*
 * A target is what a path leads to at one moment. The path is resolved name by name, from
 * descriptors, so a file is reported as missing only if a zkfs directory has said so. The empty
 * mount point of an unmounted zkfs gives an error instead.
 */
enum { TARGET_CONNECTION_SIZE = 64 };

struct target {
	int fd;           /* an O_PATH descriptor; -1: the file does not exist */
	struct stat stat; /* of fd */
	int dir_fd;       /* an O_PATH descriptor of its directory; -1: that is missing too */
	char name[NAME_MAX + 1];
	uint64_t link_times; /* changes whenever a symbolic link on the way does */
	/* These are valid after an error too: */
	long mount_id;
	uint64_t namespace; /* the mount namespace of the zkfs process; 0: unknown */
	bool is_on_zkfs;
	char connection[TARGET_CONNECTION_SIZE]; /* user.zk.connection, or empty */
};

enum target_age {
	TARGET_STALE,  /* a mount without a quorum may answer */
	TARGET_CACHED, /* the mount must have a session */
	TARGET_SYNCED, /* the answer includes every change that was acknowledged before the call */
};

/*
 * Resolve an absolute path, and watch its names unless changes is NULL. The target keeps the mount
 * busy, and must be released after an error too. Returns 0 or a negative errno:
 *
 *	ENODEV     the path does not lead to a zkfs mount
 *	ETIMEDOUT  the mount has no server
 *	ENODATA    the mount is too old
 */
int target_find(const char *path, enum target_age age, struct changes *changes,
		struct target *ret_target);
void target_release(struct target *target);

/* Whether a mount without a quorum has answered. */
bool target_is_stale(const struct target *target);

#endif
