#ifndef REPLICA_SQLITE_STORE_RESYNC_H
#define REPLICA_SQLITE_STORE_RESYNC_H

#include "replica/sqlite/store_db.h"

/*
 * A resync makes a database as durable as it appears, before a start relies on it.
 *
 * When a sync fails, Linux marks the pages clean and keeps them in its cache. The next process
 * reads them, and its own sync succeeds without writing them (Rebello et al., "Can Applications
 * Recover from fsync Failures?", 2020). That process can't know whether this has happened, so:
 *
 *  1. The WAL is written again, in place and with the same bytes. A checkpoint is no substitute:
 *     if the power fails during it, the database needs the frames that the disk never got.
 *  2. The next checkpoint copies every frame again. That covers all doubtful pages of the database,
 *     because SQLite resets a WAL only after it has synced the database.
 *  3. Pages leave the cache before they are written again. If the first write to a new block fails
 *     on ext4 in Linux 6.12, the block stays marked as unwritten for as long as its page is cached.
 *     Later writes and syncs succeed, and yet the block reads as zeros after a remount.
 *
 * A resync writes as many bytes as the WAL has. It may be interrupted at any point.
 */

/*
 * This process must not have the database open. If another program holds the write lock, the call
 * waits, or else returns -EAGAIN after a second. store_resync_wal completes the work in that case.
 */
int store_resync(const char *vfs, const char *path, bool may_wait, struct error *ret_error);

/* The part that needs the write lock. The connection waits for the lock, and keeps it. */
int store_resync_wal(struct store_db *db, struct error *ret_error);

#endif
