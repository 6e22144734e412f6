#ifndef REPLICA_SQLITE_STORE_PROBE_H
#define REPLICA_SQLITE_STORE_PROBE_H

/*
 * The store relies on more than SQLite promises about its WAL:
 *
 *	- each write continues the one before, and a commit ends with a sync (store_append.h)
 *	- the header is synced before the first frame; a commit has each page once, in order, and
 *	  no padding (store_wal.h)
 *	- a WAL that was made in advance counts as empty (replica/store/store_spare.h)
 *
 * The probe lets the SQLite of this process commit to a database in memory, and watches. If any
 * of this is not so, the store uses plain SQLite: it combines no writes, makes no WAL in advance,
 * and does not inspect WALs. Commits are as durable, but slower, and damage in the WAL of a killed
 * server looks like the end of its log.
 */

/* NULL, or how SQLite differs on files like those of that VFS. NULL is the default VFS. */
const char *store_probe(const char *vfs);

/*
 * NULL, or why this process uses plain SQLite: store_probe(NULL), or ZKFSD_PLAIN_SQLITE=1 in the
 * environment. The first call decides. Any thread may call it.
 */
const char *store_plain_reason(void);

static inline bool store_is_plain(void)
{
	return store_plain_reason();
}

#endif
