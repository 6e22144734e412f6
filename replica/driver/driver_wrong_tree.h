#ifndef REPLICA_DRIVER_WRONG_TREE_H
#define REPLICA_DRIVER_WRONG_TREE_H

#include "replica/driver/driver_impl.h"

/* Saves a wrong tree before it is replaced, and keeps its flag (data/wrong_tree.h). */
struct driver_wrong_tree {
	bool is_flagged;
	struct tree_saving *saving; /* NULL: no thread is at work */
	msec_t retry_ms;            /* 0: no attempt has failed */
};

/* This performs ZAB_SAVE_TREE. It tries until it succeeds. */
void driver_save_tree(struct driver *driver);
/* Call this in each turn, and at retry_ms. */
void driver_tend_wrong_tree(struct driver *driver);
void driver_close_wrong_tree(struct driver *driver);

#endif
