/*
 * The copy is made in DIR/incomplete-backup, is read again there, and only then becomes DIR/zkfs-1.
 * So a backup that fails or is killed leaves nothing that a server or a restore would accept, and
 * the next one removes the rest.
 */
#include "replica/store/store_backup.h"

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "replica/store/data_dir.h"
#include "replica/store/privacy.h"
#include "replica/store/store_position.h"
#include "replica/store/store_reader.h"
#include "replica/store/store_work.h"
#include "src/base/disk.h"
#include "src/base/mem.h"

enum {
	GENERATION = 1, /* the copy's */
	PAGES_A_STEP = 1000,
};

struct backup {
	struct store_reader from;
	struct store_dir to;
	struct error *ret_error;
	store_backup_write_fn *write; /* NULL: the copy is that of from */
	void *data;
	bool is_evidence;

	/* the copy of the log */
	struct store_segment segment;
	struct store_batch batch;
	bool has_row;
	zxid_t committed_zxid; /* as the row that is copied says */
	zxid_t first_zxid;     /* 0: nothing follows the tree's zxid */
	zxid_t base_zxid;
	zxid_t last_zxid;
};

/* ---- the tree ---- */

static int run_copy(sqlite3 *to, struct store_db *from)
{
	sqlite3_backup *copy = sqlite3_backup_init(to, "main", from->sqlite, "main");
	int code = SQLITE_OK;

	while (copy && code == SQLITE_OK)
		code = sqlite3_backup_step(copy, PAGES_A_STEP);
	/* Without a copy it says why there is none. */
	if (!copy)
		return sqlite3_errcode(to);
	(void)sqlite3_backup_finish(copy); /* it reports less than the last step did */
	return code == SQLITE_DONE ? SQLITE_OK : code;
}

/* The copy is durable, but its name is not yet. */
static int copy_tree(struct backup *backup)
{
	struct store_db *from = &backup->from.tree.db;
	char *path = store_dir_tree(&backup->to, GENERATION);
	sqlite3 *to;
	int code;
	int error = 0;

	code = sqlite3_open_v2(path, &to, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE, NULL);
	if (code == SQLITE_OK)
		code = sqlite3_exec(to, "pragma synchronous = full", NULL, NULL, NULL);
	if (code == SQLITE_OK)
		code = run_copy(to, from);
	if (code != SQLITE_OK)
		error = error_set(backup->ret_error, -EIO, "%s can't be copied to %s: %s",
				  from->path, path, sqlite3_errstr(code));
	/* All its statements have ended. */
	(void)sqlite3_close(to);
	free(path);
	return error;
}

/* ---- the log ---- */

static int begin_log(struct backup *backup, const struct store_log_row *row)
{
	char *made = store_dir_new_log(&backup->to, GENERATION, "now");
	char *path = store_dir_log(&backup->to, GENERATION, row->first_zxid);
	int error = store_segment_make(&backup->to, made, backup->ret_error);

	if (!error)
		error = store_segment_name(&backup->to, made, path, backup->ret_error);
	if (!error)
		error = store_segment_open(&backup->segment, &backup->to, path, NULL,
					   backup->ret_error);
	backup->first_zxid = row->first_zxid;
	backup->base_zxid = row->previous_zxid;
	free(made);
	free(path);
	return error;
}

static int write_row(struct backup *backup)
{
	if (!backup->has_row)
		return 0;
	backup->has_row = false;
	backup->last_zxid = backup->batch.last_zxid;
	return store_segment_write(&backup->segment, &backup->batch, backup->ret_error);
}

static int copy_row(const struct store_log_row *row, void *data, struct error *ret_error)
{
	struct backup *backup = data;
	int error = write_row(backup);

	if (!error && backup->first_zxid == 0)
		error = begin_log(backup, row);
	store_batch_reset(&backup->batch, row->previous_zxid);
	backup->committed_zxid = row->committed_zxid;
	backup->has_row = true;
	return error;
}

static int copy_txn(zxid_t zxid, struct bytes txn, void *data, struct error *ret_error)
{
	struct backup *backup = data;

	store_batch_add(&backup->batch, zxid, txn, backup->committed_zxid);
	return 0;
}

