#ifndef TREE_FOOTPRINT_H
#define TREE_FOOTPRINT_H

#include "replica/tree/znode.h"

/*
 * A footprint estimates the memory of a part of the tree, with what malloc and the hash tables add.
 * It depends on the data and not on the heap, so it falls with a delete, and a leader can compare
 * its own tree with a follower's limit.
 */
enum {
	FOOTPRINT_INDEX = 32,
	FOOTPRINT_ZNODE = sizeof(size_t) + sizeof(struct znode) + FOOTPRINT_INDEX,
	FOOTPRINT_BLOB = 24,
	FOOTPRINT_REST = 96,
	FOOTPRINT_PARENT = 32, /* The sender of a snapshot remembers each parent. */
	FOOTPRINT_OWNED = 88,  /* A table lists each ephemeral, container and TTL znode. */
	FOOTPRINT_SESSION = 512,
	FOOTPRINT_CONNECTION = 6144, /* A cgroup also pays for the kernel's socket. */
	FOOTPRINT_ACL = 96,
	/* A snapshot copies all ACLs, and a leader may send two snapshots at once. */
	FOOTPRINT_ACL_COPIES = 3,
};

/* Return what a znode takes besides FOOTPRINT_ZNODE, its name, its data and its ACL. */
static inline size_t footprint_extra(const struct znode_stat *stat, size_t path_size,
				     size_t data_size)
{
	size_t size = data_size > ZNODE_INLINE_SIZE_MAX ? FOOTPRINT_BLOB : 0;

	if (stat->version || stat->cversion || stat->aversion || stat->ephemeral_owner)
		size += FOOTPRINT_REST;
	if (stat->cversion)
		size += FOOTPRINT_PARENT;
	return stat->ephemeral_owner ? size + FOOTPRINT_OWNED + path_size : size;
}

static inline size_t footprint_of_acls(size_t count, size_t encoded_size)
{
	return FOOTPRINT_ACL_COPIES * (count * FOOTPRINT_ACL + encoded_size);
}

#endif
