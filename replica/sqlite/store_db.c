#include "replica/sqlite/store_db.h"

#include <errno.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "replica/crc/crc.h"
#include "replica/sqlite/others.h"
#include "replica/sqlite/store_format.h"
#include "replica/sqlite/store_wal.h"
#include "src/base/assert.h"
#include "src/base/buf.h"
#include "src/base/endian.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/base/msec.h"

enum {
	/* Between two tries for a lock, at most. */
	TRY_INTERVAL_MS = 20,
	/* A shell that looks in holds a lock for moments, of which nobody wants to hear. */
	TELL_AFTER_MS = 1000,
	/* For who is in a hurry. */
	HURRIED_WAIT_MS = 1000,
	/* An older SQLite takes a STRICT table for damage. */
	STRICT_SINCE = 3037000,
};

static int errno_of(int code)
{
	/* SQLite reports this only if a WAL ends before a frame that was written to it. */
	if (code == SQLITE_IOERR_SHORT_READ)
		return -EBADMSG;
	switch (code & 0xff) {
	case SQLITE_FULL:
		return -ENOSPC;
	case SQLITE_CORRUPT:
	case SQLITE_NOTADB:
		return -EBADMSG;
	case SQLITE_NOMEM:
		return -ENOMEM;
	case SQLITE_BUSY:
		return -EAGAIN;
	case SQLITE_READONLY:
		return -EROFS;
	default:
		return -EIO;
	}
}

static int refuse_locked(const struct store_db *db, struct error *ret_error)
{
	char *holder = others_lock_holder(db->path);
	int error = error_set(ret_error, -EAGAIN, "%s is locked by %s", db->path,
			      holder ? holder : "another program");

	free(holder);
	return error;
}

int store_db_refuse(const struct store_db *db, struct error *ret_error)
{
	int error = errno_of(sqlite3_errcode(db->sqlite));
	int cause = sqlite3_system_errno(db->sqlite);
	const char *message = sqlite3_errmsg(db->sqlite);

	if (error == -EBADMSG && sqlite3_libversion_number() < STRICT_SINCE &&
	    strstr(message, "strict"))
		return error_set(ret_error, -ENOTSUP,
				 "%s was written by zkfsd 0.1.0 and needs SQLite 3.37, but this is "
				 "%s: start this zkfsd on the data once with a newer SQLite, and "
				 "make a backup there",
				 db->path, sqlite3_libversion());
	if (error == -EBADMSG)
		return error_set(ret_error, error, "%s is damaged: %s", db->path, message);
	if (error == -EAGAIN)
		return refuse_locked(db, ret_error);
	if (error == -ENOSPC || cause == ENOSPC || cause == EDQUOT)
		return error_set(ret_error, -ENOSPC, "%s: no space left on the disk", db->path);
	if (cause)
		return error_set(ret_error, error, "%s: %s (%s)", db->path, message,
				 strerror(cause));
	return error_set(ret_error, error, "%s: %s", db->path, message);
}

int store_db_damaged(const struct store_db *db, struct error *ret_error, const char *format, ...)
{
	char what[256];
	va_list args;

	/* A column that SQLite could not allocate looks empty. */
	if (db->sqlite && sqlite3_errcode(db->sqlite) == SQLITE_NOMEM)
		return store_db_refuse(db, ret_error);
	va_start(args, format);
	vsnprintf(what, sizeof(what), format, args);
	va_end(args);
	return error_set(ret_error, -EBADMSG, "%s is damaged: %s", db->path, what);
}

/* ---- waiting for others ---- */

static void tell_wait(struct store_db *db)
{
	char *holder = others_lock_holder(db->path);

	log_warn("store", "%s is locked by %s; zkfsd waits until it is free", db->path,
		 holder ? holder : "another program");
	free(holder);
	db->has_told = true;
}

static void tell_end_of_wait(struct store_db *db)
{
	if (db->has_told)
		log_info("store", "%s is free again, after %lld s", db->path,
			 (long long)(msec_monotonic() - db->waits_since_ms) / 1000);
	db->has_told = false;
}

