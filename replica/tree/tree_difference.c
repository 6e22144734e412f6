/* The difference between two trees, as edits for an observer. It takes one walk of the old tree. */
#include "replica/tree/tree_impl.h"
#include "replica/tree/tree_observer.h"

struct comparison {
	struct tree *old;
	const struct tree *other;
	struct buf path;
	size_t new_count; /* The comparison has seen this many znodes of the new tree. */
};

static bool has_same_stat(const struct znode *old, const struct znode *other)
{
	const struct znode_stat a = znode_stored_stat(old), b = znode_stored_stat(other);

	return a.mzxid == b.mzxid && a.pzxid == b.pzxid && a.ctime == b.ctime &&
	       a.mtime == b.mtime && a.version == b.version && a.cversion == b.cversion &&
	       a.aversion == b.aversion && a.ephemeral_owner == b.ephemeral_owner &&
	       znode_child_count(old) == znode_child_count(other);
}

static bool is_unchanged(const struct znode *old, const struct znode *other)
{
	return has_same_stat(old, other) && bytes_equal(znode_data(old), znode_data(other)) &&
	       bytes_equal(acl_list_acls(old->acls).encoded, acl_list_acls(other->acls).encoded);
}

static void report_new_subtree(struct comparison *comparison, const struct znode *top,
			       const struct znode *old_parent)
{
	for (const struct znode *at = top; at; at = tree_next_within(at, top)) {
		const struct tree_create create = {.path = znode_path(at, &comparison->path),
						   .acls = zk_acls_open()};

		tree_observe_create(comparison->old, &create, at == top ? old_parent : at->parent);
		comparison->new_count++;
	}
}

/* Returns false if the znode is gone. Its whole subtree has then been reported. */
static bool compare(struct comparison *comparison, const struct znode *old)
{
	struct bytes path = znode_path(old, &comparison->path);
	const struct znode *other = tree_find(comparison->other, path);

	if (!other || (other->czxid != old->czxid && !tree_is_permanent(comparison->old, old))) {
		tree_observe_delete(comparison->old, path, old, old->parent);
		if (other)
			report_new_subtree(comparison, other, old->parent);
		return false;
	}
	comparison->new_count++;
	if (old->parent && is_unchanged(old, other))
		return true;
	tree_observe(comparison->old, TREE_EDIT_UPKEEP, path, old);
	for (const struct znode *child = NULL; (child = znode_next_child(other, child));)
		if (!tree_find(comparison->old, znode_path(child, &comparison->path)))
			report_new_subtree(comparison, child, old);
	return true;
}

static const struct znode *skip_subtree(const struct znode *znode)
{
	const struct znode *next = NULL;

	for (; znode->parent && !next; znode = znode->parent)
		next = znode_next_child(znode->parent, znode);
	return next;
}

bool tree_observe_difference(struct tree *old, const struct tree *other)
{
	struct comparison comparison = {.old = old, .other = other};

	buf_init(&comparison.path, SIZE_MAX);
	for (const struct znode *at = old->root; at;)
		at = compare(&comparison, at) ? tree_walk_next(old, at) : skip_subtree(at);
	buf_release(&comparison.path);
	return comparison.new_count == 1 + tree_descendant_count(other, other->root);
}
