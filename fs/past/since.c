#include "fs/past/since.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "fs/base/path_map.h"
#include "fs/events/event_line.h"
#include "fs/events/readers.h"
#include "fs/past/ask.h"
#include "fs/request/credentials.h"
#include "src/base/mem.h"
#include "src/zk/path.h"
#include "src/zk/rename_marker.h"

/* The next page is fetched when fewer bytes than this wait for the reader. */
enum { TEXT_SIZE_LOW = 64 << 10 };

enum verdict { VERDICT_SHOWN, VERDICT_HIDDEN, VERDICT_LOST };

/* What the modes of a directory allow, until the page has a change of it, or ends. */
struct judged {
	struct map_entry by_path;
	enum verdict verdict;
};

struct since {
	struct list link; /* in past->streams */
	struct past *past;
	struct caller_credentials *credentials;
	struct request *opening; /* held until the first page has come; then NULL */
	struct readers readers;
	struct buf text;
	size_t counted_size;  /* in fs->budget */
	int error;            /* for the reader, after the text */
	int passing_error;    /* of the last question, which the timer repeats */
	zxid_t first_zxid;    /* if WHEN is a zxid */
	unsigned older_count; /* of the session, at the open */
	bool is_released;
	bool is_asking;
	bool is_complete;     /* the last page has reached the server's present */
	zxid_t complete_zxid; /* the session's last zxid at that time */
	bool is_stirred;      /* something may have changed since the last question */
	struct zk_past_cursor cursor;

	struct jute_strings page; /* its bytes are owned; NULL: there is none */
	size_t at;                /* the next change in it */
	struct map judged;
	char *judging; /* the directory whose modes are being asked for */
	bool is_second_try;
};

static void work(struct since *since);

static struct since *since_of(const struct fuse_file_info *fi)
{
	return (struct since *)(uintptr_t)fi->fh; /* NOLINT(performance-no-int-to-ptr) */
}

static const struct zk_client *session_of(const struct since *since)
{
	return client_session(since->past->fs->client);
}

/* ---- questions ---- */

static bool is_passing(int error)
{
	return error == ETIMEDOUT || error == EAGAIN || error == ECONNABORTED;
}

static void end_opening(struct since *since, int error)
{
	struct fuse_file_info fi = {.fh = (uintptr_t)since, .direct_io = 1, .nonseekable = 1};
	struct request *request = since->opening;

	since->opening = NULL;
	if (error)
		request_reply_error(request, error);
	since->is_released = error || !request_reply_open(request, &fi);
	request_drop(request);
}

static void fail(struct since *since, int error)
{
	if (since->opening)
		end_opening(since, error);
	else if (is_passing(error))
		since->passing_error = error;
	else
		since->error = error;
}

static void ask(struct since *since, const struct zk_past_question *question, ask_then_fn then)
{
	int error = ask_past(since->past, question, then, since);

	since->is_asking = !error;
	if (error)
		fail(since, error);
}

/* ---- modes ---- */

static bool may_list(const struct since *since, const struct zk_past_znode *dir)
{
	const struct zk_acls *all[] = {&dir->acls, &dir->last_acls, &dir->newest_acls};
	bool is_root = fs_is_root(since->past->fs, bytes_of_text(since->judging));

	for (size_t i = 0; i < sizeof(all) / sizeof(all[0]); i++) {
		struct attrs attrs = old_attrs_of(all[i], dir->stat.aversion, is_root);

		if (!credentials_permit(since->credentials, &attrs, ATTRS_DIR, R_OK | X_OK))
			return false;
	}
	return true;
}

static void note_verdict(struct since *since, enum verdict verdict)
{
	struct judged *judged =
		path_map_add(&since->judged, bytes_of_text(since->judging), sizeof(*judged));

	judged->verdict = verdict;
	free(since->judging);
	since->judging = NULL;
	since->is_second_try = false;
}

static void on_dir(void *data, int error, const struct zk_past_answer *answer)
{
	struct since *since = data;

	since->is_asking = false;
	if (is_passing(error))
		fail(since, error);
	else if (!error && may_list(since, &answer->znode))
		note_verdict(since, VERDICT_SHOWN);
	else if (!error || error == EACCES)
		note_verdict(since, VERDICT_HIDDEN);
	else if (since->is_second_try)
		note_verdict(since, VERDICT_LOST);
	else
		since->is_second_try = true;
	work(since);
}

