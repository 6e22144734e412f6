/*
 * rename(2) of a directory with all that is below it, as one multi: a create
 * of each znode at its new path, parents first, then a delete of each at its
 * old one, children first. Each delete names the version that was copied, and
 * is refused for a znode that has got a child, so whatever is changed meanwhile
 * makes the whole fail, and it begins anew.
 *
 * A tree that doesn't fit in one request is EXDEV: mv(1) copies then.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "fs/core/inval.h"
#include "fs/core/name.h"
#include "fs/core/reply.h"
#include "fs/events/change.h"
#include "fs/file/file.h"
#include "fs/names/namespace.h"
#include "fs/names/subtree.h"
#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/zk/code.h"
#include "src/zk/path.h"

enum { RENAME_TREE_TRIES_MAX = 5 };

struct tree_renaming {
	struct request *request;
	struct fs *fs;
	char *from;
	char *to;
	bool no_replace;
	bool replaces; /* the target is an empty directory, of target_version */
	int32_t target_version;
	struct subtree *subtree;
	int tries;
	unsigned losses; /* of connections that carried the multi */
};

static void look_at_target(struct tree_renaming *renaming);

static void finish(struct tree_renaming *renaming, int error)
{
	struct request *request = renaming->request;

	request_reply_error(request, error);
	subtree_free(renaming->subtree);
	free(renaming->from);
	free(renaming->to);
	free(renaming);
	request_drop(request);
}

/* The new path of a path within the source; the caller frees it. */
static char *new_path(const struct tree_renaming *renaming, const char *path)
{
	ASSERT(zk_path_is_within(bytes_of_text(path), bytes_of_text(renaming->from)));
	return mem_printf("%s%s", renaming->to, path + strlen(renaming->from));
}

/* ---- own changes ---- */

static void begin_own(struct tree_renaming *renaming)
{
	struct fs *fs = renaming->fs;

	if (renaming->replaces)
		change_own_begin(fs, ZK_EVENT_NODE_DELETED, bytes_of_text(renaming->to));
	list_for_each (&renaming->subtree->items, at) {
		struct subtree_item *item = list_item(at, struct subtree_item, link);
		char *path = new_path(renaming, item->path);

		change_own_begin(fs, ZK_EVENT_NODE_CREATED, bytes_of_text(path));
		change_own_begin(fs, ZK_EVENT_NODE_DELETED, bytes_of_text(item->path));
		free(path);
	}
}

/* czxid is that of the created znodes, if it succeeded. */
static void end_own(struct tree_renaming *renaming, bool succeeded, zxid_t czxid)
{
	struct fs *fs = renaming->fs;

	if (renaming->replaces)
		change_own_end(fs, ZK_EVENT_NODE_DELETED, bytes_of_text(renaming->to), succeeded);
	list_for_each (&renaming->subtree->items, at) {
		struct subtree_item *item = list_item(at, struct subtree_item, link);
		char *path = new_path(renaming, item->path);

		if (succeeded)
			change_own_end_as(fs, ZK_EVENT_NODE_CREATED, bytes_of_text(path),
					  bytes_of_text(path), czxid);
		else
			change_own_end(fs, ZK_EVENT_NODE_CREATED, bytes_of_text(path), false);
		change_own_end(fs, ZK_EVENT_NODE_DELETED, bytes_of_text(item->path), succeeded);
		free(path);
	}
}

/* The cache forgets both trees, but not which of the new znodes are empty files. */
static void forget_all(struct tree_renaming *renaming, zxid_t czxid)
{
	struct fs *fs = renaming->fs;
	const unsigned all = ZNODE_STAT | ZNODE_DATA | ZNODE_CHILDREN;

	znode_listed_anew(fs, bytes_of_text(renaming->to));
	list_for_each (&renaming->subtree->items, at) {
		struct subtree_item *item = list_item(at, struct subtree_item, link);
		char *path = new_path(renaming, item->path);

		znode_deleted(fs, bytes_of_text(item->path));
		znode_forget(fs, bytes_of_text(path), all);
		if (item->is_file && item->value->size == 0)
			znode_made_as_file(fs, bytes_of_text(path), czxid);
		free(path);
	}
}

/* ---- after the multi ---- */

static void move_nodes(struct tree_renaming *renaming, zxid_t czxid)
{
	struct fs *fs = renaming->fs;
	struct bytes from = bytes_of_text(renaming->from);

	namespace_unlinked(fs, node_of_path(fs, bytes_of_text(renaming->to)));
	list_for_each (&renaming->subtree->items, at) {
		const struct subtree_item *item = list_item(at, struct subtree_item, link);
		struct bytes path = bytes_of_text(item->path);

		file_renamed(node_of_path(fs, path), item->value, czxid);
		file_renamed(node_of_key(fs, NODE_DATA, path, NULL), item->value, czxid);
	}
	map_for_each (&fs->nodes.by_id, at) {
		struct node *node = map_item(at, struct node, by_id);
		char *path;

		if (!node->attached || !zk_path_is_within(bytes_of_text(node->path), from))
			continue;
		path = new_path(renaming, node->path);
		node_move(fs, node, bytes_of_text(path), czxid);
		inval_inode(fs, node->nodeid);
		free(path);
	}
}

/* A change that came just before the rename is raised for the old path, where no node is left. */
static void check_types(struct tree_renaming *renaming)
{
	struct fs *fs = renaming->fs;

	list_for_each (&renaming->subtree->items, at) {
		struct subtree_item *item = list_item(at, struct subtree_item, link);
		char *path = new_path(renaming, item->path);
		struct node *node = node_of_key(fs, NODE_FILE, bytes_of_text(path), NULL);

		if (!node && item->value->is_null)
			node = node_of_key(fs, NODE_DATA, bytes_of_text(path), NULL);
		if (node && !item->is_file)
			change_check_type(fs, node);
		free(path);
	}
}