/* A copy is databases alone, without WALs. */
static int empty_wal(struct backup *backup, const char *path)
{
	struct store_db db;
	int error = store_db_open(&db, NULL, path, backup->ret_error);

	if (error)
		return error;
	error = store_db_checkpoint(&db, SQLITE_CHECKPOINT_TRUNCATE, backup->ret_error);
	store_db_close(&db);
	return error;
}

static int copy_log(struct backup *backup)
{
	char *path;
	int error;

	store_batch_init(&backup->batch);
	error = store_reader_read_log(&backup->from, copy_row, copy_txn, backup, backup->ret_error);
	if (!error)
		error = write_row(backup);
	store_segment_close(&backup->segment);
	store_batch_release(&backup->batch);
	if (error || backup->first_zxid == 0)
		return error;
	path = store_dir_log(&backup->to, GENERATION, backup->first_zxid);
	error = empty_wal(backup, path);
	free(path);
	return error;
}

/* ---- the copy ---- */

/* A copy belongs to no server and to no ensemble, so it has neither a myid nor marks. */
static int write_state(struct backup *backup)
{
	const struct store_state_row *from = &backup->from.state;
	struct store_state_row now;
	struct store_state_row row = {
		.myid = STORE_MYID_NONE,
		.accepted_epoch = from->accepted_epoch,
		.current_epoch = from->current_epoch,
		.generation = GENERATION,
		.base_zxid = backup->base_zxid,
		.segment_zxid = backup->first_zxid,
		.logged_zxid = backup->last_zxid,
		.truncate_zxid = STORE_TRUNCATE_NONE,
		.standing = standing_traits(from->standing).is_blank ? ZAB_EMPTY : ZAB_COPY,
		.log_ends = 1,
	};
	int error;

	/* The server may have been closed or opened during the copy. */
	error = store_state_read(&backup->from.dir, &now, backup->ret_error);
	if (error)
		return error;
	row.is_closed = from->is_closed || now.is_closed;
	return store_state_make(&backup->to, &row, backup->ret_error);
}

static int copy_all(struct backup *backup, const char *directory)
{
	const struct store_options options = {.data_dir = directory, .myid = STORE_MYID_NONE};
	int error = store_dir_open(&backup->to, &options, backup->ret_error);

	backup->base_zxid = backup->from.tree.head.zxid;
	backup->last_zxid = backup->from.tree.head.zxid;
	if (!error && (privacy_inherit(backup->to.data, backup->from.dir.data) < 0 ||
		       privacy_inherit(backup->to.data, backup->from.dir.log) < 0))
		error = error_of_file(backup->ret_error, backup->to.data);
	if (!error)
		error = copy_tree(backup);
	if (!error)
		error = copy_log(backup);
	if (!error)
		error = write_state(backup);
	store_dir_close(&backup->to);
	return error;
}

static int count_row(const struct tree_row *row, void *data)
{
	size_t *count = data;

	(*count)++;
	return 0;
}

/* Reads the copy as a server would that is started with it. */
static int read_copy(struct backup *backup, const char *directory, size_t *ret_count)
{
	const struct store_loader loader = {.row = count_row,
					    .checks_digest = !backup->is_evidence};
	const struct store_options options = {
		.data_dir = directory, .myid = STORE_MYID_NONE, .keeps_format = true};
	struct store *store;
	int error =
		store_open(&options, &(struct store_events){0}, NULL, &store, backup->ret_error);

	if (error)
		return error;
	*ret_count = 0;
	error = store_load(store, &loader, ret_count, backup->ret_error);
	if (!error && !backup->is_evidence)
		error = store_tree_check_structure(&store->tree_worker.tree, backup->ret_error);
	if (!error && store_state(store)->logged_zxid != backup->last_zxid)
		error = error_set(backup->ret_error, -EIO,
				  "the copy in %s does not end at zxid 0x%" PRIx64, directory,
				  (uint64_t)backup->last_zxid);
	store_close(store);
	return error;
}

/* ---- the directory ---- */

/* Refuses another server's data, or a copy, of zkfsd or of Apache's server. */
static int check_free(const char *directory, struct error *ret_error)
{
	DIR *stream = disk_open_dir(directory);
	struct dirent *entry;
	int error = 0;

	if (!stream)
		return error_of_file(ret_error, directory);
	while (!error && (entry = readdir(stream)))
		if (strncmp(entry->d_name, "zkfs-", 5) == 0 ||
		    strncmp(entry->d_name, "version-", 8) == 0)
			error = error_set(ret_error, -EEXIST, "%s already holds data: %s",
					  directory, entry->d_name);
	(void)closedir(stream); /* it was only read */
	return error;
}

