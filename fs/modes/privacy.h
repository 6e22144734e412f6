#ifndef FS_PRIVACY_H
#define FS_PRIVACY_H

#include "fs/core/fs.h"

/*
 * How modes and ACLs agree. A server knows no modes, and checks no directory on the way to a znode.
 * So the ACL of a znode is "narrowed" while its mode, or that of a directory above it, is private:
 * the mount's login (fs/core/identity.h) takes the place of world:anyone.
 *
 *	base        world:anyone:cdrwa, digest:app:HASH:r
 *	narrowed    digest:login:HASH:cdrwa, digest:app:HASH:r, and private=31.1.AVERSION
 *
 * The "base" is the ACL that was inherited or chosen. The stored attributes say how to restore it
 * (src/client/attrs_entry.h). A mount without a login narrows nothing.
 *
 * In the other direction, a znode with a protected base shows a private mode (fs/base/attrs.h).
 */

/* Return whether a directory above path has a private mode, as far as the cache knows. */
bool privacy_is_inside(const struct fs *fs, struct bytes path);
/*
 * Return whether a znode is narrowed although neither its mode nor a known directory explains that.
 * The cause may be above the root, where no notice tells of it, so the narrowing must stay.
 */
bool privacy_has_unknown_cause(const struct fs *fs, struct bytes path, const struct attrs *attrs);

/*
 * In the following, attrs->narrowing describes acls. The results point into memory, which is
 * emptied first and must not hold acls.
 */

/* Return the base, without the entry of the attributes. */
struct zk_acls privacy_base(const struct zk_acls *acls, const struct attrs *attrs,
			    struct buf *memory);

/*
 * Return the ACL to store, with the attributes: narrowed for holder (which may be NULL) if
 * is_private, and otherwise the base. This updates attrs for a znode that will have that aversion.
 */
struct zk_acls privacy_apply(const struct fs_options *options, const struct zk_acl *holder,
			     const struct zk_acls *acls, struct attrs *attrs, bool is_private,
			     int32_t aversion, struct buf *memory);

/*
 * The same for a znode that a rename is about to create. Unless sets_mode, only a private directory
 * narrows an ACL that is not narrowed yet.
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
		  void (*then)(void *data, int error), void *data);

#endif
