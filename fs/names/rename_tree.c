/*
 * rename(2) of a directory with all that is below it, as one multi: a create
 * of each znode at its new path, parents first, then a delete of each at its
 * old one, children first. Each delete names the version that was copied, and
 * is refused for a znode that has got a child, so whatever is changed meanwhile
 * makes the whole fail, and it begins anew.
 *
 * Each znode keeps its kind and its sequence counter (fs/names/skip.h). A tree that doesn't fit in
 * one request is left to mv(1), which copies it (fs/names/mv_copy.h).
 *
 * RENAME_EXCHANGE, of files too, is two such moves in one multi. There the deletes come first.
 */
#include <errno.h>
#include <linux/fs.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "fs/base/reply.h"
#include "fs/core/inval.h"
#include "fs/events/change.h"
#include "fs/events/inject.h"
#include "fs/file/file.h"
#include "fs/file/ttl.h"
#include "fs/modes/privacy.h"
#include "fs/names/mv_copy.h"
#include "fs/names/namespace.h"
#include "fs/names/skip.h"
#include "fs/names/subtree.h"
#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/zk/code.h"
#include "src/zk/name.h"
#include "src/zk/path.h"
#include "src/zk/stamp.h"

enum { RENAME_TREE_TRIES_MAX = 5 };

struct move {
	char *from;
	char *to;
	struct subtree *subtree; /* NULL until it is read */
};

struct tree_renaming {
	struct request *request;
	struct fs *fs;
	struct move moves[2]; /* the second one is the way back, of an exchange */
	size_t move_count;
	bool no_replace;
	bool replaces; /* the target is an empty directory, of target_version */
	int32_t target_version;
	zxid_t target_czxid;
	struct skip_plan skips;
	int tries;
	unsigned losses; /* of connections that carried the multi */
};

static void begin(struct tree_renaming *renaming);

static void finish(void *data, int error)
{
	struct tree_renaming *renaming = data;
	struct request *request = renaming->request;

	request_reply_error(request, error);
	for (size_t i = 0; i < renaming->move_count; i++) {
		subtree_free(renaming->moves[i].subtree);
		free(renaming->moves[i].from);
		free(renaming->moves[i].to);
	}
	free(renaming);
	request_drop(request);
}

static struct bytes target_of(const struct tree_renaming *renaming)
{
	return bytes_of_text(renaming->moves[0].to);
}

static void leave_to_copy(struct tree_renaming *renaming)
{
	mv_copy_check(renaming->request, bytes_of_text(renaming->moves[0].from),
		      target_of(renaming), MV_COPY_ALL, finish, renaming);
}

static struct create_mode mode_of(const struct subtree_item *item)
{
	return (struct create_mode){.ephemeral = item->stat.ephemeral_owner != 0,
				    .container = item->kind.is_container,
				    .ttl_ms = item->kind.ttl_ms};
}

/* The new path of a path within the source; the caller frees it. */
static char *new_path(const struct move *move, const char *path)
{
	ASSERT(zk_path_is_within(bytes_of_text(path), bytes_of_text(move->from)));
	return mem_printf("%s%s", move->to, path + strlen(move->from));
}

/* One znode on its way. */
struct step {
	struct fs *fs;
	const struct move *move;
	const struct subtree_item *item;
	struct bytes from;
	struct bytes to;
	zxid_t czxid; /* of the created znodes, once the multi has succeeded; 0: not known */
	struct zk_request *multi; /* while it is built */
	struct skip_plan *skips;  /* with multi */
};

/* Visit each znode of each move, parents first. step has what is the same for all. */
static void each(struct tree_renaming *renaming, struct step step,
		 void (*visit)(const struct step *step))
{
	step.fs = renaming->fs;
	for (size_t i = 0; i < renaming->move_count; i++) {
		list_for_each (&renaming->moves[i].subtree->items, at) {
			char *path;

			step.move = &renaming->moves[i];
			step.item = list_item(at, struct subtree_item, link);
			path = new_path(&renaming->moves[i], step.item->path);
			step.from = bytes_of_text(step.item->path);
			step.to = bytes_of_text(path);
			visit(&step);
			free(path);
		}
	}
}

/* ---- own changes ---- */

static void begin_own(const struct step *step)
{
	change_own_begin(step->fs, ZK_EVENT_NODE_CREATED, step->to);
	change_own_begin(step->fs, ZK_EVENT_NODE_DELETED, step->from);
}

static void end_own_failed(const struct step *step)
{
	change_own_end(step->fs, ZK_EVENT_NODE_CREATED, step->to, false);
	change_own_end(step->fs, ZK_EVENT_NODE_DELETED, step->from, false);
}

