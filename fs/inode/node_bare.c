/*
 * Bare nodes. The kernel may hold millions of inodes that nobody uses, and only Linux 6.18 and
 * later can be asked to forget them. An idle file or directory therefore keeps only what it last
 * showed, and usually lets go of its entry in the cache.
 */
#include <stdlib.h>
#include <string.h>

#include "fs/inode/forgotten.h"
#include "fs/inode/node_impl.h"
#include "src/base/assert.h"
#include "src/base/mem.h"

/* The state that many nodes don't have. */
struct bare_extra {
	struct attrs attrs;
	struct creator creator;
	msec_t listed_ms;
	struct znode *znode; /* in use; or NULL */
};

/* The fields are those of struct node. The path follows the struct and its extra. */
struct bare {
	struct node_slot slot;
	uint64_t nodeid;
	uint64_t parent_nodeid;
	uint64_t ino;
	zxid_t czxid;
	struct zk_stat stat;
	uid_t shown_uid;
	gid_t shown_gid;
	uint16_t shown_mode;
	bool was_shown : 1;
	bool is_dir : 1;
	bool is_link : 1;
	bool is_empty_dir : 1;
	bool is_claimed : 1;
	bool has_extra : 1;
	struct bare_extra extra[];
};

static struct bare *bare_of(const struct node_slot *slot)
{
	ASSERT(slot->is_bare);
	return list_item(slot, struct bare, slot);
}

static size_t bare_size(bool has_extra, size_t path_size)
{
	return sizeof(struct bare) + has_extra * sizeof(struct bare_extra) + path_size + 1;
}

static size_t bare_cost(bool has_extra, size_t path_size)
{
	return mem_cost(bare_size(has_extra, path_size)) + (size_t)2 * MAP_BUCKET_COST;
}

static void bare_free(struct node_table *nodes, struct bare *bare)
{
	nodes->size -= bare_cost(bare->has_extra, bare->slot.by_key.key_size);
	list_remove(&bare->slot.age);
	if (bare->has_extra && bare->extra->znode)
		znode_unuse(nodes->cache, bare->extra->znode);
	free(bare);
}

/* The new slot takes the place of the old one in both tables. */
static void replace_slot(struct node_table *nodes, struct node_slot *old, struct node_slot *slot,
			 const uint64_t *nodeid, const char *key)
{
	slot->lookup_count = old->lookup_count;
	slot->child_count = old->child_count;
	map_replace(&nodes->by_id, &old->by_id, &slot->by_id, nodeid);
	map_replace(&nodes->by_key, &old->by_key, &slot->by_key, key);
}

/* ---- from full to bare ---- */

static bool fits(const struct node *node)
{
	bool has_leftovers =
		node->open.due.has || node->open.loses_setuid || node->open.lacks_writes ||
		node->events.remains || node->open.successor || node->open.is_replaced ||
		node->names.is_unlinked || node->names.is_misplaced || node->events.is_former ||
		node->events.stale_until || node->shown.is_being_set || node->events.has_own_data;

	return node->attached && (node->kind == NODE_FILE || node->kind == NODE_DIR) &&
	       !has_leftovers && !list_is_linked(&node->events.retype_link);
}

/* Whether the entry has something that the inode needs, and that no server can tell again. */
static bool needs_entry(struct node_table *nodes, const struct node *node)
{
	const struct znode *znode = node->znode;

	/* The events after a reconnection, or all with one-shot watches, are found by comparing. */
	if (nodes->cache->one_shot || (znode->children.count > 0 && nodes->cache->options->inotify))
		return true;
	/* Only an entry can be found by the hash in a notice (src/zk/rename_marker.h). */
	return znode->stat.ephemeral_owner || znode_refuses_notices(znode) ||
	       znode_is_remembered(znode);
}