/* SQLite calls it again and again, count from 0 on, until it gets the lock or a 0. */
static int wait_for_others(void *data, int count)
{
	struct store_db *db = data;
	int64_t waited_ms;

	if (count == 0)
		db->waits_since_ms = msec_monotonic();
	waited_ms = msec_monotonic() - db->waits_since_ms;
	if (db->is_hurried && atomic_load(db->is_hurried) && waited_ms >= HURRIED_WAIT_MS)
		return 0;
	if (waited_ms >= TELL_AFTER_MS && !db->has_told)
		tell_wait(db);
	(void)sqlite3_sleep(count < TRY_INTERVAL_MS ? count + 1 : TRY_INTERVAL_MS);
	return 1;
}

/* ---- statements ---- */

int store_db_run(struct store_db *db, const char *sql, struct error *ret_error)
{
	if (sqlite3_exec(db->sqlite, sql, NULL, NULL, NULL) != SQLITE_OK)
		return store_db_refuse(db, ret_error);
	tell_end_of_wait(db);
	return 0;
}

int store_db_prepare(struct store_db *db, const char *sql, sqlite3_stmt **ret_statement,
		     struct error *ret_error)
{
	int code = sqlite3_prepare_v3(db->sqlite, sql, -1, SQLITE_PREPARE_PERSISTENT, ret_statement,
				      NULL);

	/* Our own statements are right: a table or column that isn't there is damage. */
	if (code == SQLITE_ERROR)
		return store_db_damaged(db, ret_error, "%s", sqlite3_errmsg(db->sqlite));
	return code == SQLITE_OK ? 0 : store_db_refuse(db, ret_error);
}

int store_db_step(struct store_db *db, sqlite3_stmt *statement, struct error *ret_error)
{
	int error = 0;

	if (sqlite3_step(statement) != SQLITE_DONE)
		error = store_db_refuse(db, ret_error);
	else
		tell_end_of_wait(db);
	/* The result repeats what step said. */
	(void)sqlite3_reset(statement);
	return error;
}

int store_db_next_row(struct store_db *db, sqlite3_stmt *statement, bool *ret_has_row,
		      struct error *ret_error)
{
	int code = sqlite3_step(statement);

	if (code != SQLITE_ROW && code != SQLITE_DONE)
		return store_db_refuse(db, ret_error);
	*ret_has_row = code == SQLITE_ROW;
	return 0;
}

int store_db_query_number(struct store_db *db, const char *sql, int64_t *ret_number,
			  struct error *ret_error)
{
	sqlite3_stmt *statement;
	int error;

	error = store_db_prepare(db, sql, &statement, ret_error);
	if (error)
		return error;
	if (sqlite3_step(statement) == SQLITE_ROW)
		*ret_number = sqlite3_column_int64(statement, 0);
	else
		error = store_db_refuse(db, ret_error);
	(void)sqlite3_finalize(statement);
	return error;
}

/* integrity_check puts a heading before its finding, and reports a lack of memory as one. */
static int refuse_answer(const struct store_db *db, const char *text, struct error *ret_error)
{
	static const char label[] = "error code=";
	const char *newline = strrchr(text, '\n');
	const char *labelled = strstr(text, label);
	long code = labelled ? strtol(labelled + strlen(label), NULL, 10) : SQLITE_CORRUPT;

	if (code == SQLITE_NOMEM || code == SQLITE_IOERR_NOMEM)
		return error_set(ret_error, -ENOMEM, "%s: %s", db->path, strerror(ENOMEM));
	return store_db_damaged(db, ret_error, "%s", newline ? newline + 1 : text);
}

/* What a pragma answers must be this text. */
static int expect_text(struct store_db *db, const char *sql, const char *expected,
		       struct error *ret_error)
{
	sqlite3_stmt *statement;
	const char *text;
	int error;

