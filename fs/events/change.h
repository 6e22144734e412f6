#ifndef FS_CHANGE_H
#define FS_CHANGE_H

#include <stdint.h>

#include "src/base/bytes.h"
#include "src/zk/opcode.h"
#include "src/zk/zxid.h"

struct cache_output;
struct fs;
struct node;
struct znode;

/*
 * Changes that others make. A watch event is taken in three steps: the cache
 * drops the outdated parts (fs/cache/znode.h), the kernel is told to drop them
 * too (fs/core/inval.h), and the inotify event that a local change would have raised
 * is raised by repeating the change on the mount (fs/events/inject.h).
 *
 * Events of own changes must raise nothing: the kernel has raised them already.
 * They are recognised by their place, as 3.8 sends no zxid with an event:
 * ZooKeeper sends the event of a txn right before the reply to its writer. So
 * events about a path with an own write in flight are held back, and when that
 * succeeds, the last one of its kind is its own. Differences that the comparison
 * after a lost connection finds (fs/events/compare.h) are held back in the same way.
 *
 * All this is so with a recursive watch. With one-shot watches on what the
 * kernel holds, an event makes the mount ask the server again, and the answer is
 * compared with what has been told (fs/cache/announced.h). A difference that is found
 * while an own write of the path is in flight is looked at again when that ends.
 */
struct change *change_new(struct fs *fs);
void change_free(struct change *change);

/* Take a watch event from the client. zxid is -1 where the server doesn't tell. */
void change_event(struct fs *fs, enum zk_event_type type, struct bytes path, zxid_t zxid);

/* Take a CACHE_ATTRS, CACHE_HELD or CACHE_SEEN (fs/cache/output.h). */
void change_take_output(struct fs *fs, const struct cache_output *output);

/* The node of path no longer fits its znode: detach it, so that the kernel looks it up again. */
void node_retyped(struct fs *fs, struct bytes path);
/*
 * For a sync: make the kernel drop the names of detached nodes, without waiting for the notifier.
 * Calls such as rename(2) check the type of a cached name and never ask the mount.
 */
void node_drop_old_names(struct fs *fs);

/* Use one-shot watches from now on: the server can't hold a recursive one. */
void change_use_one_shot(struct fs *fs);

/* The node of a znode whose type is known. If watchers know another type, that is raised. */
struct node *node_of_znode(struct fs *fs, const struct znode *znode);

/*
 * A change of node's value is about to be raised, and znode is what the server has
 * now. False: that isn't this node's value any more, as its null data shows a file
 * as a directory, and hides .data. What that means for watchers is raised instead.
 */
bool change_is_of_value(struct fs *fs, struct node *node, const struct znode *znode);
/*
 * Raise a DELETE and a CREATE if the znode has no node, and is not what its forgotten inode was.
 * Returns whether they were raised.
 */
bool change_compare_forgotten(struct fs *fs, const struct znode *znode);
/* Raise the creation or a new value of path, for the nodes that stand for it now. */
void change_raise_created(struct fs *fs, struct bytes path);
void change_raise_value(struct fs *fs, struct bytes path);
/* The ACL of path has changed: forget it, and the attributes that the kernel has. */
void change_invalidate_attrs(struct fs *fs, struct bytes path);
/* Its znode has changed: the kernel drops its attributes, and the next sync checks its type. */
void change_outdate_node(struct fs *fs, struct node *node);
/* Ask what the znode of a node is now, and replace the node if its type has changed. */
void change_check_type(struct fs *fs, struct node *node);
/*
 * A sync does not wait for the notifier, so it checks the types of the changed nodes itself. It
 * calls change_continue_type_checks until that returns false.
 */
void change_begin_type_checks(struct fs *fs);
bool change_continue_type_checks(struct fs *fs);

/*
 * Each own write of path stands between a begin and an end. kind is CREATED,
 * DELETED or DATA_CHANGED of enum zk_event_type; a rename is two writes. Begin
 * before the write is submitted; end in its continuation, after the cache was
 * told. succeeded: the write has become a txn.
 */
void change_own_begin(struct fs *fs, enum zk_event_type kind, struct bytes path);
void change_own_end(struct fs *fs, enum zk_event_type kind, struct bytes path, bool succeeded);
/*
 * End a write that has succeeded, and was begun as path. real_path is what was
 * made: for a sequential create it has the digits. zxid is the txn's, where the
 * reply has no Stat to tell the cache; else 0.
 */
void change_own_end_as(struct fs *fs, enum zk_event_type kind, struct bytes path,
		       struct bytes real_path, zxid_t zxid);

/* Compare all that the kernel holds with the server, and raise the differences. */
void change_compare_all(struct fs *fs);
/* The session is back: do that only for what has changed, if the server can tell. */
void change_catch_up(struct fs *fs);
/* The connection is lost: the kernel must drop the attributes that it has cached. */
void change_disconnected(struct fs *fs);

/* Counts the notices of changed attributes (src/zk/rename_marker.h), own ones included. */
uint64_t change_notice_count(const struct fs *fs);

#endif
