#include "fs/past/old.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "fs/core/inval.h"
#include "fs/request/shown.h"
#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/base/number.h"
#include "src/base/siphash.h"
#include "src/zk/path.h"

/* It keeps the inode numbers in .zkfs/stale apart from those of any moment. */
enum { LATEST_ZXID = -1 };

/* ---- the table ---- */

static char *make_key(const struct old *parent, enum old_kind kind, struct bytes name)
{
	return mem_printf("%" PRIx64 " %d %.*s", parent ? parent->nodeid : 0, (int)kind, name.size,
			  (const char *)name.data);
}

struct old *old_find(const struct past *past, uint64_t nodeid)
{
	struct map_entry *found = map_find(&past->by_id, bytes_of(&nodeid, sizeof(nodeid)));

	return found ? map_item(found, struct old, by_id) : NULL;
}

struct old *old_find_child(const struct past *past, const struct old *parent, enum old_kind kind,
			   struct bytes name)
{
	char *key = make_key(parent, kind, name);
	struct map_entry *found = map_find(&past->by_key, bytes_of_text(key));

	free(key);
	return found ? map_item(found, struct old, by_key) : NULL;
}

static void place(struct old *old, struct old *parent, struct bytes name)
{
	if (parent) {
		old->parent = old_hold(parent);
		old->root = parent->kind == OLD_AT ? old : parent->root;
	} else if (old->kind == OLD_ZNODE) {
		old->root = old;
		old->zxid = LATEST_ZXID;
		old->type = ATTRS_DIR;
		old->attrs.is_root = true;
	}
	if (old->root == old)
		old->path = mem_strdup(old->past->fs->root_path);
	else if (parent && old->kind == OLD_ZNODE)
		old->path = zk_path_join(bytes_of_text(parent->path), name);
	else if (parent && old->kind == OLD_DATA)
		old->path = mem_strdup(parent->path);
	else
		old->path = bytes_dup(name);
}

/* The key is about as long as the path. */
static size_t cost_of(const struct old *old)
{
	return mem_cost(sizeof(*old)) + 2 * (mem_cost(strlen(old->path) + 1) + MAP_BUCKET_COST);
}

struct old *old_child(struct past *past, struct old *parent, enum old_kind kind, struct bytes name)
{
	struct old *old = old_find_child(past, parent, kind, name);

	if (old)
		return old_hold(old);
	old = mem_zalloc(sizeof(*old));
	old->past = past;
	old->nodeid = past->nodeid_next++;
	old->kind = kind;
	old->key = make_key(parent, kind, name);
	place(old, parent, name);
	past->size += cost_of(old);
	list_init(&old->kept);
	list_init(&old->waiting);
	map_insert(&past->by_id, &old->by_id, bytes_of(&old->nodeid, sizeof(old->nodeid)));
	map_insert(&past->by_key, &old->by_key, bytes_of_text(old->key));
	return old_hold(old);
}

void old_unname(struct old *old)
{
	if (!old->key)
		return;
	map_remove(&old->past->by_key, &old->by_key);
	free(old->key);
	old->key = NULL;
}

static void drop_parts(struct old *old)
{
	value_drop(old->value);
	value_drop(old->names);
	old->value = old->names = NULL;
}

static void old_free(struct old *old)
{
	ASSERT(list_is_empty(&old->waiting));
	old_unname(old);
	map_remove(&old->past->by_id, &old->by_id);
	old->past->size -= cost_of(old);
	drop_parts(old);
	free(old->path);
	free(old);
}

struct old *old_hold(struct old *old)
{
	old->reference_count++;
	return old;
}

void old_drop(struct old *old, uint64_t count)
{
	ASSERT(count <= old->reference_count);
	for (; old && (old->reference_count -= count) == 0; count = 1) {
		struct old *parent = old->parent;

		old_free(old);
		old = parent;
	}
}

void old_free_all(struct past *past)
{
	map_for_each (&past->by_id, at)
		old_free(map_item(at, struct old, by_id));
	list_init(&past->kept);
}

/* ---- the cache ---- */

/* 0: the cache does not keep it. */
static void set_kept_size(struct old *old, size_t size)
{
	struct past *past = old->past;

	past->kept_size += size - old->kept_size;
	past->size -= old->kept_size ? old->kept_size - cost_of(old) : 0;
	past->size += size ? size - cost_of(old) : 0;
	old->kept_size = size;
}

