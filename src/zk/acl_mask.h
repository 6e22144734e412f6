#ifndef ZK_ACL_MASK_H
#define ZK_ACL_MASK_H

#include "src/zk/acl.h"

/*
 * zk_acls_write with "x" for the hash of each digest. A client that may not change an ACL does not
 * see the hashes, because passwords could be tried against them. The secret of the table of grants
 * is hidden in the same way.
 */
void zk_acls_write_masked(struct buf *buf, const struct zk_acls *acls);

#endif
