#ifndef REPLICA_SQLITE_OTHERS_H
#define REPLICA_SQLITE_OTHERS_H

/*
 * Other programs at the store's files: shells, backup tools, zkfsd --log. What
 * the kernel tells of them, for messages and for files that nobody else may have.
 *
 * Nothing here opens a database or its -shm: closing such a descriptor would
 * release the locks that SQLite holds in this process (fcntl(2), "Record locks").
 */

/*
 * "sqlite3 (process 4711)": a process that has an exclusive lock on the database
 * or its wal-index. NULL: none, or one that can't be seen from here. The caller
 * frees it.
 */
char *others_lock_holder(const char *database);

/*
 * Whether another descriptor may be open on a file on which no locks are held by
 * this process, a WAL. True also where the file system can't tell.
 */
bool others_have_open(const char *path);

#endif
