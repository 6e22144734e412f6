#include "fs/cache/root.h"

#include <stdlib.h>

#include "src/base/mem.h"
#include "src/zk/code.h"

struct guard {
	void (*then)(void *data, int error);
	void *data;
};

static bool is_link(const struct fs *fs, const struct attrs *attrs, const struct zk_stat *stat)
{
	return attrs_show_link(attrs, stat) && stat->czxid != fs->former_link_czxid;
}

bool root_may_be_link(const struct fs *fs, struct bytes path)
{
	return fs_is_root(fs, path) && !bytes_equal_text(path, "/");
}

bool root_is_link(const struct fs *fs, const struct znode *znode)
{
	return znode->acl.is_known && is_link(fs, &znode->attrs, &znode->stat) &&
	       root_may_be_link(fs, bytes_of_text(znode->path));
}

bool root_acl_shows_link(const struct fs *fs, const struct zk_get_acl_response *response)
{
	struct attrs attrs;

	return attrs_parse(attrs_text_of(&response->acls), &attrs) &&
	       is_link(fs, &attrs, &response->stat);
}

/* last_known survives a change of the children, but not a reconnection. */
static bool is_known_dir(const struct fs *fs, const struct znode *root)
{
	return root && znode_is_fresh(fs, root) && (root->last_known & ZNODE_STAT) &&
	       root->attrs.type != ATTRS_LINK;
}

static void on_root(void *data, int32_t code, int error, struct znode *znode)
{
	struct guard guard = *(struct guard *)data;

	free(data);
	/* A session may be allowed to write to a znode that it can't read. */
	guard.then(guard.data, code == ZK_NOAUTH ? 0 : error);
}

void root_guard(struct fs *fs, struct bytes path, void (*then)(void *data, int error), void *data)
{
	const struct guard guard = {.then = then, .data = data};

	if (!root_may_be_link(fs, path) || is_known_dir(fs, znode_peek(fs, path)))
		then(data, 0);
	else
		znode_get(fs, path, ZNODE_STAT, on_root, mem_dup(&guard, sizeof(guard)));
}
