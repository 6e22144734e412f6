/* The tree's side of the store on disk: what to write out, what was loaded; and the proof that it
 * is whole. */
#include <errno.h>
#include <string.h>

#include "replica/tree/footprint.h"
#include "replica/tree/tree_impl.h"
#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/zk/path.h"

/* So many changes are visited while memory brings a znode. */
enum { FETCH_DISTANCE = 8 };
/* This many bytes hold most znodes with their names and inline values. */
enum { FETCH_SIZE = 256 };

/* The count of rows comes from a file, which can be wrong. Beyond this the index grows by itself.
 */
enum { RESERVED_COUNT_MAX = 1 << 24 };

size_t tree_change_count(const struct tree *tree)
{
	return tree->changes.live;
}

uint64_t tree_change_size(const struct tree *tree)
{
	return tree->changes.size;
}

void tree_show_znode(const struct znode *znode, struct buf *path, struct tree_change *change)
{
	*change = (struct tree_change){
		.type = TREE_ZNODE_PUT,
		.is_new = !znode->stored,
		.row = {.path = znode_path(znode, path),
			.data = znode_data(znode),
			.acls = acl_list_acls(znode->acls),
			.stat = znode_stored_stat(znode)},
		.blob = znode_blob(znode),
	};
}

static void show_slot(const struct change_slot *slot, struct buf *path, struct tree_change *change)
{
	*change = (struct tree_change){0};
	switch (slot->type) {
	case SLOT_ZNODE:
		tree_show_znode(slot->znode, path, change);
		break;
	case SLOT_ZNODE_DELETED:
		change->type = TREE_ZNODE_DELETED;
		change->row.path = bytes_of_text(slot->path);
		change->row.stat.czxid = slot->czxid;
		break;
	case SLOT_SESSION:
		change->type = TREE_SESSION_PUT;
		change->session_id = slot->session->id;
		change->timeout_ms = slot->session->timeout_ms;
		break;
	default:
		ASSERT(slot->type == SLOT_SESSION_DELETED);
		change->type = TREE_SESSION_DELETED;
		change->session_id = slot->session_id;
	}
}

/* What changed some time ago is in no cache of the CPU any more. */
static void fetch(const struct change_slot *slot)
{
	if (slot->type == SLOT_ZNODE)
		mem_prefetch(slot->znode, FETCH_SIZE);
}

void tree_take_changes(struct tree *tree, tree_change_fn *visit, void *data)
{
	struct tree_change change;

	for (size_t at = 0; at < tree->changes.count; at++) {
		if (at + FETCH_DISTANCE < tree->changes.count)
			fetch(&tree->changes.slots[at + FETCH_DISTANCE]);
		if (tree->changes.slots[at].type == SLOT_NONE)
			continue;
		show_slot(&tree->changes.slots[at], &tree->path, &change);
		visit(data, &change);
	}
	changes_clear(&tree->changes);
}

/* Marks the znode as what the store has; its slot, if it is a system znode's first, goes. */
static void set_stored(struct tree *tree, struct znode *znode)
{
	if (znode->dirty)
		changes_note_znode_deleted(&tree->changes, znode);
	znode->stored = true;
}

static bool is_beside(const struct tree *tree, const char *path, size_t above)
{
	const struct buf *last = &tree->loaded_path;

	if (!tree->loaded || !tree->loaded->parent || last->size <= above ||
	    last->size - above - 1 != tree->loaded->name_size)
		return false;
	return memcmp(last->data, path, above) == 0;
}

/* The parent that a row of that path is to have; NULL if it isn't there. */
static struct znode *find_place(const struct tree *tree, struct bytes path)
{
	size_t above = bytes_size(path) - bytes_size(zk_path_name(path)) - 1;

	/* Mostly it is the last row's. */
	return is_beside(tree, path.data, above) ? tree->loaded->parent
						 : tree_find_parent(tree, path);
}

static void set_loaded(struct tree *tree, struct znode *znode, struct bytes path)
{
	path = tree_stored_path(path);
	set_stored(tree, znode);
	tree->loaded = znode;
	buf_reset(&tree->loaded_path);
	buf_append(&tree->loaded_path, path.data, bytes_size(path));
}

static int load_new(struct tree *tree, const struct znode_key *key, const struct tree_row *row)
{
	struct znode *parent;

	/* With the parent's path all of it is valid. */
	if (!tree_path_ends_in_name(row->path))
		return -EBADMSG;
	parent = find_place(tree, row->path);
	if (!parent)
		return -ENOENT;
	set_loaded(tree, tree_link(tree, parent, key, row), row->path);
	return 0;
}

int tree_load_next(struct tree *tree, const struct tree_row *row)
{
	struct znode_key key;
	struct znode *znode;

	if (bytes_size(row->path) == 0)
		return -EBADMSG;
	key = tree_key(tree, row->path);
	znode = znode_index_find(&tree->index, &key);
	if (!znode)
		return load_new(tree, &key, row);
	/* What is there and was not loaded is a system znode. */
	if (znode->stored || (znode == tree->root && row->stat.czxid != 0) ||
	    (tree_is_permanent(tree, znode) && row->stat.ephemeral_owner != 0))
		return -EBADMSG;
	tree_replace(tree, znode, row);
	set_loaded(tree, znode, row->path);
	return 0;
}

int tree_load_row(struct tree *tree, const struct tree_row *row)
{
	int error = tree_load_next(tree, row);

	return error == -ENOENT ? -EBADMSG : error;
}

void tree_begin_load(struct tree *tree, size_t count)
{
	ASSERT(tree->index.count == TREE_SYSTEM_ZNODES);
	znode_index_reserve(&tree->index, count < RESERVED_COUNT_MAX ? count : RESERVED_COUNT_MAX);
}

