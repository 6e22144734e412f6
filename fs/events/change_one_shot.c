/* One-shot watches, for watch=nodes and for servers without recursive ones. */
#include <stdlib.h>

#include "fs/cache/announced.h"
#include "fs/core/fs.h"
#include "fs/core/inval.h"
#include "fs/events/audience.h"
#include "fs/events/change_impl.h"
#include "fs/events/inject.h"
#include "src/zk/code.h"
#include "src/zk/name.h"
#include "src/zk/path.h"
#include "src/zk/rename_marker.h"

/*
 * One-shot watches. Their events tell only that something is new. So the znode
 * is asked for, which arms the watch again, and the answer is compared with what
 * has been announced; so is any other answer about a live node. Own changes are
 * announced when they end: replies come in the order of the requests, so an
 * answer shows the own writes that were sent before the question, and no later
 * ones.
 *
 * Who watches a directory hears of changed files that nobody has looked up, too.
 * So their data watches are armed as soon as the kernel holds the directory.
 * Nothing is kept of such a file: its event alone tells that it was changed, and
 * is told when the watch is armed again, so that no change after that is missed.
 * Until all are armed for the first time, the files' mzxids tell.
 */

/* In larger directories, writes to files that nobody has looked up aren't told. */
enum { ONE_SHOT_NAMES_MAX = 20000 };

static struct announced *announced_of(struct fs *fs, struct bytes path)
{
	struct znode *znode = znode_peek(fs_cache(fs), path);

	return znode ? znode->watchers.announced : NULL;
}

static struct announced *announced_of_parent(struct fs *fs, struct bytes path)
{
	return bytes_equal_text(path, "/") ? NULL : announced_of(fs, zk_path_parent(path));
}

static void forget_announced(struct znode *znode)
{
	if (!znode)
		return;
	announced_free(znode->watchers.announced);
	znode->watchers.announced = NULL;
}

static void tell(struct fs *fs, enum zk_event_type type, struct bytes path)
{
	audience_tell(fs, type, path, -1);
	change_raise(fs, type, path, node_of_path(fs->nodes, path));
}

/* An event has told of a newer value of a file that the kernel doesn't hold. */
static void tell_changed(struct fs *fs, struct bytes path)
{
	struct znode *znode = znode_peek(fs_cache(fs), path);

	if (!znode || !znode->watchers.changed || node_of_path_live(fs->nodes, path))
		return;
	znode->watchers.changed = false;
	tell(fs, ZK_EVENT_NODE_DATA_CHANGED, path);
}

static void tell_deleted(struct fs *fs, struct bytes path)
{
	struct announced *parent = announced_of_parent(fs, path);

	if (parent)
		announced_remove(parent, zk_path_name(path));
	forget_announced(znode_peek(fs_cache(fs), path));
	tell_changed(fs, path);
	tell(fs, ZK_EVENT_NODE_DELETED, path);
}

static void tell_created(struct fs *fs, struct bytes path)
{
	struct announced *parent = announced_of_parent(fs, path);

	if (parent)
		announced_add(parent, zk_path_name(path));
	tell(fs, ZK_EVENT_NODE_CREATED, path);
}

/*
 * Whether an own write of path is in flight. Its end decides about the
 * difference that was found: after a lost connection, that may be the write
 * itself.
 */
static bool is_left_to_own(struct fs *fs, struct bytes path)
{
	struct own *own = change_own_find(fs->events.change, path);

	if (own)
		own->differs = true;
	return own != NULL;
}

static void tell_replaced(struct fs *fs, struct bytes path)
{
	if (is_left_to_own(fs, path))
		return;
	tell_deleted(fs, path);
	tell_created(fs, path);
}

static void tell_moved_over(struct fs *fs, struct znode *znode)
{
	struct bytes path = bytes_of_text(znode->path);

	if (is_left_to_own(fs, path))
		return;
	forget_announced(znode);
	audience_tell(fs, ZK_EVENT_NODE_DELETED, path, -1);
	audience_tell(fs, ZK_EVENT_NODE_CREATED, path, -1);
	change_raise_replacement(fs, path);
}

