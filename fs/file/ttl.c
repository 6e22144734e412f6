#include "fs/file/ttl.h"

#include <errno.h>
#include <stdlib.h>

#include "fs/base/path_map.h"
#include "fs/base/reply.h"
#include "fs/file/handle.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/zk/code.h"

enum { TRIES_MAX = 100 };

struct ttl_file {
	struct map_entry by_path;
	struct zk_kind kind;
	zxid_t czxid;
};

struct renewal {
	const struct node *node;
	int64_t ttl_ms;
	struct value *value; /* the version that was read */
	msec_t sent_ms;
	int tries;
	ttl_then_fn then;
	void *data;
};

/* ---- the files of this mount ---- */

void ttl_forget(struct fs *fs, struct bytes path)
{
	path_map_remove(&fs->files->with_ttl, path_map_find(&fs->files->with_ttl, path));
}

void ttl_remember(struct fs *fs, struct bytes path, const struct create_mode *mode, zxid_t czxid)
{
	const struct zk_kind kind = {.is_container = mode->container, .ttl_ms = mode->ttl_ms};
	struct map *files = &fs->files->with_ttl;
	struct znode *znode;
	struct ttl_file *file;

	if (!zk_kind_is_removable(kind) || czxid == 0)
		return;
	znode = znode_peek(fs_cache(fs), path);
	if (znode)
		znode_set_kind(znode, kind, czxid);
	ttl_forget(fs, path);
	if (files->count >= TTL_FILES_MAX)
		path_map_remove(files, map_first(files));
	file = path_map_add(files, path, sizeof(*file));
	file->kind = kind;
	file->czxid = czxid;
}

zxid_t ttl_own_czxid(const struct fs *fs, struct bytes path, int64_t ttl_ms)
{
	const struct ttl_file *file = path_map_find(&fs->files->with_ttl, path);

	return file && ttl_ms != 0 && file->kind.ttl_ms == ttl_ms ? file->czxid : 0;
}

struct zk_kind ttl_kind_of(const struct fs *fs, struct bytes path, zxid_t czxid)
{
	const struct ttl_file *file = path_map_find(&fs->files->with_ttl, path);

	return file && file->czxid == czxid ? file->kind
					    : znode_kind(znode_peek(fs_cache(fs), path), czxid);
}

struct zk_kind ttl_kind_in_reply(const struct fs *fs, struct bytes path,
				 const struct zk_reply *reply, zxid_t czxid)
{
	struct zk_kind kind;

	return zk_kind_read(reply->body, &kind) ? kind : ttl_kind_of(fs, path, czxid);
}

void ttl_explain_refusal(struct fs *fs, const struct create_mode *mode,
			 const struct zk_reply *reply)
{
	if (!mode->ttl_ms || reply->code != ZK_UNIMPLEMENTED || fs->files->warned_of_ttl)
		return;
	fs->files->warned_of_ttl = true;
	log_warn("file", "the servers refuse znodes with a TTL; to use .ttl=N, set "
			 "extendedTypesEnabled=true in zoo.cfg on all of them");
}

/* ---- renewing ---- */

static void read_value(struct request *request, struct renewal *renewal);

static void finish(struct renewal *renewal, int error, struct value *value)
{
	renewal->then(renewal->data, error == ENOENT ? ESTALE : error, value);
	value_drop(renewal->value);
	free(renewal);
}

static bool must_repeat(const struct fs *fs, const struct renewal *renewal,
			const struct zk_reply *reply)
{
	if (reply->outcome == ZK_OUTCOME_NOT_SENT || reply->outcome == ZK_OUTCOME_RESOLVED)
		return true;
	/* After a reply that took longer than the TTL, another mount may have the name. */
	return reply->outcome == ZK_OUTCOME_REPLIED &&
	       (reply->code == ZK_BADVERSION ||
		loop_now_ms(fs->loop) - renewal->sent_ms >= renewal->ttl_ms);
}

static void on_written(struct request *request, const struct zk_reply *reply, void *data)
{
	struct renewal *renewal = data;
	struct bytes path = bytes_of_text(renewal->node->path);
	struct zk_stat stat;

	znode_forget(fs_cache(request->fs), path, ZNODE_STAT | ZNODE_DATA);
	if (must_repeat(request->fs, renewal, reply)) {
		read_value(request, renewal);
	} else if (reply_errno(reply)) {
		finish(renewal, reply_errno(reply), NULL);
	} else if (!reply_stat(reply, &stat)) {
		finish(renewal, EIO, NULL);
	} else if (stat.czxid != renewal->node->czxid) {
		finish(renewal, ESTALE, NULL); /* this server can't check the czxid beforehand */
	} else {
		ttl_remember(request->fs, path, &(struct create_mode){.ttl_ms = renewal->ttl_ms},
			     stat.czxid);
		finish(renewal, 0, value_new(value_data(renewal->value), &stat));
	}
}

static void on_value(struct request *request, const struct zk_reply *reply, void *data)
{
	struct renewal *renewal = data;
	struct bytes path = bytes_of_text(renewal->node->path);
	struct zk_get_data_response response = {0};
	struct zk_request set;
	int error = reply_data(reply, &response);

	if (!error && response.stat.czxid != ttl_own_czxid(request->fs, path, renewal->ttl_ms))
		error = ESTALE;
	if (error) {
		znode_forget(fs_cache(request->fs), path, ZNODE_STAT | ZNODE_DATA);
		finish(renewal, error, NULL);
		return;
	}
	value_drop(renewal->value);
	renewal->value = value_new(response.data, &response.stat);
	renewal->sent_ms = loop_now_ms(request->fs->loop);
	zk_request_set_data(&set, path, response.data, response.stat.version);
	zk_request_expect(&set, path, response.stat.czxid);
	set.session_bound = true;
	set.connection_bound = true;
	request_submit(request, &set, on_written, renewal);
}

static void read_value(struct request *request, struct renewal *renewal)
{
	struct zk_request get;

	if (++renewal->tries > TRIES_MAX) {
		finish(renewal, EAGAIN, NULL);
		return;
	}
	zk_request_get_data(&get, bytes_of_text(renewal->node->path), false);
	get.session_bound = true;
	request_submit(request, &get, on_value, renewal);
}

void ttl_renew(struct request *request, const struct node *node, int64_t ttl_ms, ttl_then_fn then,
	       void *data)
{
	const struct renewal renewal = {.node = node, .ttl_ms = ttl_ms, .then = then, .data = data};

	read_value(request, mem_dup(&renewal, sizeof(renewal)));
}