	error = store_db_prepare(db, sql, &statement, ret_error);
	if (error)
		return error;
	if (sqlite3_step(statement) != SQLITE_ROW) {
		error = store_db_refuse(db, ret_error);
	} else {
		text = (const char *)sqlite3_column_text(statement, 0);
		if (!text)
			error = store_db_refuse(db, ret_error);
		else if (strcmp(text, expected) != 0)
			error = refuse_answer(db, text, ret_error);
	}
	/* journal_mode answers first, and fails at its end. */
	if (!error && sqlite3_step(statement) != SQLITE_DONE)
		error = store_db_refuse(db, ret_error);
	/* The result repeats what step said. */
	(void)sqlite3_finalize(statement);
	return error;
}

int store_db_check(struct store_db *db, struct error *ret_error)
{
	return expect_text(db, "pragma integrity_check(1)", "ok", ret_error);
}

/*
 * The change begins as a reader. Whoever is then to become a writer gets no lock that
 * another has, and SQLite does not wait for it.
 */
static int switch_journal(struct store_db *db, const char *mode, struct error *ret_error)
{
	char *pragma = mem_printf("pragma journal_mode = %s", mode);
	int error = -EAGAIN;

	for (int i = 0; error == -EAGAIN && (i == 0 || wait_for_others(db, i - 1)); i++)
		error = expect_text(db, pragma, mode, ret_error);
	if (!error)
		tell_end_of_wait(db);
	free(pragma);
	return error;
}

static int check_marks(struct store_db *db, struct error *ret_error)
{
	int64_t id, format;
	int error;

	error = store_db_query_number(db, "pragma application_id", &id, ret_error);
	if (!error && id != STORE_APPLICATION_ID)
		error = store_db_damaged(db, ret_error, "it is not a zkfsd database");
	if (!error)
		error = store_db_query_number(db, "pragma user_version", &format, ret_error);
	if (!error && format > STORE_TREE_FORMAT && format != STORE_CLOSED_FORMAT)
		error = error_set(ret_error, -ENOTSUP,
				  "%s is of format %lld, this zkfsd knows %d only: "
				  "it was written by a newer one",
				  db->path, (long long)format, STORE_TREE_FORMAT);
	if (!error && format < STORE_FORMAT)
		error = store_db_damaged(db, ret_error, "it has no format");
	if (!error)
		db->format = (int)format;
	return error;
}

/*
 * SQLite can't read a database in WAL mode where it can't create the WAL and its index, as on
 * read-only media. No server has such a database open, so it can be declared immutable.
 */
static bool is_immutable(const char *path)
{
	char *wal = mem_printf("%s-wal", path);
	char *index = mem_printf("%s-shm", path);
	char *copy = mem_strdup(path);
	struct stat status;
	bool is_unused = stat(wal, &status) < 0 || (status.st_size == 0 && access(index, F_OK) < 0);
	bool is_so = is_unused && access(dirname(copy), W_OK) < 0;

	free(copy);
	free(index);
	free(wal);
	return is_so;
}

static char *immutable_uri(const char *path)
{
	struct buf uri;

	buf_init(&uri, SIZE_MAX);
	buf_append_text(&uri, "file:");
	for (const char *at = path; *at; at++)
		buf_printf(&uri, "%%%02x", (unsigned char)*at);
	buf_append(&uri, "?immutable=1", sizeof("?immutable=1"));
	return (char *)uri.data;
}

static int connect_to(struct store_db *db, const char *vfs, const char *path, int flags,
		      struct error *ret_error)
{
	char *uri = flags & SQLITE_OPEN_READONLY && is_immutable(path) ? immutable_uri(path) : NULL;
	int code;

	db->path = mem_strdup(path);
	flags |= SQLITE_OPEN_NOMUTEX | (uri ? SQLITE_OPEN_URI : 0);
	code = sqlite3_open_v2(uri ? uri : path, &db->sqlite, flags, vfs);
	free(uri);
	if (code != SQLITE_OK)
		return store_db_refuse(db, ret_error);
	/* These can't fail on an open connection. */
	(void)sqlite3_extended_result_codes(db->sqlite, 1);
	(void)sqlite3_busy_handler(db->sqlite, wait_for_others, db);
	return 0;
}

/* While it opens a database, SQLite calls neither EIO nor an unknown schema format corruption. */
static bool has_unreadable_header(const struct store_db *db)
{
	int code = sqlite3_extended_errcode(db->sqlite);

	return code == SQLITE_IOERR_CORRUPTFS || code == SQLITE_ERROR;
}

