#ifndef FS_TTL_H
#define FS_TTL_H

#include "fs/file/file.h"

/*
 * The containers and TTL znodes that this mount has created. A Stat shows neither the kind nor the
 * creator of a znode, so the mount remembers both, also across sessions. It may renew these files,
 * and knows their kind with Apache's server too. Beyond TTL_FILES_MAX it forgets the one that was
 * renewed longest ago.
 */
enum { TTL_FILES_MAX = 65536 };

/* The mount has created a znode in that mode. Other kinds, and the czxid 0, are ignored. */
void ttl_remember(struct fs *fs, struct bytes path, const struct create_mode *mode, zxid_t czxid);
void ttl_forget(struct fs *fs, struct bytes path);

/* The czxid of the file that this mount has created at path with that TTL, or 0. */
zxid_t ttl_own_czxid(const struct fs *fs, struct bytes path, int64_t ttl_ms);

/* The kind of that znode, from the cache or from this table. It is zeros if neither knows it. */
struct zk_kind ttl_kind_of(const struct fs *fs, struct bytes path, zxid_t czxid);
/* The same, but first from the reply to a request of znode_build_get_acl. */
struct zk_kind ttl_kind_in_reply(const struct fs *fs, struct bytes path,
				 const struct zk_reply *reply, zxid_t czxid);

/*
 * Restart the TTL of a node, which the caller holds, by writing its value again. open(2) does this,
 * because a shell would not report the failure of the commit.
 *
 * then gets 0 and a reference to the new version, ESTALE if that znode is gone, or another errno.
 */
typedef void (*ttl_then_fn)(void *data, int error, struct value *value);
void ttl_renew(struct request *request, const struct node *node, int64_t ttl_ms, ttl_then_fn then,
	       void *data);

/* If this reply to a create says that the servers allow no TTL, log the remedy once. */
void ttl_explain_refusal(struct fs *fs, const struct create_mode *mode,
			 const struct zk_reply *reply);

#endif
