
#include <errno.h>
#include <stdlib.h>

#include "fs/base/reply.h"
#include "fs/cache/root.h"
#include "fs/core/fs.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/zk/code.h"
#include "src/zk/opcode.h"

/* ---- requests and replies ---- */

static void on_reply(const struct zk_reply *reply, void *data)
{
	struct cache_output *output = data;
	struct fs *fs = output->request.sender;

	if (reply->outcome == ZK_OUTCOME_LATE)
		client_abandon(fs->client, output->request.id);
	/* A bare node lends a new entry the attributes of the evicted one when it is restored. */
	if (output->request.question == ASK_ACL && !output->znode->attrs_of.czxid &&
	    reply->code == ZK_OK)
		(void)node_of_path(fs->nodes, znode_path(output->znode));
	cache_take_reply(fs_cache(fs), output, reply);
}

static int send_request(struct fs *fs, struct cache_output *output)
{
	struct zk_request request;

	if (output->request.question == ASK_UNWATCH &&
	    !zk_client_is_watching(client_session(fs->client), znode_path(output->znode),
				   ZK_WATCHER_DATA))
		return -EALREADY;
	cache_build_request(fs_cache(fs), output, &request);
	output->request.sender = fs;
	return client_submit(fs->client, &request, on_reply, output, &output->request.id);
}

void fetch_send(struct fs *fs)
{
	for (struct cache_output *output; (output = cache_next_of(fs->cache, CACHE_REQUEST));) {
		int error = send_request(fs, output);

		if (error)
			cache_take_unsent(fs_cache(fs), output, -error);
	}
}

int fetch_submit(struct fs *fs, struct zk_request *request, zk_client_on_reply *then, void *data,
		 uint64_t *ret_id)
{
	fetch_send(fs);
	return client_submit(fs->client, request, then, data, ret_id);
}

void reply_log_unknown(const struct zk_reply *reply, const char *path)
{
	const char *why = "the session ended before the reply came";

	if (!reply_is_unknown(reply))
		return;
	if (reply->outcome == ZK_OUTCOME_UNKNOWN)
		why = "the connection was lost, and no server can tell whether the change was made";
	else if (reply->outcome == ZK_OUTCOME_LATE)
		why = "the connection was lost, and no server has answered within the timeout";
	log_error("fs", "%s: outcome unknown: %s", path, why);
}

/* ---- znodes ---- */

void znode_get(struct fs *fs, struct bytes path, unsigned want, znode_then_fn then, void *data)
{
	struct znode *znode = znode_ask(fs_cache(fs), path, want, then, data);

	if (!znode)
		return;
	znode->use_count++;
	then(data, ZK_OK, 0, znode);
	znode_unuse(fs->cache, znode);
}

/* A caller that needs more than one answer of the cache. */
struct getting {
	struct fs *fs;
	unsigned want;
	znode_then_fn then;
	void *data;
	struct znode *znode; /* znode_get_live: in use */
};

static struct getting *getting_new(struct fs *fs, unsigned want, znode_then_fn then, void *data)
{
	return mem_dup(&(struct getting){fs, want, then, data, NULL}, sizeof(struct getting));
}

static void finish(struct getting *getting, int32_t code, int error, struct znode *znode)
{
	getting->then(getting->data, code, error, znode);
	if (getting->znode)
		znode_unuse(getting->fs->cache, getting->znode);
	free(getting);
}

static void on_show(void *data, int32_t code, int error, struct znode *znode)
{
	struct getting *getting = data;
	unsigned missing = code == ZK_OK ? znode_missing_to_show(fs_cache(getting->fs), znode) : 0;

	/* A znode that may not be read, or can't be listed, is shown by its Stat alone. */
	if ((code == ZK_NOAUTH || error == EFBIG) && getting->want != ZNODE_STAT)
		missing = ZNODE_STAT;
	getting->want = missing;
	if (missing)
		znode_get(getting->fs, znode_path(znode), missing, on_show, getting);
	else
		finish(getting, code, error, znode);
}

void znode_get_shown(struct fs *fs, struct bytes path, znode_then_fn then, void *data)
{
	znode_get(fs, path, ZNODE_STAT, on_show, getting_new(fs, ZNODE_STAT, then, data));
}

static void on_synced(const struct zk_reply *reply, void *data);

static void on_live(void *data, int32_t code, int error, struct znode *znode)
{
	struct getting *getting = data;
	struct fs *fs = getting->fs;
	struct zk_request sync;

	if (!fs->outage.is_stale || fs->outage.lacks_quorum) {
		finish(getting, code, error, znode);
		return;
	}
	if (!getting->znode)
		getting->znode = znode_use(fs_cache(fs), znode_path(znode));
	/* A sync never moves to the standby. */
	zk_request_sync(&sync, znode_path(znode));
	error = -fetch_submit(fs, &sync, on_synced, getting, NULL);
	if (error)
		finish(getting, ZK_CONNECTIONLOSS, error, NULL);
}

static void on_synced(const struct zk_reply *reply, void *data)
{
	struct getting *getting = data;

	if (reply->outcome == ZK_OUTCOME_REPLIED)
		znode_get(getting->fs, znode_path(getting->znode), getting->want, on_live, getting);
	else
		finish(getting, ZK_CONNECTIONLOSS, reply_errno(reply), NULL);
}

void znode_get_live(struct fs *fs, struct bytes path, unsigned want, znode_then_fn then, void *data)
{
	znode_get(fs, path, want, on_live, getting_new(fs, want, then, data));
}

/* ---- the root ---- */

struct guard {
	void (*then)(void *data, int error);
	void *data;
};

/* last_known survives a change of the children, but not a reconnection. */
static bool is_known_dir(const struct fs *fs, const struct znode *root)
{
	return root && znode_is_fresh(fs_cache(fs), root) && (root->last_known & ZNODE_STAT) &&
	       root->attrs.type != ATTRS_LINK;
}

static void on_root(void *data, int32_t code, int error, struct znode *znode)
{
	struct guard guard = *(struct guard *)data;

	free(data);
	/* A session may be allowed to write to a znode that it can't read. */
	guard.then(guard.data, code == ZK_NOAUTH ? 0 : error);
}

void root_guard(struct fs *fs, struct bytes path, void (*then)(void *data, int error), void *data)
{
	const struct guard guard = {.then = then, .data = data};

	if (!root_may_be_link(fs->cache, path) || is_known_dir(fs, znode_peek(fs_cache(fs), path)))
		then(data, 0);
	else
		znode_get(fs, path, ZNODE_STAT, on_root, mem_dup(&guard, sizeof(guard)));
}
