#include "replica/tree/tree.h"

#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "replica/tree/footprint.h"
#include "replica/tree/tree_bound.h"
#include "replica/tree/tree_digest.h"
#include "replica/tree/tree_impl.h"
#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/zk/path.h"

struct bytes tree_stored_path(struct bytes path)
{
	return bytes_equal_text(path, "/") ? bytes_of("", 0) : path;
}

struct znode_key tree_key(const struct tree *tree, struct bytes path)
{
	return znode_index_key(&tree->index, tree_stored_path(path));
}

struct znode *tree_find_mutable(const struct tree *tree, struct bytes path)
{
	struct znode_key key;
	struct znode *znode;

	if (bytes_is_null(path))
		return NULL;
	key = tree_key(tree, path);
	znode = znode_index_find(&tree->index, &key);
	if (znode) {
		/* The caller will read both, and one cache miss should not wait for the other. */
		__builtin_prefetch(znode->rest);
		__builtin_prefetch(znode_blob(znode));
	}
	return znode;
}

const struct znode *tree_find(const struct tree *tree, struct bytes path)
{
	return tree_find_mutable(tree, path);
}

struct znode *tree_find_parent(const struct tree *tree, struct bytes path)
{
	const char *slash = memrchr(path.data, '/', bytes_size(path));
	struct znode_key key;

	if (!slash)
		return NULL;
	key = znode_index_key(&tree->index,
			      bytes_of(path.data, (size_t)(slash - (const char *)path.data)));
	return znode_index_find(&tree->index, &key);
}

bool tree_name_is_valid(struct bytes name)
{
	size_t size = bytes_size(name);

	return size > 0 && !bytes_equal_text(name, ".") && !bytes_equal_text(name, "..") &&
	       !memchr(name.data, '\0', size);
}

bool tree_path_ends_in_name(struct bytes path)
{
	return bytes_size(path) > 0 && *(const char *)path.data == '/' &&
	       tree_name_is_valid(zk_path_name(path));
}

bool tree_is_permanent(const struct tree *tree, const struct znode *znode)
{
	return znode == tree->root ||
	       (znode->parent == tree->root && bytes_equal_text(znode_name(znode), "zookeeper"));
}

/* ---- the sums over all znodes ---- */

static void raise_bound(struct tree *tree, const struct znode *znode)
{
	size_t size = (size_t)znode->data_size + znode->acls->size;

	if (size > tree->znode_size_bound)
		tree->znode_size_bound = size;
}

size_t tree_znode_size_bound(const struct tree *tree)
{
	return tree->znode_size_bound;
}

static void add_to_sums(struct tree *tree, struct znode *znode)
{
	struct znode_stat stat = znode_stored_stat(znode);
	size_t path_size = znode_path_size(znode);

	znode->digest = znode_digest(znode->content_crc, &stat);
	if (znode->digested)
		tree->digest += znode->digest;
	if (tree->sums_charsets)
		tree_sum_charsets(tree, znode, 1);
	tree->data_size += path_size + znode->data_size;
	tree->extra_size += footprint_extra(&stat, path_size, znode->data_size);
	tree->memory_size += znode_memory_size(znode);
	raise_bound(tree, znode);
}

static void take_from_sums(struct tree *tree, const struct znode *znode)
{
	struct znode_stat stat = znode_stored_stat(znode);
	size_t path_size = znode_path_size(znode);

	if (znode->digested)
		tree->digest -= znode->digest;
	if (tree->sums_charsets)
		tree_sum_charsets(tree, znode, -1);
	tree->data_size -= path_size + znode->data_size;
	tree->extra_size -= footprint_extra(&stat, path_size, znode->data_size);
	tree->memory_size -= znode_memory_size(znode);
}

/* Between begin_change and end_change a linked znode's data and Stat may be written. */
static void begin_change(struct tree *tree, const struct znode *znode)
{
	take_from_sums(tree, znode);
}

static void end_change(struct tree *tree, struct znode *znode)
{
	add_to_sums(tree, znode);
	changes_note_znode(&tree->changes, znode);
}

/* ---- linking ---- */

