#ifndef REPLICA_SQLITE_STORE_DB_H
#define REPLICA_SQLITE_STORE_DB_H

#include <sqlite3.h>
#include <stdatomic.h>
#include <stdint.h>

#include "replica/sqlite/store_writer.h"
#include "src/base/bytes.h"
#include "src/base/error.h"

/*
 * One SQLite database of the store, and what all of them have in common: WAL,
 * synchronous=FULL, no checkpoint that nobody asked for, the marks that say
 * whose file it is, and errors as one sentence.
 *
 * Other programs may use the files, too, as SQLite lets them. A thread that needs a lock
 * that another holds waits for it, without an end, and the log says once for whom.
 * Writers need one only at their first write (store_writer.h).
 *
 * A connection is used by one thread at a time, and stays where it is while it is
 * open. Functions return 0, or a negative errno with the sentence in ret_error
 * (store.h lists them); -EAGAIN: another program has locked it, and waiting was
 * given up.
 */
struct store_db {
	sqlite3 *sqlite; /* NULL while it is closed */
	char *path;
	int format;                    /* store_format.h */
	struct store_writer *writer;   /* NULL: it only reads */
	const atomic_bool *is_hurried; /* set: waits have to end now; NULL: they never do */
	int64_t waits_since_ms;
	bool has_told; /* for whom it waits */
};

/* For messages: PRAGMA application_id of every file, "zkfs". */
enum { STORE_APPLICATION_ID = 0x7a6b6673 };

/*
 * Make a database with that schema at path, complete and synced, and close it.
 * Remains at path of an attempt that a crash ended are removed first. The
 * directory is not synced: the caller renames it to its name and does.
 */
int store_db_make(const char *vfs, const char *path, int page_size, const char *schema,
		  struct error *ret_error);
/* The same, for another format than STORE_FORMAT. */
struct store_db_layout {
	int format;
	int page_size;
	bool shrinks; /* no commit leaves a free page (auto_vacuum) */
};
int store_db_make_as(const char *vfs, const char *path, const struct store_db_layout *layout,
		     const char *schema, struct error *ret_error);

/*
 * Give a database that was just made its name, durably; directory_fd is where both
 * are. Whoever opened it by the old name keeps a WAL of that name, which stays.
 */
int store_db_rename(const char *from, const char *to, int directory_fd, struct error *ret_error);

/* Open one that is there. What it is and its format are checked. */
int store_db_open(struct store_db *db, const char *vfs, const char *path, struct error *ret_error);
/* Open it to read alone, whatever its journal mode is. */
int store_db_open_read_only(struct store_db *db, const char *path, struct error *ret_error);
/* The same, but the connection waits at most a second for any lock, and EIO is -EBADMSG. */
int store_db_open_in_passing(struct store_db *db, const char *path, struct error *ret_error);
/*
 * Open a database that doesn't count before it is whole. Nobody else gets into it, each page is
 * written once, and nothing is durable before store_db_end_filling. That leaves it as all others
 * are; it is closed next.
 */
int store_db_open_to_fill(struct store_db *db, const char *vfs, const char *path,
			  struct error *ret_error);
/* Sync what has been filled in so far, so that the end takes less time. */
int store_db_sync_filled(struct store_db *db, struct error *ret_error);
int store_db_end_filling(struct store_db *db, struct error *ret_error);
/* This connection is the database's only writer from its first write on. */
void store_db_keep_writing(struct store_db *db);
/* Take the write lock now, and keep it. */
int store_db_begin_writing(struct store_db *db, struct error *ret_error);
/* All statements must be finalized. The WAL stays as it is. */
void store_db_close(struct store_db *db);

/* The database is SQLITE_FCNTL_FILE_POINTER, and its WAL is SQLITE_FCNTL_JOURNAL_POINTER. */
sqlite3_file *store_db_file(const struct store_db *db, int which);

/* What SQLite just returned, as a sentence; never 0. */
int store_db_refuse(const struct store_db *db, struct error *ret_error);
/* The database holds what can't be there; -EBADMSG. */
int store_db_damaged(const struct store_db *db, struct error *ret_error, const char *format, ...)
	__attribute__((format(printf, 3, 4)));

int store_db_run(struct store_db *db, const char *sql, struct error *ret_error);
/* On failure, *ret_statement is NULL. */
int store_db_prepare(struct store_db *db, const char *sql, sqlite3_stmt **ret_statement,
		     struct error *ret_error);

/* The first column of the first row. */
int store_db_query_number(struct store_db *db, const char *sql, int64_t *ret_number,
			  struct error *ret_error);

/* The structure of all pages (PRAGMA integrity_check): lost rows leave traces in it. */
int store_db_check(struct store_db *db, struct error *ret_error);

/*
 * Copy the WAL into the database, so that the next commit begins the WAL anew.
 * Others may prevent it while they read or copy themselves. SQLITE_CHECKPOINT_PASSIVE
 * is then left to the next time. SQLITE_CHECKPOINT_TRUNCATE, which is for the
 * database's writer, does store_db_seal instead.
 */
int store_db_checkpoint(struct store_db *db, int mode, struct error *ret_error);

/* For the writer: copy the whole WAL and cut it to nothing, unless others are reading it. */
int store_db_try_to_empty_wal(struct store_db *db, bool *ret_is_empty, struct error *ret_error);
/* The same, but it waits for the others. */
int store_db_empty_wal(struct store_db *db, struct error *ret_error);

/*
 * For a WAL that can't be emptied: what lies behind its last commit, as a crash
 * may leave it, is cut off; and a commit that changes nothing follows those before,
 * so that damage to one of them is never taken for a torn last one (store_wal.h).
 */
int store_db_seal(struct store_db *db, struct error *ret_error);

/* Run a statement that gives no row, and reset it. */
int store_db_step(struct store_db *db, sqlite3_stmt *statement, struct error *ret_error);

/* Step a query. The caller resets it. */
int store_db_next_row(struct store_db *db, sqlite3_stmt *statement, bool *ret_has_row,
		      struct error *ret_error);

/* Binding a number to a parameter that is there can't fail. */
static inline void store_bind_number(sqlite3_stmt *statement, int index, int64_t number)
{
	(void)sqlite3_bind_int64(statement, index, number);
}

/* Null stays null, empty stays empty. Valid until the statement moves on. */
void store_bind_bytes(sqlite3_stmt *statement, int index, struct bytes bytes);
void store_bind_text(sqlite3_stmt *statement, int index, struct bytes text);
struct bytes store_column_bytes(sqlite3_stmt *statement, int column);

/* CRC-32 of columns: a number as 8 bytes, bytes with their size (-1: null) before them. */
uint32_t store_crc_number(uint32_t crc, int64_t number);
uint32_t store_crc_bytes(uint32_t crc, struct bytes bytes);

#endif