/* A transaction can create or delete the directory too, so it may exist only after or before it. */
static void ask_dir(struct since *since, struct bytes path, const struct zk_past_change *change)
{
	bool is_before = (change->opcode == ZK_OP_DELETE) != since->is_second_try;
	struct zk_past_question question = {
		.kind = ZK_PAST_ZNODE,
		.when = {ZK_WHEN_ZXID, change->zxid - is_before},
		.path = path,
		.parts = ZK_PAST_ACL,
	};

	free(since->judging);
	since->judging = bytes_dup(path);
	ask(since, &question, on_dir);
}

/* False: the modes of a directory have to be asked for first. */
static bool judge(struct since *since, const struct zk_past_change *change,
		  enum verdict *ret_verdict)
{
	enum verdict verdict = VERDICT_SHOWN;
	struct bytes path = change->path;

	while (since->credentials && verdict != VERDICT_HIDDEN &&
	       !fs_is_root(since->past->fs, path)) {
		const struct judged *judged;

		path = zk_path_parent(path);
		judged = path_map_find(&since->judged, path);
		if (!judged) {
			ask_dir(since, path, change);
			return false;
		}
		if (judged->verdict != VERDICT_SHOWN)
			verdict = judged->verdict;
	}
	*ret_verdict = verdict;
	return true;
}

/* ---- pages ---- */

/* ZK_EVENT_NONE: .zkfs/events has no line for such a change. */
static enum zk_event_type event_of(const struct fs *fs, const struct zk_past_change *change)
{
	struct rename_marker marker;

	if (!zk_path_is_valid(change->path) ||
	    !zk_path_is_within(change->path, bytes_of_text(fs->root_path)))
		return ZK_EVENT_NONE;
	if (!fs_is_root(fs, change->path) &&
	    (rename_marker_parse(change->path, &marker) || notice_parse(change->path, &marker)))
		return ZK_EVENT_NONE;
	switch (change->opcode) {
	case ZK_OP_CREATE:
		return ZK_EVENT_NODE_CREATED;
	case ZK_OP_DELETE:
		return ZK_EVENT_NODE_DELETED;
	case ZK_OP_SET_DATA:
		return ZK_EVENT_NODE_DATA_CHANGED;
	default:
		return ZK_EVENT_NONE;
	}
}

/* False: it waits for the server. */
static bool take_change(struct since *since, const struct zk_past_change *change)
{
	const struct fs *fs = since->past->fs;
	enum zk_event_type type = event_of(fs, change);
	enum verdict verdict = VERDICT_HIDDEN;

	if (type != ZK_EVENT_NONE && !judge(since, change, &verdict))
		return false;
	if (verdict == VERDICT_SHOWN)
		event_line_append(&since->text, fs, type, change->path, change->zxid);
	else if (verdict == VERDICT_LOST)
		event_line_append_lost(&since->text, 1);
	if (change->opcode != ZK_OP_SET_DATA)
		path_map_remove(&since->judged, path_map_find(&since->judged, change->path));
	return true;
}

static void drop_page(struct since *since)
{
	free((void *)since->page.encoded.data);
	since->page = (struct jute_strings){0};
	since->at = 0;
	path_map_clear(&since->judged);
}

static void take_page(struct since *since)
{
	struct zk_past_change change;

	for (size_t next = since->at; zk_past_changes_next(&since->page, &next, &change);
	     since->at = next)
		if (!take_change(since, &change))
			return;
	drop_page(since);
}

/* A cursor in the future would silently skip changes; so would one of another history. */
static int check_cursor(struct since *since)
{
	zxid_t last_zxid = zk_client_last_zxid(session_of(since));
	struct error why;

	if (zk_client_older(session_of(since))->count != since->older_count)
		(void)error_set(&why, 0, "The servers have come back with older data");
	else if (since->opening && since->first_zxid - 1 > last_zxid)
		(void)error_set(&why, 0,
				"Zxid 0x%" PRIx64
				" is in the future: the history ends at 0x%" PRIx64,
				(uint64_t)since->first_zxid, (uint64_t)last_zxid);
	else
		return 0;
	ask_report(since->past, bytes_of_text(why.text));
	return ERANGE;
}

static void keep_page(struct since *since, const struct zk_past_log *log)
{
	size_t size = bytes_size(log->changes.encoded);

	since->page.count = log->changes.count;
	since->page.encoded = bytes_of(mem_dup(log->changes.encoded.data, size), size);
	since->cursor = log->next;
	since->is_complete = log->is_complete;
	since->complete_zxid = zk_client_last_zxid(session_of(since));
	if (since->opening)
		end_opening(since, 0);
}

