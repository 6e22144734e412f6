#ifndef CLI_PLAN_H
#define CLI_PLAN_H

#include "src/base/map.h"
#include "src/cli/arguments.h"
#include "src/cli/past.h"
#include "src/client/privacy.h"

/*
 * A plan makes a subtree equal to a wanted tree, which comes from a source (source.h). It is the
 * common part of revert, apply and undo, and has these stages:
 *
 *	plan_survey.c      reads both trees, and finds what differs
 *	plan_order.c       orders the writes, and checks that the ACLs permit them
 *	plan_command.c     prints them for -n, or reports their result
 *	plan_send.c        sends them in as few transactions as possible
 *
 * Nothing is written unless the first two succeed. Before and after the writes, plan_guard.c looks
 * for conflicts that versions do not show.
 */

/* A znode in one of the two trees. */
struct plan_side {
	bool exists;
	int32_t flags; /* This and the next four are as in struct zk_past_znode. */
	int64_t ttl_ms;
	int32_t perms;
	int32_t lost_counter;
	struct zk_stat stat;
	struct zk_acls acls;
	/* These two are borrowed while the znode is surveyed. Later, data has only its size. */
	struct bytes data;
	struct jute_strings children;
	size_t value_at; /* for plan_value, if a write depends on the value */
};

struct plan_znode {
	char *path; /* whole */
	size_t parent;
	struct plan_side wanted, now;
	bool keeps_others;  /* Children that the wanted side lacks stay, and are not even read, */
	bool visits_others; /* unless this is set. Those and excluded ones are then bystanders. */
	bool is_bystander;  /* Only its ACL can change, to follow a private directory. */
	bool is_enclosed;   /* by a directory that is private now, and not in the source */
	bool is_same;       /* Both sides are known to be the same znode. */
	bool is_left;       /* It is neither created nor deleted, whatever the sides say. */
	bool data_differs;  /* of one that exists on both sides, as is the next */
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
	zxid_t new_czxid;      /* once the plan has created it */
	bool has_steps;
	bool sets_acl_first;
	bool needs_temporary_acl; /* while it and its children are written */
	bool keeps_permissions;   /* The temporary ACL only narrows the stored mode. */
};

enum plan_verb {
	PLAN_CREATE,
	PLAN_DELETE,
	PLAN_SET,
	PLAN_SET_ACL,
	PLAN_ADVANCE, /* its sequence counter */
	PLAN_VERB_COUNT,
};

struct plan_step {
	enum plan_verb verb;
	const struct plan_znode *znode;
	int32_t child_count; /* A PLAN_ADVANCE creates and deletes so many. */
	bool is_joined;      /* It belongs in the transaction of the previous step. */
	bool is_temporary;   /* A PLAN_SET_ACL sets the temporary ACL. */
	bool is_awaited;     /* The next step is safe only after this one has succeeded. */
};

/* plan_store.c: each ACL once, and the values, of which only the newest are in memory. */
struct plan_store {
	struct map acls;
	struct buf values, scratch;
	int fd; /* of an unnamed file with the older values, or -1 */
	size_t file_size;
	int error; /* of that file */
};

struct plan {
	struct shell *shell;
	const char *name; /* of the command */
	const struct arguments *arguments;
	const char *top; /* as the user names it */
	char *command;   /* It finishes the work after an interruption. */
	bool is_dry_run;
	bool is_forced;
	bool is_missing_only;
	/*
	 * A publication is one transaction besides its setACLs, which also depends on the znodes
	 * that it does not write. Its data versions mean nothing.
	 */
	bool is_publication;
	bool is_undo;
	size_t try_count, try_count_max; /* Only the last try reports conflicts. */
	char **excluded;                 /* whole paths and patterns; NULL ends them */

	struct own_identity identity;
	char *logins[ZK_CLIENT_AUTHS_MAX];
	bool has_noted_login;
	struct answer ids; /* of whoAmI */
	zxid_t now_zxid;
	zxid_t first_now_zxid; /* of the first try that has written */
	bool has_history;      /* of now_zxid */
	bool reads_history;
	bool knows_kinds; /* of both sides: containers and TTLs */
	bool server_shows_kinds;

