#include "fs/file/tether.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "fs/base/join.h"
#include "fs/base/reply.h"
#include "fs/file/handle.h"
#include "fs/request/timer.h"
#include "src/base/log.h"
#include "src/base/mem.h"

struct tether {
	struct list link; /* in files->tethers */
	struct fs *fs;
	char *path;
	struct author author; /* of the create, and so of the delete */
	session_id_t session_id;
	zxid_t czxid;      /* 0: not known */
	zxid_t older_zxid; /* the znode is younger than this */
	bool is_awaited;   /* its first try is under way */
	struct list waiters;
	uv_timer_t timer;
};

struct tether *tether_new(struct fs *fs, const char *path, const struct author *author)
{
	struct tether *tether = mem_zalloc(sizeof(*tether));

	tether->fs = fs;
	tether->author = *author;
	tether->path = mem_strdup(path);
	tether->session_id = zk_client_session_id(client_session(fs->client));
	tether->older_zxid = zk_client_last_zxid(client_session(fs->client));
	timer_init(&tether->timer, fs, tether);
	list_init(&tether->waiters);
	list_append(&fs->files->tethers, &tether->link);
	return tether;
}

static void wake(struct tether *tether)
{
	tether->is_awaited = false;
	waiters_wake(&tether->waiters, 0);
}

static void tether_free(struct tether *tether)
{
	list_remove(&tether->link);
	free(tether->path);
	uv_close((uv_handle_t *)&tether->timer, loop_free_data);
}

void tether_free_all(struct fs *fs)
{
	list_for_each_safe (&fs->files->tethers, at)
		tether_free(list_item(at, struct tether, link));
}

/* ---- deleting ---- */

static void look(struct tether *tether);

static void finish(struct tether *tether)
{
	wake(tether);
	tether_free(tether);
}

static void on_timer(uv_timer_t *timer)
{
	look(timer->data);
}

static void retry(struct tether *tether)
{
	wake(tether);
	timer_start(&tether->timer, on_timer, FILE_RETRY_MS);
}

static bool submit(struct tether *tether, struct zk_request *request, zk_client_on_reply *on_reply)
{
	int error;

	request->session_bound = true;
	request->connection_bound = true;
	error = -fetch_submit(tether->fs, request, on_reply, tether, NULL);
	if (error == EAGAIN || error == ETIMEDOUT)
		retry(tether);
	else if (error)
		finish(tether); /* the session has ended */
	return !error;
}

/* Take the outcome of the delete, or the failure of the read before it. */
static void on_outcome(const struct zk_reply *reply, void *data)
{
	struct tether *tether = data;
	int error = reply_errno(reply);

	if (error == EACCES)
		log_warn("file", "%s: it is closed, but stays until the session ends: %s",
			 tether->path, strerror(error));
	if (reply->outcome == ZK_OUTCOME_LATE)
		wake(tether);
	else if (!error || error == ENOENT || error == EACCES)
		finish(tether);
	else
		retry(tether);
}

static bool is_tied_to(const struct tether *tether, const struct zk_stat *stat)
{
	if (stat->ephemeral_owner != tether->session_id)
		return false;
	return tether->czxid ? stat->czxid == tether->czxid : stat->czxid > tether->older_zxid;
}

static void on_stat(const struct zk_reply *reply, void *data)
{
	struct tether *tether = data;
	struct bytes path = bytes_of_text(tether->path);
	struct zk_request request;
	struct zk_stat stat;

	if (reply_errno(reply)) {
		on_outcome(reply, tether);
	} else if (!reply_stat(reply, &stat)) {
		retry(tether);
	} else if (!is_tied_to(tether, &stat)) {
		finish(tether);
	} else {
		tether->czxid = stat.czxid;
		zk_request_delete(&request, path, stat.version);
		zk_request_expect(&request, path, stat.czxid);
		author_sign(&tether->fs->authors, &tether->author, &request);
		submit(tether, &request, on_outcome);
	}
}

static void look(struct tether *tether)
{
	struct bytes path = bytes_of_text(tether->path);
	struct zk_request request;

	if (zk_client_session_id(client_session(tether->fs->client)) != tether->session_id) {
		finish(tether);
		return;
	}
	/* A server that lags could still show the znode after another has taken its name. */
	zk_request_sync(&request, path);
	if (!submit(tether, &request, NULL))
		return;
	zk_request_exists(&request, path, false);
	submit(tether, &request, on_stat);
}

void tether_cut_in_doubt(struct tether *tether)
{
	tether->is_awaited = true;
	look(tether);
}

void tether_cut(struct tether *tether, const struct node *node)
{
	if (!node->czxid) {
		tether_free(tether);
		return;
	}
	free(tether->path);
	tether->path = mem_strdup(node->path);
	tether->czxid = node->czxid;
	tether->is_awaited = true;
	look(tether);
}

/* ---- all tethers ---- */

void tether_note_created(struct fs *fs, struct bytes path, zxid_t czxid)
{
	list_for_each_item (&fs->files->tethers, struct tether, tether) {
		if (czxid > tether->older_zxid && bytes_equal_text(path, tether->path))
			tether->older_zxid = czxid;
	}
}

void tether_await_all(struct fs *fs, struct join *join)
{
	list_for_each_item (&fs->files->tethers, struct tether, tether) {
		if (tether->is_awaited)
			waiters_add(&tether->waiters, join_done, join_wait(join));
	}
}
