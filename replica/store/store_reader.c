/*
 * Read transactions fix the view, in this order:
 *
 *	1. the tree		at zxid t
 *	2. the log's segments	oldest first, up to zxid l
 *
 * The tree is never ahead of the log, so t <= l. Meanwhile a running server may remove the segment
 * that continues from t, truncate its log, or install a snapshot. state.db is read before and after
 * to detect that, and the reader then starts again.
 */
#include "replica/store/store_reader.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "replica/sqlite/store_wal.h"
#include "replica/store/data_dir.h"
#include "replica/store/store_log_place.h"
#include "replica/store/store_position.h"
#include "replica/store/store_quarantine.h"
#include "replica/store/store_recover.h"
#include "src/base/disk.h"
#include "src/base/mem.h"

enum { TRIES = 20, TRY_INTERVAL_MS = 100 };

/* ---- opening ---- */

/*
 * SQLite silently ends a damaged WAL where the damage is. The check needs a file that does not
 * change; a running server made it when it started.
 */
static int check_wal(const struct store_reader *reader, const char *path, struct error *ret_error)
{
	int fd = open(reader->dir.data, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	int error = 0;

	/* A server that starts just now waits for this lock (store_dir.h). */
	if (reader->is_locked || (fd >= 0 && flock(fd, LOCK_SH | LOCK_NB) == 0))
		error = store_wal_check(path, ret_error);
	if (fd >= 0)
		(void)close(fd); /* it was only locked */
	return error;
}

static int open_segment(struct store_reader *reader, zxid_t first_zxid, struct error *ret_error)
{
	char *path = store_dir_log(&reader->dir, reader->state.generation, first_zxid);
	struct store_db *log = &reader->logs[reader->log_count++];
	int64_t row_count;
	int error = check_wal(reader, path, ret_error);

	if (!error)
		error = store_db_open_read_only(log, path, ret_error);
	if (!error)
		error = store_db_run(log, "begin", ret_error);
	/* A transaction keeps the state that its first read has seen. */
	if (!error)
		error = store_db_query_number(log, "select count(*) from log", &row_count,
					      ret_error);
	free(path);
	return error;
}

static int open_logs(struct store_reader *reader, struct error *ret_error)
{
	zxid_t *first_zxids = NULL;
	size_t count = 0;
	bool is_needed;
	int error = store_log_place_look(&reader->dir, &reader->state, reader->tree.head.zxid,
					 &is_needed, ret_error);

	/* The position is read before the log, which a running server only extends. */
	reader->logged_zxid = store_position_find(&reader->dir, &reader->state);
	if (!error && is_needed)
		error = store_dir_list_logs(&reader->dir, reader->state.generation, &first_zxids,
					    &count, ret_error);
	reader->logs = mem_zalloc((count + 1) * sizeof(*reader->logs));
	for (size_t i = 0; !error && i < count; i++)
		error = open_segment(reader, first_zxids[i], ret_error);
	free(first_zxids);
	return error;
}

static int check_log_reaches_tree(struct store_reader *reader, struct error *ret_error)
{
	struct store_segment_span span;
	bool has_rows = false;
	int error = 0;

	for (size_t i = 0; !error && !has_rows && i < reader->log_count; i++)
		error = store_segment_span(&reader->logs[i], &has_rows, &span, ret_error);
	if (error || !has_rows || span.previous_zxid <= reader->tree.head.zxid)
		return error;
	return error_set(
		ret_error, -EBADMSG,
		"%s: the log continues from zxid 0x%" PRIx64 ", but the tree ends at 0x%" PRIx64,
		reader->dir.log, (uint64_t)span.previous_zxid, (uint64_t)reader->tree.head.zxid);
}

static int check_unchanged(const struct store_reader *reader, struct error *ret_error)
{
	const struct store_state_row *before = &reader->state;
	struct store_state_row now;
	int error = store_state_read(&reader->dir, &now, ret_error);

	if (error)
		return error;
	if (now.generation == before->generation && now.truncate_zxid == before->truncate_zxid &&
	    now.current_epoch == before->current_epoch &&
	    store_position_find(&reader->dir, &now) >= reader->logged_zxid)
		return 0;
	return error_set(ret_error, -EAGAIN,
			 "%s keeps changing because its server is synchronizing: try again",
			 reader->dir.data);
}

static void close_databases(struct store_reader *reader)
{
	for (size_t i = 0; i < reader->log_count; i++)
		if (reader->logs[i].sqlite)
			store_db_close(&reader->logs[i]);
	free(reader->logs);
	reader->logs = NULL;
	reader->log_count = 0;
	store_tree_close(&reader->tree);
}

static int open_tree(struct store_reader *reader, struct error *ret_error)
{
	char *path = store_dir_tree(&reader->dir, reader->state.generation);
	int error = disk_exists(path)
			    ? store_tree_open_read_only(&reader->tree, &reader->dir,
							reader->state.generation, ret_error)
			    : error_set(ret_error, -EBADMSG, "%s is missing", path);

	free(path);
	return error;
}

static int open_databases(struct store_reader *reader, struct error *ret_error)
{
	int error = store_state_read(&reader->dir, &reader->state, ret_error);

	if (!error && standing_traits(reader->state.standing).is_given_up &&
	    !reader->may_be_given_up)
		error = store_quarantine_refuse(reader->dir.data, ret_error);
	if (!error)
		error = open_tree(reader, ret_error);
	if (error || reader->skips_log)
		return error;
	error = open_logs(reader, ret_error);
	if (!error)
		error = check_log_reaches_tree(reader, ret_error);
	reader->has_bad_log = error != 0 && error != -EBUSY;
	return error ? error : check_unchanged(reader, ret_error);
}

/* Only a server that holds the lock can be the reason for an error that goes away. */
static bool is_served(const struct store_reader *reader)
{
	return !reader->is_locked && data_dir_is_locked(reader->dir.data);
}

int store_reader_open(struct store_reader *reader, const struct store_files *files,
		      struct error *ret_error)
{
	char *state;
	int error;

	*reader = (struct store_reader){
		.dir = {.data = mem_strdup(files->data),
			.log = mem_strdup(files->log),
			.data_fd = -1,
			.log_fd = -1,
			.accepts_copy = files->accepts_copy},
		.is_locked = files->is_locked,
		.skips_log = files->skips_log,
		.may_be_given_up = files->may_be_given_up,
	};
	state = store_dir_state(&reader->dir);
	error = disk_exists(state) ? 0 : -errno;
	if (error)
		(void)error_set(ret_error, error, "there is no data to copy: %s: %s", state,
				strerror(-error));
	free(state);
	if (error)
		return error;
	error = open_databases(reader, ret_error);
	for (int tries = 1; error && tries < TRIES && is_served(reader); tries++) {
		close_databases(reader);
		(void)sqlite3_sleep(TRY_INTERVAL_MS);
		error = open_databases(reader, ret_error);
	}
	return error;
}

void store_reader_close(struct store_reader *reader)
{
	close_databases(reader);
	store_dir_close(&reader->dir);
}

bool store_reader_is_empty_member(const struct store_reader *reader)
{
	const struct store_state_row *state = &reader->state;

	if (state->standing == STORE_STANDING_UNKNOWN)
		return state->myid != STORE_MYID_NONE && state->current_epoch == 0 &&
		       reader->tree.head.zxid == 0;
	return state->myid != STORE_MYID_NONE && standing_traits(state->standing).is_blank;
}

/* ---- the log ---- */

struct walk {
	const struct store_reader *reader;
	store_row_fn *on_row;
	store_txn_fn *on_txn;
	void *data;
	bool has_begun;
	bool takes_row;
	zxid_t last_zxid;
};

/* A server that stopped during a truncation has declared the rest of its log invalid. */
static bool is_void(const struct walk *walk, zxid_t zxid)
{
	zxid_t end = walk->reader->state.truncate_zxid;

	return end != STORE_TRUNCATE_NONE && zxid > end;
}

static int visit_row(const struct store_log_row *row, void *data, struct error *ret_error)
{
	struct walk *walk = data;
	bool follows = walk->has_begun ? row->previous_zxid == walk->last_zxid
				       : row->previous_zxid <= walk->last_zxid;

	walk->takes_row =
		row->last_zxid > walk->reader->tree.head.zxid && !is_void(walk, row->first_zxid);
	if (!walk->takes_row)
		return 0;
	if (!follows)
		return error_set(ret_error, -EBADMSG, "%s: the log has a gap after zxid 0x%" PRIx64,
				 walk->reader->dir.log, (uint64_t)walk->last_zxid);
	walk->has_begun = true;
	return walk->on_row ? walk->on_row(row, walk->data, ret_error) : 0;
}

static int visit_txn(zxid_t zxid, struct bytes txn, void *data, struct error *ret_error)
{
	struct walk *walk = data;

	if (!walk->takes_row || is_void(walk, zxid))
		return 0;
	walk->last_zxid = zxid;
	return walk->on_txn(zxid, txn, walk->data, ret_error);
}

int store_reader_read_log(struct store_reader *reader, store_row_fn *on_row, store_txn_fn *on_txn,
			  void *data, struct error *ret_error)
{
	struct walk walk = {
		.reader = reader,
		.on_row = on_row,
		.on_txn = on_txn,
		.data = data,
		.last_zxid = reader->tree.head.zxid,
	};
	int error = 0;

	for (size_t i = 0; !error && i < reader->log_count; i++)
		error = store_segment_read(&reader->logs[i], visit_row, visit_txn, &walk,
					   ret_error);
	if (error || walk.last_zxid >= reader->logged_zxid)
		return error;
	return error_set(ret_error, -EBADMSG,
			 "%s: the log ends at zxid 0x%" PRIx64 ", but 0x%" PRIx64
			 " had been logged",
			 reader->dir.log, (uint64_t)walk.last_zxid, (uint64_t)reader->logged_zxid);
}

/* ---- everything ---- */

struct load {
	const struct store_loader *loader;
	void *data;
	zxid_t tree_zxid;
};

static int load_txn(zxid_t zxid, struct bytes txn, void *data, struct error *ret_error)
{
	const struct load *load = data;

	if (zxid <= load->tree_zxid || !load->loader->txn)
		return 0;
	return load->loader->txn(zxid, txn, true, ret_error, load->data);
}

int store_reader_load(struct store_reader *reader, const struct store_loader *loader, void *data,
		      struct error *ret_error)
{
	struct load load = {.loader = loader, .data = data, .tree_zxid = reader->tree.head.zxid};
	int error = store_tree_load(&reader->tree, loader, data, ret_error);

	if (error || reader->skips_log)
		return error;
	error = store_reader_read_log(reader, NULL, load_txn, &load, ret_error);
	reader->has_bad_log = error != 0;
	return error;
}

/* ---- the checks of a start ---- */

static int check_state(const struct store_reader *reader, struct error *ret_error)
{
	char *path = store_dir_state(&reader->dir);
	struct store_state_row known = reader->state;
	struct store_db db = {0};
	int error = check_wal(reader, path, ret_error);

	if (!error)
		error = store_db_open_read_only(&db, path, ret_error);
	if (!error)
		error = store_db_check(&db, ret_error);
	if (!error)
		error = store_position_apply(&reader->dir, &known, ret_error);
	store_db_close(&db);
	free(path);
	return error;
}

int store_reader_check_like_start(struct store_reader *reader, size_t history_size_max,
				  struct error *ret_error)
{
	const struct store_state_row *state = &reader->state;
	int error = check_state(reader, ret_error);

	/* In these cases, a start changes the log before it reads it. */
	if (error || reader->skips_log || state->segment_zxid == 0 ||
	    state->truncate_zxid != STORE_TRUNCATE_NONE ||
	    store_log_place_is_gone(&reader->dir, state->generation))
		return error;
	return store_recover_check(&reader->dir, state, reader->tree.head.zxid, history_size_max,
				   ret_error);
}