static int open_with(struct store_db *db, const char *vfs, const char *path, int flags,
		     const atomic_bool *is_hurried, struct error *ret_error)
{
	struct stat status;
	int error;
	int on;

	*db = (struct store_db){.is_hurried = is_hurried};
	/* SQLite would take an empty file for a new database, and delete its WAL. */
	if (stat(path, &status) == 0 && S_ISREG(status.st_mode) && status.st_size <= 1)
		return error_set(ret_error, -EBADMSG, "%s is damaged: it is empty", path);
	error = connect_to(db, vfs, path, flags, ret_error);
	/* This can't fail on an open connection. */
	if (!error)
		(void)sqlite3_db_config(db->sqlite, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, &on);
	if (!error)
		error = store_db_run(db, "pragma synchronous = full; pragma wal_autocheckpoint = 0",
				     ret_error);
	if (!error)
		error = check_marks(db, ret_error);
	/* Somebody may have changed it while no server ran. */
	if (!error && (flags & SQLITE_OPEN_READWRITE))
		error = switch_journal(db, "wal", ret_error);
	if (error == -EIO && (flags & SQLITE_OPEN_READONLY) && has_unreadable_header(db))
		error = store_db_damaged(db, ret_error, "%s", sqlite3_errmsg(db->sqlite));
	if (error)
		store_db_close(db);
	return error;
}

int store_db_open(struct store_db *db, const char *vfs, const char *path, struct error *ret_error)
{
	return open_with(db, vfs, path, SQLITE_OPEN_READWRITE, NULL, ret_error);
}

int store_db_open_read_only(struct store_db *db, const char *path, struct error *ret_error)
{
	return open_with(db, NULL, path, SQLITE_OPEN_READONLY, NULL, ret_error);
}

int store_db_open_in_passing(struct store_db *db, const char *path, struct error *ret_error)
{
	static const atomic_bool is_hurried = true;

	return open_with(db, NULL, path, SQLITE_OPEN_READONLY, &is_hurried, ret_error);
}

int store_db_open_to_fill(struct store_db *db, const char *vfs, const char *path,
			  struct error *ret_error)
{
	int error = open_with(db, vfs, path, SQLITE_OPEN_READWRITE, NULL, ret_error);

	if (error)
		return error;
	error = store_db_run(db, "pragma synchronous = off; pragma locking_mode = exclusive",
			     ret_error);
	if (!error)
		error = switch_journal(db, "off", ret_error);
	if (error)
		store_db_close(db);
	return error;
}

int store_db_sync_filled(struct store_db *db, struct error *ret_error)
{
	sqlite3_file *file = store_db_file(db, SQLITE_FCNTL_FILE_POINTER);
	int code = file->pMethods->xSync(file, SQLITE_SYNC_NORMAL);

	return code == SQLITE_OK ? 0 : error_set(ret_error, -EIO, "%s can't be synced", db->path);
}

int store_db_end_filling(struct store_db *db, struct error *ret_error)
{
	int error = store_db_run(db, "pragma synchronous = full", ret_error);

	/* The file's header changes, and its sync is that of all pages before. */
	return error ? error : switch_journal(db, "wal", ret_error);
}

void store_db_keep_writing(struct store_db *db)
{
	if (!db->writer)
		db->writer = store_writer_new(db->sqlite);
}

int store_db_begin_writing(struct store_db *db, struct error *ret_error)
{
	store_db_keep_writing(db);
	return store_db_run(db, "begin immediate; commit", ret_error);
}

void store_db_close(struct store_db *db)
{
	/* A transaction that failed must not end without the lock. */
	if (db->writer && !sqlite3_get_autocommit(db->sqlite))
		(void)sqlite3_exec(db->sqlite, "rollback", NULL, NULL, NULL);
	store_writer_free(db->writer);
	/* Closing fails only when statements are left, which is a bug. */
	if (db->sqlite)
		ASSERT(sqlite3_close(db->sqlite) == SQLITE_OK);
	free(db->path);
	*db = (struct store_db){0};
}

