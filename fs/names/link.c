#include "fs/names/link.h"

#include <errno.h>

#include "fs/request/confine.h"
#include "src/zk/path.h"

/* A detached node keeps its path, but its name in the kernel moves along with its directory. */
static bool is_at_path(const struct fs *fs, const struct node *node)
{
	const struct node *dir;

	if (node->attached)
		return true;
	dir = node_of_path(fs->nodes, zk_path_parent(bytes_of_text(node->path)));
	return dir && dir->nodeid == node->parent_nodeid && !node->names.is_misplaced;
}

/* A link that has replaced this one answers for it, so that no path walk fails in between. */
static void on_value(void *data, int32_t code, int error, struct znode *znode)
{
	struct request *request = data;
	struct node *node = request->data;
	struct fs *fs = request->fs;

	if (error) {
		request_reply_error(request, error);
	} else if (znode_shows_link(znode)) {
		confine_answer(request, node->path,
			       is_at_path(fs, node) ? LINK_AT_PATH : LINK_ADRIFT,
			       value_data(znode->value));
	} else {
		/* ESTALE makes the kernel look the name up again. */
		request_reply_error(request, ESTALE);
	}
	node_drop(fs->nodes, node);
	request_drop(request);
}

void link_read(struct request *request, struct node *node)
{
	char memory[NODE_LOCAL_SIZE_MAX];

	if (node->kind == NODE_LOCAL) {
		struct bytes target = node_local_target(memory);

		request_reply_data(request, target.data, bytes_size(target));
		return;
	}
	request->data = node_hold(node);
	znode_get(request->fs, bytes_of_text(node->path), ZNODE_DATA, on_value,
		  request_hold(request));
}
