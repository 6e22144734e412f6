#include "fs/core/repair.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "fs/core/protect.h"
#include "fs/core/reply.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/client/client.h"

struct repair {
	struct fs *fs;
	char *path;
	bool may_delete;
	uint64_t id;
	void (*then)(void *data, int error);
	void *data;
};

static void delete_again(struct repair *repair)
{
	struct zk_request request;

	zk_request_delete(&request, bytes_of_text(repair->path), 0);
	request.connection_bound = true;
	(void)client_submit(repair->fs->client, &request, NULL, NULL, NULL); /* the log tells */
}

static void finish(struct repair *repair, int error)
{
	if (error)
		log_error(
			"fs",
			"%s got an ACL that another client had just replaced, and setting the new "
			"one failed (%s); %s",
			repair->path, strerror(error),
			repair->may_delete ? "trying to delete it" : "check its ACL");
	if (error && repair->may_delete)
		delete_again(repair);
	znode_doubt(repair->fs, bytes_of_text(repair->path));
	repair->then(repair->data, error ? EIO : 0);
	free(repair->path);
	free(repair);
}

static void on_set(const struct zk_reply *reply, void *data)
{
	struct repair *repair = data;

	if (reply->outcome == ZK_OUTCOME_LATE)
		client_abandon(repair->fs->client, repair->id);
	finish(repair, reply_errno(reply));
}

void repair_acl(struct fs *fs, const struct repair_order *order,
		void (*then)(void *data, int error), void *data)
{
	struct repair *repair = mem_alloc(sizeof(*repair));
	struct zk_request request;
	int error;

	*repair = (struct repair){.fs = fs,
				  .path = bytes_dup(order->path),
				  .may_delete = order->may_delete,
				  .then = then,
				  .data = data};
	if (order->acls.count <= 0 || protect_is_masked(&order->acls)) {
		finish(repair, EACCES);
		return;
	}
	zk_request_set_acl(&request, order->path, &order->acls, order->aversion);
	/* After a lost connection the path may name another znode, with the same aversion. */
	request.connection_bound = true;
	error = client_submit(fs->client, &request, on_set, repair, &repair->id);
	if (error)
		finish(repair, -error);
}
