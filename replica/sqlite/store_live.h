#ifndef REPLICA_SQLITE_STORE_LIVE_H
#define REPLICA_SQLITE_STORE_LIVE_H

#include "replica/sqlite/store_db.h"

/*
 * These functions examine a database through a read-only connection, while another connection of
 * this process may write it. They never open the database file themselves, because closing that
 * descriptor would release SQLite's locks. -EBADMSG means damage; no other error does.
 */

/* The callback may sleep. It returns false to end the work. */
typedef bool store_live_fn(void *data);

/*
 * Evict the database and its WAL from the page cache, and read them again. Later reads then see
 * what the disk has. The call needs no transaction. It calls goes_on after each 2 MiB, and returns
 * -ECANCELED if that says so.
 */
int store_live_reread(struct store_db *db, store_live_fn *goes_on, void *data,
		      struct error *ret_error);

/* SQLite silently makes a database read-only if its header names an unknown write version. */
int store_live_check_header(struct store_db *db, struct error *ret_error);

/* Check that a restart would find every commit of the WAL. SQLite checks that only at a restart. */
int store_live_check_wal(struct store_db *db, struct error *ret_error);

/*
 * A guard calls goes_on regularly while the connection reads, and makes all reads fail once that
 * returns false. A progress handler would not do: before SQLite 3.41, integrity_check ignores it.
 */
struct store_live_guard {
	sqlite3_io_methods methods; /* The file points here. */
	const sqlite3_io_methods *below;
	sqlite3_file *file;
	store_live_fn *goes_on;
	void *data;
	unsigned read_count;
	bool has_stopped;
};

void store_live_begin_guard(struct store_live_guard *guard, struct store_db *db,
			    store_live_fn *goes_on, void *data);
/* Return false if the guard has stopped a read. The result of the statement means nothing then. */
bool store_live_end_guard(struct store_live_guard *guard);

#endif
