#ifndef TREE_PREFETCH_H
#define TREE_PREFETCH_H

#include "replica/tree/tree.h"
#include "src/base/blob.h"

/*
 * Applying a transaction reads the transaction, the index, the znode, its Stat and its value, and
 * each of them leads to the next. Under load none is in the CPU's cache. A prefetch loads them for
 * a group of transactions together, so that the cache misses overlap. It changes nothing, and the
 * transactions need not be valid or committed.
 */
enum { PREFETCH_COUNT = 16 };

/* A group begins at every zxid for which this is true. */
static inline bool prefetch_is_due(zxid_t zxid)
{
	return zxid % PREFETCH_COUNT == 0;
}

/* Most records and requests begin with their path. Of any other, this returns some bytes. */
struct bytes prefetch_guess_path(struct bytes record);

/* count is PREFETCH_COUNT at most. The first function leaves out the values. */
void prefetch_znodes(const struct tree *tree, const struct bytes paths[], size_t count);
void prefetch_txns(const struct tree *tree, const struct blob *const txns[], size_t count);

#endif