static void on_page(void *data, int error, const struct zk_past_answer *answer)
{
	struct since *since = data;

	since->is_asking = false;
	if (!error)
		error = check_cursor(since);
	if (error)
		fail(since, error);
	else
		keep_page(since, &answer->log);
	work(since);
}

static void ask_page(struct since *since)
{
	struct zk_past_question question = {
		.kind = ZK_PAST_LOG,
		.path = bytes_of_text(since->past->fs->root_path),
		.is_recursive = true,
		.is_forward = true,
		.cursor = since->cursor,
	};

	since->is_complete = since->is_stirred = false;
	ask(since, &question, on_page);
}

/* ---- the work ---- */

static void since_free(struct since *since)
{
	list_remove(&since->link);
	readers_release(&since->readers);
	budget_count(&since->past->fs->budget, &since->counted_size, 0);
	drop_page(since);
	free(since->judging);
	buf_release(&since->text);
	free(since->credentials);
	free(since);
}

static bool may_go_on(const struct since *since)
{
	return !since->is_asking && !since->is_released && !since->error && !since->passing_error;
}

static bool is_readable(const struct since *since)
{
	return since->text.size > 0 || since->error;
}

static bool answer_read(void *data, const struct reading *reading)
{
	struct since *since = data;
	int error = since->error;

	if (since->text.size > 0) {
		readers_give(reading, &since->text);
		return true;
	}
	if (!error && !reading->may_wait)
		error = since->is_complete && may_go_on(since) ? EAGAIN : since->passing_error;
	if (error)
		request_reply_error(reading->request, error);
	return error != 0;
}

/* This may free the stream. */
static void work(struct since *since)
{
	if (may_go_on(since) && since->page.encoded.data)
		take_page(since);
	budget_count(&since->past->fs->budget, &since->counted_size,
		     since->text.capacity + bytes_size(since->page.encoded));
	readers_wake(&since->readers, is_readable(since), answer_read, since);
	if (may_go_on(since) && (!since->is_complete || since->is_stirred) &&
	    since->text.size < TEXT_SIZE_LOW)
		ask_page(since);
	if (since->is_released && !since->is_asking)
		since_free(since);
}

void since_look_again(struct past *past)
{
	list_for_each_item_safe (&past->streams, struct since, since) {
		since->is_stirred = true;
		since->passing_error = 0;
		work(since);
	}
}

void since_free_all(struct past *past)
{
	list_for_each_safe (&past->streams, at)
		since_free(list_item(at, struct since, link));
}

/* ---- the file ---- */

static void on_resolved(void *data, int error, const struct zk_past_answer *answer)
{
	struct since *since = data;

	since->is_asking = false;
	if (error)
		fail(since, error);
	else
		since->cursor = zk_past_after(answer->zxid);
	work(since);
}

void since_open(struct request *request, const struct old *old)
{
	struct zk_past_question resolve = {.kind = ZK_PAST_RESOLVE, .when = old->when};
	int error = budget_admit(&request->fs->budget, TEXT_SIZE_LOW);
	struct since *since;

	if (error) {
		request_reply_error(request, error);
		return;
	}
	since = mem_zalloc(sizeof(*since));
	since->past = old->past;
	since->credentials = credentials_new(request);
	since->opening = request_hold(request);
	since->older_count = zk_client_older(session_of(since))->count;
	readers_init(&since->readers);
	buf_init(&since->text, SIZE_MAX); /* TEXT_SIZE_LOW and one page */
	map_init(&since->judged);
	list_append(&since->past->streams, &since->link);
	loop_again(request->fs->loop); /* which starts past->tick */
	if (old->when.kind == ZK_WHEN_ZXID) {
		since->first_zxid = old->when.value > 0 ? old->when.value : 1;
		since->cursor.zxid = since->first_zxid;
	} else {
		ask(since, &resolve, on_resolved);
	}
	work(since);
}

void since_read(struct request *request, const struct fuse_file_info *fi, size_t size)
{
	struct since *since = since_of(fi);

	if (zkfs_read_is_for_cache(fi)) {
		request_reply_error(request, EINVAL);
		return;
	}
	if (since->complete_zxid != zk_client_last_zxid(session_of(since)))
		since->is_complete = false;
	readers_read(&since->readers, request, fi, size, 0, answer_read, since);
	work(since);
}

unsigned since_poll(const struct fuse_file_info *fi, struct fuse_pollhandle *poll)
{
	struct since *since = since_of(fi);

	return readers_poll(&since->readers, poll, is_readable(since));
}

void since_release(struct request *request, const struct fuse_file_info *fi)
{
	struct since *since = since_of(fi);

	since->is_released = true;
	work(since);
	request_reply_error(request, 0);
}
