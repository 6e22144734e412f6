#include "replica/tree/tree_observer.h"

#include <errno.h>
#include <stdlib.h>

#include "replica/tree/tree_impl.h"
#include "src/zk/path.h"

void tree_set_observer(struct tree *tree, struct tree_observer *observer)
{
	tree->observer = observer;
}

struct tree_observer *tree_observer(const struct tree *tree)
{
	return tree->observer;
}

bool tree_give_to_observer(struct tree *tree)
{
	tree_walks_cut(tree);
	return tree->observer && tree->observer->adopt(tree->observer, tree);
}

void tree_observe(struct tree *tree, enum tree_edit_kind kind, struct bytes path,
		  const struct znode *znode)
{
	if (!tree->observer)
		return;
	tree->observer->edit(
		tree->observer,
		&(struct tree_edit){
			.kind = kind,
			.path = bytes_size(path) > 0 ? path : znode_path(znode, &tree->path),
			.znode = znode,
			.parent = znode->parent,
		});
}

void tree_observe_set_data(struct tree *tree, enum tree_edit_kind kind, struct bytes path,
			   const struct znode *znode, struct bytes data, int32_t version)
{
	if (!tree->observer)
		return;
	tree->observer->edit(
		tree->observer,
		&(struct tree_edit){
			.kind = kind,
			.path = bytes_size(path) > 0 ? path : znode_path(znode, &tree->path),
			.znode = znode,
			.data = data,
			.version = version,
			.keeps_acls = true,
		});
}

void tree_observe_create(struct tree *tree, const struct tree_create *create,
			 const struct znode *parent)
{
	if (!tree->observer)
		return;
	tree->observer->edit(tree->observer, &(struct tree_edit){
						     .kind = TREE_EDIT_CREATE,
						     .path = create->path,
						     .parent = parent,
						     .acls = &create->acls,
						     .data = create->data,
					     });
}

static const struct znode *first_leaf(const struct znode *znode)
{
	while (znode_child_count(znode) > 0)
		znode = znode_next_child(znode, NULL);
	return znode;
}

/* Children come before their parent, so that the deletes can be undone in reverse. */
static const struct znode *next_upward(const struct znode *znode)
{
	const struct znode *sibling = znode_next_child(znode->parent, znode);

	return sibling ? first_leaf(sibling) : znode->parent;
}

/* A delete that finds no znode still changes the parent's pzxid. */
void tree_observe_delete(struct tree *tree, struct bytes path, const struct znode *top,
			 const struct znode *parent)
{
	if (!tree->observer)
		return;
	if (!top || tree_is_permanent(tree, top)) {
		if (parent)
			tree_observe(tree, TREE_EDIT_UPKEEP, BYTES_NULL, parent);
		return;
	}
	for (const struct znode *at = first_leaf(top); at != top; at = next_upward(at))
		tree_observe(tree, TREE_EDIT_DELETE, BYTES_NULL, at);
	tree_observe(tree, TREE_EDIT_DELETE, path, top);
}

int tree_put_row(struct tree *tree, const struct tree_row *row)
{
	const struct znode_key key = tree_key(tree, row->path);
	struct znode *znode = tree_find_mutable(tree, row->path);
	struct znode *parent = tree_find_parent(tree, row->path);

	if (znode)
		tree_replace(tree, znode, row);
	else if (parent && tree_name_is_valid(zk_path_name(row->path)))
		znode = tree_link(tree, parent, &key, row);
	else
		return -ENOENT;
	changes_note_znode(&tree->changes, znode);
	return 0;
}

void tree_put_stat(struct tree *tree, struct bytes path, const struct znode_stat *stat)
{
	struct znode *znode = tree_find_mutable(tree, path);
	struct acl_list *acls = acl_list_ref(znode->acls);
	char *data = bytes_dup(znode_data(znode));
	const struct tree_row row = {
		.path = path,
		.data = data ? bytes_of(data, znode->data_size) : BYTES_NULL,
		.acls = acl_list_acls(acls),
		.stat = *stat,
	};

	ASSERT(tree_put_row(tree, &row) == 0);
	tree_put_acls(tree, acls);
	free(data);
}