void old_keep(struct old *old)
{
	struct past *past = old->past;

	if (!list_is_linked(&old->kept))
		old_hold(old);
	list_remove(&old->kept);
	list_append(&past->kept, &old->kept);
	set_kept_size(old, cost_of(old) + (old->value ? old->value->size : 0) +
				   (old->names ? old->names->size : 0));
	old->kept_ms = loop_now_ms(past->fs->loop);
	loop_again(past->fs->loop); /* which starts past->tick */
}

bool old_is_idle(const struct old *root)
{
	return root->use_count == 0 &&
	       loop_now_ms(root->past->fs->loop) - root->used_ms > OLD_IDLE_MS + OLD_ENTRY_MS;
}

void old_note_use(struct old *old)
{
	if (old->names && old->is_listed)
		old_keep(old); /* for read-ahead */
	if (!old->root || old_is_idle(old->root))
		return;
	old->root->used_ms = loop_now_ms(old->past->fs->loop);
	old_keep(old->root);
}

void old_trim(struct past *past)
{
	int64_t size_max =
		number_min(OLD_KEPT_SIZE_MAX, past->fs->options->cache_size / OLD_KEPT_SHARE);

	list_for_each_safe (&past->kept, at) {
		struct old *old = list_item(at, struct old, kept);

		if ((int64_t)past->kept_size <= size_max &&
		    loop_now_ms(past->fs->loop) - old->kept_ms < OLD_KEEP_MS)
			return;
		list_remove(at);
		set_kept_size(old, 0);
		drop_parts(old);
		inval_prune(past->fs, &old->nodeid, 1);
		old_drop(old, 1);
	}
}

/* ---- attributes ---- */

struct attrs old_attrs_of(const struct zk_acls *acls, int32_t aversion, bool is_root)
{
	struct attrs attrs = {0};

	if (acls->count > 0)
		(void)attrs_read(acls, aversion, &attrs); /* a malformed entry counts as none */
	attrs.is_root = is_root;
	return attrs;
}

enum attrs_type old_type_of(const struct old *old, const struct zk_stat *stat,
			    const struct attrs *attrs, struct value *value,
			    const struct value *names)
{
	struct znode znode = {
		.path = old->path,
		.known = ZNODE_STAT | (value ? ZNODE_DATA : 0) | (names ? ZNODE_CHILDREN : 0),
		.exists = true,
		.stat = *stat,
		.attrs = *attrs,
		.value = value,
	};

	if (names)
		znode.children = old_names(names);
	if (old == old->root || znode_is_shown_as_dir(old->past->fs->cache, &znode))
		return ATTRS_DIR;
	return znode_shows_link(&znode) ? ATTRS_LINK : ATTRS_FILE;
}

uint64_t old_ino(enum old_kind kind, struct bytes path, zxid_t zxid)
{
	/* The present hashes with a small number in the first half of the key. */
	uint64_t key[2] = {PAST_NODEID_FIRST + kind, (uint64_t)zxid};

	return siphash(key, path.data, bytes_size(path)) | PAST_NODEID_FIRST;
}

static enum node_kind node_kind_of(const struct old *old)
{
	switch (old->kind) {
	case OLD_ZNODE:
		return old->type == ATTRS_DIR ? NODE_DIR : NODE_FILE;
	case OLD_DATA:
		return NODE_DATA;
	case OLD_STREAM:
		return NODE_EVENTS;
	case OLD_LOCAL:
		return NODE_LOCAL;
	default:
		return NODE_ZKFS;
	}
}

/* The listing of .zkfs knows its entries by their names. */
static uint64_t ino_of(const struct old *old)
{
	if (old == old->root && old_is_latest(old))
		return old_ino(old->kind, bytes_of_text("stale"), 0);
	return old_ino(old->kind, bytes_of_text(old->path), old->root ? old->root->zxid : 0);
}

/* An old node looks as a node of the present would with the same znode. */
void old_stat(const struct old *old, struct stat *ret_stat)
{
	const struct old *znode = old_shares_znode(old) ? old->parent : old;
	struct node node = {
		.nodeid = old->nodeid,
		.kind = node_kind_of(old),
		.path = old->path,
		.ino = ino_of(old),
		.attached = true,
		.stat = znode->stat,
		.attrs = znode->attrs,
		.is_link = old->kind == OLD_ZNODE && old->type == ATTRS_LINK,
	};

	node_stat(old->past->fs, &node, &(struct viewer){0}, ret_stat);
}
