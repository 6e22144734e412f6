#ifndef REPLICA_SQLITE_STORE_WRITER_H
#define REPLICA_SQLITE_STORE_WRITER_H

#include <sqlite3.h>

/*
 * The lock of a database's one writer, kept between its transactions.
 *
 * SQLite takes a WAL's write lock for each transaction (and for a checkpoint that
 * is not passive), and gives it back. Between two commits any other program may
 * take it: a shell by `begin immediate`, a backup tool by a checkpoint. The next
 * commit would wait for it, for as long as it likes; and what it wrote or emptied
 * would be in the place where the log's writer goes on (store_append.h).
 *
 * A connection that has a store_writer takes the lock as SQLite wants it, the
 * first time it writes, and keeps it until it is closed. From then on
 *
 *	- no commit waits for anybody, and each takes two system calls less
 *	- others read as ever; when they want to write, SQLite tells them that the
 *	  database is locked
 *	- their checkpoints are refused as busy, because the checkpoint lock is kept too.
 *	  Before 3.51.3, one that overlaps a reset of the WAL can damage the database.
 *
 * It stands between SQLite and the file of the database: xShmLock is the only
 * method that it has of its own. The locks are bytes 120 and 121 of the wal-index
 * (https://www.sqlite.org/walformat.html, "WAL Locks").
 */
struct store_writer;

/* For a connection that was just opened. NULL if its VFS has no wal-index. */
struct store_writer *store_writer_new(sqlite3 *sqlite);

/* Give the locks back. The connection must be in no transaction, and be closed next. Takes NULL. */
void store_writer_free(struct store_writer *writer);

#endif
