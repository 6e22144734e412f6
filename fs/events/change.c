#include "fs/events/change_impl.h"

#include <stdlib.h>
#include <string.h>

#include "fs/cache/listing.h"
#include "fs/cache/root.h"
#include "fs/core/fs.h"
#include "fs/core/inval.h"
#include "fs/events/audience.h"
#include "fs/events/compare.h"
#include "fs/events/former.h"
#include "fs/events/inject.h"
#include "fs/events/moves.h"
#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/zk/code.h"
#include "src/zk/name.h"
#include "src/zk/path.h"
#include "src/zk/rename_marker.h"

/* ---- the cache ---- */

static void forget(struct fs *fs, enum zk_event_type type, struct bytes path)
{
	switch (type) {
	case ZK_EVENT_NODE_CREATED:
	case ZK_EVENT_NODE_DELETED:
		znode_forget(fs_cache(fs), path,
			     ZNODE_STAT | ZNODE_DATA | ZNODE_CHILDREN | ZNODE_ACL);
		znode_listed_anew(fs_cache(fs), path);
		break;
	case ZK_EVENT_NODE_DATA_CHANGED:
		znode_forget(fs_cache(fs), path, ZNODE_STAT | ZNODE_DATA);
		break;
	case ZK_EVENT_NODE_CHILDREN_CHANGED:
		znode_forget(fs_cache(fs), path, ZNODE_STAT | ZNODE_CHILDREN);
		break;
	default:
		break;
	}
}

/* ---- own writes ---- */

void change_own_begin(struct fs *fs, enum zk_event_type kind, struct bytes path)
{
	struct node *node =
		kind == ZK_EVENT_NODE_DATA_CHANGED ? node_of_path(fs->nodes, path) : NULL;
	struct own *own = change_own_find(fs->events.change, path);

	if (node && node_is_dir(node))
		node->events.has_own_data = true;
	if (!own) {
		own = mem_zalloc(sizeof(*own));
		own->path = bytes_dup(path);
		list_init(&own->held);
		map_insert(&fs->events.change->own, &own->by_path, bytes_of_text(own->path));
	}
	own->in_flight++;
}

static void held_free(struct fs *fs, struct held_event *held)
{
	list_remove(&held->link);
	node_drop(fs->nodes, held->node);
	free(held->path);
	free(held);
}

/* The own write's event was sent right before the reply, so it is the last one of its kind. */
static void drop_own_event(struct fs *fs, struct own *own, enum zk_event_type kind,
			   struct bytes path)
{
	for (struct list *at = own->held.prev; at != &own->held; at = at->prev) {
		struct held_event *held = list_item(at, struct held_event, link);

		if (held->is_difference || !held_event_is(held, kind, path))
			continue;
		held_free(fs, held);
		return;
	}
}

/* Differences may show the own write itself, or a change that has coalesced with it. */
static void drop_differences(struct fs *fs, struct own *own, enum zk_event_type kind,
			     struct bytes path)
{
	list_for_each_item_safe (&own->held, struct held_event, held) {
		if (held->is_difference && held_event_is(held, kind, path))
			held_free(fs, held);
	}
}

/* The node of a held event, unless an own rename has moved it since. */
static struct node *held_node(const struct held_event *held)
{
	return held->node && strcmp(held->node->path, held->path) == 0 ? held->node : NULL;
}

static void own_end(struct fs *fs, struct own *own)
{
	ASSERT(own->in_flight > 0);
	if (--own->in_flight > 0)
		return;
	map_remove(&fs->events.change->own, &own->by_path);
	for (struct list *at; (at = list_first(&own->held));) {
		struct held_event *held = list_item(at, struct held_event, link);

		if (!held->is_difference)
			compare_told(fs->events.compare, held->type, bytes_of_text(held->path));
		change_raise(fs, held->type, bytes_of_text(held->path), held_node(held));
		held_free(fs, held);
	}
	if (own->differs)
		change_one_shot_look_again(fs, bytes_of_text(own->path));
	free(own->path);
	free(own);
}

/* With emptydir, a directory can have become a file while a child of it was being made. */
static void check_parent(struct fs *fs, struct bytes path)
{
	struct node *parent = node_of_key(fs->nodes, NODE_FILE, zk_path_parent(path), NULL);

	if (parent && !name_is_contender(zk_path_name(path)))
		change_check_type(fs, parent);
}

/* zxid is the txn's, used where the cache has no Stat; or 0. */
static void own_succeeded(struct fs *fs, struct own *own, enum zk_event_type kind,
			  struct bytes path, zxid_t zxid)
{
	const struct zk_stat as_written = {.czxid = zxid, .mzxid = zxid};
	const struct zk_stat *stat = znode_peek_stat(fs_cache(fs), path);