/* The znode is found by who is to delete it one day: its session, or the leader. */
static void enlist(struct tree *tree, struct znode *znode)
{
	switch (tree_kind_of(tree, znode)) {
	case ZNODE_PERSISTENT:
		break;
	case ZNODE_EPHEMERAL:
		tree_session_add_ephemeral(tree, znode);
		tree->ephemeral_count++;
		break;
	case ZNODE_CONTAINER:
	case ZNODE_TTL:
		tree_add_removable(tree, znode);
		break;
	}
}

static void delist(struct tree *tree, struct znode *znode)
{
	switch (tree_kind_of(tree, znode)) {
	case ZNODE_PERSISTENT:
		break;
	case ZNODE_EPHEMERAL:
		tree_session_remove_ephemeral(tree, znode);
		tree->ephemeral_count--;
		break;
	case ZNODE_CONTAINER:
	case ZNODE_TTL:
		tree_drop_removable(tree, znode);
		break;
	}
}

/* Everything but the data, which is there. */
static void fill(struct tree *tree, struct znode *znode, const struct tree_row *row)
{
	znode->acls = acl_cache_get(&tree->acls, &row->acls);
	znode_set_stat(znode, &row->stat);
	enlist(tree, znode);
	add_to_sums(tree, znode);
}

static void empty(struct tree *tree, struct znode *znode)
{
	take_from_sums(tree, znode);
	delist(tree, znode);
	acl_cache_put(&tree->acls, znode->acls);
}

struct znode *tree_link(struct tree *tree, struct znode *parent, const struct znode_key *key,
			const struct tree_row *row)
{
	struct znode *znode =
		znode_new(parent, key->path, row->data, row->stat.czxid, row->stat.ctime);

	if (parent)
		znode_add_child(znode);
	fill(tree, znode, row);
	znode_index_insert(&tree->index, key, znode);
	if (!znode->digested)
		tree_quota_linked(tree, key->path);
	return znode;
}

void tree_replace(struct tree *tree, struct znode *znode, const struct tree_row *row)
{
	empty(tree, znode);
	znode_set_data(znode, row->path, row->data);
	fill(tree, znode, row);
}

static void unlink_leaf(struct tree *tree, struct znode *znode)
{
	const struct znode_key key = tree_key(tree, znode_path(znode, &tree->path));

	ASSERT(znode_child_count(znode) == 0);
	znode_index_remove(&tree->index, &key, znode);
	if (!znode->digested)
		tree_quota_unlinked(tree, key.path);
	changes_note_znode_deleted(&tree->changes, znode);
	empty(tree, znode);
	tree_walks_avoid(tree, znode);
	if (tree->loaded == znode)
		tree->loaded = NULL;
	if (znode->parent)
		znode_remove_child(znode);
	znode_free(znode);
}

/*
 * A delete finds children in the replay over a snapshot that was taken
 * while transactions went on: they were created again below a later znode of
 * that path, and their creates follow. An ephemeral has children if it was a
 * TTL znode before extended types were switched off.
 */
static void unlink_subtree(struct tree *tree, struct znode *top)
{
	struct znode *at = top;

	for (;;) {
		struct znode *parent = at->parent;

		if (znode_child_count(at) > 0) {
			at = list_item(at->rest->children.next, struct znode, sibling);
			continue;
		}
		if (at == top)
			break;
		unlink_leaf(tree, at);
		at = parent;
	}
	unlink_leaf(tree, top);
}

/* ---- life ---- */

static void add_system_znode(struct tree *tree, const char *path, struct zk_acls acls,
			     int32_t aversion)
{
	struct tree_row row = {
		.path = bytes_of_text(path),
		.data = bytes_of("", 0),
		.acls = acls,
		.stat = {.aversion = aversion},
	};
	struct znode *parent = path[1] == '\0' ? NULL : tree_find_parent(tree, row.path);
	const struct znode_key key = tree_key(tree, row.path);

	changes_note_znode(&tree->changes, tree_link(tree, parent, &key, &row));
}

struct tree *tree_new(bool extended_types)
{
	struct tree *tree = mem_zalloc(sizeof(*tree));

