/* Whether a znode is shown as a file or as a directory. */
#include "fs/cache/cache_impl.h"

#include "src/zk/name.h"

static bool all_are_contenders(const struct znode *znode)
{
	struct bytes name;

	for (size_t at = 0; jute_strings_next(&znode->children, &at, &name);) {
		if (!name_is_contender(name))
			return false;
	}
	return true;
}

/* Whether it has a child that makes it a directory. */
static bool has_real_child(const struct znode *znode)
{
	if (znode->stat.num_children == 0)
		return false;
	if (znode->stat.num_children > ZNODE_CONTENDERS_MAX || !(znode->known & ZNODE_CHILDREN))
		return true;
	return !all_are_contenders(znode);
}

bool znode_is_empty_dir(const struct cache *cache, const struct znode *znode)
{
	const struct zk_stat *stat = &znode->stat;

	if (!cache->options->emptydir || !(znode->known & ZNODE_DATA) || znode->value->is_null)
		return false;
	if (znode->attrs.has & ATTRS_TYPE)
		return false;
	/* An empty znode that was written is a file, and an ephemeral can have no children. */
	return stat->data_length == 0 && stat->num_children == 0 && stat->version == 0 &&
	       stat->ephemeral_owner == 0 && stat->czxid != znode->local.file_czxid;
}

bool znode_is_shown_as_dir(const struct cache *cache, const struct znode *znode)
{
	if (has_real_child(znode) || znode_is_empty_dir(cache, znode) ||
	    ((znode->attrs.has & ATTRS_TYPE) && znode->attrs.type == ATTRS_DIR))
		return true;
	return znode->stat.data_length == 0 && (znode->known & ZNODE_DATA) && znode->value->is_null;
}

/* The parts that are still needed to tell the type; 0 if it is known. */
static unsigned missing_to_show(const struct znode *znode)
{
	if (znode->stat.num_children > 0 && znode->stat.num_children <= ZNODE_CONTENDERS_MAX &&
	    !(znode->known & ZNODE_CHILDREN) && !znode_is_unlistable(znode))
		return ZNODE_CHILDREN;
	if (has_real_child(znode) || (znode->known & ZNODE_DATA))
		return 0;
	/* The target of a link is read next; so ls -l gets those of a directory all at once. */
	return znode->stat.data_length == 0 || znode_shows_link(znode) ? ZNODE_DATA : 0;
}

unsigned znode_missing_to_show(const struct cache *cache, const struct znode *znode)
{
	unsigned missing = znode->refused ? 0 : missing_to_show(znode);

	/* Without any server, the last list that showed a real child is enough for the type. */
	if (missing == ZNODE_CHILDREN && cache->now.is_alone && znode->list.memory &&
	    !all_are_contenders(znode))
		return 0;
	return missing;
}

bool znode_can_be_shown(const struct cache *cache, const struct znode *znode)
{
	return (znode->known & ZNODE_STAT) && znode_is_fresh(cache, znode) &&
	       !missing_to_show(znode);
}

struct znode *znode_peek_shown(struct cache *cache, struct bytes path)
{
	struct znode *znode = znode_peek(cache, path);

	return znode && znode_can_be_shown(cache, znode) ? znode : NULL;
}
