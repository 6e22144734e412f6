#include "replica/admin/access.h"

bool admin_may_read(const struct admin_view *view, const struct admin_visitor *visitor,
		    const struct znode *znode)
{
	struct auth_ids ids = auth_get_ids(&visitor->auth);
	struct zk_acls acls = acl_list_acls(znode->acls);

	return view->settings.skips_acls || visitor->is_super ||
	       auth_permits(view->settings.auth, &ids, &acls, ZK_PERM_READ);
}

/* ---- values ---- */

static bool is_named_in_acl(const struct admin_visitor *visitor, const struct znode *znode)
{
	struct zk_acls acls = acl_list_acls(znode->acls);
	struct bytes id = admin_visitor_id(visitor);
	struct zk_acl acl;

	for (size_t at = 0; visitor->is_known && zk_acls_next(&acls, &at, &acl);)
		if (bytes_equal_text(acl.scheme, "digest") && bytes_equal(acl.id, id))
			return true;
	return false;
}

bool admin_may_see_value(const struct admin_view *view, const struct admin_visitor *visitor,
			 const struct znode *znode)
{
	return admin_may_read(view, visitor, znode) &&
	       (visitor->is_super || view->settings.shows_values ||
		is_named_in_acl(visitor, znode));
}

/* ---- names ---- */

/* The znode whose path ends before the last slash in the first `size` bytes; NULL: it is missing.
 */
static const struct znode *find_prefix(const struct tree *tree, const char *path, size_t size)
{
	while (size > 0 && path[--size] != '/')
		;
	return tree_find(tree, bytes_of(path, size));
}

/*
 * The deepest znode above the path. Looking up every prefix would cost the square of the path's
 * size. No znode exists below a missing one, so a bisection finds it.
 */
static const struct znode *find_deepest_ancestor(const struct tree *tree, struct bytes path)
{
	const struct znode *deepest = find_prefix(tree, path.data, bytes_size(path));
	size_t found_size = 0, missing_size = bytes_size(path);

	if (deepest)
		return deepest;
	deepest = tree_find(tree, bytes_of_text("/"));
	while (missing_size - found_size > 1) {
		size_t size = found_size + (missing_size - found_size) / 2;
		const struct znode *znode = find_prefix(tree, path.data, size);

		if (znode) {
			deepest = znode;
			found_size = size;
		} else {
			missing_size = size;
		}
	}
	return deepest;
}

bool admin_may_name(const struct admin_view *view, const struct admin_visitor *visitor,
		    struct bytes path)
{
	const struct tree *tree = replica_tree(view->replica);
	const struct acl_list *checked = NULL;

	if (!tree)
		return false;
	if (visitor->is_super || bytes_size(path) == 0 || bytes_equal_text(path, "/"))
		return true;
	for (const struct znode *at = find_deepest_ancestor(tree, path); at; at = at->parent) {
		if (at->acls != checked && !admin_may_read(view, visitor, at))
			return false;
		checked = at->acls;
	}
	return true;
}