	znode_index_init(&tree->index);
	acl_cache_init(&tree->acls);
	map_init_for_ids(&tree->sessions);
	map_init(&tree->removables);
	list_init(&tree->with_ttl);
	tree_rewind_with_ttl(tree);
	map_init(&tree->quotas);
	list_init(&tree->walks);
	changes_init(&tree->changes);
	buf_init(&tree->loaded_path, INT32_MAX);
	buf_init(&tree->path, INT32_MAX);
	buf_init(&tree->quota_path, INT32_MAX);
	buf_init(&tree->quota_text, INT32_MAX);
	tree->extended_types = extended_types;
	tree->contradicted_zxid = TREE_UNCHECKED;
	add_system_znode(tree, "/", zk_acls_open(), 0);
	tree->root = tree_find_mutable(tree, bytes_of("/", 1));
	add_system_znode(tree, "/zookeeper", zk_acls_open(), 0);
	add_system_znode(tree, TREE_QUOTA_PATH, zk_acls_open(), 0);
	/* Java sets config's ACL after it made the znode, and counts from -1 to say so. */
	add_system_znode(tree, TREE_CONFIG_PATH, zk_acls_read_only(), -1);
	return tree;
}

/* The index and the sums are left as they are, because nobody will read them. */
static void free_leaf(struct tree *tree, struct znode *znode)
{
	if (!znode->digested)
		tree_quota_unlinked(tree, tree_stored_path(znode_path(znode, &tree->path)));
	delist(tree, znode);
	acl_cache_put(&tree->acls, znode->acls);
	list_remove(&znode->sibling);
	znode_free(znode);
}

static void free_bare_tree(struct tree *tree)
{
	tree_release_sessions(tree);
	ASSERT(tree->removables.count == 0 && tree->quotas.count == 0);
	map_release(&tree->removables);
	znode_index_release(&tree->index);
	acl_cache_release(&tree->acls);
	buf_release(&tree->loaded_path);
	buf_release(&tree->path);
	buf_release(&tree->quota_path);
	buf_release(&tree->quota_text);
	map_release(&tree->quotas);
	free(tree);
}

bool tree_free_some(struct tree *tree, size_t count)
{
	struct znode *at = tree->freeing;

	if (!at) {
		tree_walks_cut(tree);
		changes_release(&tree->changes);
		at = tree->root;
	}
	for (; at && count > 0; count--) {
		struct znode *leaf = at;

		while (leaf->rest && !list_is_empty(&leaf->rest->children))
			leaf = list_item(leaf->rest->children.next, struct znode, sibling);
		at = leaf->parent;
		free_leaf(tree, leaf);
	}
	tree->freeing = at;
	if (!at)
		free_bare_tree(tree);
	return !at;
}

void tree_free(struct tree *tree)
{
	if (tree)
		(void)tree_free_some(tree, SIZE_MAX); /* that is all of it */
}

/* ---- reading ---- */

zxid_t tree_zxid(const struct tree *tree)
{
	return tree->zxid;
}

void tree_set_zxid(struct tree *tree, zxid_t zxid)
{
	tree->zxid = zxid;
}

static zxid_t later(zxid_t a, zxid_t b)
{
	return a > b ? a : b;
}

zxid_t tree_highest_zxid(const struct tree *tree)
{
	zxid_t highest = tree->zxid;

	for (const struct znode *at = tree->root; at; at = tree_walk_next(tree, at)) {
		const struct znode_stat stat = znode_stored_stat(at);

		highest = later(later(highest, stat.czxid), later(stat.mzxid, stat.pzxid));
	}
	return highest;
}

uint64_t tree_digest(const struct tree *tree)
{
	return tree->digest;
}

void tree_mark_digest(struct tree *tree)
{
	if (tree->zxid % TREE_MARK_INTERVAL == 0)
		tree->marks[tree->mark_count++ % TREE_MARK_COUNT_MAX] =
			(struct tree_mark){.zxid = tree->zxid, .digest = tree->digest};
}

const struct tree_mark *tree_get_mark(const struct tree *tree, size_t at)
{
	if (tree->mark_count > TREE_MARK_COUNT_MAX)
		at += tree->mark_count - TREE_MARK_COUNT_MAX;
	return at < tree->mark_count ? &tree->marks[at % TREE_MARK_COUNT_MAX] : NULL;
}

bool tree_extended_types(const struct tree *tree)
{
	return tree->extended_types;
}