/* One txn has created all, so they have one czxid. For the order, see renamed in rename.c. */
static void renamed(struct tree_renaming *renaming, const struct zk_reply *reply)
{
	zxid_t czxid = reply->outcome == ZK_OUTCOME_REPLIED ? reply->zxid : reply->stat.czxid;

	forget_all(renaming, czxid);
	move_nodes(renaming, czxid);
	end_own(renaming, true, czxid);
	check_types(renaming);
	finish(renaming, 0);
}

/* Whether the multi failed because something has changed since it was read. */
static bool is_changed(int32_t code)
{
	return code == ZK_BADVERSION || code == ZK_NOTEMPTY || code == ZK_NONODE ||
	       code == ZK_NODEEXISTS;
}

static void on_multi(struct request *request, const struct zk_reply *reply, void *data)
{
	struct tree_renaming *renaming = data;
	int32_t code;
	size_t at;
	int error = reply_multi_errno(reply, &code, &at);

	if (!error) {
		renamed(renaming, reply);
		return;
	}
	end_own(renaming, false, 0);
	renaming->losses = reply->outcome == ZK_OUTCOME_REPLIED ? 0 : reply->losses;
	if (reply->outcome != ZK_OUTCOME_NOT_SENT &&
	    (reply->outcome != ZK_OUTCOME_REPLIED || !is_changed(code) ||
	     ++renaming->tries >= RENAME_TREE_TRIES_MAX)) {
		finish(renaming, error);
		return;
	}
	list_for_each (&renaming->subtree->items, link)
		znode_forget(renaming->fs,
			     bytes_of_text(list_item(link, struct subtree_item, link)->path),
			     ZNODE_STAT | ZNODE_DATA | ZNODE_CHILDREN);
	znode_forget(renaming->fs, bytes_of_text(renaming->to),
		     ZNODE_STAT | ZNODE_DATA | ZNODE_CHILDREN);
	subtree_free(renaming->subtree);
	renaming->subtree = NULL;
	look_at_target(renaming);
}

/* ---- the multi ---- */

static void add_creates(struct tree_renaming *renaming, struct zk_request *zk_request)
{
	list_for_each (&renaming->subtree->items, at) {
		struct subtree_item *item = list_item(at, struct subtree_item, link);
		char *path = new_path(renaming, item->path);

		zk_request_multi_create(zk_request, bytes_of_text(path), value_data(item->value),
					&item->acls,
					item->stat.ephemeral_owner ? ZK_EPHEMERAL : ZK_PERSISTENT);
		free(path);
	}
}

/* The last delete is that of the source itself: if it is still there, nothing was moved. */
static void add_deletes(struct tree_renaming *renaming, struct zk_request *zk_request)
{
	struct list *items = &renaming->subtree->items;

	for (struct list *at = items->prev; at != items; at = at->prev) {
		struct subtree_item *item = list_item(at, struct subtree_item, link);

		zk_request_multi_delete(zk_request, bytes_of_text(item->path), item->stat.version);
	}
}

static void on_subtree(void *data, int error, struct subtree *subtree)
{
	struct tree_renaming *renaming = data;
	struct zk_request zk_request;

	renaming->subtree = subtree;
	if (error) {
		finish(renaming, error);
		return;
	}
	zk_request_multi_begin(&zk_request);
	if (renaming->replaces)
		zk_request_multi_delete(&zk_request, bytes_of_text(renaming->to),
					renaming->target_version);
	add_creates(renaming, &zk_request);
	add_deletes(renaming, &zk_request);
	zk_request_multi_end(&zk_request);
	if (zk_request_size(&zk_request) > renaming->fs->options->jute_maxbuffer) {
		zk_request_release(&zk_request);
		finish(renaming, subtree_copy_errno(subtree));
		return;
	}
	/* After a lost connection the source may consist of other znodes, with the same versions.
	 */
	zk_request.connection_bound = true;
	zk_request.losses = renaming->losses;
	begin_own(renaming);
	request_submit(renaming->request, &zk_request, on_multi, renaming);
}

/* ---- the target ---- */

static int check_target(struct tree_renaming *renaming, struct znode *znode)
{
	const struct node *node;

	if (renaming->no_replace)
		return EEXIST;
	node = node_of_znode(renaming->fs, znode);
	if (!node_is_dir(node))
		return ENOTDIR;
	if (znode->stat.num_children > 0 || znode->stat.data_length > 0 || file_unborn_first(node))
		return ENOTEMPTY;
	renaming->replaces = true;
	renaming->target_version = znode->stat.version;
	return 0;
}

static void on_target(void *data, int32_t code, int error, struct znode *znode)
{
	struct tree_renaming *renaming = data;
	struct fs *fs = renaming->fs;

	renaming->replaces = false;
	if (code == ZK_NONODE)
		error = 0;
	else if (!error)
		error = check_target(renaming, znode);
	if (error)
		finish(renaming, error);
	else
		subtree_read(renaming->request, bytes_of_text(renaming->from),
			     fs->options->jute_maxbuffer, on_subtree, renaming);
}

static void look_at_target(struct tree_renaming *renaming)
{
	znode_get_shown(renaming->fs, bytes_of_text(renaming->to), on_target, renaming);
}

void namespace_rename_tree(struct request *request, struct bytes from, struct bytes to,
			   bool no_replace)
{
	struct tree_renaming *renaming = mem_zalloc(sizeof(*renaming));

	renaming->request = request;
	renaming->fs = request->fs;
	renaming->from = bytes_dup(from);
	renaming->to = bytes_dup(to);
	renaming->no_replace = no_replace;
	request_hold(request);
	look_at_target(renaming);
}