	/* For a source in the history: */
	zxid_t then_zxid;      /* the earliest moment that it reads */
	bool is_unbroken;      /* The member has no gap after then_zxid. */
	bool are_gaps_covered; /* Other members are known to have those changes. */
	bool has_noted_gap;

	struct plan_store store;
	size_t size_max;         /* of all parts of a multi */
	struct plan_side parent; /* of the top; it does not exist if it can't be read */
	bool is_top_inside;      /* a private directory */
	enum { PLAN_LEADER_UNKNOWN, PLAN_LEADER_RAISES, PLAN_LEADER_IS_PLAIN } leader;
	/* The top is the first, and a parent precedes its children. */
	struct plan_znode *znodes;
	size_t znode_count, znode_capacity;
	struct plan_step *steps;
	size_t step_count, step_capacity;
	size_t obstacle_count;

	size_t done_count; /* of the steps */
	bool is_one_multi;
	bool fits_one_multi; /* apart from the setACLs */
	bool is_in_doubt;    /* A write may have been applied without its answer. */
	bool has_conflict;
	zxid_t *zxids; /* of the writes of all tries; 0 for one that is not known */
	size_t zxid_count, zxid_capacity;
	/* The entry of a temporary ACL, which permits this client everything. */
	struct buf own_entry;
	struct buf acls, joined_acls;
};

/* ---- plan.c ---- */

/* The functions that return int return a status. */
void plan_init(struct plan *plan, struct shell *shell, const char *name,
	       const struct arguments *arguments);
void plan_release(struct plan *plan);
/* The user's path is borrowed. NULL ends the values of --exclude. */
int plan_set_top(struct plan *plan, const char *path, const char *const *exclusions);
/* Catch up with the leader, and choose the present. With a WHEN, also set then_zxid. */
int plan_find_now(struct plan *plan, const char *when);
/* Forget the znodes and the steps, for another try. */
void plan_reset(struct plan *plan);

/* ---- plan_command.c ---- */

/* The user's command under another name, and a revert of the top. The caller frees them. */
char *plan_command_line(const struct plan *plan, const char *name);
char *plan_revert_line(const struct plan *plan, bool has_all_options, zxid_t zxid);

/* Print the steps for -n, or else send them, and print "PAST_TENSE WHAT" and how to undo that. */
int plan_follow(struct plan *plan, const char *past_tense, const char *what);
/* Whether a stage has failed silently, because of a conflict. */
bool plan_may_try_again(const struct plan *plan);

/* ---- the stages ---- */

struct plan_source;
int plan_survey(struct plan *plan, struct plan_source *source);
/* Find what is replaced or must stay. plan_order begins with this. */
void plan_tell_parents(struct plan *plan);
int plan_order(struct plan *plan);
int plan_send(struct plan *plan);

/* Whether the steps can take more than one transaction. */
bool plan_may_be_split(const struct plan *plan);
/* Set is_one_multi, and print a warning or refuse a publication unless the plan is atomic. */
int plan_check_atomicity(struct plan *plan);

/* plan_counter.c: decide how the sequence counter of the znode is restored. */
void plan_counter(struct plan *plan, struct plan_znode *znode);
/* Raise the counter even if the restored children will advance it far enough. */
void plan_early_counter(struct plan *plan, struct plan_znode *znode);
/* Once the znode is read at zxid: ask the other members for the numbers that a gap may hide. */
void plan_complete_counter(struct plan *plan, struct plan_znode *znode, zxid_t zxid);
/* For a wanted znode from elsewhere: find the numbers that its path has given in this ensemble. */
void plan_find_lost_counter(struct plan *plan, struct plan_znode *znode);
bool plan_is_numbered(const struct plan_znode *znode);
/* Whether so many temporary children fit in the multi that creates the znode, if there is one. */
bool plan_fits_counter(const struct plan *plan, const struct plan_znode *znode,
		       int32_t child_count);

/* plan_version.c: once the counters are planned, choose the versions, and name the lost ones. */
void plan_versions(struct plan *plan);

/* ---- plan_store.c ---- */

/* The result lives as long as the plan. */
struct zk_acls plan_keep_acls(struct plan *plan, const struct zk_acls *acls);
/* Both leave a failure in store.error. The value is valid until the next call. */
void plan_keep_value(struct plan *plan, struct plan_side *side);
struct bytes plan_value(struct plan *plan, const struct plan_side *side);
int plan_check_store(const struct plan *plan);
void plan_store_init(struct plan_store *store);
void plan_store_release(struct plan_store *store);

