#include "fs/events/recall.h"

#include <stdlib.h>

#include "fs/core/inval.h"
#include "fs/events/change_impl.h"
#include "src/base/mem.h"
#include "src/zk/code.h"
#include "src/zk/path.h"

/* An idle mount frees the deleted names in such steps, before it trims its heap. */
enum { FORGET_MS = 100 };

/* A deleted name that the kernel may still have, or a name whose type is being asked for. */
struct old_name {
	struct list link;
	struct map_entry by_path;
	struct fs *fs;
	char *path;
	enum attrs_type type;
	msec_t until_ms;
	recall_retype_fn then;
};

struct recall {
	struct fs *fs;
	struct loop_hook hook;
	uv_timer_t timer; /* The kernel does not report when it has taken a reply. */
	bool is_owed;
	struct map by_path;
	struct list deleted; /* oldest first */
	struct list asked;
	bool awaits_lists; /* One-shot watches: their events only cause reads. */
	bool has_retyped;
	uint64_t inval_count; /* The confirmation waits until so many names are invalidated. */
};

/* ---- names of another type ---- */

static bool kernel_may_have_names(const struct fs *fs)
{
	return fs->events.recall && fresh_kernel_may_have_names(fs);
}

static struct old_name *old_name_new(struct fs *fs, const struct node *node)
{
	struct old_name *name = mem_alloc(sizeof(*name));

	*name = (struct old_name){.fs = fs,
				  .path = mem_strdup(node->path),
				  .type = node_type(node),
				  .until_ms = fs->nodes->named_until_ms};
	list_init(&name->link);
	return name;
}

static void old_name_free(struct old_name *name)
{
	list_remove(&name->link);
	free(name->path);
	free(name);
}

static struct old_name *take_deleted(struct recall *recall, struct bytes path)
{
	struct map_entry *entry = map_find(&recall->by_path, path);
	struct old_name *name = entry ? map_item(entry, struct old_name, by_path) : NULL;

	if (name) {
		map_remove(&recall->by_path, entry);
		list_remove(&name->link);
	}
	return name;
}

static void forget_deleted(struct recall *recall, msec_t now_ms)
{
	for (struct list *first; (first = list_first(&recall->deleted));) {
		struct old_name *name = list_item(first, struct old_name, link);

		if (name->until_ms > now_ms)
			return;
		map_remove(&recall->by_path, &name->by_path);
		old_name_free(name);
	}
}

static enum attrs_type shown_type(const struct fs *fs, const struct znode *znode)
{
	if (znode_is_shown_as_dir(fs->cache, znode))
		return ATTRS_DIR;
	return znode_shows_link(znode) ? ATTRS_LINK : ATTRS_FILE;
}

static void on_type(void *data, int32_t code, int error, struct znode *znode)
{
	struct old_name *name = data;
	struct fs *fs = name->fs;
	struct node *node = node_of_path_live(fs->nodes, bytes_of_text(name->path));

	if (code == ZK_OK && shown_type(fs, znode) != name->type) {
		if (!node)
			recall_note_retyped(fs);
		else if (node_type(node) == name->type)
			(void)name->then(fs, node, znode); /* it reports a new type */
	}
	old_name_free(name);
}

static void ask_type(struct recall *recall, struct old_name *name, recall_retype_fn then)
{
	name->then = then;
	list_append(&recall->asked, &name->link);
	znode_get_shown(recall->fs, bytes_of_text(name->path), on_type, name);
}

void recall_note_deleted(struct fs *fs, const struct node *node)
{
	struct old_name *name;

	if (!kernel_may_have_names(fs))
		return;
	name = take_deleted(fs->events.recall, bytes_of_text(node->path));
	if (name)
		old_name_free(name);
	name = old_name_new(fs, node);
	list_append(&fs->events.recall->deleted, &name->link);
	map_insert(&fs->events.recall->by_path, &name->by_path, bytes_of_text(name->path));
}

void recall_note_created(struct fs *fs, struct bytes path, recall_retype_fn then)
{
	struct old_name *name =
		kernel_may_have_names(fs) ? take_deleted(fs->events.recall, path) : NULL;

	if (name)
		ask_type(fs->events.recall, name, then);
}

void recall_note_retyped(struct fs *fs)
{
	if (kernel_may_have_names(fs))
		fs->events.recall->has_retyped = true;
}

void recall_note_value(struct fs *fs, const struct node *dir, recall_retype_fn then)
{
	struct bytes path = bytes_of_text(dir->path);
	const struct node *data = node_of_key(fs->nodes, NODE_DATA, path, NULL);

	if (!kernel_may_have_names(fs) || node_is_root(dir))
		return;
	/* The event of .data will need the value, so one question serves both. */
	if (data && data->events.change_waits)
		znode_refresh(fs_cache(fs), path, ZNODE_DATA);
	ask_type(fs->events.recall, old_name_new(fs, dir), then);
}

/* ---- the confirmation ---- */