	if (!stat && zxid)
		stat = &as_written;
	if (kind != ZK_EVENT_NODE_DATA_CHANGED)
		inject_own(fs, path, kind == ZK_EVENT_NODE_CREATED);
	if (kind == ZK_EVENT_NODE_CREATED)
		change_move_forgotten(fs, path, stat ? stat->czxid : 0);
	if (kind == ZK_EVENT_NODE_DELETED)
		compare_drop_forgotten(fs->events.compare, path);
	compare_own(fs->events.compare, kind, path, stat);
	former_tell(fs, kind, path);
	drop_differences(fs, own, kind, path);
	if (fs->cache->one_shot)
		change_one_shot_own(fs, kind, path, stat);
	else
		drop_own_event(fs, own, kind, path);
	if (kind == ZK_EVENT_NODE_CREATED)
		check_parent(fs, path);
}

void change_own_end(struct fs *fs, enum zk_event_type kind, struct bytes path, bool succeeded)
{
	struct own *own = change_own_find(fs->events.change, path);

	ASSERT(own);
	if (succeeded)
		own_succeeded(fs, own, kind, path, 0);
	else if (kind == ZK_EVENT_NODE_CREATED)
		listing_doubt(fs_cache(fs), path);
	own_end(fs, own);
}

void change_own_end_as(struct fs *fs, enum zk_event_type kind, struct bytes path,
		       struct bytes real_path, zxid_t zxid)
{
	struct own *own = change_own_find(fs->events.change, path);

	ASSERT(own);
	own_succeeded(fs, own, kind, real_path, zxid);
	own_end(fs, own);
}

/*
 * Find the own write that may have caused an event. The event of a sequential
 * create names the path that was asked for, and a sequence behind it: "%010d" of
 * a counter that wraps.
 */
static struct own *own_of_event(const struct change *change, enum zk_event_type type,
				struct bytes path)
{
	enum { SEQUENCE_SIZE = 10, SEQUENCE_SIZE_MAX = 11 };
	struct own *own = change_own_find(change, path);

	if (own || type != ZK_EVENT_NODE_CREATED || change->own.count == 0)
		return own;
	for (int32_t size = SEQUENCE_SIZE; !own && size <= SEQUENCE_SIZE_MAX; size++) {
		if (path.size > size)
			own = change_own_find(change,
					      bytes_of(path.data, (size_t)(path.size - size)));
	}
	return own;
}

/* ---- events ---- */

static void raise_noticed(struct fs *fs, const struct rename_marker *notice, struct bytes path)
{
	/* This comes first, because a bare node makes an entry when it is restored. */
	struct node *node = node_of_path(fs->nodes, path);
	struct znode *znode = znode_peek(fs_cache(fs), path);

	/* The next ACL is not compared with the cached mode. */
	if (znode && notice->session == NOTICE_OF_REMOVAL)
		znode_lend_attrs(znode, &znode->attrs, 0);
	if (node && notice->session == NOTICE_OF_REMOVAL)
		node->attrs.has &= ~(unsigned)ATTRS_MODE;
	change_raise_attrs(fs, path);
}

/* False: the event is not that of a notice. */
static bool take_notice(struct fs *fs, enum zk_event_type type, struct bytes path)
{
	const struct znode *znode;
	struct rename_marker notice;
	struct bytes parent;

	if (fs_is_root(fs, path) || !notice_parse(path, &notice))
		return false;
	parent = zk_path_parent(path);
	znode_noticed(fs_cache(fs), parent);
	fs->events.change->notice_count++;
	fs->events.change->target_hash = notice.source_hash;
	fs->events.change->is_target_raised = false;
	if (type != ZK_EVENT_NODE_CREATED ||
	    notice.session == (uint64_t)zk_client_session_id(client_session(fs->client)))
		return true;
	if (notice.source_hash == rename_marker_hash(parent))
		raise_noticed(fs, &notice, parent);
	else if ((znode = znode_of_hash(fs->cache, notice.source_hash)) &&
		 zk_path_is_within(bytes_of_text(znode->path), parent))
		raise_noticed(fs, &notice, bytes_of_text(znode->path));
	return true;
}

uint64_t change_notice_count(const struct fs *fs)
{
	return fs->events.change->notice_count;
}

/*
 * Whether the event is the DELETED or the CREATED of a mv's target. Both are raised with the first,
 * because the second does not come if the session may not read the new file.
 */
static bool is_of_replacement(struct change *change, enum zk_event_type type, struct bytes path)
{
	enum zk_event_type next =
		change->is_target_raised ? ZK_EVENT_NODE_CREATED : ZK_EVENT_NODE_DELETED;
	bool is_next = change->target_hash && type == next && !change_own_find(change, path) &&
		       !fs_is_root(change->fs, path) &&
		       change->target_hash == notice_hash_of_target(path);

	change->is_target_raised = is_next && type == ZK_EVENT_NODE_DELETED;
	if (!change->is_target_raised)
		change->target_hash = 0;
	return is_next;
}

