#ifndef TREE_SIZE_SCAN_H
#define TREE_SIZE_SCAN_H

#include "replica/tree/tree.h"
#include "src/zk/largest.h"

/*
 * Finds the largest values, lists and subtrees in small steps, between which the tree may change.
 * Writes keep no statistics for it. Readers get the result of the last complete pass.
 */
struct size_scan;

/* After the tree is freed, the scan may only be freed. */
struct size_scan *size_scan_new(struct tree *tree);
void size_scan_free(struct size_scan *scan);

/*
 * Visits about `count` znodes. If no pass is running, it begins one, unless the tree is unchanged
 * since the last one began. Returns whether the pass has more to do.
 */
bool size_scan_step(struct size_scan *scan, size_t count);

bool size_scan_has_result(const struct size_scan *scan);
/* The size of the largest value or list; 0 without a result. */
uint64_t size_scan_maximum(const struct size_scan *scan, enum zk_largest_kind kind);

/*
 * Reports the result, which must exist, without the znodes that were deleted since. A path is
 * hidden unless may_read accepts the ACLs of the znode and of all its ancestors.
 */
typedef bool size_scan_read_fn(const void *data, const struct znode *znode);
void size_scan_report(const struct size_scan *scan, size_scan_read_fn *may_read, const void *data,
		      struct zk_largest *ret_largest);

#endif