struct listing {
	struct fs *fs;
	const char *path; /* of the directory */
};

static bool tell_name(void *data, struct bytes name, bool is_there)
{
	const struct listing *listing = data;
	char *path = zk_path_join(bytes_of_text(listing->path), name);
	bool is_left = is_left_to_own(listing->fs, bytes_of_text(path));

	if (!is_left && is_there)
		tell_created(listing->fs, bytes_of_text(path));
	else if (!is_left)
		tell_deleted(listing->fs, bytes_of_text(path));
	free(path);
	return !is_left;
}

/* ---- files that the kernel doesn't hold, in a directory that it holds ---- */

static bool is_watched_by_name(struct fs *fs, struct bytes path)
{
	const struct node *dir;

	if (inject_off_reason(fs) || fs_is_root(fs, path) ||
	    name_is_contender(zk_path_name(path)) || node_of_path_live(fs->nodes, path))
		return false;
	dir = node_of_path_live(fs->nodes, zk_path_parent(path));
	return dir && node_is_dir(dir);
}

/* The first time that a live directory's list is seen; new names come by tell_created. */
static void arm_names(struct fs *fs, struct znode *znode)
{
	zxid_t now = zk_client_last_zxid(client_session(fs->client));
	struct bytes name;

	if (!znode->watchers.announced || znode->watchers.announced->names_armed ||
	    znode->children.count > ONE_SHOT_NAMES_MAX)
		return;
	znode->watchers.announced->names_armed = true;
	for (size_t at = 0; jute_strings_next(&znode->children, &at, &name);) {
		char *path = zk_path_join(bytes_of_text(znode->path), name);

		if (is_watched_by_name(fs, bytes_of_text(path))) {
			znode_arm(fs_cache(fs), bytes_of_text(path));
			znode_peek(fs_cache(fs), bytes_of_text(path))->watchers.changed_after = now;
		}
		free(path);
	}
}

static void on_list(void *data, int32_t code, int error, struct znode *znode)
{
	if (code == ZK_OK)
		arm_names(data, znode);
}

/*
 * The notice of a chmod fires only a child watch. A directory with entries gets none, because it
 * would be listed after each of its changes.
 */
static bool needs_child_watch(struct fs *fs, const struct znode *znode)
{
	bool has_entries = znode->stat.num_children > 0 &&
			   !((znode->attrs.has & ATTRS_TYPE) && znode->attrs.type == ATTRS_FILE);

	return !has_entries && !znode->refused && !znode_is_unlistable(znode) &&
	       is_watched_by_name(fs, bytes_of_text(znode->path));
}

static void on_first_attrs(void *data, int32_t code, int error, struct znode *znode)
{
	if (code == ZK_OK && znode->stat.aversion > 0)
		change_raise_found_attrs(data, znode);
}

/* The cache reports changed attributes by itself, unless it has dropped the old ones. */
static void look_for_chmod(struct fs *fs, struct bytes path)
{
	struct znode *znode = znode_use(fs_cache(fs), path);

	if (needs_child_watch(fs, znode) && znode->attrs_of.czxid)
		znode_refresh(fs_cache(fs), path, ZNODE_CHILDREN);
	else if (needs_child_watch(fs, znode))
		znode_get(fs, path, ZNODE_CHILDREN, on_first_attrs, fs);
	znode_unuse(fs->cache, znode);
}

static void watch_attrs(struct fs *fs, const struct znode *znode)
{
	struct bytes path = bytes_of_text(znode->path);

	if (!znode->acl.is_known && znode->attrs_of.czxid)
		znode_refresh_acl(fs_cache(fs), path);
	if (!(znode->trust.armed & ZNODE_CHILD_WATCH) && needs_child_watch(fs, znode))
		znode_refresh(fs_cache(fs), path, ZNODE_CHILDREN);
}

/* The next list would not show this if the name has been created again by then. */
static void take_deleted_name(struct fs *fs, struct bytes path)
{
	const struct announced *parent = announced_of_parent(fs, path);

	if (parent && announced_has(parent, zk_path_name(path)) &&
	    !change_own_find(fs->events.change, path))
		tell_deleted(fs, path);
}

