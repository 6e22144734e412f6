#ifndef TREE_TREE_OBSERVER_H
#define TREE_TREE_OBSERVER_H

#include "replica/tree/tree.h"
#include "replica/tree/txn.h"

/*
 * An observer sees every znode just before it changes, which is enough to undo the change later
 * (replica/history). Loading and freeing a tree are not changes.
 */

/* The numbers are stored. */
enum tree_edit_kind {
	TREE_EDIT_CREATE,
	TREE_EDIT_DELETE,
	TREE_EDIT_SET_DATA,
	TREE_EDIT_SET_ACL,
	/* No client asked for this change, as with the statistics of a quota. */
	TREE_EDIT_UPKEEP,
};

struct tree_edit {
	enum tree_edit_kind kind;
	struct bytes path;
	const struct znode *znode;  /* NULL for a create */
	const struct znode *parent; /* for a create or a delete, which change it too */
	const struct zk_acls *acls; /* for a create */
	struct bytes data;          /* the new value, for a create or a setData */
	int32_t version;            /* the new one, for a setData */
	bool keeps_acls;            /* Only the value and the Stat change. */
};

/* An edit may also come outside a transaction. The callbacks must not change the tree. */
struct tree_observer {
	void (*begin_txn)(struct tree_observer *observer, const struct txn *txn);
	void (*edit)(struct tree_observer *observer, const struct tree_edit *edit);
	void (*end_txn)(struct tree_observer *observer, const struct tree *tree);
	/* The tree's owner gives it up. True: the observer keeps it, and will free it. */
	bool (*adopt)(struct tree_observer *observer, struct tree *tree);
};

/* A tree has one observer, or none (NULL). */
void tree_set_observer(struct tree *tree, struct tree_observer *observer);
struct tree_observer *tree_observer(const struct tree *tree);

/* Offer a tree that is no longer needed to its observer. False: the caller must free it. */
bool tree_give_to_observer(struct tree *tree);

/*
 * Report to the observer of old the edits that would turn it into other, without changing either.
 * The root is always reported. False: the edits are incomplete, because the trees are unrelated.
 */
bool tree_observe_difference(struct tree *old, const struct tree *other);

/*
 * Undo a change: create or replace a znode with exactly this row. The parent and the quotas stay
 * as they are. -ENOENT if it has no place.
 */
int tree_put_row(struct tree *tree, const struct tree_row *row);
/* The same for the Stat alone of a znode that exists. */
void tree_put_stat(struct tree *tree, struct bytes path, const struct znode_stat *stat);

#endif
