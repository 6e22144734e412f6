#ifndef FS_INVAL_H
#define FS_INVAL_H

#include <stddef.h>
#include <stdint.h>

#include "src/base/bytes.h"
#include "src/base/msec.h"

struct fs;
struct helper;
struct node;

/*
 * Invalidation: telling the kernel to forget what it has cached.
 *
 * Attributes are invalidated at once, on the loop: the kernel only marks them as
 * outdated, and waits for nobody (fuse_reverse_inval_inode, without a range of
 * pages). So no later answer, such as that to a sync, is met with older ones.
 *
 * Invalidating a name waits for the directory's lock, which a caller of this
 * mount may hold until it is answered. So names are queued for a process that does
 * that (fs/host/invalidator.h).
 */
struct inval *inval_new(struct fs *fs, struct helper *invalidator);
/* This also dismisses the invalidator. NULL is fine. */
void inval_free(struct inval *inval);

/* The kernel may cache the attributes that it is about to get. */
void inval_note_cached(struct fs *fs, struct node *node);
/* It needs no request for stat until that loop time. */
void inval_note_lifetime(struct node *node, msec_t until_ms);
/* Its attributes have ended by themselves. */
void inval_note_expired(struct node *node);

/*
 * These two skip an inode whose attributes are not cached. The kernel would discard the reply to a
 * GETATTR in flight, and check its caller against the old mode.
 */
void inval_inode(struct fs *fs, uint64_t nodeid);
void inval_all_inodes(struct fs *fs);
/* The same for the file or directory at path, and for its .data. */
void inval_path(struct fs *fs, struct bytes path);
/* The same over the next turns of the loop, which call inval_continue until it is false. */
void inval_all_inodes_soon(struct fs *fs);
bool inval_continue(struct fs *fs);
/* The same for one of them. False: the kernel has yet to take a reply with its attributes. */
bool inval_cached(struct fs *fs, struct node *node);
/* Repeat the invalidations that have failed for that reason. Return whether none is left. */
bool inval_settle(struct fs *fs);
/*
 * These two wait for locked pages, and run on the loop: call them only for an inode
 * that can have no READ in flight. inval_size makes the kernel's size at least that
 * of value; execve(2) and sendfile(2) use it without asking.
 */
void inval_pages(struct fs *fs, uint64_t nodeid);
void inval_size(struct fs *fs, uint64_t nodeid, struct bytes value);

void inval_entry(struct fs *fs, uint64_t parent_nodeid, const char *shown);

/*
 * Ask the kernel to forget these inodes (FUSE_NOTIFY_PRUNE, Linux 6.18). It drops only names that
 * nothing refers to, as it does when memory is short, and waits for no lock of a caller. So it
 * spares open files, working directories, mounts and the directories above those. A watched inode
 * loses its name, but stays. A directory in which a lookup has failed stays too: the negative name
 * refers to it. Invalidating that name could detach a mount, if the name exists by then.
 */
enum { INVAL_PRUNE_COUNT_MAX = 512 };
void inval_prune(struct fs *fs, const uint64_t *nodeids, size_t count);
bool inval_can_prune(const struct fs *fs);

/* In node_age.c. Each call does one slice of the work, and true asks for another. */
/* Free the abandoned nodes, and make the oldest recent ones idle. */
bool node_table_age(struct fs *fs, size_t recent_count_max);
/* Ask the kernel to forget the oldest idle nodes. */
bool node_table_prune(struct fs *fs);

/* The number of names that have been queued, and the number of those that are done. */
uint64_t inval_queued_count(const struct fs *fs);
uint64_t inval_done_count(const struct fs *fs);

#endif
