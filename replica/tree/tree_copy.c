#include "replica/tree/tree_copy.h"

#include <errno.h>
#include <stdlib.h>

#include "replica/tree/tree_impl.h"
#include "src/base/mem.h"

/* A znode costs about as much time as this many bytes of its value. */
enum { ZNODE_SIZE = 512 };

struct item {
	zxid_t czxid;
	const struct znode *znode; /* It may have been freed since. */
};

/* A run has the znodes of one step of the walk. The lowest czxid is last, and is the run's key. */
struct run {
	struct heap_entry entry;
	struct item *items;
	size_t count;
};

struct deleted {
	struct map_entry entry;
	uint64_t address;
};

static size_t cost_of(const struct tree_row *row)
{
	return ZNODE_SIZE + bytes_size(row->path) + bytes_size(row->data) +
	       bytes_size(row->acls.encoded);
}

static bool matches_digest(const struct tree_row *row, const struct znode *znode)
{
	return znode_digest(znode_content_crc(row->path, row->data), &row->stat) == znode->digest;
}

/* ---- deleted znodes ---- */

/* A later znode at the same address is new, so the copy skips it in any case. */
static bool was_deleted(const struct tree_copy *copy, const struct znode *znode)
{
	uint64_t address = (uintptr_t)znode;

	return map_find(&copy->deleted, bytes_of(&address, sizeof(address)));
}

static void note_deletion(struct subtree_walk *walk, const struct znode *leaf)
{
	struct tree_copy *copy = list_item(walk, struct tree_copy, walk);
	struct deleted *deleted;

	if (was_deleted(copy, leaf))
		return;
	deleted = mem_alloc(sizeof(*deleted));
	deleted->address = (uintptr_t)leaf;
	map_insert(&copy->deleted, &deleted->entry,
		   bytes_of(&deleted->address, sizeof(deleted->address)));
}

/* ---- runs ---- */

static void free_run(struct tree_copy *copy, struct run *run)
{
	heap_remove(&copy->runs, &run->entry);
	free(run->items);
	free(run);
}

static void file_run(struct tree_copy *copy, struct run *run)
{
	if (run->count > 0)
		heap_update(&copy->runs, &run->entry, run->items[run->count - 1].czxid);
	else
		free_run(copy, run);
}

static int compare_items(const void *a, const void *b)
{
	const struct item *first = a, *second = b;

	return (first->czxid < second->czxid) - (first->czxid > second->czxid);
}

static bool is_walking(const struct tree_copy *copy)
{
	return !copy->has_root || copy->walk.next;
}

static int check_some(struct tree_copy *copy, size_t size)
{
	struct run *run = mem_zalloc(sizeof(*run));
	struct tree_change change;
	const struct tree_row *row = &change.row;
	bool is_intact = true;
	size_t capacity = 0;

	heap_entry_init(&run->entry);
	for (size_t done = 0; is_intact && done < size && is_walking(copy); done += cost_of(row)) {
		const struct znode *znode =
			copy->has_root ? subtree_walk_take(&copy->walk) : copy->tree->root;

		copy->has_root = true;
		tree_show_znode(znode, &copy->tree->path, &change);
		is_intact = matches_digest(row, znode);
		run->items = mem_grow(run->items, run->count, &capacity, sizeof(*run->items));
		run->items[run->count++] = (struct item){znode->czxid, znode};
	}
	if (run->count > 0)
		qsort(run->items, run->count, sizeof(*run->items), compare_items);
	file_run(copy, run);
	return is_intact ? 1 : -EBADMSG;
}

static int copy_some(struct tree_copy *copy, size_t size)
{
	for (size_t done = 0; done < size && heap_first(&copy->runs);) {
		struct run *run = list_item(heap_first(&copy->runs), struct run, entry);
		const struct znode *znode = run->items[--run->count].znode;
		struct tree_change change = {0};

		file_run(copy, run);
		if (!was_deleted(copy, znode) && !znode->dirty) {
			tree_show_znode(znode, &copy->tree->path, &change);
			if (!matches_digest(&change.row, znode))
				return -EBADMSG;
			change.is_new = true;
			copy->visit(copy->data, &change);
		}
		done += cost_of(&change.row);
	}
	return heap_first(&copy->runs) != NULL;
}

/* ---- the copy ---- */

void tree_copy_init(struct tree_copy *copy, struct tree *tree, tree_change_fn *visit, void *data)
{
	*copy = (struct tree_copy){.tree = tree, .visit = visit, .data = data};
	heap_init(&copy->runs);
	map_init_for_ids(&copy->deleted);
	subtree_walk_init(&copy->walk, tree, tree->root);
	copy->walk.on_deletion = note_deletion;
}

void tree_copy_release(struct tree_copy *copy)
{
	subtree_walk_release(&copy->walk);
	while (heap_first(&copy->runs))
		free_run(copy, list_item(heap_first(&copy->runs), struct run, entry));
	heap_release(&copy->runs);
	map_for_each (&copy->deleted, at) {
		map_remove(&copy->deleted, at);
		free(map_item(at, struct deleted, entry));
	}
	map_release(&copy->deleted);
}

int tree_copy_step(struct tree_copy *copy, size_t size)
{
	if (copy->walk.is_cut)
		return -ESTALE;
	return is_walking(copy) ? check_some(copy, size) : copy_some(copy, size);
}

void tree_copy_finish(struct tree_copy *copy)
{
	for (const struct tree_session *at = NULL; (at = tree_next_session(copy->tree, at));) {
		const struct tree_change change = {.type = TREE_SESSION_PUT,
						   .session_id = at->id,
						   .timeout_ms = at->timeout_ms};

		if (at->open && !at->dirty)
			copy->visit(copy->data, &change);
	}
	tree_take_changes(copy->tree, copy->visit, copy->data);
}