/* A journal that stayed beside a new database would be rolled back into it. */
static int remove_remains(const char *vfs, const char *path, struct error *ret_error)
{
	static const char *const suffixes[] = {"", "-journal", "-wal", "-shm"};
	sqlite3_vfs *files = sqlite3_vfs_find(vfs);

	for (size_t i = 0; i < sizeof(suffixes) / sizeof(suffixes[0]); i++) {
		char *name = mem_printf("%s%s", path, suffixes[i]);
		int code = files->xDelete(files, name, 0);

		free(name);
		if (code != SQLITE_OK && code != SQLITE_IOERR_DELETE_NOENT)
			return error_set(ret_error, -EIO, "%s%s can't be removed", path,
					 suffixes[i]);
	}
	return 0;
}

int store_db_make_as(const char *vfs, const char *path, const struct store_db_layout *layout,
		     const char *schema, struct error *ret_error)
{
	struct store_db db = {0};
	char *marks;
	int error;

	error = remove_remains(vfs, path, ret_error);
	if (error)
		return error;
	marks = mem_printf("pragma page_size = %d; pragma synchronous = full; %s begin; "
			   "pragma application_id = %d; pragma user_version = %d; %s; commit",
			   layout->page_size, layout->shrinks ? "pragma auto_vacuum = full;" : "",
			   STORE_APPLICATION_ID, layout->format, schema);
	error = connect_to(&db, vfs, path, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE, ret_error);
	if (!error)
		error = store_db_run(&db, marks, ret_error);
	if (!error)
		error = switch_journal(&db, "wal", ret_error);
	store_db_close(&db);
	free(marks);
	return error;
}

int store_db_make(const char *vfs, const char *path, int page_size, const char *schema,
		  struct error *ret_error)
{
	const struct store_db_layout layout = {.format = STORE_FORMAT, .page_size = page_size};

	return store_db_make_as(vfs, path, &layout, schema, ret_error);
}

int store_db_rename(const char *from, const char *to, int directory_fd, struct error *ret_error)
{
	if (rename(from, to) != 0 || fsync(directory_fd) != 0)
		return error_of_file(ret_error, to);
	return 0;
}

sqlite3_file *store_db_file(const struct store_db *db, int which)
{
	sqlite3_file *file = NULL;
	int code = sqlite3_file_control(db->sqlite, "main", which, &file);

	ASSERT(code == SQLITE_OK && file);
	return file;
}

/* ---- the WAL ---- */

static bool is_busy(int code)
{
	return (code & 0xff) == SQLITE_BUSY;
}

/* Readers may stay for ever, so SQLite must not wait for them. */
int store_db_try_to_empty_wal(struct store_db *db, bool *ret_is_empty, struct error *ret_error)
{
	int code;

	(void)sqlite3_busy_handler(db->sqlite, NULL, NULL);
	code = sqlite3_wal_checkpoint_v2(db->sqlite, NULL, SQLITE_CHECKPOINT_TRUNCATE, NULL, NULL);
	(void)sqlite3_busy_handler(db->sqlite, wait_for_others, db);
	if (code != SQLITE_OK && !is_busy(code))
		return store_db_refuse(db, ret_error);
	*ret_is_empty = code == SQLITE_OK;
	return 0;
}

int store_db_empty_wal(struct store_db *db, struct error *ret_error)
{
	bool is_empty = false;
	int error = store_db_try_to_empty_wal(db, &is_empty, ret_error);

	for (int i = 0; !error && !is_empty; i++)
		error = wait_for_others(db, i) ? store_db_try_to_empty_wal(db, &is_empty, ret_error)
					       : refuse_locked(db, ret_error);
	if (!error)
		tell_end_of_wait(db);
	return error;
}

