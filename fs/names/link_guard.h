#ifndef FS_LINK_GUARD_H
#define FS_LINK_GUARD_H

#include "fs/core/fs.h"

/*
 * The directories above a file can keep users away from it, by their modes and by their ACLs. The
 * guard keeps those users away from a copy elsewhere too (fs/names/link_copy.h).
 *
 * No watch reports a setACL, so the directories are read for each copy. Their answers precede the
 * answer to the question that the caller sends next.
 */
struct link_guard {
	struct fs *fs;
	uint64_t connection_count;
	uint64_t acl_count; /* the cache's, when the directories were asked for */
	/* These are in use: first the directories above the source, then those above the copy. */
	struct znode **dirs;
	size_t source_count;
	size_t count;
};

/* Ask for the directories above both paths. Within one directory, nothing is asked. */
void link_guard_init(struct link_guard *guard, struct fs *fs, struct bytes from, struct bytes to);
/* A zeroed guard is fine. */
void link_guard_release(struct link_guard *guard);

/* Whether the answers have come, and still hold. If not, begin again. */
bool link_guard_is_informed(const struct link_guard *guard);

/*
 * Narrow the mode in attrs, which are to be the copy's. False: the copy can't be hidden as well as
 * source is. The user insider is known to reach the source.
 */
bool link_guard_confine(const struct link_guard *guard, const struct znode *source, uid_t insider,
			struct attrs *attrs);

#endif
