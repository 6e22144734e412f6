#include "fs/cache/root.h"

static bool is_link(const struct cache *cache, const struct attrs *attrs,
		    const struct zk_stat *stat)
{
	return attrs_show_link(attrs, stat) && stat->czxid != cache->former_link_czxid;
}

bool root_may_be_link(const struct cache *cache, struct bytes path)
{
	return cache_is_root(cache, path) && !bytes_equal_text(path, "/");
}

bool root_is_link(const struct cache *cache, const struct znode *znode)
{
	return znode->acl.is_known && is_link(cache, &znode->attrs, &znode->stat) &&
	       root_may_be_link(cache, bytes_of_text(znode->path));
}

bool root_acl_shows_link(const struct cache *cache, const struct zk_get_acl_response *response)
{
	struct attrs attrs;

	return attrs_parse(attrs_text_of(&response->acls), &attrs) &&
	       is_link(cache, &attrs, &response->stat);
}
