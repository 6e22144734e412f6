#ifndef FS_RECALL_H
#define FS_RECALL_H

#include "fs/core/fs.h"

/*
 * The confirmation of a recall (fs/core/fresh.h): after it, no call shows what was true before the
 * events that came first.
 *
 * Attributes are invalidated at once, and the kernel then asks before it uses a name. So a
 * confirmation does not wait for the invalidation of names. It must not: that needs the lock of a
 * directory, which a writer on this mount may hold while it waits for other mounts.
 *
 * The exception is a name that has another type now, because the kernel answers ENOTDIR and EISDIR
 * by itself. Whether a name that was deleted and created again has another type is asked first.
 * While a writer on this mount waits, only former_holds_back (former.h) keeps callers from it.
 */
struct recall *recall_new(struct fs *fs);
/* Call it after the client is gone. */
void recall_free(struct recall *recall);

void recall_take_note(struct fs *fs, const struct zk_lease_note *note);
/* The connection is lost, and with it the lease and the recall. */
void recall_disconnected(struct fs *fs);

/* It replaces a node whose znode has another type now, as change_is_of_value does. */
typedef bool (*recall_retype_fn)(struct fs *fs, struct node *node, const struct znode *znode);

/* Another client has made these changes. The nodes are live. */
void recall_note_deleted(struct fs *fs, const struct node *node);
void recall_note_created(struct fs *fs, struct bytes path, recall_retype_fn then);
void recall_note_retyped(struct fs *fs);
/* A directory that gets a value may be a file now. */
void recall_note_value(struct fs *fs, const struct node *dir, recall_retype_fn then);

#endif
