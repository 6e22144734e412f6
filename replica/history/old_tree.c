#include "replica/history/old_tree.h"

#include "src/base/log.h"

enum {
	/* A znode takes at most about this much, with its index, besides its path and data. */
	ZNODE_SIZE = 200,
	/* The comparison of the two trees holds the loop, and the leader's patience is limited. */
	ZNODE_COUNT_MAX = 5000000,
	FREED_COUNT_MAX = 8192,
};

static uint64_t size_of(const struct tree *tree)
{
	return (uint64_t)tree_znode_count(tree) * ZNODE_SIZE + tree_data_size(tree) +
	       tree_acls_footprint(tree);
}

static bool check_size(const struct undo_log_old_tree *old, const struct tree *before,
		       const struct tree *after)
{
	if (size_of(before) + size_of(after) > old->memory_size / 2)
		log_warn("history",
			 "this snapshot will discard the history, because the old and the new tree "
			 "together exceed half of the available memory (%llu MiB)",
			 (unsigned long long)(old->memory_size >> 20));
	else if (tree_znode_count(after) > ZNODE_COUNT_MAX)
		log_warn("history",
			 "this snapshot will discard the history, because the tree has more than "
			 "%d znodes",
			 ZNODE_COUNT_MAX);
	else
		return true;
	return false;
}

bool undo_log_old_tree_keep(struct undo_log_old_tree *old, struct tree *tree)
{
	undo_log_old_tree_release(old);
	old->kept = check_size(old, tree, tree) ? tree : NULL;
	old->size = (size_t)size_of(tree);
	return old->kept;
}

void undo_log_old_tree_drop(struct undo_log_old_tree *old)
{
	if (old->kept)
		old->dropped = old->kept;
	old->kept = NULL;
}

bool undo_log_old_tree_tend(struct undo_log_old_tree *old, const struct tree *tree)
{
	if (old->kept && tree && !check_size(old, old->kept, tree))
		undo_log_old_tree_drop(old);
	if (old->dropped && tree_free_some(old->dropped, FREED_COUNT_MAX))
		old->dropped = NULL;
	return old->dropped;
}

void undo_log_old_tree_release(struct undo_log_old_tree *old)
{
	undo_log_old_tree_drop(old);
	tree_free(old->dropped);
	old->dropped = NULL;
}
