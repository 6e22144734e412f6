/*
 * The remains of a replica are a tree that a snapshot has replaced, and the watches of a server
 * that has ended. To free millions of them at once would hold up an election or a sync.
 */
#include "replica/server/replica_impl.h"
#include "replica/tree/watch.h"

bool replica_has_remains(const struct replica *replica)
{
	return replica->old_tree || !list_is_empty(&replica->old_watches);
}

void replica_free_remains(struct replica *replica, size_t count)
{
	if (replica->old_tree && tree_free_some(replica->old_tree, count))
		replica->old_tree = NULL;
	watch_remains_free(&replica->old_watches, count);
}

void replica_retire_tree(struct replica *replica)
{
	if (!replica->tree)
		return;
	tree_free(replica->old_tree);
	/* Whoever walks the tree is cut off now. */
	replica->old_tree = tree_free_some(replica->tree, 0) ? NULL : replica->tree;
	replica->tree = NULL;
}
