#ifndef T_SIM_CHECK_SUM_H
#define T_SIM_CHECK_SUM_H

#include <stdint.h>

#include "replica/tree/tree.h"

/* Hashes for comparing trees. Unlike a tree's digest, they cover ACLs and sessions too. */

/* Null data and empty data differ. */
uint64_t whole_check_hash(struct bytes data);
uint64_t znode_sum(const struct znode *znode, struct bytes path);
/* It does not depend on the order of the znodes, which differs in a tree that was loaded. */
uint64_t tree_sum(const struct tree *tree);

#endif
