/*
 * The source is a server's databases while it goes on to write them. Two reads
 * make one zxid of them:
 *
 *	1. the tree		a read transaction: the tree at zxid t, as long as it is open
 *	2. the log's segments	another for each, oldest first: transactions up to zxid l
 *
 * The tree is never ahead of the log, so t <= l, and the copy is the tree and the
 * transactions from t to l. Between the two the server may have removed the
 * segment that goes on from t, or have taken over another server's data: then both
 * begin again.
 *
 * state.db comes last, and is what makes a copy of it: without that no server
 * starts with the rest.
 */
#include "replica/store/store_backup.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "replica/store/data_dir.h"
#include "replica/store/store_segment.h"
#include "replica/store/store_state.h"
#include "replica/store/store_wal.h"
#include "src/base/assert.h"
#include "src/base/mem.h"

enum {
	GENERATION = 1, /* the copy's */
	PAGES_A_STEP = 1000,
	TRIES = 20,
	TRY_INTERVAL_MS = 100,
};

struct backup {
	struct store_dir from; /* not locked: only its names are used */
	struct store_dir to;
	struct store_refusal *ret_refusal;

	/* the source */
	struct store_state_row state;
	struct store_db tree;
	zxid_t tree_zxid;
	struct store_db *logs;
	size_t log_count;

	/* the copy of the log */
	struct store_segment segment;
	struct store_batch batch;
	bool copies_row;
	zxid_t committed_zxid; /* as the row that is copied says */
	zxid_t first_zxid;     /* 0: nothing is behind the tree's */
	zxid_t base_zxid;
	zxid_t last_zxid;
};

/* ---- copying a database ---- */

static int run_copy(sqlite3 *to, struct store_db *from)
{
	sqlite3_backup *copy = sqlite3_backup_init(to, "main", from->sqlite, "main");
	int code = SQLITE_OK;

	while (copy && code == SQLITE_OK)
		code = sqlite3_backup_step(copy, PAGES_A_STEP);
	/* Without a copy it says why there is none. */
	return copy ? sqlite3_backup_finish(copy) : sqlite3_errcode(to);
}

/* As it is in the transaction that from is in, or now. Durable, but for its name. */
static int copy_database(struct store_db *from, const char *path, struct store_refusal *ret_refusal)
{
	sqlite3 *to;
	int code;
	int error = 0;

	code = sqlite3_open_v2(path, &to, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE, NULL);
	if (code == SQLITE_OK)
		code = sqlite3_exec(to, "pragma synchronous = full", NULL, NULL, NULL);
	if (code == SQLITE_OK)
		code = run_copy(to, from);
	if (code != SQLITE_OK)
		error = store_refuse(ret_refusal, -EIO, "%s can't be copied to %s: %s", from->path,
				     path, sqlite3_errstr(code));
	/* All its statements have ended. */
	(void)sqlite3_close(to);
	return error;
}

/* ---- the source ---- */

/* By a copy of its own, which is checked as a server does it, and brought to today's format. */
static int read_state(struct backup *backup)
{
	char *from = store_dir_state(&backup->from);
	char *to = store_dir_state(&backup->to);
	struct store_state_db copy = {0};
	struct store_db db;
	int error = store_db_open_read_only(&db, from, backup->ret_refusal);

	if (!error) {
		error = copy_database(&db, to, backup->ret_refusal);
		store_db_close(&db);
	}
	if (!error)
		error = store_state_open(&copy, &backup->to, backup->ret_refusal);
	if (!error)
		backup->state = copy.row;
	store_state_close(&copy);
	if (!error)
		error = store_dir_remove(&backup->to, to, backup->ret_refusal);
	free(from);
	free(to);
	return error;
}

static int open_to_read(struct store_db *db, const char *path, struct store_refusal *ret_refusal)
{
	int error = store_db_open_read_only(db, path, ret_refusal);

	if (!error)
		error = store_db_run(db, "begin", ret_refusal);
	return error;
}

