#ifndef TREE_SUBTREE_WALK_H
#define TREE_SUBTREE_WALK_H

#include "replica/tree/tree.h"

/*
 * A walk through the znodes below one znode, in the order of tree_walk_next, during which the tree
 * may change or be freed. It returns each znode that exists throughout exactly once, and none that
 * has been deleted. The tree knows its walks, so a walk must not move in memory.
 */
struct subtree_walk {
	struct list link;         /* among the tree's walks */
	const struct znode *top;  /* NULL once it is deleted */
	const struct znode *next; /* NULL at the end */
	bool is_cut;              /* the tree was freed */
	/* If the owner sets this, it is called before any znode of the tree is deleted. */
	void (*on_deletion)(struct subtree_walk *walk, const struct znode *leaf);
};

void subtree_walk_init(struct subtree_walk *walk, struct tree *tree, const struct znode *top);
void subtree_walk_release(struct subtree_walk *walk);

/* The next znode, which is valid until the tree changes; NULL at the end. */
const struct znode *subtree_walk_take(struct subtree_walk *walk);
/* Leaves out the descendants of the znode that was just taken. */
void subtree_walk_skip_below(struct subtree_walk *walk, const struct znode *znode);

#endif