int store_db_checkpoint(struct store_db *db, int mode, struct error *ret_error)
{
	bool is_empty = false;
	int error;
	int code;

	if (mode == SQLITE_CHECKPOINT_PASSIVE) {
		code = sqlite3_wal_checkpoint_v2(db->sqlite, NULL, mode, NULL, NULL);
		return code == SQLITE_OK || is_busy(code) ? 0 : store_db_refuse(db, ret_error);
	}
	ASSERT(mode == SQLITE_CHECKPOINT_TRUNCATE);
	error = store_db_begin_writing(db, ret_error);
	if (!error)
		error = store_db_try_to_empty_wal(db, &is_empty, ret_error);
	return error || is_empty ? error : store_db_seal(db, ret_error);
}

/* Only a checkpoint tells, and there may be one of somebody else's, which takes its time. */
static int count_frames(struct store_db *db, int *ret_count, struct error *ret_error)
{
	int code = SQLITE_BUSY;

	for (int i = 0; is_busy(code) && (i == 0 || wait_for_others(db, i - 1)); i++)
		code = sqlite3_wal_checkpoint_v2(db->sqlite, NULL, SQLITE_CHECKPOINT_PASSIVE,
						 ret_count, NULL);
	if (code != SQLITE_OK)
		return store_db_refuse(db, ret_error);
	tell_end_of_wait(db);
	return 0;
}

/* As the database's writer, so that nobody adds to it. */
static int cut_wal(struct store_db *db, int64_t size, struct error *ret_error)
{
	sqlite3_file *file = store_db_file(db, SQLITE_FCNTL_JOURNAL_POINTER);
	sqlite3_int64 found;
	int code;

	code = file->pMethods->xFileSize(file, &found);
	if (code == SQLITE_OK && found > size)
		code = file->pMethods->xTruncate(file, size);
	if (code == SQLITE_OK && found > size)
		code = file->pMethods->xSync(file, SQLITE_SYNC_NORMAL);
	if (code != SQLITE_OK)
		return error_set(ret_error, -EIO, "%s-wal can't be cut", db->path);
	return 0;
}

int store_db_seal(struct store_db *db, struct error *ret_error)
{
	int64_t page_size;
	int count;
	int error;

	error = store_db_begin_writing(db, ret_error);
	/* Setting the version writes the first page, also when the value is the same. */
	if (!error) {
		char *commit = mem_printf("pragma user_version = %d", db->format);

		error = store_db_run(db, commit, ret_error);
		free(commit);
	}
	if (!error)
		error = store_db_query_number(db, "pragma page_size", &page_size, ret_error);
	if (!error)
		error = count_frames(db, &count, ret_error);
	if (error)
		return error;
	return cut_wal(db,
		       STORE_WAL_HEADER_SIZE + count * (STORE_WAL_FRAME_HEADER_SIZE + page_size),
		       ret_error);
}

void store_bind_bytes(sqlite3_stmt *statement, int index, struct bytes bytes)
{
	int code;

	/* SQLite takes a NULL pointer for null, whatever the size. */
	if (bytes_is_null(bytes))
		code = sqlite3_bind_null(statement, index);
	else
		code = sqlite3_bind_blob(statement, index, bytes.size > 0 ? bytes.data : "",
					 bytes.size, SQLITE_STATIC);
	ASSERT(code == SQLITE_OK);
}

void store_bind_text(sqlite3_stmt *statement, int index, struct bytes text)
{
	int code = sqlite3_bind_text(statement, index, text.data, text.size, SQLITE_STATIC);

	ASSERT(code == SQLITE_OK);
}

struct bytes store_column_bytes(sqlite3_stmt *statement, int column)
{
	const void *data = sqlite3_column_blob(statement, column);

	if (data)
		return bytes_of(data, (size_t)sqlite3_column_bytes(statement, column));
	return sqlite3_column_type(statement, column) == SQLITE_NULL ? BYTES_NULL : bytes_of("", 0);
}

uint32_t store_crc_number(uint32_t crc, int64_t number)
{
	uint8_t bytes[8];

	endian_put_u64(bytes, (uint64_t)number);
	return crc_add(crc, bytes, sizeof(bytes));
}

uint32_t store_crc_bytes(uint32_t crc, struct bytes bytes)
{
	crc = store_crc_number(crc, bytes.size);
	return crc_add(crc, bytes.data, bytes_size(bytes));
}