static int open_tree(struct backup *backup)
{
	char *path = store_dir_tree(&backup->from, backup->state.generation);
	int error = open_to_read(&backup->tree, path, backup->ret_refusal);

	/* From its first read on the transaction stays with what it has seen. */
	if (!error)
		error = store_db_query_number(&backup->tree, "select zxid from tree where id = 1",
					      &backup->tree_zxid, backup->ret_refusal);
	free(path);
	return error;
}

/*
 * SQLite ends a damaged log without a word where the damage is. A server that runs writes the file
 * meanwhile, and looked at it when it was started.
 */
static int check_wal(const struct backup *backup, const char *path)
{
	int fd = open(backup->from.data, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	int error = 0;

	/* The lock is the server's (store_dir.h), which waits for it if it comes just now. */
	if (fd >= 0 && flock(fd, LOCK_SH | LOCK_NB) == 0)
		error = store_wal_check(path, backup->ret_refusal);
	if (fd >= 0)
		(void)close(fd); /* it was only locked */
	return error;
}

static int open_logs(struct backup *backup)
{
	zxid_t *zxids = NULL;
	size_t count = 0;
	int64_t rows;
	int error = store_dir_list_logs(&backup->from, backup->state.generation, &zxids, &count,
					backup->ret_refusal);

	backup->logs = mem_zalloc((count + 1) * sizeof(*backup->logs));
	for (size_t i = 0; !error && i < count; i++) {
		char *path = store_dir_log(&backup->from, backup->state.generation, zxids[i]);
		struct store_db *log = &backup->logs[i];

		backup->log_count = i + 1;
		error = check_wal(backup, path);
		if (!error)
			error = open_to_read(log, path, backup->ret_refusal);
		if (!error)
			error = store_db_query_number(log, "select count(*) from log", &rows,
						      backup->ret_refusal);
		free(path);
	}
	free(zxids);
	return error;
}

static void close_source(struct backup *backup)
{
	for (size_t i = 0; i < backup->log_count; i++)
		if (backup->logs[i].sqlite)
			store_db_close(&backup->logs[i]);
	free(backup->logs);
	backup->logs = NULL;
	backup->log_count = 0;
	if (backup->tree.sqlite)
		store_db_close(&backup->tree);
}

/* What the log has to go on from is the tree's zxid. */
static int check_no_gap(struct backup *backup)
{
	struct store_segment_span span;
	zxid_t begin = backup->tree_zxid;
	bool has_rows;
	int error = 0;

	for (size_t i = backup->log_count; !error && i > 0; i--) {
		error = store_segment_span(&backup->logs[i - 1], &has_rows, &span,
					   backup->ret_refusal);
		if (!error && has_rows)
			begin = span.previous_zxid;
	}
	if (!error && begin > backup->tree_zxid)
		error = store_refuse(backup->ret_refusal, -EBADMSG,
				     "%s: the log goes on from zxid 0x%" PRIx64
				     ", but the tree ends at 0x%" PRIx64,
				     backup->from.log, (uint64_t)begin,
				     (uint64_t)backup->tree_zxid);
	return error;
}

static int open_source(struct backup *backup)
{
	int error = -EAGAIN;

	for (int i = 0; error && i < TRIES; i++) {
		if (i > 0)
			(void)sqlite3_sleep(TRY_INTERVAL_MS);
		close_source(backup);
		error = read_state(backup);
		if (!error)
			error = open_tree(backup);
		if (!error)
			error = open_logs(backup);
		if (!error)
			error = check_no_gap(backup);
	}
	return error;
}

/* ---- the log's copy ---- */

static int begin_log(struct backup *backup, const struct store_log_row *row)
{
	char *made = store_dir_new_log(&backup->to, GENERATION, "now");
	char *path = store_dir_log(&backup->to, GENERATION, row->first_zxid);
	int error = store_segment_make(&backup->to, made, backup->ret_refusal);

	if (!error)
		error = store_segment_name(&backup->to, made, path, backup->ret_refusal);
	if (!error)
		error = store_segment_open(&backup->segment, &backup->to, path, NULL,
					   backup->ret_refusal);
	backup->first_zxid = row->first_zxid;
	backup->base_zxid = row->previous_zxid;
	free(made);
	free(path);
	return error;
}

static int write_row(struct backup *backup)
{
	if (!backup->copies_row)
		return 0;
	backup->copies_row = false;
	backup->last_zxid = backup->batch.last_zxid;
	return store_segment_write(&backup->segment, &backup->batch, backup->ret_refusal);
}

static int copy_row(const struct store_log_row *row, void *data, struct store_refusal *ret_refusal)
{
	struct backup *backup = data;
	int error = write_row(backup);

	if (error || row->last_zxid <= backup->tree_zxid)
		return error;
	if (backup->first_zxid == 0)
		error = begin_log(backup, row);
	else if (row->previous_zxid != backup->last_zxid)
		error = store_refuse(ret_refusal, -EBADMSG,
				     "%s: the log has a gap behind zxid 0x%" PRIx64,
				     backup->from.log, (uint64_t)backup->last_zxid);
	store_batch_reset(&backup->batch, row->previous_zxid);
	backup->committed_zxid = row->committed_zxid;
	backup->copies_row = true;
	return error;
}

static int copy_txn(zxid_t zxid, struct bytes txn, void *data, struct store_refusal *ret_refusal)
{
	struct backup *backup = data;

	if (backup->copies_row)
		store_batch_add(&backup->batch, zxid, txn, backup->committed_zxid);
	return 0;
}

/* A copy is databases alone, without WALs. */
static int empty_wal(struct backup *backup, const char *path)
{
	struct store_db db;
	int error = store_db_open(&db, NULL, path, backup->ret_refusal);

	if (error)
		return error;
	error = store_db_checkpoint(&db, SQLITE_CHECKPOINT_TRUNCATE, backup->ret_refusal);
	store_db_close(&db);
	return error;
}

static int copy_log(struct backup *backup)
{
	char *path;
	int error = 0;

	for (size_t i = 0; !error && i < backup->log_count; i++)
		error = store_segment_read(&backup->logs[i], copy_row, copy_txn, backup,
					   backup->ret_refusal);
	if (!error)
		error = write_row(backup);
	store_segment_close(&backup->segment);
	if (error || backup->first_zxid == 0)
		return error;
	path = store_dir_log(&backup->to, GENERATION, backup->first_zxid);
	error = empty_wal(backup, path);
	free(path);
	return error;
}

/* ---- the copy ---- */

static int copy_tree(struct backup *backup)
{
	char *path = store_dir_tree(&backup->to, GENERATION);
	int error = copy_database(&backup->tree, path, backup->ret_refusal);

	free(path);
	return error;
}

static int write_state(struct backup *backup)
{
	struct store_state_row row = backup->state;

	if (backup->last_zxid < row.logged_zxid)
		return store_refuse(
			backup->ret_refusal, -EBADMSG,
			"%s: the log ends at zxid 0x%" PRIx64 ", but 0x%" PRIx64 " had been logged",
			backup->from.log, (uint64_t)backup->last_zxid, (uint64_t)row.logged_zxid);
	row.myid = STORE_MYID_NONE;
	row.generation = GENERATION;
	row.base_zxid = backup->base_zxid;
	row.segment_zxid = backup->first_zxid;
	row.logged_zxid = backup->last_zxid;
	row.truncate_zxid = STORE_TRUNCATE_NONE;
	row.log_ends = 1;
	if (row.standing != ZAB_EMPTY)
		row.standing = ZAB_COPY;
	return store_state_make(&backup->to, &row, backup->ret_refusal);
}

static int copy_all(struct backup *backup)
{
	int error = open_source(backup);

	backup->base_zxid = backup->tree_zxid;
	backup->last_zxid = backup->tree_zxid;
	if (!error)
		error = copy_tree(backup);
	if (!error)
		error = copy_log(backup);
	if (!error)
		error = write_state(backup);
	close_source(backup);
	return error;
}

/* What a failure leaves is no copy, and in the way of the next. */
static void remove_copy(struct backup *backup)
{
	char *state = store_dir_state(&backup->to);
	struct store_refusal refusal;

	/* The first failure is the one that is told. */
	(void)store_dir_remove(&backup->to, state, &refusal);
	(void)store_dir_remove_generation(&backup->to, GENERATION, &refusal);
	(void)rmdir(backup->to.data);
	free(state);
}

/* ---- reading it again ---- */

static int count_row(const struct tree_row *row, void *data)
{
	size_t *count = data;

	(*count)++;
	return 0;
}

/* As a server does it that is started with the copy. */
static int read_copy(const char *directory, zxid_t zxid, size_t *ret_count,
		     struct store_refusal *ret_refusal)
{
	static const struct store_loader loader = {.row = count_row};
	struct store_options options = {.data_dir = directory, .myid = STORE_MYID_NONE};
	struct store *store;
	int error = store_open(&options, &(struct store_events){0}, NULL, &store, ret_refusal);

	if (error)
		return error;
	*ret_count = 0;
	error = store_load(store, &loader, ret_count, ret_refusal);
	if (!error)
		ASSERT(store_state(store)->logged_zxid == zxid);
	store_close(store);
	return error;
}

/* ---- the directory ---- */

/* Another server's data, or a copy, of this or of Apache's. */
static int check_free(const char *directory, struct store_refusal *ret_refusal)
{
	DIR *stream = opendir(directory);
	struct dirent *entry;
	int error = 0;

	if (!stream)
		return store_refuse(ret_refusal, -errno, "%s: %s", directory, strerror(errno));
	while (!error && (entry = readdir(stream)))
		if (strncmp(entry->d_name, "zkfs-", 5) == 0 ||
		    strncmp(entry->d_name, "version-", 8) == 0)
			error = store_refuse(ret_refusal, -EEXIST, "%s holds data already: %s",
					     directory, entry->d_name);
	(void)closedir(stream); /* it was only read */
	return error;
}

static int make_directory(const char *directory, struct store_refusal *ret_refusal)
{
	int error = data_dir_make(directory);

	if (error)
		return store_refuse(ret_refusal, error, "%s can't be made: %s", directory,
				    strerror(-error));
	return check_free(directory, ret_refusal);
}

static int check_source(const struct backup *backup)
{
	char *state = store_dir_state(&backup->from);
	int error = 0;

	if (!store_dir_has(state))
		error = store_refuse(backup->ret_refusal, -ENOENT,
				     "there is no data to copy: %s: %s", state, strerror(errno));
	free(state);
	return error;
}

static int make_copy(struct backup *backup, const char *directory)
{
	struct store_options options = {.data_dir = directory, .myid = STORE_MYID_NONE};
	int error = check_source(backup);

	if (!error)
		error = make_directory(directory, backup->ret_refusal);
	if (error)
		return error;
	error = store_dir_open(&backup->to, &options, backup->ret_refusal);
	if (!error)
		error = copy_all(backup);
	if (error)
		remove_copy(backup);
	store_dir_close(&backup->to);
	return error;
}

int store_backup(const char *data_dir, const char *log_dir, const char *to,
		 struct store_backup_summary *ret_summary, struct store_refusal *ret_refusal)
{
	struct backup backup = {
		.from =
			{
				.data = data_dir_databases(data_dir),
				.log = data_dir_databases(log_dir),
				.data_fd = -1,
				.log_fd = -1,
			},
		.to = {.data_fd = -1, .log_fd = -1},
		.ret_refusal = ret_refusal,
	};
	int error;

	store_batch_init(&backup.batch);
	error = make_copy(&backup, to);
	if (!error)
		error = read_copy(to, backup.last_zxid, &ret_summary->znode_count, ret_refusal);
	ret_summary->tree_zxid = backup.tree_zxid;
	ret_summary->last_zxid = backup.last_zxid;
	store_batch_release(&backup.batch);
	store_dir_close(&backup.from);
	return error;
}
