#ifndef FS_OLD_H
#define FS_OLD_H

#include "fs/past/past.h"
#include "src/zk/when.h"

/*
 * Old nodes: the inodes below .zkfs/at and .zkfs/since, with what the server has said about them.
 *
 *  1. A node holds its parent, and lives while the kernel, a holder or the cache has it.
 *  2. The cache keeps a node with its value and its list for OLD_KEEP_MS after its last use, and at
 *     most OLD_KEPT_SIZE_MAX bytes or OLD_KEPT_SHARE of the option cache= in all. The kernel is
 *     then asked to forget the node.
 *  3. The past does not change, but the right to read it does: an ACL is set, or a path is erased.
 *     So an answer is used for no longer than the session timeout, and not after a sync. A value or
 *     a list serves one open; the next open asks again.
 *
 * The inodes of .zkfs/stale are old nodes too. latest.h replaces the third rule for them.
 */
enum { OLD_KEEP_MS = 10000, OLD_KEPT_SIZE_MAX = 32 << 20, OLD_KEPT_SHARE = 4 };

/* How long the kernel may cache a name. The mount does not see the uses of a cached name. */
enum { OLD_ENTRY_MS = 100 };

enum old_kind {
	OLD_AT,     /* .zkfs/at */
	OLD_SINCE,  /* .zkfs/since */
	OLD_STREAM, /* .zkfs/since/WHEN */
	OLD_ZNODE,  /* a root, which is .zkfs/at/WHEN or .zkfs/stale, and the znodes below it */
	OLD_DATA,   /* the .data of its parent */
	OLD_ZKFS,   /* .zkfs in a root, for the links that lead through .zkfs/local */
	OLD_LOCAL,
};

/* The state of the mount when a question was sent. */
struct old_stamp {
	msec_t asked_ms;
	unsigned round;
	uint64_t mode_changes;
};

struct old {
	struct map_entry by_id;
	struct map_entry by_key;
	struct past *past;
	uint64_t nodeid;
	uint64_t reference_count; /* of the kernel, of holders and of the cache */
	enum old_kind kind;
	char *key; /* NULL: no lookup finds it any more */
	char *path;
	struct old *parent;
	struct old *root; /* NULL outside of a root */
	struct list kept;
	size_t kept_size;
	msec_t kept_ms;
	struct zk_when when; /* OLD_STREAM */

	/* A root: */
	zxid_t zxid;
	msec_t used_ms;
	unsigned use_count;  /* of requests that wait for the server */
	size_t ahead_window; /* how many entries the next miss reads ahead */

	/* OLD_ZNODE: */
	bool has_stat;
	bool has_type;
	enum attrs_type type;
	struct zk_stat stat;
	struct attrs attrs;
	struct attrs last_attrs;   /* today's, or those with which the znode was deleted */
	struct attrs newest_attrs; /* the same for the newest znode of its path */
	struct value *value;       /* or NULL */
	struct value *names;       /* the encoded list of children, or NULL */
	unsigned spent;            /* OLD_VALUE and OLD_NAMES: an open has used them */
	bool is_answered;
	struct old_stamp answered;
	bool is_asking;
	unsigned asked_whole; /* the parts that are being asked for without a limit */
	struct old_stamp asked;
	struct list waiting;
	bool is_listed;
	size_t ahead_at; /* in names: the next entry to read ahead */
};

/* Whether it is .zkfs/stale, or below that. */
static inline bool old_is_latest(const struct old *old)
{
	return old->root && !old->root->parent;
}

/* Whether its parent has its Stat and its value. */
static inline bool old_shares_znode(const struct old *old)
{
	return old->kind == OLD_DATA && !old_is_latest(old);
}

/* ---- old.c ---- */

struct old *old_find(const struct past *past, uint64_t nodeid);

/* The node of that kind and name in parent, or NULL. parent is NULL for .zkfs. */
struct old *old_find_child(const struct past *past, const struct old *parent, enum old_kind kind,
			   struct bytes name);
/* The same, made if need be. The caller holds it. The name of a znode is not the shown one. */
struct old *old_child(struct past *past, struct old *parent, enum old_kind kind, struct bytes name);

struct old *old_hold(struct old *old);
void old_drop(struct old *old, uint64_t count);

/* Lookups make a new node from now on. This one stays as it is for those who have it. */
void old_unname(struct old *old);

bool old_is_idle(const struct old *root);
/* A request has arrived for this node. An idle root stays idle: its name may mean another zxid. */
void old_note_use(struct old *old);

/* Keep it in the cache, from now on and with its present size. */
void old_keep(struct old *old);
void old_trim(struct past *past);
void old_free_all(struct past *past);

static inline struct jute_strings old_names(const struct value *names)
{
	return (struct jute_strings){.count = INT32_MAX, .encoded = value_data(names)};
}

/* The attributes in an ACL of an answer, which may be null. */
struct attrs old_attrs_of(const struct zk_acls *acls, int32_t aversion, bool is_root);

/* The type of its znode, by the rules of the present. value and names may be NULL. */
enum attrs_type old_type_of(const struct old *old, const struct zk_stat *stat,
			    const struct attrs *attrs, struct value *value,
			    const struct value *names);

/* No inode of the present, or of another zxid, has the same number. */
uint64_t old_ino(enum old_kind kind, struct bytes path, zxid_t zxid);
void old_stat(const struct old *old, struct stat *ret_stat);

/* ---- old_answer.c ---- */

/* What a caller needs of an OLD_ZNODE, besides its attributes and its type. */
enum {
	OLD_VALUE = 1,
	OLD_NAMES = 2,
	OLD_UNSPENT = 4, /* for an open: they must not have served another one */
	OLD_MODES = 8,   /* last_attrs must show every chmod that this mount has heard of */
};

/* then runs once, before this returns if the cache has it all. The caller holds the node. */
typedef void (*old_then_fn)(void *data, int error);
void old_get(struct old *old, unsigned need, old_then_fn then, void *data);

/* A lookup in a listed directory had to wait for the server: ask for further entries. */
void old_read_ahead(struct old *dir);

#endif
