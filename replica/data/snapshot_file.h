#ifndef REPLICA_IO_SNAPSHOT_FILE_H
#define REPLICA_IO_SNAPSHOT_FILE_H

#include <stdint.h>

#include "replica/store/store.h"

/*
 * A tree as a file in the format of Apache's server, and where there is room for it. All of it
 * takes as long as the disk does, so it is nothing for the loop's thread.
 */

/* Bytes that may be written to dir's disk until the server itself would be short of room. */
uint64_t snapshot_file_room(const char *dir);

/* A new file without a name, which goes with its descriptor. -1: errno tells. */
int snapshot_file_make(const char *dir);

/* The snapshot, which is that of zxid, in such a file. 0, or a negative errno with a sentence. */
int snapshot_file_write(const char *dir, struct store_snapshot *snapshot, zxid_t zxid, int *ret_fd,
			struct error *ret_error);

/* A copy that stays, as data_dir/snapshots/snapshot.ZXID; the oldest but three go. */
int snapshot_file_keep(const char *data_dir, int fd, zxid_t zxid);

#endif
