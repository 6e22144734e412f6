#ifndef FS_FORGOTTEN_H
#define FS_FORGOTTEN_H

#include "fs/inode/node.h"

/*
 * A watcher knows the names of a directory longer than the kernel keeps their inodes. No watch
 * event says that a file has become a directory, and one-shot watches report a replacement during
 * an outage as a write. So a table keeps what each forgotten inode was.
 *
 * The table has a fixed size, and a full set drops its oldest record. A key includes the nodeid of
 * the directory, so no record is found after the directory itself was forgotten.
 */
struct forgotten {
	uint64_t key : 61;
	uint64_t is_dir : 1;
	uint64_t is_link : 1;
	uint64_t is_empty_dir : 1;
	zxid_t czxid; /* 0: the record is free */
};

/* An attached file or directory is being freed. was needs no key. */
void forgotten_add(struct node_table *nodes, const struct node_slot *slot, uint64_t dir_nodeid,
		   struct forgotten was);
/* The record of path in that directory, or NULL. */
struct forgotten *forgotten_find(struct node_table *nodes, uint64_t dir_nodeid, struct bytes path);

#endif
