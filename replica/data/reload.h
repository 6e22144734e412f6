#ifndef REPLICA_DATA_RELOAD_H
#define REPLICA_DATA_RELOAD_H

#include "replica/store/store.h"
#include "replica/tree/tree.h"

/*
 * Loads the tree of a running store again, for a replica that gave its tree up for a snapshot that
 * never arrived. The store's threads read the disk, and the loop builds the tree in slices of a few
 * milliseconds, so that the server keeps answering.
 *
 * The store must be idle at the beginning, and get no work until reload_free.
 */
struct reload;

/* The tree will have the log's transactions up to committed_zxid. */
struct reload *reload_new(struct store *store, bool extended_types, zxid_t committed_zxid);
/* Takes NULL. It may be called at any time. */
void reload_free(struct reload *reload);

enum {
	RELOAD_WAITS,     /* call again after the store's notify */
	RELOAD_CONTINUES, /* call again in the next turn */
	RELOAD_DONE,      /* the caller owns the tree */
};

/* Does one slice. Returns one of the above, or a negative errno. */
int reload_step(struct reload *reload, struct tree **ret_tree, struct error *ret_error);

#endif