void node_make_idle(struct node_table *nodes, struct node *node)
{
	size_t path_size = strlen(node->path);
	bool keeps_entry, has_extra;
	struct bare *bare;
	char *path;

	ASSERT(node->hold_count == 0);
	ASSERT(!list_is_linked(&node->cached.link));
	if (!fits(node)) {
		list_append(&nodes->idle, &node->slot.age);
		return;
	}
	keeps_entry = needs_entry(nodes, node);
	has_extra = keeps_entry || !attrs_are_blank(&node->attrs) || node->creator.czxid ||
		    node->names.listed_ms;
	bare = mem_alloc(bare_size(has_extra, path_size));
	*bare = (struct bare){
		.slot.is_bare = true,
		.nodeid = node->nodeid,
		.parent_nodeid = node->parent_nodeid,
		.ino = node->ino,
		.czxid = node->czxid,
		.stat = node->stat,
		.shown_uid = node->shown.access.uid,
		.shown_gid = node->shown.access.gid,
		.shown_mode = (uint16_t)node->shown.access.mode,
		.was_shown = node->shown.access.has != 0,
		.is_dir = node->kind == NODE_DIR,
		.is_link = node->is_link,
		.is_empty_dir = node->is_empty_dir,
		.is_claimed = node->names.is_claimed,
		.has_extra = has_extra,
	};
	if (has_extra)
		*bare->extra =
			(struct bare_extra){node->attrs, node->creator, node->names.listed_ms,
					    keeps_entry ? node->znode : NULL};
	path = memcpy(bare->extra + has_extra, node->path, path_size + 1);
	nodes->size += bare_cost(has_extra, path_size);
	replace_slot(nodes, &node->slot, &bare->slot, &bare->nodeid, path);
	list_append(&nodes->idle, &bare->slot.age);
	if (!keeps_entry)
		znode_unuse(nodes->cache, node->znode);
	node_free(nodes, node);
}

/* ---- from bare to full ---- */

struct node *node_restore(struct node_table *nodes, struct node_slot *slot)
{
	struct bare *bare = bare_of(slot);
	struct bytes path = node_slot_path(slot);
	struct node *node = node_alloc(nodes, path);
	const struct zk_stat *newest;

	node->nodeid = bare->nodeid;
	node->parent_nodeid = bare->parent_nodeid;
	node->ino = bare->ino;
	node->czxid = bare->czxid;
	node->kind = bare->is_dir ? NODE_DIR : NODE_FILE;
	node->is_link = bare->is_link;
	node->is_empty_dir = bare->is_empty_dir;
	node->names.is_claimed = bare->is_claimed;
	node->shown.access = (struct attrs){.has = bare->was_shown ? ATTRS_ACCESS : 0,
					    .mode = bare->shown_mode,
					    .uid = bare->shown_uid,
					    .gid = bare->shown_gid};
	node->shown.mzxid = bare->was_shown ? bare->stat.mzxid : 0;
	if (bare->has_extra) {
		node->attrs = bare->extra->attrs;
		node->creator = bare->extra->creator;
		node->names.listed_ms = bare->extra->listed_ms;
	}
	node->attached = true;
	node->key = bytes_dup(path);
	node->znode = znode_use(nodes->cache, path);
	node_lend_attrs(node);
	/* former_answered has not seen the answers that came meanwhile. */
	newest = &node->znode->stat;
	node->stat = newest->czxid == bare->stat.czxid && newest->mzxid > bare->stat.mzxid
			     ? *newest
			     : bare->stat;
	replace_slot(nodes, slot, &node->slot, &node->nodeid, node->key);
	bare_free(nodes, bare);
	return node;
}

/* ---- the end ---- */

void node_free_bare(struct node_table *nodes, struct node_slot *slot)
{
	const struct bare *bare = bare_of(slot);

	forgotten_add(nodes, slot, bare->parent_nodeid,
		      (struct forgotten){.czxid = bare->czxid,
					 .is_dir = bare->is_dir,
					 .is_link = bare->is_link,
					 .is_empty_dir = bare->is_empty_dir});
	map_remove(&nodes->by_id, &slot->by_id);
	map_remove(&nodes->by_key, &slot->by_key);
	node_leave_parent(nodes, bare->parent_nodeid);
	bare_free(nodes, bare_of(slot));
}