/* The events about a path with an own write in flight have not reached the kernel (change.h). */
static void invalidate_held(struct fs *fs)
{
	map_for_each (&fs->events.change->own, at) {
		const struct own *own = map_item(at, struct own, by_path);
		struct bytes path = bytes_of_text(own->path);

		if (list_is_empty(&own->held) && !own->differs)
			continue;
		inval_path(fs, path);
		if (!fs_is_root(fs, path))
			inval_path(fs, zk_path_parent(path));
	}
}

static void on_lists(const struct zk_reply *reply, void *data)
{
	struct recall *recall = data;

	recall->awaits_lists = false;
}

static void await_lists(struct recall *recall)
{
	struct fs *fs = recall->fs;
	struct zk_request last;

	zk_request_exists(&last, bytes_of_text(fs->root_path), false);
	last.connection_bound = true;
	recall->awaits_lists = fetch_submit(fs, &last, on_lists, recall, NULL) == 0;
}

static bool may_confirm(struct recall *recall)
{
	struct fs *fs = recall->fs;

	if (recall->awaits_lists || !list_is_empty(&recall->asked))
		return false;
	if (recall->has_retyped) {
		recall->has_retyped = false;
		node_drop_old_names(fs);
		recall->inval_count = inval_queued_count(fs);
	}
	invalidate_held(fs);
	return inval_settle(fs) &&
	       (inval_done_count(fs) >= recall->inval_count || !list_is_empty(&fs->fresh.answers));
}

static void on_turn(struct loop_hook *hook)
{
	struct recall *recall = list_item(hook, struct recall, hook);

	if (!list_is_empty(&recall->deleted))
		forget_deleted(recall, fresh_now_ms());
	if (recall->is_owed && may_confirm(recall)) {
		recall->is_owed = false;
		client_confirm(recall->fs->client);
	}
	/* The timer repeats, so that the loop never waits without it. These calls can't fail. */
	if (recall->is_owed)
		(void)uv_timer_start(&recall->timer, loop_wake, 1, 1);
	else if (!list_is_empty(&recall->deleted))
		(void)uv_timer_start(&recall->timer, loop_wake, FORGET_MS, FORGET_MS);
	else
		(void)uv_timer_stop(&recall->timer);
}

static void take_recall(struct fs *fs, bool is_revoked)
{
	if (is_revoked) {
		zk_read_lease_drop(&fs->fresh.lease);
		inval_all_inodes(fs);
	}
	if (fs->cache->one_shot && kernel_may_have_names(fs))
		await_lists(fs->events.recall);
	fs->events.recall->is_owed = true;
}

static void take_change(struct fs *fs, struct bytes path, enum zk_changed_kind kind)
{
	if (!zk_path_is_valid(path) || !zk_path_is_within(path, bytes_of_text(fs->root_path)))
		return;
	znode_outdate(fs_cache(fs), &(struct zk_changed_znode){.path = path, .kind = kind});
	inval_path(fs, path);
}

static void take_limits(struct fs *fs, struct zk_write_limits limits)
{
	fs->fresh.has_limits = true;
	fs->fresh.limits = limits;
}

void recall_take_note(struct fs *fs, const struct zk_lease_note *note)
{
	if (note->kind == ZK_LEASE_RECALL || note->kind == ZK_LEASE_REVOKE)
		take_recall(fs, note->kind == ZK_LEASE_REVOKE);
	else if (note->kind == ZK_LEASE_ACL_CHANGED)
		take_change(fs, note->path, ZK_CHANGED_ACL);
	else if (note->kind == ZK_LEASE_CHILDREN_CHANGED)
		take_change(fs, note->path, ZK_CHANGED_CHILDREN);
	else if (note->kind == ZK_LEASE_LIMITS)
		take_limits(fs, note->limits);
}

void recall_disconnected(struct fs *fs)
{
	zk_read_lease_drop(&fs->fresh.lease);
	fs->fresh.has_limits = false;
	fs->fresh.limits = ZK_WRITE_LIMITS_NONE;
	fs->events.recall->is_owed = false;
}

/* ---- life ---- */

struct recall *recall_new(struct fs *fs)
{
	struct recall *recall = mem_zalloc(sizeof(*recall));

	recall->fs = fs;
	map_init(&recall->by_path);
	list_init(&recall->deleted);
	list_init(&recall->asked);
	(void)uv_timer_init(&fs->loop->uv, &recall->timer); /* never fails */
	recall->timer.data = recall;
	loop_hook_add(fs->loop, &recall->hook, on_turn);
	return recall;
}

void recall_free(struct recall *recall)
{
	forget_deleted(recall, INT64_MAX);
	list_for_each_safe (&recall->asked, at)
		old_name_free(list_item(at, struct old_name, link));
	map_release(&recall->by_path);
	loop_hook_remove(&recall->hook);
	recall->fs->events.recall = NULL;
	uv_close((uv_handle_t *)&recall->timer, loop_free_data);
}
