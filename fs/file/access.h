#ifndef FS_ACCESS_H
#define FS_ACCESS_H

#include <stdint.h>

#include "fs/file/file.h"
#include "src/base/bytes.h"

/*
 * Access: whether this session may write to a znode, or create below it. Shells
 * ignore what close(2) returns, so a refusal must be seen at open(2) or write(2). No request
 * tells that by itself, and the ACL alone doesn't either: the server may ignore
 * ACLs (skipACL), and decides itself which ids this session has. So:
 *
 *  - what the grants and the ACL's `world:anyone` allow is allowed, and so is what this session
 *    has done;
 *  - else the server is asked by a setData with a version that no znode has: it
 *    checks the permission before the version (PrepRequestProcessor). For a create it is
 *    asked by a multi whose second operation fails.
 *
 * Only permission is remembered, never a refusal. It holds while the znode has the same czxid and
 * aversion. A zkfsd reports their changes; on other servers they must have been read lately.
 */
enum { ACCESS_COUNT_MAX = 10000 };

/* Return whether the grants allow a new znode at the path. The other functions don't check that. */
bool access_may_create(const struct fs *fs, struct bytes path, bool is_ephemeral);

/* perm is ZK_PERM_WRITE or ZK_PERM_CREATE. The write came at the loop time when_ms. */
bool access_is_known(struct fs *fs, struct bytes path, int32_t perm, msec_t when_ms);
/*
 * then gets 0, EACCES, or the errno of another failure. A create gets EACCES if the server refuses
 * a child for any reason other than a limit.
 */
void access_ask(struct fs *fs, struct bytes path, int32_t perm, file_then_fn then, void *data);
/* The same, but without a question if the permission is known. */
void access_check(struct fs *fs, struct bytes path, int32_t perm, file_then_fn then, void *data);

/* Build the setData that fails with NOAUTH if this session may not write, else with BADVERSION. */
void access_build_probe(struct bytes path, struct zk_request *ret_request);

/* This session has just done what perm (ZK_PERM_WRITE or ZK_PERM_CREATE) allows. */
void access_learn(struct fs *fs, struct bytes path, int32_t perm);

/* The mount has created the znode, with that ACL. */
void access_learn_created(struct fs *fs, struct bytes path, const struct zk_acls *acls);

#endif
