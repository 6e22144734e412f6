#ifndef BASE_NEEDS_H
#define BASE_NEEDS_H

#include "src/base/error.h"

/*
 * The files that a daemon opens by name after its start. It declares them before it changes
 * anything, because two things could take them away:
 *
 * 1. The mount of zkfs could hide them. zkfs and its server would then lose those files, or wait
 *    for an answer from themselves. Such a start is refused.
 * 2. A name such as /dev/fd/3 depends on an inherited descriptor. That descriptor is kept open.
 *
 *	struct needs needs = {.mount_point = "/zk"};
 *
 *	needs_add(&needs, "dataDir", path);
 *	if (needs.is_hidden)
 *		... needs.why
 */
struct needs {
	const char *mount_point; /* absolute and without symbolic links; NULL: there is no mount */
	bool is_hidden;
	struct error why; /* names the first hidden file */
};

/* zkfs passes its mount point to its server in this variable. */
#define NEEDS_MOUNT_VARIABLE "ZKFS_MOUNT_POINT"

/* what names the file in the message. The path may be relative, missing on disk, or NULL. */
void needs_add(struct needs *needs, const char *what, const char *path);
/* The same for a name in a directory, which may be NULL. */
void needs_add_in(struct needs *needs, const char *what, const char *directory, const char *name);
/* The same for paths that are separated by colons. */
void needs_add_list(struct needs *needs, const char *what, const char *list);

/*
 * Whether the lookup of path passes through mount_point, even if a link or ".." then leads out
 * again. It never accesses the mount point, so it is safe while that mount has no server.
 */
bool needs_is_hidden(const char *mount_point, const char *path);

#endif