/* ---- what the kernel holds ---- */

static void see_live(struct fs *fs, struct znode *znode, unsigned parts)
{
	struct bytes path = bytes_of_text(znode->path);
	struct listing listing = {.fs = fs, .path = znode->path};
	struct announced *announced = znode->watchers.announced;

	if (announced->czxid != znode->stat.czxid) {
		if (rename_marker_is_shown_by_new(&znode->stat))
			tell_moved_over(fs, znode);
		else
			tell_replaced(fs, path);
		return;
	}
	if (announced->mzxid != znode->stat.mzxid && !is_left_to_own(fs, path)) {
		bool is_own = announced->mzxid == 0;

		announced->mzxid = znode->stat.mzxid;
		if (!is_own)
			tell(fs, ZK_EVENT_NODE_DATA_CHANGED, path);
	}
	if (parts & ZNODE_CHILDREN)
		announced_compare(announced, &znode->children, tell_name, &listing);
}

/*
 * A znode without a live node has no watchers: what was seen last is what the
 * next ones begin with. A list that was seen holds until an event comes.
 */
static void see_unheld(struct znode *znode, unsigned parts)
{
	const struct announced *old = znode->watchers.announced;

	if (old && ((parts & ZNODE_CHILDREN) || old->czxid != znode->stat.czxid ||
		    old->names.count != (size_t)znode->stat.num_children))
		forget_announced(znode);
	if (!znode->watchers.announced)
		znode->watchers.announced = announced_new(&znode->stat);
	znode->watchers.announced->mzxid = znode->stat.mzxid;
	if (parts & ZNODE_CHILDREN)
		announced_compare(znode->watchers.announced, &znode->children, NULL, NULL);
	else if (znode->stat.num_children == 0)
		znode->watchers.announced->has_names =
			true; /* so a child in the first list is news */
}

/* What has fired while nobody held the directory isn't armed any more. */
void change_one_shot_held(struct fs *fs, struct znode *znode)
{
	/* The answer that revealed a replacement is cached, but nothing of it is announced. */
	if ((znode->known & ZNODE_STAT) &&
	    !(znode->watchers.announced && znode->watchers.announced->has_names))
		see_unheld(znode, znode->known);
	if (znode->watchers.announced)
		znode->watchers.announced->names_armed = false;
	if (znode->known & ZNODE_CHILDREN)
		arm_names(fs, znode);
	else if (znode->stat.num_children > 0)
		znode_get(fs, bytes_of_text(znode->path), ZNODE_CHILDREN, on_list, fs);
}

/* Watchers keep the root while its znode comes and goes, so its names stay announced. */
static void see_root(struct fs *fs, struct znode *root, unsigned parts)
{
	struct bytes path = bytes_of_text(root->path);
	struct listing listing = {.fs = fs, .path = root->path};
	struct announced *announced = root->watchers.announced;

	if (parts == 0)
		announced_compare(announced, &JUTE_STRINGS_NULL, tell_name, &listing);
	if (announced->czxid != root->stat.czxid) {
		if (!fs->events.root_is_missing)
			tell(fs, ZK_EVENT_NODE_DELETED, path);
		if (parts != 0)
			tell(fs, ZK_EVENT_NODE_CREATED, path);
		announced->czxid = root->stat.czxid;
		announced->mzxid = root->stat.mzxid;
	}
	if (parts != 0)
		see_live(fs, root, parts);
}