/* ---- plan_request.c ---- */

/* A part of a multi takes this much besides its path, value and ACL, as does the multi. */
enum { PLAN_PART_SIZE_MAX = 40 };

size_t plan_size_of(const struct plan *plan, const struct plan_step *step);
size_t plan_count_parts(const struct plan_step *step);
void plan_append_part(struct plan *plan, struct zk_request *multi, const struct plan_step *step);
/* Make the multi of a publication fail if another client has changed what it leaves as it is. */
void plan_append_checks(struct plan *plan, struct zk_request *multi);
/* For a setACL, and for a value so large that it does not fit in a multi. */
void plan_build_alone(struct plan *plan, struct zk_request *request, const struct plan_step *step);
/* The notice for mounts that follows a setACL. */
void plan_build_notice(const struct plan *plan, struct zk_request *request,
		       const struct plan_step *step, bool is_in_parent);

/* ---- plan_retry.c: each changes the steps after one was refused, or returns false ---- */

/* For --missing: leave out what another client has created or deleted meanwhile. */
bool plan_give_way(struct plan *plan, struct plan_step failed, int32_t code);
/* Free space in a transaction of its own, if the whole plan fits all quotas. */
bool plan_shrink_first(struct plan *plan);

/* ---- plan_guard.c ---- */

/*
 * Print "PATH: text" about each znode that another client has deleted after the survey and before
 * the plan's write. Returns their number, or -1 after an error, which is printed.
 */
int plan_find_replaced(struct plan *plan, const char *text);

/* ---- plan_mode.c ---- */

struct attrs plan_attrs_of(const struct plan_side *side);
/* The type that the znode has on a mount even without children. */
enum attrs_type plan_type_of(const struct plan_side *side);
/* Whether the stored mode keeps other local users out of the directory. */
bool plan_is_private(const struct plan_side *side);

/*
 * Whether the stored mode of `side` would open the content of `other` to additional local users, or
 * run it as setuid or setgid.
 */
bool plan_mode_exposes(const struct plan_side *side, const struct plan_side *other);
/* Attributes that expose neither side. */
struct attrs plan_shared_attrs(const struct plan_znode *znode);

/* ---- for all stages ---- */

/* Whether the entry grants reading, and the ACL grants it to the same clients. */
bool plan_shares_reader(const struct zk_acls *acls, const struct zk_acl *entry);

/* Print "PATH: text" about something that the plan leaves as it is. */
void plan_note(const struct plan *plan, const struct plan_znode *znode, const char *text);
/* The same for something that prevents the plan. Only the first few are printed. */
void plan_object(struct plan *plan, const struct plan_znode *znode, const char *text);

/* The same for a danger that --force accepts. */
void plan_warn(struct plan *plan, const struct plan_znode *znode, const char *text);
/* The same for a change by another client. */
void plan_note_conflict(struct plan *plan, const struct plan_znode *znode, const char *text);
/* Fail if there was an obstacle. */
int plan_check_obstacles(const struct plan *plan);

bool plan_is_excluded(const struct plan *plan, const char *path);

static inline bool plan_grants(const struct plan_side *side, int32_t perms)
{
	return (side->perms & perms) == perms;
}

/* Whether the server has hidden the hash of the entry. */
static inline bool plan_is_masked(const struct zk_acl *acl)
{
	return bytes_equal_text(acl->scheme, "digest") &&
	       bytes_ends_with(acl->id, bytes_of_text(":x"));
}

static inline bool plan_creates(const struct plan_znode *znode)
{
	return znode->is_replaced ||
	       (znode->wanted.exists && !znode->now.exists && !znode->is_left);
}

static inline bool plan_deletes(const struct plan_znode *znode)
{
	return znode->is_replaced ||
	       (!znode->wanted.exists && znode->now.exists && !znode->is_left);
}

static inline bool plan_writes(const struct plan_znode *znode)
{
	return plan_creates(znode) || plan_deletes(znode) || znode->data_differs ||
	       znode->acl_differs;
}

#endif
