/* The kinds in the cache of znodes. They come with the ACLs, and never change for a czxid. */
#include "fs/core/fs.h"

void znode_build_get_acl(const struct fs *fs, struct bytes path, struct zk_request *ret_request)
{
	zk_request_get_acl(ret_request, path);
	if (fs->znodes.limits_lists)
		zk_request_ask_kind(ret_request);
}

void znode_set_kind(struct znode *znode, struct zk_kind kind, zxid_t czxid)
{
	znode->kind = kind;
	znode->kind_czxid = czxid;
}

void znode_take_kind(struct znode *znode, struct jute_reader body, zxid_t czxid)
{
	struct zk_kind kind;

	if (zk_kind_read(body, &kind))
		znode_set_kind(znode, kind, czxid);
}

struct zk_kind znode_kind(const struct znode *znode, zxid_t czxid)
{
	return znode && znode->kind_czxid == czxid ? znode->kind : (struct zk_kind){0};
}