void change_one_shot_seen(struct fs *fs, struct znode *znode, unsigned parts)
{
	struct bytes path = bytes_of_text(znode->path);
	bool is_live = node_of_path_live(fs->nodes, path) != NULL;

	if (znode->watchers.announced && fs_is_root(fs, path))
		see_root(fs, znode, parts);
	else if (parts != 0 && !is_live && inject_creates_predecessor(fs, path, znode->stat.czxid))
		tell_replaced(fs, path);
	else if (parts != 0 && (!is_live || !znode->watchers.announced))
		see_unheld(znode, parts);
	else if (parts != 0)
		see_live(fs, znode, parts);
	/* An own end is announced already, though a rename may still have to move the node. */
	else if (is_live && znode->watchers.announced && !is_left_to_own(fs, path))
		tell_deleted(fs, path);
	else if (is_watched_by_name(fs, path))
		take_deleted_name(fs, path);
	if (znode->watchers.changed_after && parts != 0 &&
	    znode->stat.mzxid > znode->watchers.changed_after)
		znode->watchers.changed = true;
	if (!is_live && (parts & ZNODE_CHILDREN) && znode_is_shown_as_dir(fs_cache(fs), znode))
		(void)change_compare_forgotten(fs, znode);
	if (!is_live)
		tell_changed(fs, path);
	znode->watchers.changed = false;
	znode->watchers.changed_after = 0;
	if (is_live && (parts & ZNODE_CHILDREN))
		arm_names(fs, znode);
	if (parts != 0)
		watch_attrs(fs, znode);
}

static unsigned watches_used_up(enum zk_event_type type)
{
	switch (type) {
	case ZK_EVENT_NODE_CHILDREN_CHANGED:
		return ZNODE_CHILD_WATCH;
	case ZK_EVENT_NODE_DELETED:
		return ZNODE_BOTH_WATCHES;
	default:
		return ZNODE_DATA_WATCH;
	}
}

static void look(struct fs *fs, enum zk_event_type type, struct bytes path)
{
	const struct node *node = node_of_path_live(fs->nodes, path);

	znode_disarm(fs_cache(fs), path, watches_used_up(type));
	if (!node)
		return; /* znode_held asks when the kernel looks it up */
	inval_inode(fs, node->nodeid);
	znode_arm(fs_cache(fs), path);
}

void change_one_shot_event(struct fs *fs, enum zk_event_type type, struct bytes path)
{
	const struct node *node = node_of_path_live(fs->nodes, path);

	look(fs, type, path);
	/* The kernel may forget the file before the answer shows a new value, znode or type. */
	if (node && (type == ZK_EVENT_NODE_DATA_CHANGED || !node_is_dir(node)) &&
	    !change_own_find(fs->events.change, path))
		node->znode->watchers.changed = true;
	if (!is_watched_by_name(fs, path))
		return;
	if (type == ZK_EVENT_NODE_CHILDREN_CHANGED) {
		look_for_chmod(fs, path);
		change_check_forgotten(fs, path);
	} else if (type == ZK_EVENT_NODE_DELETED) {
		take_deleted_name(fs, path);
	} else if (type == ZK_EVENT_NODE_DATA_CHANGED && !is_left_to_own(fs, path)) {
		znode_arm(fs_cache(fs), path);
		znode_peek(fs_cache(fs), path)->watchers.changed = true;
	}
}

void change_one_shot_look_again(struct fs *fs, struct bytes path)
{
	if (znode_peek_stat(fs_cache(fs), path))
		change_one_shot_seen(fs, znode_peek(fs_cache(fs), path), ZNODE_STAT);
	else
		look(fs, ZK_EVENT_NODE_DATA_CHANGED, path);
	if (!bytes_equal_text(path, "/"))
		look(fs, ZK_EVENT_NODE_CHILDREN_CHANGED, zk_path_parent(path));
}

void change_one_shot_own(struct fs *fs, enum zk_event_type kind, struct bytes path,
			 const struct zk_stat *stat)
{
	struct announced *parent = announced_of_parent(fs, path);
	struct znode *znode = znode_peek(fs_cache(fs), path);

	audience_tell(fs, kind, path, -1);
	if (kind == ZK_EVENT_NODE_DATA_CHANGED) {
		if (znode && znode->watchers.announced)
			znode->watchers.announced->mzxid = stat ? stat->mzxid : 0;
		return;
	}
	forget_announced(znode);
	if (kind == ZK_EVENT_NODE_DELETED) {
		if (parent)
			announced_remove(parent, zk_path_name(path));
		return;
	}
	if (parent)
		announced_add(parent, zk_path_name(path));
	if (znode && stat) {
		znode->watchers.announced = announced_new(stat);
		znode->watchers.announced->has_names = true; /* it has no children yet */
	}
	znode_arm(fs_cache(fs), path);
}
