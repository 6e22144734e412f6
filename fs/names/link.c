#include "fs/names/link.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "src/zk/code.h"

static void give_target(struct request *request, struct bytes target)
{
	if (memchr(target.data, '\0', bytes_size(target)))
		request_reply_error(request, EIO);
	else
		request_reply_data(request, target.data, bytes_size(target));
}

/* A link that has replaced this one answers for it, so that no path walk fails in between. */
static void on_value(void *data, int32_t code, int error, struct znode *znode)
{
	struct request *request = data;

	if (error) {
		request_reply_error(request, error);
	} else if (node_shows_link(znode)) {
		give_target(request, value_data(znode->value));
	} else {
		/* ESTALE makes the kernel look the name up again. */
		request_reply_error(request, ESTALE);
	}
	request_drop(request);
}

void link_read(struct request *request, struct node *node)
{
	char target[NODE_LOCAL_SIZE_MAX];

	if (node->kind == NODE_LOCAL) {
		give_target(request, node_local_target(target));
		return;
	}
	request_hold(request);
	znode_get(request->fs, bytes_of_text(node->path), ZNODE_DATA, on_value, request);
}
