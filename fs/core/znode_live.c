#include "fs/core/znode_live.h"

#include <stdlib.h>

#include "fs/base/reply.h"
#include "fs/core/fs.h"
#include "src/base/mem.h"
#include "src/client/client.h"
#include "src/zk/code.h"

struct getting {
	struct fs *fs;
	char *path;
	unsigned want;
	znode_then_fn then;
	void *data;
};

static void on_answer(void *data, int32_t code, int error, struct znode *znode);

static void finish(struct getting *getting, int32_t code, int error, struct znode *znode)
{
	getting->then(getting->data, code, error, znode);
	free(getting->path);
	free(getting);
}

static void on_synced(const struct zk_reply *reply, void *data)
{
	struct getting *getting = data;

	if (reply->outcome == ZK_OUTCOME_REPLIED)
		znode_get(getting->fs, bytes_of_text(getting->path), getting->want, on_answer,
			  getting);
	else
		finish(getting, ZK_CONNECTIONLOSS, reply_errno(reply), NULL);
}

static void on_answer(void *data, int32_t code, int error, struct znode *znode)
{
	struct getting *getting = data;
	struct fs *fs = getting->fs;
	struct zk_request sync;

	if (!fs->is_stale || fs->lacks_quorum) {
		finish(getting, code, error, znode);
		return;
	}
	/* A sync never moves to the standby. */
	zk_request_sync(&sync, bytes_of_text(getting->path));
	error = -client_submit(fs->client, &sync, on_synced, getting, NULL);
	if (error)
		finish(getting, ZK_CONNECTIONLOSS, error, NULL);
}

void znode_get_live(struct fs *fs, struct bytes path, unsigned want, znode_then_fn then, void *data)
{
	const struct getting getting = {fs, bytes_dup(path), want, then, data};

	znode_get(fs, path, want, on_answer, mem_dup(&getting, sizeof(getting)));
}
