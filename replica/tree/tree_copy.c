#include "replica/tree/tree_copy.h"

#include <errno.h>

#include "replica/tree/tree_impl.h"

/* A znode costs about as much time as this many bytes of its value. */
enum { ZNODE_SIZE = 512 };

void tree_copy_init(struct tree_copy *copy, struct tree *tree, tree_change_fn *visit, void *data)
{
	*copy = (struct tree_copy){.tree = tree, .visit = visit, .data = data};
	subtree_walk_init(&copy->walk, tree, tree->root);
}

void tree_copy_release(struct tree_copy *copy)
{
	subtree_walk_release(&copy->walk);
}

int tree_copy_step(struct tree_copy *copy, size_t size)
{
	if (copy->walk.is_cut)
		return -ESTALE;
	for (size_t done = 0; done < size;) {
		const struct znode *znode =
			copy->has_root ? subtree_walk_take(&copy->walk) : copy->tree->root;
		struct tree_change change;
		const struct tree_row *row = &change.row;

		if (!znode)
			return 0;
		copy->has_root = true;
		tree_show_znode(znode, &copy->tree->path, &change);
		if (znode_digest(znode_content_crc(row->path, row->data), &row->stat) !=
		    znode->digest)
			return -EBADMSG;
		change.is_new = true;
		if (!znode->dirty)
			copy->visit(copy->data, &change);
		done += ZNODE_SIZE + bytes_size(row->path) + bytes_size(row->data) +
			bytes_size(row->acls.encoded);
	}
	return 1;
}

void tree_copy_finish(struct tree_copy *copy)
{
	for (const struct tree_session *at = NULL; (at = tree_next_session(copy->tree, at));) {
		const struct tree_change change = {.type = TREE_SESSION_PUT,
						   .session_id = at->id,
						   .timeout_ms = at->timeout_ms};

		if (at->open && !at->dirty)
			copy->visit(copy->data, &change);
	}
	tree_take_changes(copy->tree, copy->visit, copy->data);
}
