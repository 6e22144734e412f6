#include "replica/admin/view.h"

bool admin_may_read(const struct admin_view *view, const struct admin_visitor *visitor,
		    const struct znode *znode)
{
	struct auth_ids ids = auth_get_ids(&visitor->auth);
	struct zk_acls acls = acl_list_acls(znode->acls);

	return view->settings.skips_acls ||
	       auth_permits(view->settings.auth, &ids, &acls, ZK_PERM_READ);
}

bool admin_may_name(const struct admin_view *view, const struct admin_visitor *visitor,
		    struct bytes path)
{
	const struct tree *tree = replica_tree(view->replica);
	const char *text = path.data;

	if (!tree)
		return false;
	for (size_t size = 1; size < bytes_size(path); size++) {
		const struct znode *above;

		if (size > 1 && text[size] != '/')
			continue;
		above = tree_find(tree, bytes_of(text, size));
		if (above && !admin_may_read(view, visitor, above))
			return false;
	}
	return true;
}
