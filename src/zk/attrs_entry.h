#ifndef ZK_ATTRS_ENTRY_H
#define ZK_ATTRS_ENTRY_H

#include "src/zk/acl.h"

/*
 * The ACL entry in which a mount stores attributes. fs/core/attrs.h defines its text. A client that
 * replaces an ACL can carry the text over without parsing it, even if getACL has masked digests.
 */

bool attrs_is_entry(const struct zk_acl *acl);
/* The text of the first entry, or null. */
struct bytes attrs_text_of(const struct zk_acls *acls);

/*
 * The permissions of acls, with an entry for text unless that is null. The result points into
 * memory, which is emptied first and must hold neither argument.
 */
struct zk_acls attrs_join_text(const struct zk_acls *acls, struct bytes text, struct buf *memory);

#endif
