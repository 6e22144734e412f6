#ifndef FS_ACCESS_H
#define FS_ACCESS_H

#include <stdint.h>

#include "fs/core/fs.h"
#include "fs/file/file.h"
#include "src/base/bytes.h"

/*
 * Access: whether this session may write to a znode, or create below it. Shells
 * ignore what close(2) returns, so a refusal must be seen at open(2). No request
 * tells that by itself, and the ACL alone doesn't either: the server may ignore
 * ACLs (skipACL), and decides itself which ids this session has. So:
 *
 *  - what the ACL allows `world:anyone`, and what this session has done lately, is
 *    allowed;
 *  - else the server is asked by a setData with a version that no znode has: it
 *    checks the permission before the version (PrepRequestProcessor). For a create it is
 *    asked by a multi whose second operation fails.
 *
 * Only permission is remembered, never a refusal: for a session timeout, as no
 * event tells of a changed ACL, and while the znode's Stat shows the same czxid
 * and aversion. For a create, that Stat must be recent (znode_is_recent).
 */
enum { ACCESS_COUNT_MAX = 10000 };

/* then gets 0, EACCES, or the errno of another failure. */
void access_check_write(struct fs *fs, struct bytes path, file_then_fn then, void *data);

/* then gets 0 if children are allowed, or EACCES if the server refuses one for any reason. */
void access_check_create(struct fs *fs, struct bytes path, file_then_fn then, void *data);

/* Build the setData that fails with NOAUTH if this session may not write, else with BADVERSION. */
void access_build_probe(struct bytes path, struct zk_request *ret_request);

/* This session has just done what perm (ZK_PERM_WRITE or ZK_PERM_CREATE) allows. */
void access_learn(struct fs *fs, struct bytes path, int32_t perm);

/* The mount has created the znode, with that ACL. */
void access_learn_created(struct fs *fs, struct bytes path, const struct zk_acls *acls);

void access_forget_all(struct fs *fs);

void access_release(struct map *entries);

#endif
