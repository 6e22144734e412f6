#include "fs/file/sync.h"

#include "fs/base/path_map.h"
#include "fs/base/reply.h"
#include "fs/core/inval.h"
#include "fs/events/change.h"
#include "fs/events/compare.h"
#include "fs/file/handle.h"
#include "fs/file/temporary.h"
#include "fs/request/pause.h"
#include "src/zk/code.h"
#include "src/zk/recall.h"

void sync_forget_acls(struct fs *fs)
{
	path_map_clear(&fs->files->access);
	znode_check_again(fs->cache);
	inval_all_inodes(fs);
}

/* Whether the server of this connection does not confirm a sync. */
static bool syncs_by_txn(const struct fs *fs)
{
	return fs->session.is_live &&
	       fs->files->unconfirmed_connection == fs->session.connection_count;
}

/* A sync need not wait for longer than the kernel may cache a name. */
static bool may_pause(const struct request *request)
{
	const struct fs *fs = request->fs;
	msec_t lifetime_ms = zk_client_timeout_ms(client_session(fs->client)) / SILENCE_SHARE;

	return !request->answered && loop_now_ms(fs->loop) - request->begun_ms < lifetime_ms;
}

static void await_types(struct request *request, struct node *root)
{
	struct fs *fs = request->fs;

	if (change_continue_type_checks(fs) && may_pause(request)) {
		pause_request(request, root, await_types);
		return;
	}
	node_drop_old_names(fs);
	sync_forget_acls(fs);
	request_reply_error(request, 0);
}

/* After a reconnection, the comparison finds the changes that no event has reported. */
static void await_comparison(struct request *request, struct node *root)
{
	if (!compare_is_complete(request->fs->events.compare) && may_pause(request)) {
		pause_request(request, root, await_comparison);
		return;
	}
	change_begin_type_checks(request->fs);
	await_types(request, root);
}

static void on_caught_up(struct request *request, const struct zk_reply *reply, void *data)
{
	await_comparison(request, node_find(request->fs->nodes, FUSE_ROOT_ID));
}

/*
 * The events of all earlier changes have come before the reply. The event of a one-shot watch only
 * causes a read, so one more read waits for the replies to those.
 */
static void finish(struct request *request, int error)
{
	struct zk_request last;

	if (error) {
		request_reply_error(request, error);
	} else if (request->fs->cache->arming_count > 0) {
		zk_request_exists(&last, bytes_of_text(request->fs->root_path), false);
		request_submit(request, &last, on_caught_up, NULL);
	} else {
		on_caught_up(request, NULL, NULL);
	}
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
	if (!zk_recall_offer_read(&body))
		request->fs->files->unconfirmed_connection = request->fs->session.connection_count;
	if (syncs_by_txn(request->fs))
		send_check(request);
	else
		finish(request, 0);
}

static void begin(void *data, int error)
{
	struct request *request = data;
	struct zk_request sync;

	if (syncs_by_txn(request->fs)) {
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
	file_before_sync(request->fs, begin, request_hold(request));
}