static void end_own_delete(const struct step *step)
{
	change_own_end(step->fs, ZK_EVENT_NODE_DELETED, step->from, true);
}

static void end_own_create(const struct step *step)
{
	change_own_end_as(step->fs, ZK_EVENT_NODE_CREATED, step->to, step->to, step->czxid);
}

/* ---- after the multi ---- */

static void forget_source(const struct step *step)
{
	znode_deleted(fs_cache(step->fs), step->from);
	file_renamed(node_of_path(step->fs->nodes, step->from), step->item->value, step->czxid);
	file_renamed(node_of_key(step->fs->nodes, NODE_DATA, step->from, NULL), step->item->value,
		     step->czxid);
}

/* The cache forgets the new znodes too, but not their kinds and which are empty files. */
static void forget_target(const struct step *step)
{
	const struct create_mode mode = mode_of(step->item);

	ttl_remember(step->fs, step->to, &mode, step->czxid);
	znode_forget(fs_cache(step->fs), step->to,
		     ZNODE_STAT | ZNODE_DATA | ZNODE_CHILDREN | ZNODE_ACL);
	if (step->item->is_file && step->item->value->size == 0)
		znode_made_as_file(fs_cache(step->fs), step->to, step->czxid);
}

static const struct move *move_of(const struct tree_renaming *renaming, struct bytes path)
{
	for (size_t i = 0; i < renaming->move_count; i++) {
		if (zk_path_is_within(path, bytes_of_text(renaming->moves[i].from)))
			return &renaming->moves[i];
	}
	return NULL;
}

/* A directory comes before all that it has, because a node finds its parent when it moves. */
static int compare_depths(const void *a, const void *b)
{
	const struct node *first = *(struct node *const *)a;
	const struct node *second = *(struct node *const *)b;
	size_t first_depth = 2 * strlen(first->path) + (first->kind != NODE_DIR);
	size_t second_depth = 2 * strlen(second->path) + (second->kind != NODE_DIR);

	return (first_depth > second_depth) - (first_depth < second_depth);
}

/* All nodes leave their paths first: in an exchange, the new path of one is the old of another. */
static void move_nodes(struct tree_renaming *renaming, zxid_t czxid)
{
	struct fs *fs = renaming->fs;
	struct node **nodes = mem_alloc(fs->nodes->by_id.count * sizeof(struct node *));
	size_t count = 0;

	map_for_each (&fs->nodes->by_id, at) {
		struct node_slot *slot = node_slot_at(at);
		struct node *node = move_of(renaming, node_slot_path(slot))
					    ? node_of_slot(fs->nodes, slot)
					    : NULL;

		if (node && node->attached)
			nodes[count++] = node;
	}
	qsort(nodes, count, sizeof(struct node *), compare_depths);
	for (size_t i = 0; i < count; i++)
		node_detach(fs->nodes, nodes[i]);
	for (size_t i = 0; i < count; i++) {
		char *path =
			new_path(move_of(renaming, bytes_of_text(nodes[i]->path)), nodes[i]->path);

		node_move(fs->nodes, nodes[i], bytes_of_text(path), czxid);
		node_lend_attrs(nodes[i]);
		inval_inode(fs, nodes[i]->nodeid);
		free(path);
	}
	free(nodes);
	inject_follow_dirs(fs);
}

/* A change that came just before the rename is raised for the old path, where no node is left. */
static void check_type(const struct step *step)
{
	struct node *node = node_of_key(step->fs->nodes, NODE_FILE, step->to, NULL);

	if (!node && step->item->value->is_null)
		node = node_of_key(step->fs->nodes, NODE_DATA, step->to, NULL);
	if (node && !step->item->is_file)
		change_check_type(step->fs, node);
}

/* One txn has created all, so they have one czxid. For the order, see renamed in rename.c. */
static void renamed(struct tree_renaming *renaming, const struct zk_reply *reply)
{
	struct fs *fs = renaming->fs;
	const struct step step = {
		.czxid = reply->outcome == ZK_OUTCOME_REPLIED ? reply->zxid : reply->stat.czxid};

	znode_listed_anew(fs_cache(fs), target_of(renaming));
	listing_expect(fs_cache(fs), target_of(renaming), true);
	each(renaming, step, forget_source);
	each(renaming, step, forget_target);
	if (renaming->move_count == 1)
		namespace_unlinked(fs, node_of_path(fs->nodes, target_of(renaming)));
	move_nodes(renaming, step.czxid);
	if (renaming->replaces)
		change_own_end(fs, ZK_EVENT_NODE_DELETED, target_of(renaming), true);
	each(renaming, step, end_own_delete);
	each(renaming, step, end_own_create);
	each(renaming, step, check_type);
	finish(renaming, 0);
}

