#ifndef REPLICA_SQLITE_STORE_APPEND_H
#define REPLICA_SQLITE_STORE_APPEND_H

#include <sqlite3.h>
#include <stdint.h>

/*
 * An SQLite VFS for the log's writer. SQLite writes each frame of a WAL by two
 * calls, into the page cache, and then has the kernel look there for what to put
 * on the disk. For a commit of one transaction that is more work than the disk
 * write itself. Here a WAL's frames are gathered and reach the disk when SQLite
 * syncs them: by one write past the page cache (O_DIRECT), which is durable when
 * it returns (O_DSYNC).
 *
 *	- Only what continues the WAL's end is gathered; any other write, and all
 *	  other files, go to the VFS below as they come.
 *	- What is gathered is written from the beginning of its first block, and
 *	  zeros to the end of its last. So a WAL has to be written in order, and
 *	  what lies behind its end is lost.
 *	- A write past the file's end is synced once more: before Linux 6.7 ext4 can
 *	  lose a length that such a write gave (O_DSYNC covers the data alone). So
 *	  the file grows by more than is needed, in zeros, and the writes into these
 *	  cost nothing else; nor do those into a WAL that was made ahead.
 *	- Nothing of a commit is in the file before its sync, or before it exceeds
 *	  the buffer. Others, who read the WAL through the page cache, see it then.
 *	- A file system without O_DIRECT, and a VFS that a test puts below, get the
 *	  same writes by xWrite and xSync.
 *	- With plain SQLite (store_probe.h) nothing is gathered.
 *	- One thread at a time opens and closes WALs.
 */
struct store_append_vfs {
	sqlite3_vfs vfs; /* vfs.zName is the name to open a database with */
	sqlite3_vfs *below;
	bool is_direct;
	bool is_for_tree;
	int64_t full_size;    /* set by the owner: WALs end soon behind it; 0: not known */
	uint8_t *idle_buffer; /* of the WAL that was closed last, or NULL */
	char name[32];
};

/* below: the name of the VFS to build upon; NULL: the system's, the only one whose page cache is
 * bypassed. */
void store_append_vfs_init(struct store_append_vfs *append, const char *below);
/*
 * For the tree's WAL, which is reused from its beginning and read by checkpoints. Each run of
 * consecutive writes is gathered, wherever it begins, and goes through the page cache. Consecutive
 * frames are read ahead after the first write, so the connection must keep the writer's lock from
 * then on (store_db_keep_writing).
 */
void store_append_vfs_init_for_tree(struct store_append_vfs *append, const char *below);
/* All files of the VFS must be closed. */
void store_append_vfs_release(struct store_append_vfs *append);

#endif
