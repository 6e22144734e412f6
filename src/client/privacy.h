#ifndef CLIENT_PRIVACY_H
#define CLIENT_PRIVACY_H

#include "src/client/attrs_entry.h"
#include "src/client/identity.h"

/*
 * How modes and ACLs agree. A server knows no modes, and checks no directory on the way to a znode.
 * So the ACL of a znode is "narrowed" while its mode, or that of a directory above it, is private:
 * the client's login (identity.h) takes the place of world:anyone.
 *
 *	base        world:anyone:cdrwa, digest:app:HASH:r
 *	narrowed    digest:login:HASH:cdrwa, digest:app:HASH:r, and private=31.1.AVERSION
 *
 * The "base" is the ACL that was inherited or chosen. The stored attributes say how to restore it
 * (attrs_entry.h). A client without a login narrows nothing. Pure.
 *
 * In the other direction, a znode with a protected base shows a private mode (fs/base/attrs.h).
 */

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
struct zk_acls privacy_apply(const struct own_identity *identity, const struct zk_acl *holder,
			     const struct zk_acls *acls, struct attrs *attrs, bool is_private,
			     int32_t aversion, struct buf *memory);

#endif
