#ifndef TREE_TREE_BOUND_H
#define TREE_TREE_BOUND_H

#include "replica/tree/tree.h"

/* No znode's data and ACL together are larger than this. The bound never shrinks. */
size_t tree_znode_size_bound(const struct tree *tree);

#endif
