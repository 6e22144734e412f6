/*
 * The stored tree is the starting point. History takes it back to an earlier moment, and the log
 * takes it forward to a later one.
 */
#include "replica/data/backup_at.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "replica/data/backup_tree.h"
#include "replica/store/data_dir.h"
#include "replica/store/store_reader.h"
#include "replica/tree/replay.h"
#include "src/base/local_time.h"
#include "src/base/number.h"
#include "src/zk/past.h"

/* A running server makes its newest transactions readable with its next checkpoint. */
enum { PATIENCE_MS = 10000, PAUSE_NS = 200000000 };

struct backup {
	const struct config *config;
	const struct backup_at_request *request;
	struct store_files files;
	msec_t time_ms; /* of the moment, unless that is given as a zxid */

	struct store_reader reader;
	struct undo_log_rollback *rollback;
	zxid_t logged_zxid;
	zxid_t committed_zxid;
	bool may_lack_erase; /* The log may have an erase that the stored tree lacks. */
	zxid_t zxid;         /* of the moment; -1 while it is unknown */
	struct tree *tree;
	struct replay replay;
};

/* ---- finding the moment ---- */

static int note_row(const struct store_log_row *row, void *data, struct error *ret_error)
{
	struct backup *backup = data;
	bool is_member = config_is_ensemble(backup->config);

	backup->logged_zxid = number_max(backup->logged_zxid, row->last_zxid);
	backup->committed_zxid = number_max(backup->committed_zxid,
					    is_member ? row->committed_zxid : row->last_zxid);
	return 0;
}

static int note_txn(zxid_t zxid, struct bytes txn, void *data, struct error *ret_error)
{
	struct backup *backup = data;
	struct txn_header header;

	if (backup->request->when.kind != ZK_WHEN_ZXID && zxid > backup->reader.tree.head.zxid &&
	    txn_decode_header(txn, &header) == 0 && header.time <= backup->time_ms)
		backup->zxid = zxid;
	if (zxid > backup->reader.tree.head.zxid &&
	    memmem(txn.data, bytes_size(txn), ZK_PAST_ERASED_PATH, strlen(ZK_PAST_ERASED_PATH)))
		backup->may_lack_erase = true;
	return 0;
}

static int refuse_moment(const struct backup *backup, int code, struct error *ret_error)
{
	struct undo_log_span span = undo_log_rollback_span(backup->rollback);

	span.last_zxid = backup->committed_zxid;
	undo_log_describe_span(&span, ret_error);
	return error_set(ret_error, code, "that moment is %s: %s",
			 code == -EAGAIN ? "not known to be committed" : "out of range",
			 ret_error->text);
}

/* A store that was never written out has no rows, and no digest. */
static uint64_t stored_digest(const struct store_tree_head *head)
{
	struct tree *tree = tree_new(false);
	uint64_t digest = head->row_count > 0 ? head->digest : tree_digest(tree);

	tree_free(tree);
	return digest;
}

/* A member that is cut off goes on serving for up to syncLimit. */
static msec_t cut_off_ms(const struct config *config)
{
	return config_is_ensemble(config) ? (msec_t)config->tick_time_ms * config->sync_limit_ticks
					  : 0;
}

static bool has_seen_moment(const struct backup *backup)
{
	if (backup->request->when.kind == ZK_WHEN_ZXID || !config_is_ensemble(backup->config))
		return true;
	return msec_wall() > backup->time_ms + cut_off_ms(backup->config) &&
	       data_dir_is_locked(backup->files.data) &&
	       backup->request->has_leader(backup->config);
}

/* A committed transaction after the moment also proves that the member has all earlier ones. */
static int check_later_txn(struct backup *backup, struct error *ret_error)
{
	if (backup->committed_zxid > number_max(backup->zxid, backup->reader.tree.head.zxid) ||
	    undo_log_rollback_span(backup->rollback).last_ms > backup->time_ms)
		return 0;
	return error_set(
		ret_error, -EAGAIN,
		"this member may have missed changes before that time, because it has no later "
		"change and is not known to have a leader; use another member, or --at 0x%" PRIx64
		" for the last state that this one knows",
		(uint64_t)backup->zxid);
}

/* -EAGAIN: a server that is running may soon have what is missing. */
static int find_moment(struct backup *backup, struct error *ret_error)
{
	const struct store_tree_head *head = &backup->reader.tree.head;
	const struct zk_when *when = &backup->request->when;
	bool is_complete = has_seen_moment(backup); /* The files must be read after this. */
	struct undo_log_span span;
	int error = store_reader_open(&backup->reader, &backup->files, ret_error);

	if (error)
		return error;
	backup->rollback =
		undo_log_rollback_open(backup->files.data, head->zxid, stored_digest(head));
	if (!backup->rollback && errno != ENOENT)
		return error_set(ret_error, -errno, "the history in %s can't be read: %s",
				 backup->files.data, strerror(errno));
	if (!backup->rollback)
		return error_set(ret_error, -EAGAIN, "%s has no history that leads to its tree",
				 backup->files.data);
	backup->logged_zxid = backup->committed_zxid = head->zxid;
	backup->may_lack_erase = false;
	backup->zxid = when->kind == ZK_WHEN_ZXID ? when->value : -1;
	error = store_reader_read_log(&backup->reader, note_row, note_txn, backup, ret_error);
	if (!error && backup->zxid < 0)
		error = undo_log_rollback_find_zxid(backup->rollback, backup->time_ms,
						    &backup->zxid, ret_error);
	if (error && error != -ERANGE)
		return error;
	span = undo_log_rollback_span(backup->rollback);
	span.last_zxid = backup->logged_zxid;
	if (error || !undo_log_span_has(&span, backup->zxid))
		return refuse_moment(backup, -ERANGE, ret_error);
	if (backup->zxid > backup->committed_zxid)
		return refuse_moment(backup, -EAGAIN, ret_error);
	if (when->kind != ZK_WHEN_ZXID && backup->zxid <= head->zxid)
		error = undo_log_span_check_time(&span,
						 &(struct undo_log_time){backup->time_ms,
									 when->kind == ZK_WHEN_AGE,
									 msec_wall(), backup->zxid},
						 ret_error);
	return error || is_complete ? error : check_later_txn(backup, ret_error);
}

