#ifndef FS_ZKFS_DIR_H
#define FS_ZKFS_DIR_H

#include <sys/stat.h>

#include "fs/inode/node.h"

/*
 * The entries of .zkfs. Lookups, listings, modes and the choice of operations follow this table.
 * A new file needs a kind at the end of enum node_kind, a row in the table, and a case in
 * fs/virtual.c, for which the compiler asks.
 */
struct zkfs_entry {
	const char *name;
	mode_t type;         /* S_IFREG, S_IFLNK or S_IFDIR */
	enum node_kind kind; /* Directories have no node: fs/past serves them. */
};

/* They are in the order of a listing. The last one has no name. */
extern const struct zkfs_entry zkfs_entries[];

/* These find only entries that have nodes, and otherwise return NULL. */
const struct zkfs_entry *zkfs_entry_of_name(const char *name);
const struct zkfs_entry *zkfs_entry_of_kind(enum node_kind kind);

/*
 * The size of a text is not known before it is read. sendfile(2) and splice(2) use the page cache
 * despite direct_io, and would take a size of 0 for the end. So the files report one page, as those
 * of sysfs do, and refuse a READ for the page cache with EINVAL. Programs then use read(2).
 */
off_t zkfs_file_size(void);

#endif
