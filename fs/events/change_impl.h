#ifndef FS_CHANGE_IMPL_H
#define FS_CHANGE_IMPL_H

#include "fs/events/change.h"
#include "fs/inode/node.h"
#include "src/base/list.h"
#include "src/base/map.h"
#include "src/zk/record.h"

/*
 * The parts behind fs/events/change.h; each uses those below it:
 *
 *	change.c            events, own writes and what waits for their ends, a lost connection
 *	change_one_shot.c   what one-shot watches tell
 *	change_raise.c      what a change means for the kernel, and for those who watch
 *	change_forgotten.c  another type or znode under a name that has no inode
 */
struct moves;

struct change {
	struct fs *fs;
	struct map own; /* struct own, by path */
	struct moves *moves;
	uint64_t notice_count;
	uint64_t target_hash; /* of the last notice, while events may be those of its mv; or 0 */
	bool is_target_raised;
	unsigned awaited_count; /* of the type checks in flight that a sync waits for */
};

/*
 * A path with own writes in flight. The events about it that have come since wait
 * here, in order, until it is known which of them are own ones; so do the
 * differences that a comparison (fs/events/compare.h) has found. With one-shot watches
 * it is only noted that an answer differs from what has been told.
 */
struct own {
	struct map_entry by_path;
	char *path;
	unsigned in_flight;
	struct list held; /* struct held_event, as they came */
	bool differs;
};

struct held_event {
	struct list link;
	enum zk_event_type type;
	bool is_difference;
	char *path;        /* the own write's, maybe with a sequence behind it */
	struct node *node; /* the node of path at the time of the event; held; or NULL */
};

/* NULL where none is in flight. */
static inline struct own *change_own_find(const struct change *change, struct bytes path)
{
	struct map_entry *entry = map_find(&change->own, path);

	return entry ? map_item(entry, struct own, by_path) : NULL;
}

/* ---- change_forgotten.c ---- */

/* The name gets a node, or watchers have heard of its creation or deletion. */
void change_drop_forgotten(struct fs *fs, struct bytes path);
/* An own rename of a directory above path has created its znode again. */
void change_move_forgotten(struct fs *fs, struct bytes path, zxid_t czxid);
/* Whether watchers may know path as a file, although it has no node. */
bool change_is_forgotten_file(struct fs *fs, struct bytes path);
/* Raise a DELETE and a CREATE for such a file. */
void change_retype_forgotten(struct fs *fs, struct bytes path);
/* The children of path may have changed. If it is such a file, ask whether it still is one. */
void change_check_forgotten(struct fs *fs, struct bytes path);

/* ---- change_raise.c ---- */

/* node is the one that path had at the time of the event or the difference, or NULL. */
void change_raise(struct fs *fs, enum zk_event_type type, struct bytes path, struct node *node);

/* The comparison has found what that event would have told. */
void change_take_difference(struct fs *fs, enum zk_event_type type, struct bytes path);
struct held_event *held_event_new(struct fs *fs, enum zk_event_type type, struct bytes path);
bool held_event_is(const struct held_event *held, enum zk_event_type type, struct bytes path);

/* A mv has deleted the file at path and created it again. */
void change_raise_replacement(struct fs *fs, struct bytes path);

/* The type has changed: another inode for the kernel, a DELETE and a CREATE for watchers. */
void change_retype(struct fs *fs, struct node *node);

/* Another mount has changed the stored attributes of path. */
void change_raise_attrs(struct fs *fs, struct bytes path);
/* The same, where the cache has the new attributes already. */
void change_raise_found_attrs(struct fs *fs, struct znode *znode);

/* ---- change_one_shot.c ---- */

/* Compare what a reply has shown with what has been told. */
void change_one_shot_seen(struct fs *fs, struct znode *znode, unsigned parts);

/* The kernel begins to hold its node. */
void change_one_shot_held(struct fs *fs, struct znode *znode);

void change_one_shot_event(struct fs *fs, enum zk_event_type type, struct bytes path);

/* An own write has become a txn; stat as for compare_own. */
void change_one_shot_own(struct fs *fs, enum zk_event_type kind, struct bytes path,
			 const struct zk_stat *stat);

/* Compare path, and its name, anew, as if events had come. */
void change_one_shot_look_again(struct fs *fs, struct bytes path);

/* An answer has shown whether the root is a symbolic link (fs/cache/root.h). */
void change_raise_root_type(struct fs *fs, bool is_link);

#endif