bool tree_owner_is_ttl(const struct tree *tree, session_id_t owner)
{
	if (tree->extended_types)
		return znode_kind_of(owner, true) == ZNODE_TTL;
	return (owner & ~ZNODE_TTL_MS_MAX) == ZNODE_OWNER_TTL_BITS &&
	       !tree_find_session(tree, owner);
}

enum znode_kind tree_kind_of(const struct tree *tree, const struct znode *znode)
{
	session_id_t owner = znode_stored_stat(znode).ephemeral_owner;

	return znode_kind_of(owner, tree_owner_is_ttl(tree, owner));
}

void tree_stat(const struct tree *tree, const struct znode *znode, struct zk_stat *ret_stat)
{
	znode_stat(znode, tree_kind_of(tree, znode) == ZNODE_TTL, ret_stat);
}

size_t tree_znode_count(const struct tree *tree)
{
	return tree->index.count;
}

size_t tree_ephemeral_count(const struct tree *tree)
{
	return tree->ephemeral_count;
}

uint64_t tree_data_size(const struct tree *tree)
{
	return tree->data_size;
}

size_t tree_memory_size(const struct tree *tree)
{
	return tree->memory_size;
}

size_t tree_acls_footprint(const struct tree *tree)
{
	return footprint_of_acls(tree->acls.lists.count, tree->acls.size);
}

size_t tree_footprint(const struct tree *tree)
{
	return tree->memory_size + tree->extra_size + tree->index.count * FOOTPRINT_INDEX +
	       tree_acls_footprint(tree) + tree->sessions.count * FOOTPRINT_SESSION;
}

const struct znode *tree_next_beside(const struct znode *znode, const struct znode *top)
{
	for (; znode != top; znode = znode->parent) {
		const struct znode *next = znode_next_child(znode->parent, znode);

		if (next)
			return next;
	}
	return NULL;
}

const struct znode *tree_next_within(const struct znode *znode, const struct znode *top)
{
	const struct znode *child = znode_next_child(znode, NULL);

	return child ? child : tree_next_beside(znode, top);
}

const struct znode *tree_walk_next(const struct tree *tree, const struct znode *znode)
{
	return znode ? tree_next_within(znode, tree->root) : tree->root;
}

size_t tree_descendant_count(const struct tree *tree, const struct znode *znode)
{
	return znode->rest ? znode->rest->descendant_count : 0;
}

/* ---- changes ---- */

static void raise_parent(struct tree *tree, struct znode *parent, int32_t cversion, zxid_t zxid)
{
	struct znode_rest *rest = znode_get_rest(parent);

	if (cversion <= rest->cversion)
		return;
	begin_change(tree, parent);
	rest->cversion = cversion;
	rest->pzxid = zxid;
	end_change(tree, parent);
}

void tree_raise_parent(struct tree *tree, struct bytes path, int32_t cversion, zxid_t zxid)
{
	struct znode *parent = tree_find_parent(tree, path);

	if (!parent)
		return;
	tree_observe(tree, TREE_EDIT_UPKEEP, BYTES_NULL, parent);
	raise_parent(tree, parent, cversion, zxid);
}

/* The addition wraps, as Java's does. */
static int32_t plus_one(int32_t number)
{
	return (int32_t)((uint32_t)number + 1);
}

static bool has_quotas(const struct tree *tree)
{
	return tree->quotas.count > 0;
}

static void create_below(struct tree *tree, struct znode *parent, const struct znode_key *key,
			 const struct tree_create *create)
{
	struct tree_row row = {
		.path = create->path,
		.data = create->data,
		.acls = create->acls,
		.stat = {.czxid = create->zxid,
			 .mzxid = create->zxid,
			 .pzxid = create->zxid,
			 .ctime = create->time_ms,
			 .mtime = create->time_ms,
			 .ephemeral_owner = create->ephemeral_owner},
	};
	struct znode *znode = tree_link(tree, parent, key, &row);

	tree->written = znode;
	changes_note_znode(&tree->changes, znode);
	if (!znode->digested)
		tree_quota_created(tree, create->path);
	if (has_quotas(tree))
		tree_quota_count(tree, create->path, 1, bytes_size(create->data));
}

enum zk_code tree_create(struct tree *tree, const struct tree_create *create)
{
	const struct znode_key key = tree_key(tree, create->path);
	int32_t cversion = create->parent_cversion;
	struct znode *parent, *existing;

