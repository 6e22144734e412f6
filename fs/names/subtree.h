#ifndef FS_SUBTREE_H
#define FS_SUBTREE_H

#include "fs/request/request.h"

/*
 * A subtree: a znode with all that is below it, read to be made anew elsewhere
 * in one transaction. It is no snapshot: the transaction has to name each
 * version, and begins anew if one has changed.
 */
enum { SUBTREE_COUNT_MAX = 2000 };

struct subtree_item {
	struct list link;
	const struct subtree_item *parent; /* NULL for the top */
	char *path;
	struct value *value;
	bool is_file; /* shown as one */
	struct zk_stat stat;
	struct attrs attrs; /* with its mtime */
	struct zk_kind kind;
	/* It came with the ACL: the cache may miss unreadable children. */
	struct zk_stat newest_stat;
	size_t child_count;
	bool is_queue; /* it has a sequential child (fs/names/skip.h) */
	struct buf acl_buf;
	struct zk_acls acls;
	struct subtree *subtree;
	unsigned missing;
};

struct subtree {
	struct request *request; /* held */
	struct list items;       /* parents before their children */
	size_t count;
	size_t size; /* of its creates and deletes in a request, at least */
	size_t size_max;
	unsigned pending;
	int error;
	void (*then)(void *data, int error, struct subtree *subtree);
	void *data;
};

/*
 * Read a subtree that is to be moved, after settling the files in it.
 * then gets the subtree, which it frees; or NULL and
 *
 *	EXDEV  larger than size_max or SUBTREE_COUNT_MAX, or with an ACL that is masked
 *	EBUSY  it has a lock contender
 *	EPERM  another session's ephemeral is in it
 */
void subtree_read(struct request *request, struct bytes path, size_t size_max,
		  void (*then)(void *data, int error, struct subtree *subtree), void *data);
void subtree_free(struct subtree *subtree);

#endif
