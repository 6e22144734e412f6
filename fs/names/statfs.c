#include "fs/names/statfs.h"

#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>

#include "fs/base/reply.h"
#include "src/base/mem.h"
#include "src/zk/name.h"
#include "src/zk/opcode.h"
#include "src/zk/path.h"
#include "src/zk/quota_text.h"

enum {
	STATFS_BLOCK_SIZE = 4096,
	/* Without a quota: a tebibyte, and a million znodes more than there are. */
	STATFS_BLOCKS = 1 << 28,
	STATFS_FILES_LEFT = 1000000,
};

struct statfs_query {
	struct request *request;
	char *path; /* whose quota is looked for: the node's, then its parents' */
	struct quota limits;
};

static struct statvfs statfs_base(void)
{
	return (struct statvfs){
		.f_bsize = STATFS_BLOCK_SIZE,
		.f_frsize = STATFS_BLOCK_SIZE,
		.f_blocks = STATFS_BLOCKS,
		.f_bfree = STATFS_BLOCKS,
		.f_bavail = STATFS_BLOCKS,
		.f_files = STATFS_FILES_LEFT,
		.f_ffree = STATFS_FILES_LEFT,
		.f_favail = STATFS_FILES_LEFT,
		.f_namemax = NAME_SIZE_MAX,
	};
}

static void statfs_end(struct statfs_query *query, const struct statvfs *statfs)
{
	request_reply_statfs(query->request, statfs);
	request_drop(query->request);
	free(query->path);
	free(query);
}

static void on_count(struct request *request, const struct zk_reply *reply, void *data)
{
	struct statvfs statfs = statfs_base();
	struct jute_reader body = reply->body;
	int32_t count = reply_errno(reply) ? 0 : jute_read_int(&body);

	/* A server before 3.6 doesn't know the request: the count stays that of statfs_base. */
	if (count > 0 && !body.error)
		statfs.f_files += (fsfilcnt_t)count;
	statfs_end(data, &statfs);
}

static void count_all(struct statfs_query *query)
{
	const struct fs *fs = query->request->fs;
	struct zk_request zk_request;
	struct zk_path_record record = {.path = bytes_of_text(fs->root_path)};

	zk_request_init(&zk_request, ZK_OP_GET_ALL_CHILDREN_NUMBER, ZK_INTENT_AGAIN);
	zk_path_record_write(&zk_request.frame, &record);
	request_submit(query->request, &zk_request, on_count, query);
}

static int64_t left_of(int64_t limit, int64_t used)
{
	return limit > used ? limit - used : 0;
}

static void on_quota_stats(void *data, int32_t code, int error, struct znode *znode)
{
	struct statfs_query *query = data;
	const struct quota *limits = &query->limits;
	struct statvfs statfs = statfs_base();
	int64_t count = limits->count_hard >= 0 ? limits->count_hard : limits->count;
	int64_t bytes = limits->bytes_hard >= 0 ? limits->bytes_hard : limits->bytes;
	struct quota used;

	if (!error && quota_read(value_data(znode->value), &used)) {
		if (bytes >= 0) {
			statfs.f_blocks = (fsblkcnt_t)bytes / STATFS_BLOCK_SIZE;
			statfs.f_bfree = (fsblkcnt_t)left_of(bytes, used.bytes) / STATFS_BLOCK_SIZE;
			statfs.f_bavail = statfs.f_bfree;
		}
		if (count >= 0) {
			statfs.f_files = (fsfilcnt_t)count;
			statfs.f_ffree = (fsfilcnt_t)left_of(count, used.count);
			statfs.f_favail = statfs.f_ffree;
		}
	}
	statfs_end(query, &statfs);
}

static void read_quota(struct statfs_query *query, const char *name, znode_then_fn then)
{
	char *path = mem_printf("/zookeeper/quota%s/%s", query->path, name);

	znode_get(query->request->fs, bytes_of_text(path), ZNODE_DATA, then, query);
	free(path);
}

static void look_for_quota(struct statfs_query *query);

static void on_quota_limits(void *data, int32_t code, int error, struct znode *znode)
{
	struct statfs_query *query = data;
	struct bytes parent = zk_path_parent(bytes_of_text(query->path));
	char *path;

	if (!error && quota_read(value_data(znode->value), &query->limits)) {
		read_quota(query, "zookeeper_stats", on_quota_stats);
		return;
	}
	path = bytes_dup(parent);
	free(query->path);
	query->path = path;
	look_for_quota(query);
}

/* Of all quotas above a node the nearest applies; one on "/" is ignored (DataTree). */
static void look_for_quota(struct statfs_query *query)
{
	if (strcmp(query->path, "/") == 0)
		count_all(query);
	else
		read_quota(query, "zookeeper_limits", on_quota_limits);
}

static void give_base(struct request *request, int error)
{
	struct statvfs statfs = statfs_base();

	request_reply_statfs(request, &statfs);
}

void statfs_get(struct request *request, struct node *node)
{
	struct statfs_query *query;

	/* Answer at once: a program that looks at all mounts must not hang on this one. */
	if (!request->fs->session.is_live) {
		give_base(request, 0);
		return;
	}
	request->on_withdraw = give_base;
	request_wait_at_most(request, SILENT_SERVER_MS);
	query = mem_zalloc(sizeof(*query));
	query->request = request_hold(request);
	query->path = mem_strdup(node->path);
	look_for_quota(query);
}
