#ifndef FS_SHOWN_H
#define FS_SHOWN_H

#include "fs/core/fs.h"

/*
 * Attributes, from what the cache and the open files know now, as the viewer sees
 * them (fs/handle/view.h); and an entry, whose lifetimes are 0 unless watches keep the
 * attributes true (node_cache_timeout).
 */
void node_stat(struct fs *fs, struct node *node, const struct viewer *viewer,
	       struct stat *ret_stat);
void node_entry(struct fs *fs, struct node *node, const struct viewer *viewer,
		struct fuse_entry_param *ret_entry);

/* How many seconds the kernel may cache names and attributes; 0 while not all see the same. */
double node_cache_timeout(const struct fs *fs, const struct node *node);

/* The next reply with its attributes is that to a change, so the kernel may not cache them. */
void node_note_being_set(struct node *node);
/* The notifier is about to get a directory that the kernel does not hold yet. */
void node_note_unvisited(struct node *node);
/* The kernel is about to get these attributes of the node. Returns how long it may cache them. */
double node_note_shown(struct fs *fs, struct node *node, const struct stat *stat);

/* Whether the notifier moves something to dir, or to a former directory of that path. */
bool node_is_move_target(const struct fs *fs, const struct node *dir);

/*
 * Whether a change of this directory waits. The kernel may cache no name in it
 * then: a name that was deleted and made anew must be looked up by the notifier,
 * which would else delete the new one.
 */
bool node_is_behind(const struct fs *fs, const struct node *dir);

#endif