static int publish(const char *staging, const char *directory, struct error *ret_error)
{
	char *from = data_dir_databases(staging);
	char *to = data_dir_databases(directory);
	int error = data_dir_rename(from, to);

	if (error)
		(void)error_set(ret_error, error, "%s can't be renamed to %s: %s", from, to,
				strerror(-error));
	free(from);
	free(to);
	return error;
}

static int make_copy(struct backup *backup, const char *directory, size_t *ret_znode_count)
{
	char *staging = mem_printf("%s/incomplete-backup", directory);
	int lock_fd;
	int error = data_dir_lock_new(staging, &lock_fd);

	if (error == -EWOULDBLOCK)
		(void)error_set(backup->ret_error, error, "another backup is being written to %s",
				directory);
	else if (error)
		(void)error_set(backup->ret_error, error, "%s can't be created: %s", staging,
				strerror(-error));
	if (error)
		goto out;
	data_dir_remove_databases(staging);
	error = backup->write ? backup->write(staging, backup->data, backup->ret_error)
			      : copy_all(backup, staging);
	if (!error)
		error = read_copy(backup, staging, ret_znode_count);
	if (!error)
		error = publish(staging, directory, backup->ret_error);
	data_dir_remove_databases(staging);
	(void)rmdir(staging); /* the next backup uses one that stays */
	(void)close(lock_fd); /* it was only locked */
out:
	free(staging);
	return error;
}

static int copy_to(struct backup *backup, const char *directory, size_t *ret_znode_count)
{
	bool was_there = access(directory, F_OK) == 0;
	int error = data_dir_make(directory);

	if (error)
		return error_set(backup->ret_error, error, "%s can't be created: %s", directory,
				 strerror(-error));
	error = check_free(directory, backup->ret_error);
	if (!error)
		error = make_copy(backup, directory, ret_znode_count);
	if (error && !was_there)
		(void)rmdir(directory); /* the first failure is the one to report */
	return error;
}

int store_backup_make(const char *to, zxid_t last_zxid, store_backup_write_fn *write, void *data,
		      size_t *ret_znode_count, struct error *ret_error)
{
	struct backup backup = {
		.ret_error = ret_error, .write = write, .data = data, .last_zxid = last_zxid};

	return copy_to(&backup, to, ret_znode_count);
}

static int copy_store(const char *data_dir, const char *log_dir, const char *to, bool is_evidence,
		      struct store_backup_summary *ret_summary, struct error *ret_error)
{
	char *data = data_dir_databases(data_dir);
	char *log = data_dir_databases(log_dir);
	struct backup backup = {.ret_error = ret_error, .is_evidence = is_evidence};
	int error = store_reader_open(
		&backup.from, &(struct store_files){.data = data, .log = log, .accepts_copy = true},
		ret_error);

	if (!error && store_reader_is_empty_member(&backup.from))
		error = error_set(ret_error, -ENOENT,
				  "there is no data to copy: the server of %s has not received "
				  "any from its ensemble yet",
				  data_dir);
	if (!error)
		error = copy_to(&backup, to, &ret_summary->znode_count);
	if (!error)
		store_position_warn_of_copy(
			data, backup.last_zxid,
			store_position_of_copy(&backup.from.dir, &backup.from.state));
	if (error == -EBADMSG)
		(void)error_set(ret_error, error,
				"%s can't be backed up, because it or its copy is damaged: %s",
				data, ret_error->text);
	ret_summary->tree_zxid = backup.from.tree.head.zxid;
	ret_summary->last_zxid = backup.last_zxid;
	store_reader_close(&backup.from);
	free(data);
	free(log);
	return error;
}

int store_backup(const char *data_dir, const char *log_dir, const char *to,
		 struct store_backup_summary *ret_summary, struct error *ret_error)
{
	return store_advise(copy_store(data_dir, log_dir, to, false, ret_summary, ret_error),
			    ret_error);
}

int store_backup_as_evidence(const char *data_dir, const char *log_dir, const char *to,
			     struct error *ret_error)
{
	struct store_backup_summary summary;

	return copy_store(data_dir, log_dir, to, true, &summary, ret_error);
}
