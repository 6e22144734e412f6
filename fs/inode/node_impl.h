#ifndef FS_NODE_IMPL_H
#define FS_NODE_IMPL_H

#include "fs/inode/node.h"

/* What node.c, node_age.c and node_bare.c share. */

/* ---- node.c ---- */

/* A node with that path. It is in no table, but counts towards the size of fs->nodes. */
struct node *node_alloc(struct fs *fs, struct bytes path);
void node_free(struct fs *fs, struct node *node);

/* Make the node the most recent one. */
void node_note_use(struct fs *fs, struct node *node);
/* Take it out of the list that its age has put it in. */
void node_leave_age(struct fs *fs, struct node *node);

/* An attached child of that directory is gone. The directory is never freed here. */
void node_leave_parent(struct fs *fs, uint64_t parent_nodeid);

static inline struct node *node_of_full_slot(const struct node_slot *slot)
{
	return list_item(slot, struct node, slot);
}

/* ---- node_bare.c ---- */

/* Replace an idle node with its bare form. False: it has state that the bare form lacks. */
bool node_strip(struct fs *fs, struct node *node);
/* Replace a bare node with the full one. */
struct node *node_restore(struct fs *fs, struct node_slot *slot);

bool node_bare_is_looked_up(const struct node_slot *slot);
/* As node_forget. */
void node_forget_bare(struct fs *fs, struct node_slot *slot, uint64_t lookup_count);
/* Free it, whatever references there are. */
void node_free_bare(struct fs *fs, struct node_slot *slot);

#endif
