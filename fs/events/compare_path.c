/* What the answer about one path means, given what has been told of it. */
#include "fs/events/change_impl.h"
#include "fs/events/compare_impl.h"
#include "src/base/number.h"
#include "src/zk/code.h"
#include "src/zk/rename_marker.h"

static bool is_gone_by_us(const struct compare *compare, struct bytes path)
{
	const struct compare_note *own = compare_find_note(&compare->own, path);

	return own && own->is_gone;
}

static bool is_made_by_us(const struct compare *compare, struct bytes path,
			  const struct zk_stat *stat)
{
	const struct compare_note *own = compare_find_note(&compare->own, path);

	return own && own->is_made && (own->czxid == 0 || own->czxid == stat->czxid);
}

static bool is_changed_by_us(const struct compare *compare, struct bytes path,
			     const struct zk_stat *stat)
{
	const struct compare_note *own = compare_find_note(&compare->own, path);

	return own && !own->is_gone && (own->mzxid == 0 || own->mzxid == stat->mzxid);
}

static zxid_t existed_zxid_of(const struct compare_item *item)
{
	return number_max(item->czxid, item->listed_zxid);
}

/* No event reports a creation that the session may not read, so the name may have come back. */
static bool was_end_told(const struct compare_item *item)
{
	return path_ring_has(&item->compare->deleted, bytes_of_text(item->path),
			     existed_zxid_of(item));
}

/* A path may be compared twice, as a node and as a name, so the comparison notes what it tells. */
void compare_tell(struct compare *compare, enum zk_event_type type, struct bytes path)
{
	compare_told(compare, type, path);
	change_take_difference(compare->fs, type, path);
}

static bool is_changed(const struct compare_item *item, const struct zk_stat *stat)
{
	const struct compare *compare = item->compare;
	struct bytes path = bytes_of_text(item->path);

	return stat->mzxid > compare->seen_zxid && !is_changed_by_us(compare, path, stat) &&
	       !compare_was_told(compare, ZK_EVENT_NODE_DATA_CHANGED, path);
}

/*
 * A setACL has no zxid, so only the trace of its notice (src/zk/rename_marker.h) dates it. A lock
 * or a child leaves the same trace, and an ephemeral has none.
 */
static bool may_have_new_attrs(const struct compare *compare, const struct znode *znode)
{
	return znode->stat.aversion > 0 && znode->attrs.has &&
	       (znode->stat.pzxid > compare->seen_zxid || znode->stat.ephemeral_owner);
}

bool compare_is_unchanged(const struct compare_item *item, const struct zk_stat *stat)
{
	zxid_t seen_zxid = item->compare->seen_zxid;

	return (!item->czxid || stat->czxid == item->czxid) && stat->mzxid <= seen_zxid &&
	       (!item->mzxid || stat->mzxid == item->mzxid) && stat->pzxid <= seen_zxid &&
	       !(stat->aversion > 0 && stat->ephemeral_owner);
}

static void compare_attrs(const struct compare_item *item, struct znode *znode)
{
	if ((item->is_name || item->lacks_attrs) &&
	    (item->has_new_acl || may_have_new_attrs(item->compare, znode)))
		change_raise_found_attrs(item->compare->fs, znode);
}

void compare_name_gone(struct compare *compare, struct bytes path, zxid_t existed_zxid)
{
	/* In another history, no zxid says whether the name came back after that deletion. */
	bool was_told = compare->has_gone_back
				? compare_was_told(compare, ZK_EVENT_NODE_DELETED, path)
				: path_ring_has(&compare->deleted, path, existed_zxid);

	if (!was_told && !is_gone_by_us(compare, path))
		compare_tell(compare, ZK_EVENT_NODE_DELETED, path);
}

/* The path has another znode. True: a mv has created that, and it is raised as a replacement. */
static bool take_replacement(const struct compare_item *item, const struct zk_stat *stat)
{
	struct fs *fs = item->compare->fs;
	struct bytes path = bytes_of_text(item->path);

	if (!rename_marker_is_shown_by_new(stat) || fs->cache->one_shot ||
	    change_own_find(fs->events.change, path) || is_gone_by_us(item->compare, path) ||
	    compare_was_told(item->compare, ZK_EVENT_NODE_DELETED, path))
		return false;
	change_raise_replacement(fs, path);
	return true;
}

