#include "replica/tree/subtree_walk.h"

#include "replica/tree/tree_impl.h"

void subtree_walk_init(struct subtree_walk *walk, struct tree *tree, const struct znode *top)
{
	*walk = (struct subtree_walk){.top = top, .next = znode_next_child(top, NULL)};
	list_append(&tree->walks, &walk->link);
}

void subtree_walk_release(struct subtree_walk *walk)
{
	list_remove(&walk->link);
}

const struct znode *subtree_walk_take(struct subtree_walk *walk)
{
	const struct znode *znode = walk->next;

	if (znode)
		walk->next = tree_next_within(znode, walk->top);
	return znode;
}

void subtree_walk_skip_below(struct subtree_walk *walk, const struct znode *znode)
{
	walk->next = tree_next_beside(znode, walk->top);
}

void tree_walks_avoid(struct tree *tree, const struct znode *leaf)
{
	list_for_each (&tree->walks, at) {
		struct subtree_walk *walk = list_item(at, struct subtree_walk, link);

		if (walk->on_deletion)
			walk->on_deletion(walk, leaf);
		if (walk->next == leaf)
			subtree_walk_skip_below(walk, leaf);
		if (walk->top == leaf)
			walk->top = NULL;
	}
}

void tree_walks_cut(struct tree *tree)
{
	list_for_each_safe (&tree->walks, at) {
		struct subtree_walk *walk = list_item(at, struct subtree_walk, link);

		list_remove(at);
		walk->top = walk->next = NULL;
		walk->is_cut = true;
	}
}