/* Whether the multi failed because something has changed since it was read. */
static bool is_changed(int32_t code)
{
	return code == ZK_BADVERSION || code == ZK_NOTEMPTY || code == ZK_NONODE ||
	       code == ZK_NODEEXISTS;
}

static void doubt_source(const struct step *step)
{
	znode_forget(fs_cache(step->fs), step->from, ZNODE_STAT | ZNODE_DATA | ZNODE_CHILDREN);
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
	if (renaming->replaces)
		change_own_end(renaming->fs, ZK_EVENT_NODE_DELETED, target_of(renaming), false);
	each(renaming, (struct step){0}, end_own_failed);
	renaming->losses = reply->outcome == ZK_OUTCOME_REPLIED ? 0 : reply->losses;
	if (reply->outcome != ZK_OUTCOME_NOT_SENT && !skip_after_refusal(&renaming->skips, code) &&
	    (reply->outcome != ZK_OUTCOME_REPLIED || !is_changed(code) ||
	     ++renaming->tries >= RENAME_TREE_TRIES_MAX)) {
		finish(renaming, error);
		return;
	}
	each(renaming, (struct step){0}, doubt_source);
	znode_forget(fs_cache(renaming->fs), target_of(renaming),
		     ZNODE_STAT | ZNODE_DATA | ZNODE_CHILDREN);
	for (size_t i = 0; i < renaming->move_count; i++) {
		subtree_free(renaming->moves[i].subtree);
		renaming->moves[i].subtree = NULL;
	}
	begin(renaming);
}

/* ---- the multi ---- */

/* The ACL was read from the server, so its attributes may be newer than those of the cache. */
static struct attrs attrs_to_keep(const struct subtree_item *item)
{
	struct attrs attrs = item->attrs;
	struct attrs newest;

	(void)attrs_read(&item->acls, item->newest_stat.aversion, &newest); /* the cache warns */
	if (!attrs_mtime_holds(&newest, bytes_of_text(item->path), &item->stat, !item->is_file))
		newest.has &= ~(unsigned)ATTRS_MTIME;
	attrs_merge(&attrs, &newest);
	attrs.narrowing = newest.narrowing;
	return attrs;
}

static bool has_private_ancestor(const struct subtree_item *item)
{
	while ((item = item->parent)) {
		const struct attrs attrs = attrs_to_keep(item);

		if (attrs_are_private(&attrs))
			return true;
	}
	return false;
}

/* The ACL changes only on the way into a private directory, or out of one. */
static struct zk_acls acls_to_keep(const struct step *step, struct attrs *attrs, struct buf *memory)
{
	const struct fs *fs = step->fs;
	const struct attrs top = attrs_to_keep(
		list_item(step->move->subtree->items.next, struct subtree_item, link));
	bool is_inside = privacy_is_inside(fs, bytes_of_text(step->move->to)) ||
			 privacy_has_unknown_cause(fs, bytes_of_text(step->move->from), &top);
	bool stays_narrowed = attrs->narrowing.world_perms &&
			      (attrs_are_private(attrs) || has_private_ancestor(step->item));

	return privacy_apply(&fs->identity, is_inside ? identity_entry(&fs->identity) : NULL,
			     &step->item->acls, attrs, is_inside || stays_narrowed, 0, memory);
}

/* The stamp must foresee the children and the skipped numbers. */
static uint64_t new_stamp(const struct step *step, int32_t skipped)
{
	const struct subtree_item *item = step->item;
	const struct zk_stat stat = {
		.data_length = (int32_t)item->value->size,
		.cversion = (int32_t)(2 * (uint32_t)skipped + (uint32_t)item->child_count),
		.num_children = (int32_t)item->child_count,
	};

	return zk_stamp_foresee(step->to, &stat, !item->is_file);
}

static void add_create(const struct step *step)
{
	const struct subtree_item *item = step->item;
	const struct create_mode mode = mode_of(item);
	int32_t skipped = skip_choose(step->skips, step->fs, &item->newest_stat, item->is_queue);
	struct attrs attrs = attrs_to_keep(item);
	struct zk_acls acls;
	struct buf memory;

	buf_init(&memory, SIZE_MAX); /* a reply bounds it */
	attrs.stamp = new_stamp(step, skipped);
	acls = acls_to_keep(step, &attrs, &memory);
	zk_request_multi_create_ttl(step->multi, step->to, value_data(item->value), &acls,
				    name_mode_flags(&mode), mode.ttl_ms);
	skip_append(step->skips, step->fs, step->multi, step->to, skipped);
	buf_release(&memory);
}

