#ifndef ZK_FIRST_VERSION_H
#define ZK_FIRST_VERSION_H

#include "src/zk/client_request.h"

/*
 * This extension of zkfsd lets a new znode begin with any data version. It is a part of the multi
 * that creates the znode:
 *
 *	setData	the path followed by the suffix, the value, and the version that the znode gets
 *
 * The leader makes an ordinary setData of it, which carries the new version to every follower. A
 * leader without the extension answers BADARGUMENTS, because the path is invalid.
 *
 * The part needs no permission. It fails with BADVERSION unless the same multi has created the
 * znode and has not changed its version, so the version of a znode never goes back. The version -1
 * means "any" in other requests, and fails with BADARGUMENTS.
 */
#define ZK_FIRST_VERSION_SUFFIX "//zkfs-first-version"

void zk_request_multi_first_version(struct zk_request *multi, struct bytes path, struct bytes data,
				    int32_t version);

/* Return whether the path of a setData has the suffix, and the path without it. */
bool zk_first_version_read(struct bytes path, struct bytes *ret_path);

#endif
