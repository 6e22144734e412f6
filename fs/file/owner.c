#include "fs/file/owner.h"

#include <errno.h>
#include <stdlib.h>

#include "fs/base/reply.h"
#include "fs/file/settle.h"
#include "src/base/mem.h"

struct confirming {
	const struct node *node;
	struct join *join;
};

/* A check that fails has gone through the quorum as well. */
static void on_checked(struct request *request, const struct zk_reply *reply, void *join)
{
	int32_t code;
	size_t at;
	int error = reply_multi_errno(reply, &code, &at);

	join_done(join, error == ENOENT || error == EACCES ? 0 : error);
}

static void on_stat(struct request *request, const struct zk_reply *reply, void *data)
{
	struct confirming confirming = *(struct confirming *)data;
	session_id_t session_id = zk_client_session_id(client_session(request->fs->client));
	int error = reply_errno(reply);
	struct zk_stat stat;

	free(data);
	if (!error && !reply_stat(reply, &stat))
		error = EIO;
	if (error == ENOENT || (!error && stat.ephemeral_owner != session_id)) {
		znode_forget(request->fs, bytes_of_text(confirming.node->path),
			     ZNODE_STAT | ZNODE_DATA);
		error = ESTALE;
	}
	join_done(confirming.join, error);
}

void owner_confirm(struct request *request, const struct node *node, file_then_fn then, void *data)
{
	const struct confirming confirming = {node, join_begin(then, data)};
	struct bytes path = bytes_of_text(node->path);
	struct zk_request check, exists;

	zk_request_multi_begin(&check);
	zk_request_multi_check(&check, path, -1);
	zk_request_multi_end(&check);
	check.intent = ZK_INTENT_AGAIN;
	check.session_bound = true;
	join_wait(confirming.join);
	request_submit(request, &check, on_checked, confirming.join);

	zk_request_exists(&exists, path, false);
	exists.session_bound = true;
	join_wait(confirming.join);
	request_submit(request, &exists, on_stat, mem_dup(&confirming, sizeof(confirming)));
	join_end(confirming.join);
}