void change_event(struct fs *fs, enum zk_event_type type, struct bytes path, zxid_t zxid)
{
	bool is_replaced;
	struct own *own;

	if (bytes_is_null(path) || !zk_path_is_within(path, bytes_of_text(fs->root_path)))
		return;
	if (fs->cache->one_shot) {
		change_one_shot_event(fs, type, path);
		return;
	}
	compare_event(fs->events.compare, zxid);
	if (type == ZK_EVENT_NODE_DELETED)
		compare_drop_forgotten(fs->events.compare, path);
	if ((type == ZK_EVENT_NODE_CREATED || type == ZK_EVENT_NODE_DELETED) &&
	    !fs_is_root(fs, path))
		listing_event(fs_cache(fs), path, type == ZK_EVENT_NODE_CREATED);
	if (take_notice(fs, type, path))
		return;
	forget(fs, type, path);
	is_replaced = is_of_replacement(fs->events.change, type, path);
	if (moves_event(fs->events.change->moves, type, path, zxid))
		return;
	audience_tell(fs, type, path, zxid);
	own = own_of_event(fs->events.change, type, path);
	/* The kernel hears of an own deletion only by its reply, which waits at the barrier. */
	if (own && type == ZK_EVENT_NODE_DELETED)
		inval_path(fs, path);
	if (is_replaced && type == ZK_EVENT_NODE_DELETED) {
		change_raise_replacement(fs, path);
	} else if (own && !is_replaced) {
		list_append(&own->held, &held_event_new(fs, type, path)->link);
	} else if (!is_replaced) {
		compare_told(fs->events.compare, type, path);
		change_raise(fs, type, path, node_of_path(fs->nodes, path));
	}
}

/* ---- a lost connection ---- */

void change_disconnected(struct fs *fs)
{
	fs->events.change->target_hash = 0;
	compare_interrupted(fs->events.compare);
	/* Only attributes, which takes no lock; cached names end by their lifetimes. */
	inval_all_inodes_soon(fs);
}

/* The comparison skips the changes that events have reported, even if their types are unknown. */
static void resume(struct fs *fs)
{
	inject_resume(fs);
	change_begin_type_checks(fs);
	(void)change_continue_type_checks(fs); /* the next sync takes the rest */
}

void change_compare_all(struct fs *fs)
{
	compare_begin(fs->events.compare, false);
	resume(fs);
}

void change_catch_up(struct fs *fs)
{
	compare_begin(fs->events.compare, true);
	resume(fs);
}

void change_use_one_shot(struct fs *fs)
{
	fs->cache->watched = false;
	fs->cache->one_shot = true;
	znode_forget_all(fs_cache(fs));
	change_compare_all(fs);
}

/* ---- the outputs of the cache and of the nodes ---- */

static void take_stat(struct fs *fs, struct znode *znode)
{
	struct bytes path = bytes_of_text(znode->path);

	compare_answered(fs->events.compare, znode);
	/* No event reports a root that returns during an outage, or is unreadable at first. */
	if (fs->events.root_is_missing && fs_is_root(fs, path) && !root_is_link(fs->cache, znode))
		change_raise(fs, ZK_EVENT_NODE_CREATED, path, NULL);
	if (root_may_be_link(fs->cache, path) && znode->acl.is_known)
		change_raise_root_type(fs, root_is_link(fs->cache, znode));
	former_answered(fs, znode);
}

void change_take_output(struct fs *fs, const struct cache_output *output)
{
	struct znode *znode = output->znode;

	if (output->kind == CACHE_ATTRS) {
		change_raise_found_attrs(fs, znode);
	} else if (output->kind == CACHE_HELD) {
		change_one_shot_held(fs, znode);
	} else {
		if (output->request.sets_watch &&
		    (!output->request.error || output->request.code == ZK_NONODE))
			change_one_shot_seen(fs, znode, output->request.parts);
		/* The output has one use, and a node another. */
		if (!output->request.error && znode->use_count > 1)
			take_stat(fs, znode);
	}
}

/* ---- life ---- */

struct change *change_new(struct fs *fs)
{
	struct change *change = mem_zalloc(sizeof(*change));

	change->fs = fs;
	map_init(&change->own);
	fs->events.compare = compare_new(fs);
	change->moves = moves_new(fs);
	return change;
}

void change_free(struct change *change)
{
	struct map_entry *entry;

	if (!change)
		return;
	while ((entry = map_first(&change->own))) {
		struct own *own = map_item(entry, struct own, by_path);

		map_remove(&change->own, &own->by_path);
		list_for_each_safe (&own->held, at)
			held_free(change->fs, list_item(at, struct held_event, link));
		free(own->path);
		free(own);
	}
	map_release(&change->own);
	compare_free(change->fs->events.compare);
	moves_free(change->moves);
	free(change);
}
