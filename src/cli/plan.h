#ifndef CLI_REVERT_H
#define CLI_REVERT_H

#include "src/cli/past.h"
#include "src/client/attrs_entry.h"

/*
 * revert makes a subtree what it was, in three stages:
 *
 *	revert_survey.c    reads the subtree at both zxids, and finds what differs
 *	revert_plan.c      orders the writes, and checks that the ACLs permit them
 *	revert_send.c      sends them in as few transactions as possible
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
	bool type_differs;     /* A mount shows the old type only after a delete and a create. */
	bool is_private;       /* by its present mode */
	bool was_more_private; /* Its old mode kept out users whom the present one admits. */
	bool has_masked_acl;   /* The old ACL has a digest whose hash the client may not see. */

	/* What happens below it: */
	bool changes_below; /* A descendant is created, deleted or set. */
	bool keeps_child;
	bool keeps_content;       /* It, or a descendant, is excluded or erased. */
	int64_t created_count;    /* of its children */
	size_t first_created;     /* the index of the first of those, or 0 */
	bool gets_numbered_child; /* One of them has the name of a sequential znode. */

	/* How it is written: */
	int32_t needed_perms;  /* for its value, its children and its counter */
	int32_t raise_to;      /* its sequence counter, if the leader can raise that */
	int32_t advance_count; /* otherwise, the temporary children that advance it */
	int32_t first_version; /* The create gives it this data version. */
	bool is_replaced;      /* It is deleted and created again. */
	zxid_t new_czxid;      /* once the revert has created it */
	bool has_steps;
	bool sets_acl_first;
	bool needs_temporary_acl; /* while it and its children are written */
	bool keeps_permissions;   /* The temporary ACL only narrows the stored mode. */
};

enum revert_verb {
	REVERT_CREATE,
	REVERT_DELETE,
	REVERT_SET,
	REVERT_SET_ACL,
	REVERT_ADVANCE, /* its sequence counter */
	REVERT_VERB_COUNT,
};

struct revert_step {
	enum revert_verb verb;
	const struct revert_znode *znode;
	int32_t child_count; /* A REVERT_ADVANCE creates and deletes so many. */
	bool is_joined;      /* It belongs in the transaction of the previous step. */
	bool is_temporary;   /* A REVERT_SET_ACL sets the temporary ACL. */
	bool is_awaited;     /* The next step is safe only after this one has succeeded. */
};

struct revert {
	struct shell *shell;
	bool is_missing_only;
	bool is_forced;
	char **excluded; /* whole paths; NULL ends them */
	char *command;   /* It repeats this revert after an interruption. */
	zxid_t then_zxid;
	zxid_t now_zxid;
	bool is_unbroken;      /* The member has no gap after then_zxid. */
	bool are_gaps_covered; /* Other members are known to have those changes. */
	bool has_noted_gap;
	size_t size_max;      /* of all parts of a multi */
	int32_t parent_perms; /* on the parent of the top, if the top's type differs */
	enum { REVERT_LEADER_UNKNOWN, REVERT_LEADER_RAISES, REVERT_LEADER_IS_PLAIN } leader;
	/* The top is the first, and a parent precedes its children. */
	struct revert_znode *znodes;
	size_t znode_count, znode_capacity;
	struct revert_step *steps;
	size_t step_count, step_capacity;
	size_t obstacle_count;

	size_t done_count; /* of the steps */
	bool is_one_multi;
	bool is_in_doubt; /* A write may have been applied without its answer. */
	bool has_conflict;
	/* The entry of a temporary ACL, which permits this client everything. */
	struct buf own_entry;
	struct buf acls, joined_acls;
};

/* Each returns a status. */
int revert_survey(struct revert *revert, const char *whole_path);
int revert_plan(struct revert *revert);
int revert_send(struct revert *revert);

/* Whether the steps can take more than one transaction. */
bool revert_may_be_split(const struct revert *revert);
/* Set is_one_multi, and print a warning unless the plan is atomic. */
void revert_check_atomicity(struct revert *revert);

