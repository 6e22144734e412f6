#ifndef ZK_ACL_MASK_H
#define ZK_ACL_MASK_H

#include "src/zk/acl.h"

/*
 * zk_acls_write with "x" for the hash of each digest. A client that may not change an ACL does not
 * see the hashes, because passwords could be tried against them.
 */
void zk_acls_write_masked(struct buf *buf, const struct zk_acls *acls);

#endif
