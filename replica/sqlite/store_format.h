#ifndef REPLICA_SQLITE_FORMAT_H
#define REPLICA_SQLITE_FORMAT_H

/* A database's format is its user_version. A zkfsd refuses a format that it does not know. */
enum {
	/* Of state.db, the log and older trees; also the number in the directory's name, zkfs-1. */
	STORE_FORMAT = 1,
	/* Of the trees that this zkfsd writes (replica/store/store_tree_schema.h). */
	STORE_TREE_FORMAT = 3,
	/*
	 * Of state.db while the data may have grants, which 1.3.0 would ignore. Nothing else
	 * differs from STORE_FORMAT. The numbers between are left for trees.
	 */
	STORE_CLOSED_FORMAT = 100,
};

#endif
