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
struct compare;
struct forgotten_record;
struct moves;

struct change {
	struct fs *fs;
	struct map own; /* struct own, by path */
	struct compare *compare;
	struct moves *moves;
	struct forgotten_record *forgotten; /* the table of change_forgotten.c; or NULL */
	uint64_t notice_count;
	uint64_t
		target_hash; /* of the last notice, while the events may be those of its mv; or 0 */
	bool is_target_raised;
	unsigned awaited_count;     /* of the type checks in flight that a sync waits for */
	change_observer_fn observe; /* or NULL */
	void *observer_data;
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

/* NULL where none is in flight. */
static inline struct own *change_own_find(const struct change *change, struct bytes path)
{
	struct map_entry *entry = map_find(&change->own, path);

	return entry ? map_item(entry, struct own, by_path) : NULL;
}

/* ---- change_forgotten.c ---- */

void change_note_forgotten(struct fs *fs, const struct forgotten_node *node);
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

/* node: what was at path when the event, or the difference, came; or NULL. */
void change_raise(struct fs *fs, enum zk_event_type type, struct bytes path, struct node *node);

/* A mv has deleted the file at path and created it again. */
void change_raise_replacement(struct fs *fs, struct bytes path);

/* The type has changed: another inode for the kernel, a DELETE and a CREATE for watchers. */
void change_retype(struct fs *fs, struct node *node);

/* Another mount has changed the stored attributes of path. */
void change_raise_attrs(struct fs *fs, struct bytes path);
/* A znode_attrs_fn: the same, where the cache has the new attributes already. */
void change_raise_found_attrs(struct fs *fs, struct znode *znode);

void change_tell_observer(struct fs *fs, enum zk_event_type type, struct bytes path, zxid_t zxid);

/* ---- change_one_shot.c ---- */

/* A znode_seen_fn: compare what a reply has shown with what has been told. */
void change_one_shot_seen(struct fs *fs, struct znode *znode, unsigned parts);

/* A znode_held_fn. */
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