static void close_files(struct backup *backup)
{
	undo_log_rollback_close(backup->rollback);
	backup->rollback = NULL;
	store_reader_close(&backup->reader);
}

/* Only a rollback leaves erased values out, so it has to start after the erase. */
static int await_moment(struct backup *backup, struct error *ret_error)
{
	msec_t deadline_ms = msec_monotonic() + PATIENCE_MS + cut_off_ms(backup->config);
	int error;

	while (((error = find_moment(backup, ret_error)) == -EAGAIN ||
		(!error && backup->may_lack_erase)) &&
	       msec_monotonic() < deadline_ms && data_dir_is_locked(backup->files.data)) {
		close_files(backup);
		(void)nanosleep(&(struct timespec){.tv_nsec = PAUSE_NS},
				NULL); /* It may be cut short. */
	}
	return error;
}

/* ---- the tree of the moment ---- */

static void begin_tree(size_t row_count, void *data)
{
	tree_begin_load(((struct backup *)data)->tree, row_count);
}

static int load_row(const struct tree_row *row, void *data)
{
	return tree_load_next(((struct backup *)data)->tree, row);
}

static int load_session(session_id_t id, int32_t timeout_ms, void *data)
{
	return tree_load_session(((struct backup *)data)->tree, id, timeout_ms);
}

static int finish_tree(zxid_t zxid, uint64_t digest, struct error *why, void *data)
{
	struct backup *backup = data;

	if (tree_digest(backup->tree) != stored_digest(&backup->reader.tree.head))
		return error_set(why, -EBADMSG, "the tree in %s is damaged", backup->files.data);
	tree_set_zxid(backup->tree, zxid);
	tree_recount_quotas(backup->tree);
	return 0;
}

static int load_txn(zxid_t zxid, struct bytes txn, bool committed, struct error *why, void *data)
{
	struct backup *backup = data;

	if (zxid > backup->zxid || replay_txn(&backup->replay, zxid, txn) == 0)
		return 0;
	return error_set(why, -EBADMSG, "transaction 0x%" PRIx64 " in the log is damaged",
			 (uint64_t)zxid);
}

static int make_tree(struct backup *backup, struct error *ret_error)
{
	static const struct store_loader loader = {
		.begin = begin_tree,
		.row = load_row,
		.session = load_session,
		.tree_done = finish_tree,
		.txn = load_txn,
	};
	const struct backup_at_request *request = backup->request;
	int error;

	backup->tree = tree_new(backup->config->extended_types);
	replay_init(&backup->replay, backup->tree);
	error = store_reader_load(&backup->reader, &loader, backup, ret_error);
	replay_release(&backup->replay);
	if (error || backup->zxid >= tree_zxid(backup->tree))
		return error;
	return undo_log_rollback_run(backup->rollback, backup->tree, backup->zxid,
				     request->on_erased, request->data, ret_error);
}

/* ---- the copy ---- */

/* The accepted epoch is the server's, so that a restore continues above all that clients saw. */
static int write_copy(struct backup *backup, struct backup_at_summary *ret_summary,
		      struct error *ret_error)
{
	struct backup_tree copy = {
		.tree = backup->tree,
		.config = backup->config,
		.source = &backup->files,
		.accepted_epoch = number_max(backup->reader.state.accepted_epoch,
					     zxid_epoch(backup->logged_zxid)),
	};
	int error;

	ret_summary->zxid = tree_zxid(backup->tree);
	error = backup_tree_write(&copy, backup->request->dir, &ret_summary->znode_count,
				  ret_error);
	backup->tree = copy.tree;
	return error;
}

static int set_time(struct backup *backup, struct error *ret_error)
{
	const struct zk_when *when = &backup->request->when;
	msec_t now_ms = msec_wall();

	if (backup->config->history.retain_ms == 0 || backup->config->history.size_max == 0)
		return error_set(ret_error, -ENOTSUP, "history is switched off in %s",
				 backup->config->file);
	if (when->kind == ZK_WHEN_AGE)
		backup->time_ms = now_ms - when->value;
	else if (when->kind == ZK_WHEN_TIME)
		backup->time_ms = when->value;
	else if (when->kind == ZK_WHEN_LOCAL_TIME)
		backup->time_ms = local_time_to_wall(when->value);
	return backup->time_ms > now_ms
		       ? error_set(ret_error, -ERANGE, "that time is in the future")
		       : 0;
}

int backup_at(const struct config *config, const struct backup_at_request *request,
	      struct backup_at_summary *ret_summary, struct error *ret_error)
{
	char *data = data_dir_databases(config->data_dir);
	char *log = data_dir_databases(config->data_log_dir);
	struct backup backup = {
		.config = config,
		.request = request,
		.files = {.data = data, .log = log},
	};
	int error = set_time(&backup, ret_error);

	if (error)
		goto out;
	error = await_moment(&backup, ret_error);
	if (!error)
		error = make_tree(&backup, ret_error);
	if (!error)
		error = write_copy(&backup, ret_summary, ret_error);
	close_files(&backup);
out:
	tree_free(backup.tree);
	free(data);
	free(log);
	return error;
}
