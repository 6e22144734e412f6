#ifndef CLIENT_PROTECT_H
#define CLIENT_PROTECT_H

#include "src/zk/acl.h"

/*
 * Protection across mv: afterwards, nobody can read the value who could not read the source. These
 * functions compare ACLs by their entries alone, so they err on the safe side: two different
 * entries may well mean the same clients. Pure.
 */

/* Without ADMIN the server shows "user:x" for a digest (GetACL): such ACLs can't be set again. */
bool protect_is_masked(const struct zk_acls *acls);
bool protect_entry_is_masked(const struct zk_acl *acl);

int32_t protect_perms_of_world(const struct zk_acls *acls);
/* Whether everybody may read. */
bool protect_is_public(const struct zk_acls *acls);

/*
 * Whether a value with the ACL source may be put under the ACL target. Whoever may change the
 * target's ACL is taken for a reader. The scheme "auth", which only the option acl can have, means
 * this session, which has read the source.
 */
bool protect_allows(const struct zk_acls *source, const struct zk_acls *target);

/* Return whether the ACL copy permits nobody but this session more than source does. */
bool protect_allows_copy(const struct zk_acls *source, const struct zk_acls *copy);

/* Return whether both have the same entries, apart from that of the stored attributes. */
bool protect_is_same(const struct zk_acls *acls, const struct zk_acls *other);

#endif