static void add_deletes(const struct move *move, struct zk_request *multi)
{
	const struct list *items = &move->subtree->items;

	for (struct list *at = items->prev; at != items; at = at->prev) {
		struct subtree_item *item = list_item(at, struct subtree_item, link);

		zk_request_multi_delete(multi, bytes_of_text(item->path), item->stat.version);
		zk_request_expect(multi, bytes_of_text(item->path), item->stat.czxid);
	}
}

/* The client proves by the last operation that a lost multi was not applied. */
static void build(struct tree_renaming *renaming, struct zk_request *ret_multi)
{
	zk_request_multi_begin(ret_multi);
	renaming->skips.is_used = false;
	if (renaming->replaces) {
		zk_request_multi_delete(ret_multi, target_of(renaming), renaming->target_version);
		zk_request_expect(ret_multi, target_of(renaming), renaming->target_czxid);
	}
	for (size_t i = 0; renaming->move_count > 1 && i < renaming->move_count; i++)
		add_deletes(&renaming->moves[i], ret_multi);
	each(renaming, (struct step){.multi = ret_multi, .skips = &renaming->skips}, add_create);
	if (renaming->move_count == 1)
		add_deletes(&renaming->moves[0], ret_multi);
	zk_request_multi_end(ret_multi);
}

static void submit(struct tree_renaming *renaming)
{
	struct zk_request zk_request;

	build(renaming, &zk_request);
	if (zk_request_size(&zk_request) > request_multi_size_max(renaming->request)) {
		zk_request_release(&zk_request);
		if (skip_after_overflow(&renaming->skips))
			submit(renaming);
		else
			leave_to_copy(renaming);
		return;
	}
	/*
	 * After a lost connection the source may consist of other znodes, with the same versions.
	 */
	zk_request.connection_bound = true;
	zk_request.losses = renaming->losses;
	if (renaming->replaces)
		change_own_begin(renaming->fs, ZK_EVENT_NODE_DELETED, target_of(renaming));
	each(renaming, (struct step){0}, begin_own);
	request_submit(renaming->request, &zk_request, on_multi, renaming);
}

/* ---- the sources ---- */

static struct move *first_unread(struct tree_renaming *renaming)
{
	for (size_t i = 0; i < renaming->move_count; i++) {
		if (!renaming->moves[i].subtree)
			return &renaming->moves[i];
	}
	return NULL;
}

static void read_next(struct tree_renaming *renaming);

static void on_subtree(void *data, int error, struct subtree *subtree)
{
	struct tree_renaming *renaming = data;

	first_unread(renaming)->subtree = subtree;
	if (error == EXDEV)
		leave_to_copy(renaming);
	else if (error)
		finish(renaming, error);
	else
		read_next(renaming);
}

static void read_next(struct tree_renaming *renaming)
{
	const struct move *move = first_unread(renaming);

	if (move)
		subtree_read(renaming->request, bytes_of_text(move->from),
			     fs_request_size_max(renaming->fs), on_subtree, renaming);
	else
		submit(renaming);
}

/* ---- the target ---- */

static int check_target(struct tree_renaming *renaming, struct znode *znode)
{
	const struct node *node = node_of_path(renaming->fs->nodes, bytes_of_text(znode->path));

	if (renaming->no_replace)
		return EEXIST;
	if (!node_shows_dir(renaming->fs->nodes, znode))
		return ENOTDIR;
	if (znode->stat.num_children > 0 || znode->stat.data_length > 0 ||
	    (node && file_unborn_first(node)))
		return ENOTEMPTY;
	renaming->replaces = true;
	renaming->target_version = znode->stat.version;
	renaming->target_czxid = znode->stat.czxid;
	return 0;
}

static void on_target(void *data, int32_t code, int error, struct znode *znode)
{
	struct tree_renaming *renaming = data;

	renaming->replaces = false;
	if (code == ZK_NONODE)
		error = 0;
	else if (!error)
		error = check_target(renaming, znode);
	if (error)
		finish(renaming, error);
	else
		read_next(renaming);
}

static void begin(struct tree_renaming *renaming)
{
	if (renaming->move_count > 1)
		read_next(renaming);
	else
		znode_get_shown(renaming->fs, target_of(renaming), on_target, renaming);
}

void namespace_rename_tree(struct request *request, struct bytes from, struct bytes to,
			   unsigned flags)
{
	struct tree_renaming *renaming = mem_zalloc(sizeof(*renaming));

	renaming->request = request_hold(request);
	renaming->fs = request->fs;
	renaming->moves[renaming->move_count++] =
		(struct move){bytes_dup(from), bytes_dup(to), NULL};
	if (flags & RENAME_EXCHANGE)
		renaming->moves[renaming->move_count++] =
			(struct move){bytes_dup(to), bytes_dup(from), NULL};
	renaming->no_replace = flags & RENAME_NOREPLACE;
	begin(renaming);
}
