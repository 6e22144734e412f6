#ifndef TREE_TREE_COPY_H
#define TREE_TREE_COPY_H

#include "replica/tree/subtree_walk.h"
#include "src/base/heap.h"

/*
 * A copy turns a whole tree into changes for an empty store, in slices, while the tree changes.
 * It skips what has changed since the last tree_take_changes, so nobody may call that meanwhile.
 * tree_copy_finish adds those changes, and the result is exactly the tree of that moment.
 *
 * A walk first computes the digest of each znode again, so that damaged memory is not copied. The
 * znodes then come in the order of their czxids, in which the store writes each page only once.
 * Sorting them takes about 16 bytes each.
 */
struct tree_copy {
	struct tree *tree;
	struct subtree_walk walk;
	bool has_root;
	struct heap runs;
	struct map deleted; /* It has the addresses of the znodes that were freed meanwhile. */
	tree_change_fn *visit;
	void *data;
};

void tree_copy_init(struct tree_copy *copy, struct tree *tree, tree_change_fn *visit, void *data);
void tree_copy_release(struct tree_copy *copy);

/*
 * Go through znodes of about that size. Return 1 if more are left, 0 if none is, -EBADMSG if one
 * contradicts its digest, or -ESTALE if the tree has been freed.
 */
int tree_copy_step(struct tree_copy *copy, size_t size);

/* Call this after a step has returned 0. It adds the sessions, and takes the tree's changes. */
void tree_copy_finish(struct tree_copy *copy);

#endif
