#include "replica/tree/size_scan.h"

#include <stdlib.h>

#include "replica/tree/footprint.h"
#include "replica/tree/subtree_walk.h"
#include "src/base/mem.h"

enum {
	NAME_LENGTH_SIZE = 4,
	PATH_BYTES_PER_VISIT = 4, /* building a path counts as work, because it can be very deep */
};

struct entry {
	struct blob *path;
	zxid_t czxid;
	uint64_t size;
	uint32_t child_count;
};

struct ranks {
	struct entry entries[ZK_LARGEST_ROWS_MAX]; /* the largest first */
	size_t count;
};

struct pass {
	zxid_t zxid;
	struct ranks ranks[ZK_LARGEST_KIND_COUNT];
};

struct size_scan {
	struct tree *tree;
	struct pass *complete; /* NULL before the first has ended */
	struct pass *running;  /* NULL between passes */
	struct subtree_walk znodes;
	/* While is_listing, this second walk adds up the names of one znode's children. */
	struct subtree_walk children;
	bool is_listing;
	uint64_t list_size;
	uint64_t subtree_size;
	uint64_t branch_size; /* The largest child with children of its own has this footprint. */
	size_t work;          /* of the present step */
};

static void free_pass(struct pass *pass)
{
	for (size_t kind = 0; pass && kind < ZK_LARGEST_KIND_COUNT; kind++)
		for (size_t i = 0; i < pass->ranks[kind].count; i++)
			blob_unref(pass->ranks[kind].entries[i].path);
	free(pass);
}

struct size_scan *size_scan_new(struct tree *tree)
{
	struct size_scan *scan = mem_zalloc(sizeof(*scan));

	scan->tree = tree;
	return scan;
}

void size_scan_free(struct size_scan *scan)
{
	if (!scan)
		return;
	if (scan->is_listing)
		subtree_walk_release(&scan->children);
	if (scan->running)
		subtree_walk_release(&scan->znodes);
	free_pass(scan->running);
	free_pass(scan->complete);
	free(scan);
}

/* ---- a pass ---- */

static void offer(struct size_scan *scan, enum zk_largest_kind kind, const struct znode *znode,
		  uint64_t size)
{
	struct ranks *ranks = &scan->running->ranks[kind];
	bool is_full = ranks->count == ZK_LARGEST_ROWS_MAX;
	struct entry *entry;
	struct buf path;

	if (size <= (is_full ? ranks->entries[ranks->count - 1].size : 0))
		return;
	if (is_full)
		blob_unref(ranks->entries[--ranks->count].path);
	for (entry = &ranks->entries[ranks->count++];
	     entry > ranks->entries && entry[-1].size < size; entry--)
		entry[0] = entry[-1];
	buf_init(&path, SIZE_MAX);
	*entry = (struct entry){
		.path = blob_new(znode_path(znode, &path)),
		.czxid = znode->czxid,
		.size = size,
		.child_count = znode_child_count(znode),
	};
	scan->work += path.size / PATH_BYTES_PER_VISIT;
	buf_release(&path);
}

static void visit(struct size_scan *scan, const struct znode *znode)
{
	offer(scan, ZK_LARGEST_VALUES, znode, znode->data_size);
	if (znode_child_count(znode) == 0)
		return;
	subtree_walk_init(&scan->children, scan->tree, znode);
	scan->is_listing = true;
	scan->list_size = scan->subtree_size = scan->branch_size = 0;
}

/* Deeper znodes count with their data and a fixed size, because only those sums are known. */
static void weigh_child(struct size_scan *scan, const struct znode *child)
{
	const struct znode_stat stat = znode_stored_stat(child);
	uint64_t size = znode_memory_size(child) + FOOTPRINT_INDEX +
			footprint_extra(&stat, child->name_size, child->data_size) +
			footprint_of_acls(1, child->acls->size) / child->acls->refs;

	if (child->rest && child->rest->child_count > 0) {
		size += child->rest->descendant_size +
			(uint64_t)child->rest->descendant_count * FOOTPRINT_ZNODE;
		if (size > scan->branch_size)
			scan->branch_size = size;
	}
	scan->subtree_size += size;
}

static void take_child(struct size_scan *scan)
{
	const struct znode *child = subtree_walk_take(&scan->children);

	if (child) {
		subtree_walk_skip_below(&scan->children, child);
		scan->list_size += NAME_LENGTH_SIZE + child->name_size;
		weigh_child(scan, child);
		return;
	}
	if (scan->children.top)
		offer(scan, ZK_LARGEST_LISTS, scan->children.top, scan->list_size);
	/* If one branch has nearly everything, its name says more than that of its parent. */
	if (scan->children.top && scan->branch_size < scan->subtree_size / 10 * 9)
		offer(scan, ZK_LARGEST_SUBTREES, scan->children.top, scan->subtree_size);
	subtree_walk_release(&scan->children);
	scan->is_listing = false;
}

static void take_znode(struct size_scan *scan)
{
	const struct znode *znode = subtree_walk_take(&scan->znodes);

	if (znode) {
		visit(scan, znode);
		return;
	}
	subtree_walk_release(&scan->znodes);
	free_pass(scan->complete);
	scan->complete = scan->running;
	scan->running = NULL;
}

static void begin_pass(struct size_scan *scan)
{
	const struct znode *root = tree_find(scan->tree, bytes_of_text("/"));

	scan->running = mem_zalloc(sizeof(*scan->running));
	scan->running->zxid = tree_zxid(scan->tree);
	subtree_walk_init(&scan->znodes, scan->tree, root);
	visit(scan, root);
}

bool size_scan_step(struct size_scan *scan, size_t count)
{
	if (!scan->running && (!scan->complete || scan->complete->zxid != tree_zxid(scan->tree)))
		begin_pass(scan);
	for (scan->work = 0; scan->running && scan->work < count; scan->work++)
		if (scan->is_listing)
			take_child(scan);
		else
			take_znode(scan);
	return scan->running;
}

/* ---- the result ---- */

bool size_scan_has_result(const struct size_scan *scan)
{
	return scan->complete;
}

uint64_t size_scan_maximum(const struct size_scan *scan, enum zk_largest_kind kind)
{
	return scan->complete ? scan->complete->ranks[kind].entries[0].size : 0;
}

static bool may_name(const struct znode *znode, size_scan_read_fn *may_read, const void *data)
{
	for (const struct acl_list *checked = NULL; znode; znode = znode->parent) {
		if (znode->acls != checked && !may_read(data, znode))
			return false;
		checked = znode->acls;
	}
	return true;
}

void size_scan_report(const struct size_scan *scan, size_scan_read_fn *may_read, const void *data,
		      struct zk_largest *ret_largest)
{
	ret_largest->zxid = scan->complete->zxid;
	for (size_t kind = 0; kind < ZK_LARGEST_KIND_COUNT; kind++) {
		const struct ranks *ranks = &scan->complete->ranks[kind];

		ret_largest->tables[kind].count = 0;
		for (size_t i = 0; i < ranks->count; i++) {
			const struct entry *entry = &ranks->entries[i];
			struct bytes path = blob_bytes(entry->path);
			const struct znode *znode = tree_find(scan->tree, path);

			if (znode && znode->czxid == entry->czxid)
				zk_largest_add(&ret_largest->tables[kind],
					       may_name(znode, may_read, data) ? path : BYTES_NULL,
					       entry->size, entry->child_count);
		}
	}
}
