#ifndef FS_RENAME_IMPL_H
#define FS_RENAME_IMPL_H

#include "fs/names/skip.h"
#include "fs/request/request.h"
#include "src/zk/opcode.h"

/* What rename.c, which decides how a file is renamed, shares with rename_multi.c. */

enum target {
	TARGET_ABSENT,
	TARGET_FILE,
	TARGET_EXPOSED, /* a file with more readers than the source has, or other attributes */
	TARGET_DATA,
	TARGET_MODE,
};

struct renaming {
	struct request *request;
	struct fs *fs;
	void (*then)(void *renaming, int error);
	struct node *dir;    /* held */
	struct node *to_dir; /* held */
	char *to_shown;
	unsigned flags;      /* RENAME_* */
	char *from;          /* the source's path */
	struct node *source; /* held; NULL if the kernel holds none */
	char *to;            /* the target's path; in a sequential mode without the digits */
	enum target target;
	struct create_mode mode;
	bool is_lifetime_given; /* by a mode directory */
	struct skip_plan skips;
	struct value *value; /* of the source */
	struct zk_stat stat; /* the source's */
	bool has_marker;     /* in the multi that was sent last */
	bool omits_marker;   /* the server has refused it */
	bool omits_notice;   /* the same for the notice before a TARGET_EXPOSED */
	size_t target_at;    /* the position of the first operation on the target in that multi */
	size_t source_at;    /* the same for the source */
	struct buf acl_memory;
	struct zk_acls acls;       /* the source's; then those to create the target with */
	struct attrs attrs;        /* the source's; then the target's */
	bool stays_closed;         /* privacy_has_unknown_cause, of the source */
	bool has_stored_time;      /* the source's mtime is not just that of its znode */
	zxid_t set_mzxid;          /* of the target, after a setData; 0: none, or not known */
	int32_t set_aversion;      /* with set_mzxid */
	bool must_copy;            /* no multi can do it */
	bool is_from_data;         /* the source is .data */
	zxid_t target_czxid;       /* of the znode that the target was judged by */
	struct predecessor *moved; /* held: the source, as fs/names/edit.h describes it */
	/* Held: the target, or the predecessor of an absent one that an edit replaces; or NULL. */
	struct predecessor *replaced;
	int tries;
	int target_tries; /* those of the tries that found another target */
	unsigned losses;  /* of connections that carried the multi */
};

static inline struct bytes from_path(const struct renaming *renaming)
{
	return bytes_of_text(renaming->from);
}

static inline struct bytes to_path(const struct renaming *renaming)
{
	return bytes_of_text(renaming->to);
}

static inline enum zk_event_type target_event(const struct renaming *renaming)
{
	bool sets = renaming->target == TARGET_FILE || renaming->target == TARGET_DATA;

	return sets ? ZK_EVENT_NODE_DATA_CHANGED : ZK_EVENT_NODE_CREATED;
}

/* ---- rename_multi.c: renaming->then gets 0, an errno or RENAME_AGAIN ---- */

enum { RENAME_AGAIN = -1 }; /* source and target must be read again */

void rename_submit(struct renaming *renaming);
/* Finish with EXDEV, unless the copy that mv(1) would make loses something (mv_copy.h). */
void rename_leave_to_copy(struct renaming *renaming);

#endif
