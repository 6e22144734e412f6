#ifndef FS_NODE_IMPL_H
#define FS_NODE_IMPL_H

#include "fs/inode/node.h"

/* What node.c builds on. */

/* ---- node_slot.c ---- */

struct node_slot *node_slot_of_id(struct node_table *nodes, uint64_t nodeid);

/* A node with that path. It is in no table, but counts towards the size of nodes-> */
struct node *node_alloc(struct node_table *nodes, struct bytes path);
void node_free(struct node_table *nodes, struct node *node);

bool node_is_referenced(const struct node *node);
size_t node_cost(const struct node *node);

/* An attached child of that directory is gone. The directory is never freed here. */
void node_leave_parent(struct node_table *nodes, uint64_t parent_nodeid);

void node_add_record(struct list *records, const struct node_slot *slot, zxid_t czxid, zxid_t mzxid,
		     bool is_dir);

/* ---- node_bare.c ---- */

/* Replace a bare node with the full one. */
struct node *node_restore(struct node_table *nodes, struct node_slot *slot);
/* Free it, whatever references there are. */
void node_free_bare(struct node_table *nodes, struct node_slot *slot);

#endif