int tree_load_session(struct tree *tree, session_id_t id, int32_t timeout_ms)
{
	const struct tree_session *session = tree_find_session(tree, id);

	if (!tree_session_id_is_valid(id) || (session && session->open))
		return -EBADMSG;
	tree_open_session(tree, id, timeout_ms);
	tree_set_session_stored(tree, id);
	return 0;
}

/* ---- tree_check ---- */

struct sums {
	uint64_t digest;
	uint64_t data_size;
	size_t memory_size;
	size_t extra_size;
	size_t znodes;
	size_t ephemerals;
	size_t removables;
	size_t session_ephemerals;
	size_t open_sessions;
	size_t quotas;
};

static void check_session_has(const struct tree *tree, const struct znode *znode, struct bytes path)
{
	const struct tree_session *session =
		tree_find_session(tree, znode_stored_stat(znode).ephemeral_owner);
	struct map_entry *entry;

	ASSERT(session);
	entry = map_find(&session->ephemerals, path);
	ASSERT(entry);
	ASSERT(map_item(entry, struct tree_ephemeral, entry)->znode == znode);
}

static void check_kind(const struct tree *tree, const struct znode *znode, struct bytes path,
		       struct sums *sums)
{
	switch (tree_kind_of(tree, znode)) {
	case ZNODE_PERSISTENT:
		break;
	case ZNODE_EPHEMERAL:
		check_session_has(tree, znode, path);
		sums->ephemerals++;
		break;
	case ZNODE_CONTAINER:
	case ZNODE_TTL:
		ASSERT(map_find(&tree->removables, bytes_of(&znode, sizeof(znode))));
		sums->removables++;
		break;
	}
}

static void check_znode(const struct tree *tree, const struct znode *znode, struct bytes path,
			struct sums *sums)
{
	struct znode_stat stat = znode_stored_stat(znode);
	const struct znode *child = NULL;
	uint32_t child_count = 0;
	uint64_t size = 0;

	ASSERT(tree_find(tree, path) == znode);
	ASSERT((znode->parent == NULL) == (znode == tree->root));
	ASSERT(!znode->parent || tree_name_is_valid(znode_name(znode)));
	while ((child = znode_next_child(znode, child))) {
		ASSERT(child->parent == znode);
		child_count++;
		size += child->data_size + (child->rest ? child->rest->descendant_size : 0);
	}
	ASSERT(!znode->rest || size == znode->rest->descendant_size);
	ASSERT(child_count == znode_child_count(znode));
	ASSERT(znode->content_crc == znode_content_crc(path, znode_data(znode)));
	ASSERT(znode->data_size == bytes_size(znode_data(znode)));
	ASSERT((size_t)znode->data_size + znode->acls->size <= tree->znode_size_bound);
	if (znode->dirty)
		ASSERT(tree->changes.slots[znode->dirty - 1].znode == znode);
	else
		ASSERT(znode->stored);
	check_kind(tree, znode, path, sums);
	ASSERT(znode->digest == znode_digest(znode->content_crc, &stat));
	ASSERT(znode->digested == znode_is_digested(path));
	tree_quota_check(tree, path, &sums->quotas);
	if (znode->digested)
		sums->digest += znode->digest;
	sums->data_size += znode_path_size(znode) + bytes_size(znode_data(znode));
	sums->memory_size += znode_memory_size(znode);
	sums->extra_size += footprint_extra(&stat, znode_path_size(znode), znode->data_size);
	sums->znodes++;
}

static void check_session(const struct tree *tree, const struct tree_session *session,
			  struct sums *sums)
{
	size_t size = 0;

	map_for_each (&session->ephemerals, at)
		size += sizeof(int32_t) +
			znode_path_size(map_item(at, struct tree_ephemeral, entry)->znode);
	ASSERT(size == session->ephemeral_size);
	ASSERT(session->open || session->ephemerals.count > 0);
	if (session->dirty)
		ASSERT(tree->changes.slots[session->dirty - 1].session == session);
	else
		ASSERT(session->stored || !session->open);
	sums->session_ephemerals += session->ephemerals.count;
	sums->open_sessions += session->open;
}

static void check_changes(const struct changes *changes)
{
	uint64_t size = 0;
	size_t live = 0;

	for (size_t at = 0; at < changes->count; at++) {
		const struct change_slot *slot = &changes->slots[at];

		size += slot->size;
		live += slot->type != SLOT_NONE;
		if (slot->type == SLOT_ZNODE)
			ASSERT(slot->znode->dirty == at + 1);
		if (slot->type == SLOT_SESSION)
			ASSERT(slot->session->dirty == at + 1);
	}
	ASSERT(size == changes->size);
	ASSERT(live == changes->live);
}

void tree_check(const struct tree *tree)
{
	struct sums sums = {0};
	struct buf path;

	buf_init(&path, INT32_MAX);
	for (const struct znode *at = tree_walk_next(tree, NULL); at; at = tree_walk_next(tree, at))
		check_znode(tree, at, znode_path(at, &path), &sums);
	map_for_each (&tree->sessions, at)
		check_session(tree, map_item(at, struct tree_session, entry), &sums);
	check_changes(&tree->changes);
	buf_release(&path);
	ASSERT(sums.znodes == tree->index.count);
	ASSERT(sums.digest == tree->digest);
	ASSERT(sums.data_size == tree->data_size);
	ASSERT(sums.memory_size == tree->memory_size);
	ASSERT(sums.extra_size == tree->extra_size);
	ASSERT(sums.quotas == tree->quotas.count);
	ASSERT(sums.ephemerals == tree->ephemeral_count);
	ASSERT(sums.session_ephemerals == tree->ephemeral_count);
	ASSERT(sums.removables == tree->removables.count);
	ASSERT(sums.open_sessions == tree->open_session_count);
}
