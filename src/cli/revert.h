#ifndef CLI_REVERT_H
#define CLI_REVERT_H

#include "src/cli/past.h"
#include "src/client/attrs_entry.h"

/*
 * revert makes a subtree what it was, in three stages:
 *
 *	revert_survey.c    reads the subtree at both zxids, and finds what differs
 *	revert_plan.c      orders the writes, and checks that the ACLs permit them
 *	command_revert.c   prints the plan, or sends it
 *
 * Nothing is written unless the first two succeed. Before and after the writes, revert_guard.c
 * looks for conflicts that versions do not show.
 */

/* A znode at one of the two moments. Its bytes are kept only if a write depends on them. */
struct revert_side {
	bool exists;
	struct zk_past_znode znode;
	struct buf bytes;
};

struct revert_znode {
	char *path; /* whole */
	size_t parent;
	struct revert_side then, now;
	bool is_left;      /* It is neither created nor deleted, whatever the sides say. */
	bool data_differs; /* of one that exists on both sides, as is the next */
	bool acl_differs;
	bool has_masked_acl;   /* The old ACL has a digest whose hash the client may not see. */
	int32_t needed_perms;  /* for its value and its children */
	int64_t created_count; /* of its children */
	int64_t next_number;   /* the one after the highest of its old sequential children, or 0 */
	int64_t advance_count;
	bool changes_below; /* A descendant is created, deleted or set. */
	bool sets_acl_first;
	bool needs_temporary_acl; /* while it and its children are written */
	bool keeps_permissions;   /* The temporary ACL only narrows the stored mode. */
};

enum revert_verb {
	REVERT_CREATE,
	REVERT_DELETE,
	REVERT_SET,
	REVERT_SET_ACL,
	REVERT_ADVANCE, /* its sequence counter by one: a child is created and deleted at once */
	REVERT_CHECK,
};

struct revert_step {
	enum revert_verb verb;
	const struct revert_znode *znode;
	bool is_temporary; /* A REVERT_SET_ACL sets the temporary ACL. */
	bool is_awaited;   /* The next step is safe only after this one has succeeded. */
};

struct revert {
	struct shell *shell;
	zxid_t then_zxid;
	zxid_t now_zxid;
	/* The top is the first, and a parent precedes its children. */
	struct revert_znode *znodes;
	size_t znode_count, znode_capacity;
	struct revert_step *steps;
	size_t step_count, step_capacity;
	size_t obstacle_count;
	bool is_one_multi;
};

/* Both return a status. */
int revert_survey(struct revert *revert, const char *whole_path);
int revert_plan(struct revert *revert);

/*
 * Print "PATH: text" about each znode that another client has deleted after the survey and before
 * the revert's write. Returns their number, or -1 after an error, which is printed.
 */
int revert_find_replaced(const struct revert *revert, const char *text);

/* Whether the entry grants reading, and the ACL grants it to the same clients. */
bool revert_shares_reader(const struct zk_acls *acls, const struct zk_acl *entry);

/*
 * Whether the stored mode of `side` would open the content of `other` to additional local users, or
 * run it as setuid or setgid.
 */
bool revert_mode_exposes(const struct revert_side *side, const struct revert_side *other);
/* Attributes that expose neither side. */
struct attrs revert_shared_attrs(const struct revert_znode *znode);

/* Print "PATH: text" about something that the revert leaves as it is. */
void revert_note(const struct revert *revert, const struct revert_znode *znode, const char *text);
/* The same for something that prevents the revert. Only the first few are printed. */
void revert_object(struct revert *revert, const struct revert_znode *znode, const char *text);

/* Whether the server has hidden the hash of the entry. */
static inline bool revert_is_masked(const struct zk_acl *acl)
{
	return bytes_equal_text(acl->scheme, "digest") &&
	       bytes_ends_with(acl->id, bytes_of_text(":x"));
}

static inline bool revert_creates(const struct revert_znode *znode)
{
	return znode->then.exists && !znode->now.exists && !znode->is_left;
}

static inline bool revert_deletes(const struct revert_znode *znode)
{
	return !znode->then.exists && znode->now.exists && !znode->is_left;
}

#endif