/* The write of a directory without a node raises nothing, so it can't stand for a creation. */
static bool may_be_file(const struct zk_stat *stat)
{
	return stat->num_children == 0 && stat->data_length > 0;
}

/* Whether watchers know this very znode. In another history, the name has to do. */
static bool is_known(const struct compare_item *item, const struct zk_stat *stat)
{
	const struct compare *compare = item->compare;
	struct bytes path = bytes_of_text(item->path);

	if (!compare->has_gone_back)
		return stat->czxid <= compare->seen_zxid &&
		       !path_ring_has(&compare->deleted, path, stat->czxid);
	/* With one-shot watches, the lists report creations, and only a write counts here. */
	return (item->was_known && (compare->fs->cache->one_shot || !was_end_told(item))) ||
	       (compare_was_told(compare, ZK_EVENT_NODE_DATA_CHANGED, path) && may_be_file(stat));
}

static void compare_name(const struct compare_item *item, struct znode *znode)
{
	struct compare *compare = item->compare;
	struct bytes path = bytes_of_text(item->path);

	if (is_known(item, &znode->stat)) {
		if (is_changed(item, &znode->stat))
			compare_tell(compare, ZK_EVENT_NODE_DATA_CHANGED, path);
		else if (znode->stat.pzxid > compare->seen_zxid && !compare->fs->cache->one_shot)
			change_check_forgotten(compare->fs, path);
		compare_attrs(item, znode);
		return;
	}
	if (is_made_by_us(compare, path, &znode->stat) ||
	    compare_was_told(compare, ZK_EVENT_NODE_CREATED, path))
		return;
	if (item->was_known && item->czxid != znode->stat.czxid && !was_end_told(item)) {
		if (take_replacement(item, &znode->stat))
			return;
		compare_tell(compare, ZK_EVENT_NODE_DELETED, path);
	}
	compare_tell(compare, ZK_EVENT_NODE_CREATED, path);
}

/* Tell that a live node is gone; false if that was told already, or done by this mount. */
static bool compare_node_gone(const struct compare_item *item)
{
	struct bytes path = bytes_of_text(item->path);

	if (is_gone_by_us(item->compare, path) ||
	    compare_was_told(item->compare, ZK_EVENT_NODE_DELETED, path))
		return false;
	compare_tell(item->compare, ZK_EVENT_NODE_DELETED, path);
	return true;
}

static void compare_node(const struct compare_item *item, struct znode *znode)
{
	struct compare *compare = item->compare;
	struct bytes path = bytes_of_text(item->path);
	const struct zk_stat *stat = &znode->stat;

	if (item->czxid && stat->czxid != item->czxid && !is_made_by_us(compare, path, stat)) {
		if (take_replacement(item, stat))
			return;
		/* After a missed DELETED, the CREATED must come last, even if it was told. */
		if (compare_node_gone(item) ||
		    !compare_was_told(compare, ZK_EVENT_NODE_CREATED, path))
			compare_tell(compare, ZK_EVENT_NODE_CREATED, path);
		return;
	}
	if (is_changed(item, stat) ||
	    (!item->is_dir && znode_is_shown_as_dir(compare->fs->cache, znode)))
		compare_tell(compare, ZK_EVENT_NODE_DATA_CHANGED, path);
	compare_attrs(item, znode);
}

void compare_answer(const struct compare_item *item, int32_t code, struct znode *znode)
{
	if (code == ZK_OK && item->is_name)
		compare_name(item, znode);
	else if (code == ZK_OK)
		compare_node(item, znode);
	else if (code == ZK_NONODE && !item->is_name)
		(void)compare_node_gone(item);
	else if (code == ZK_NONODE && item->was_known)
		compare_name_gone(item->compare, bytes_of_text(item->path), existed_zxid_of(item));
}
