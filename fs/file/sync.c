#include "fs/file/sync.h"

#include "fs/core/inval.h"
#include "fs/core/reply.h"
#include "fs/file/access.h"
#include "fs/file/file.h"
#include "src/zk/code.h"
#include "src/zk/recall.h"

void sync_forget_acls(struct fs *fs)
{
	access_forget_all(fs);
	znode_check_again(fs);
	inval_all_inodes(fs);
}

/* The events of all earlier changes have come before the reply. */
static void finish(struct request *request, int error)
{
	if (!error)
		sync_forget_acls(request->fs);
	request_reply_error(request, error);
}

/* A check that fails has gone through the quorum as well. */
static void on_checked(struct request *request, const struct zk_reply *reply, void *data)
{
	bool has_failed = reply->outcome == ZK_OUTCOME_REPLIED &&
			  (reply->code == ZK_NOAUTH || reply->code == ZK_NONODE);

	finish(request, has_failed ? 0 : reply_errno(reply));
}

static void send_check(struct request *request)
{
	struct zk_request multi;

	zk_request_multi_begin(&multi);
	zk_request_multi_check(&multi, bytes_of_text(request->fs->root_path), -1);
	zk_request_multi_end(&multi);
	multi.intent = ZK_INTENT_AGAIN;
	request_submit(request, &multi, on_checked, NULL);
}

static void on_synced(struct request *request, const struct zk_reply *reply, void *data)
{
	struct jute_reader body = reply->body;
	struct zk_path_record record;

	if (reply_errno(reply)) {
		finish(request, reply_errno(reply));
		return;
	}
	zk_path_record_read(&body, &record);
	request->fs->syncs_by_txn = !zk_recall_offer_read(&body);
	if (request->fs->syncs_by_txn)
		send_check(request);
	else
		finish(request, 0);
}

static void begin(void *data, int error)
{
	struct request *request = data;
	struct zk_request sync;

	if (request->fs->syncs_by_txn) {
		send_check(request);
	} else {
		zk_request_sync(&sync, bytes_of_text(ZK_RECALL_PATH));
		request_submit(request, &sync, on_synced, NULL);
	}
	request_drop(request);
}

void sync_dir(struct request *request, struct node *dir)
{
	if (dir->kind != NODE_DIR) {
		request_reply_error(request, 0);
		return;
	}
	request_hold(request);
	file_after_released(request->fs, begin, request);
}
