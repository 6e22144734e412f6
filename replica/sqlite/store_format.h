#ifndef REPLICA_SQLITE_FORMAT_H
#define REPLICA_SQLITE_FORMAT_H

/* A database's format is its user_version. A zkfsd refuses a format that it does not know. */
enum {
	/* Of state.db, the log and older trees; also the number in the directory's name, zkfs-1. */
	STORE_FORMAT = 1,
	/* Of the trees that this zkfsd writes (replica/store/store_tree_schema.h). */
	STORE_TREE_FORMAT = 3,
};

#endif
