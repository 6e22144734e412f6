#ifndef FS_CONFINE_H
#define FS_CONFINE_H

#include "src/base/bytes.h"

struct request;

/*
 * Symbolic links stay inside the mount. Any client can store a link, and the kernel would follow it
 * to a local file with the rights of whoever uses the name. The kernel caches no target: it sends a
 * READLINK for each path walk, and the same request for readlink(2). The answer depends on the form
 * of the target:
 *
 *	a/b        is given; the links on its way are judged in their turn
 *	../../a/b  is given if the climb ends in the mount (fs/host/caller_mounts.h)
 *	/a/b       is given if that path is in the mount
 *	a/../b     is withheld, because a can be a link to the root, or become one
 *
 * A withheld target gives EACCES, unless /proc shows that the caller is in readlink(2). The option
 * links=any turns all this off.
 *
 * A link in .zkfs/stale leads where it leads in the tree, but into that view instead of the tree.
 * Its target is rewritten for that, also for readlink(2), on which realpath(3) relies.
 *
 * The kernel walks on after the answer, unseen. So a local rename at that moment can change where a
 * climb ends, and readlink(2) also passes through the links in the directories of its path.
 */

/* Where the kernel has the link. */
enum link_place {
	LINK_AT_PATH,
	LINK_IN_PAST,  /* at its path below .zkfs/at/WHEN */
	LINK_IN_STALE, /* at its path below .zkfs/stale */
	LINK_ADRIFT,   /* not known, so a climb needs a new lookup */
};

/* Answer the READLINK of the znode at path. This may use request->data and request->on_withdraw. */
void confine_answer(struct request *request, const char *path, enum link_place place,
		    struct bytes target);

#endif
