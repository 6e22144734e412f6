#ifndef FS_PRIVACY_H
#define FS_PRIVACY_H

#include "fs/core/fs.h"
#include "src/client/privacy.h"

/* Which ACLs a mount narrows (src/client/privacy.h), by the directories that it knows. */

/* Return whether a directory above path has a private mode, as far as the cache knows. */
bool privacy_is_inside(const struct fs *fs, struct bytes path);
/*
 * Return whether a znode is narrowed although neither its mode nor a known directory explains that.
 * The cause may be above the root, where no notice tells of it, so the narrowing must stay.
 */
bool privacy_has_unknown_cause(const struct fs *fs, struct bytes path, const struct attrs *attrs);

/*
 * privacy_apply for a znode that a rename is about to create. Unless sets_mode, only a private
 * directory narrows an ACL that is not narrowed yet.
 */
struct zk_acls privacy_for_move(const struct fs *fs, bool is_inside, const struct zk_acls *acls,
				struct attrs *attrs, bool sets_mode, struct buf *memory);

/* ---- privacy_walk.c ---- */

/*
 * A directory has become private, or is no longer. Narrow or widen the ACLs of all znodes below it.
 * A directory comes before its children, so that new ones inherit the result.
 *
 * then gets 0 or the first errno, which has been logged. The walk goes on after a refusal.
 */
void privacy_walk(struct fs *fs, struct bytes path, bool narrows, mode_t old_mode,
		  const struct author *author, void (*then)(void *data, int error), void *data);

#endif
