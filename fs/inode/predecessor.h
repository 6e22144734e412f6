#ifndef FS_PREDECESSOR_H
#define FS_PREDECESSOR_H

#include "fs/inode/node.h"
#include "src/zk/kind.h"

/*
 * Predecessors: the files that processes have just removed or renamed through this mount.
 * fs/names/edit.h says what the next file of that name takes over from one.
 *
 * A predecessor expires after PREDECESSOR_AGE_MAX_MS. Long waits of its remover for this mount
 * extend that time, so a failover in the middle of an edit changes nothing. The table keeps expired
 * entries, and forgets the oldest beyond PREDECESSORS_SIZE_MAX bytes. The module reads no clock.
 */
enum {
	PREDECESSOR_WAIT_MIN_MS = 100,
	PREDECESSORS_SIZE_MAX = 2 << 20,
};

enum predecessor_fate {
	PREDECESSOR_PRESENT, /* its removal is under way */
	PREDECESSOR_UNLINKED,
	PREDECESSOR_RENAMED,
	PREDECESSOR_BACKED_UP, /* its new name is that of a backup */
	PREDECESSOR_PINNED,    /* an editor could not rename it, and may not remove it instead */
};

struct predecessor {
	struct map_entry by_path;
	unsigned reference_count;
	char *path;
	zxid_t dir_czxid;
	enum predecessor_fate fate;
	struct viewer remover;
	msec_t expires_ms;
	bool has_successor; /* this mount has created a file of that name since */
	struct creator creator;
	struct zk_stat stat;
	struct zk_kind kind; /* as far as it is known */
	struct attrs attrs;  /* the stored ones */
	bool is_acl_hidden;  /* the server has refused to show the ACL */
	bool is_writable;    /* a probe has shown that this session may write it */
	struct zk_acls acls; /* without attributes; empty if hidden or not known */
	struct buf memory;
};

struct predecessors {
	struct map by_path;
	size_t size;
};

struct predecessor *predecessor_new(struct bytes path, const struct viewer *remover);
struct predecessor *predecessor_hold(struct predecessor *predecessor);
void predecessor_drop(struct predecessor *predecessor); /* NULL is fine */
/* Copy the permissions of acls. The predecessor is not in a table. */
void predecessor_set_acls(struct predecessor *predecessor, const struct zk_acls *acls);

void predecessors_init(struct predecessors *table);
void predecessors_release(struct predecessors *table);

/* The table takes a reference of its own, and forgets the earlier entry of that path. */
void predecessors_add(struct predecessors *table, struct predecessor *predecessor, msec_t now_ms);
void predecessors_forget(struct predecessors *table, struct bytes path);
/* The server has confirmed that this mount has created a file at path. */
void predecessors_note_successor(struct predecessors *table, struct bytes path);

/* Return the entry of path if it had not expired at that time, or NULL. */
struct predecessor *predecessors_find(const struct predecessors *table, struct bytes path,
				      msec_t at_ms);

/* A request of that caller is about to be answered. */
void predecessors_note_wait(struct predecessors *table, const struct viewer *caller,
			    msec_t begun_ms, msec_t now_ms);

#endif