	znode_index_prefetch(&tree->index, &key);
	parent = tree_find_parent(tree, create->path);
	existing = znode_index_find(&tree->index, &key);
	if (!existing && !parent)
		return ZK_NONODE;
	if (!existing && !tree_name_is_valid(zk_path_name(create->path)))
		return ZK_BADARGUMENTS;
	if (existing) {
		tree_observe(tree, TREE_EDIT_UPKEEP, create->path, existing);
		acl_cache_put(&tree->acls, existing->acls);
		existing->acls = acl_cache_get(&tree->acls, &create->acls);
		raise_bound(tree, existing);
		changes_note_znode(&tree->changes, existing);
		return ZK_NODEEXISTS;
	}
	if (cversion == -1)
		cversion = plus_one(znode_stored_stat(parent).cversion);
	tree_observe_create(tree, create, parent);
	raise_parent(tree, parent, cversion, create->zxid);
	create_below(tree, parent, &key, create);
	return ZK_OK;
}

enum zk_code tree_delete(struct tree *tree, struct bytes path, zxid_t zxid)
{
	struct znode *parent = tree_find_parent(tree, path);
	struct znode *znode = tree_find_mutable(tree, path);
	int64_t size;
	bool is_leaf;

	tree_observe_delete(tree, path, znode, parent);
	if (parent && znode_stored_stat(parent).pzxid < zxid) {
		begin_change(tree, parent);
		znode_get_rest(parent)->pzxid = zxid;
		end_change(tree, parent);
	}
	if (!znode || tree_is_permanent(tree, znode))
		return ZK_NONODE;
	size = znode->data_size;
	is_leaf = znode_child_count(znode) == 0;
	unlink_subtree(tree, znode);
	if (has_quotas(tree) && is_leaf)
		tree_quota_count(tree, path, -1, -size);
	else if (has_quotas(tree))
		tree_recount_quotas(tree);
	return ZK_OK;
}

enum zk_code tree_set_data(struct tree *tree, struct bytes path, struct bytes data, int32_t version,
			   zxid_t zxid, msec_t time_ms)
{
	struct znode *znode = tree_find_mutable(tree, path);
	struct znode_rest *rest;
	int64_t size;

	if (!znode)
		return ZK_NONODE;
	tree_observe_set_data(tree, TREE_EDIT_SET_DATA, path, znode, data, version);
	size = znode->data_size;
	rest = znode_get_rest(znode);
	begin_change(tree, znode);
	znode_set_data(znode, path, data);
	rest->mzxid = zxid;
	rest->mtime = time_ms;
	rest->version = version;
	end_change(tree, znode);
	tree->written = znode;
	if (has_quotas(tree))
		tree_quota_count(tree, path, 0, (int64_t)bytes_size(data) - size);
	return ZK_OK;
}

void tree_rewrite(struct tree *tree, struct znode *znode, struct bytes path, struct bytes data)
{
	tree_observe_set_data(tree, TREE_EDIT_UPKEEP, path, znode, data, 0);
	begin_change(tree, znode);
	znode_set_data(znode, path, data);
	end_change(tree, znode);
}

enum zk_code tree_set_acls(struct tree *tree, struct bytes path, const struct zk_acls *acls,
			   int32_t aversion)
{
	struct znode *znode = tree_find_mutable(tree, path);
	struct acl_list *list;

	if (!znode)
		return ZK_NONODE;
	tree_observe(tree, TREE_EDIT_SET_ACL, path, znode);
	list = acl_cache_get(&tree->acls, acls);
	begin_change(tree, znode);
	acl_cache_put(&tree->acls, znode->acls);
	znode->acls = list;
	znode_get_rest(znode)->aversion = aversion;
	end_change(tree, znode);
	tree->written = znode;
	return ZK_OK;
}

const struct znode *tree_last_written(const struct tree *tree)
{
	return tree->written;
}

struct acl_list *tree_get_acls(struct tree *tree, const struct zk_acls *acls)
{
	return acl_cache_get(&tree->acls, acls);
}

void tree_put_acls(struct tree *tree, struct acl_list *list)
{
	acl_cache_put(&tree->acls, list);
}