/* revert_counter.c: decide how the sequence counter of the znode is restored. */
void revert_plan_counter(struct revert *revert, struct revert_znode *znode);
/* Raise the counter even if the restored children will advance it far enough. */
void revert_plan_early_counter(struct revert *revert, struct revert_znode *znode);
/* Once both sides are read: ask the other members for the numbers that a gap may hide. */
void revert_complete_counter(struct revert *revert, struct revert_znode *znode);
bool revert_is_numbered(const struct revert_znode *znode);
/* Whether so many temporary children fit in the multi that creates the znode, if there is one. */
bool revert_fits_counter(const struct revert *revert, const struct revert_znode *znode,
			 int32_t child_count);

/* revert_version.c: once the counters are planned, choose the versions, and name the lost ones. */
void revert_plan_versions(struct revert *revert);

/*
 * revert_hint.c: return the first zxid of the deletion that the user has probably meant, or 0.
 * It is not certain if the search has ended early.
 */
zxid_t revert_find_deletion(const struct revert *revert, const char *when_text,
			    bool *ret_is_certain);

/* ---- revert_request.c ---- */

/* A part of a multi takes this much besides its path, value and ACL, as does the multi. */
enum { REVERT_PART_SIZE_MAX = 40 };

size_t revert_size_of(const struct revert *revert, const struct revert_step *step);
size_t revert_count_parts(const struct revert_step *step);
void revert_append_part(struct revert *revert, struct zk_request *multi,
			const struct revert_step *step);
/* For a setACL, and for a value so large that it does not fit in a multi. */
void revert_build_alone(struct revert *revert, struct zk_request *request,
			const struct revert_step *step);
/* The notice for mounts that follows a setACL. */
void revert_build_notice(const struct revert *revert, struct zk_request *request,
			 const struct revert_step *step, bool is_in_parent);

/* ---- revert_replan.c: each changes the remaining steps after one was refused, or returns false
 * ---- */

/* For --missing: leave out what another client has created or deleted meanwhile. */
bool revert_give_way(struct revert *revert, struct revert_step failed, int32_t code);
/* Free space in a transaction of its own, if the whole revert fits all quotas. */
bool revert_shrink_first(struct revert *revert);

/* ---- revert_guard.c ---- */

/*
 * Print "PATH: text" about each znode that another client has deleted after the survey and before
 * the revert's write. Returns their number, or -1 after an error, which is printed.
 */
int revert_find_replaced(const struct revert *revert, const char *text);

/* ---- revert_mode.c ---- */

struct attrs revert_attrs_of(const struct revert_side *side);
/* The type that the znode has on a mount even without children. */
enum attrs_type revert_type_of(const struct revert_side *side);
/* Whether the stored mode keeps other local users out of the directory. */
bool revert_is_private(const struct revert_side *side);

/*
 * Whether the stored mode of `side` would open the content of `other` to additional local users, or
 * run it as setuid or setgid.
 */
bool revert_mode_exposes(const struct revert_side *side, const struct revert_side *other);
/* Attributes that expose neither side. */
struct attrs revert_shared_attrs(const struct revert_znode *znode);

/* ---- for all stages ---- */

/* Whether the entry grants reading, and the ACL grants it to the same clients. */
bool revert_shares_reader(const struct zk_acls *acls, const struct zk_acl *entry);

/* Print "PATH: text" about something that the revert leaves as it is. */
void revert_note(const struct revert *revert, const struct revert_znode *znode, const char *text);
/* The same for something that prevents the revert. Only the first few are printed. */
void revert_object(struct revert *revert, const struct revert_znode *znode, const char *text);

/* The same for a danger that --force accepts. */
void revert_warn(struct revert *revert, const struct revert_znode *znode, const char *text);

static inline bool revert_grants(const struct revert_side *side, int32_t perms)
{
	return (side->znode.perms & perms) == perms;
}

/* Whether the server has hidden the hash of the entry. */
static inline bool revert_is_masked(const struct zk_acl *acl)
{
	return bytes_equal_text(acl->scheme, "digest") &&
	       bytes_ends_with(acl->id, bytes_of_text(":x"));
}

static inline bool revert_creates(const struct revert_znode *znode)
{
	return znode->is_replaced || (znode->then.exists && !znode->now.exists && !znode->is_left);
}

static inline bool revert_deletes(const struct revert_znode *znode)
{
	return znode->is_replaced || (!znode->then.exists && znode->now.exists && !znode->is_left);
}

#endif
