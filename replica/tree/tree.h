#ifndef TREE_TREE_H
#define TREE_TREE_H

#include <stddef.h>
#include <stdint.h>

#include "replica/tree/znode.h"
#include "src/base/blob.h"
#include "src/base/bytes.h"
#include "src/base/map.h"
#include "src/zk/acl.h"
#include "src/zk/code.h"
#include "src/zk/record.h"
#include "src/zk/zxid.h"

/*
 * The replicated state at one zxid: znodes, and sessions with their ephemerals.
 *
 * Everything here is a function of the transactions applied: no clock, no
 * chance, iteration in insertion order. Whoever applies in zxid order
 * (replica/tree/apply.h) gets the same tree on every replica.
 *
 * Paths are full paths; the root is "/" (or "", as Java stores it) in every
 * argument, and "/" in what comes back. The functions that change something
 * follow the rules of Apache's DataTree for the Stat, the
 * tolerant ones for a replay over a newer tree included.
 *
 * What changed since the last write-out is remembered: tree_take_changes hands
 * it over, so that a store on disk follows at exact zxids.
 *
 * Invariants:
 *  1. a znode but the root has a parent in the tree, and is on its children's list once
 *  2. digest is the sum over znode_digest of all znodes outside /zookeeper/
 *  3. a normal ephemeral is in its session's map of ephemerals, nothing else is
 *  4. a znode's dirty index names the entry of changes that names the znode
 *  5. every name in a path is valid by tree_name_is_valid
 *  6. a container or TTL znode is among the removables, nothing else is
 *  7. there is a quota for each zookeeper_limits below /zookeeper/quota/, and no other
 * tree_check proves them all.
 *
 * The zxids in a Stat have no order. Apache's server counts from 0 again when it starts from a
 * backup named snapshot.0, so a czxid can be below the parent's and above the tree's zxid.
 */

/* A session that was created and not closed, or that still owns ephemerals. */
struct tree_session {
	struct map_entry entry;
	session_id_t id;
	int32_t timeout_ms;
	bool open;
	bool stored; /* this and the next as in struct znode */
	uint32_t dirty;
	struct map ephemerals; /* struct tree_ephemeral by path */
	size_t ephemeral_size; /* bytes of their paths, with 4 for each length */
};

struct tree_ephemeral {
	struct map_entry entry;
	struct znode *znode;
	char path[]; /* the key */
};

struct tree;

/* The system znode that tells the members of an ensemble; a standalone's is empty. */
#define TREE_CONFIG_PATH "/zookeeper/config"
/* Where quotas are: /zookeeper/quota/app/zookeeper_limits makes that of /app. */
#define TREE_QUOTA_PATH   "/zookeeper/quota"
#define TREE_QUOTA_LIMITS "zookeeper_limits"
#define TREE_QUOTA_STATS  "zookeeper_stats"

/* A tree with the system nodes of an empty database (/zookeeper and below), zxid 0. */
struct tree *tree_new(bool extended_types);
void tree_free(struct tree *tree);
/* Free count znodes; true when the whole tree is freed. After it, only these two may be called. */
bool tree_free_some(struct tree *tree, size_t count);

zxid_t tree_zxid(const struct tree *tree); /* of the last transaction applied */
void tree_set_zxid(struct tree *tree, zxid_t zxid);
/* The highest of tree_zxid and of every czxid, mzxid and pzxid; O(znodes). */
zxid_t tree_highest_zxid(const struct tree *tree);
uint64_t tree_digest(const struct tree *tree);

/* The digests at the last TREE_MARK_COUNT_MAX zxids that TREE_MARK_INTERVAL divides, by which an
 * operator compares servers (DataTree.getDigestLog). */
enum { TREE_MARK_INTERVAL = 128, TREE_MARK_COUNT_MAX = 1024 };
struct tree_mark {
	zxid_t zxid;
	uint64_t digest;
};
/* A transaction has been applied: keep the digest if its zxid is one of those. */
void tree_mark_digest(struct tree *tree);
/* The oldest is at 0; NULL behind the last. */
const struct tree_mark *tree_get_mark(const struct tree *tree, size_t at);

/* Whether TTL znodes may be created. Those that exist are TTL znodes in any case. */
bool tree_extended_types(const struct tree *tree);
/*
 * Whether this owner encodes a TTL. Without extended types, server 255 can have a session whose ID
 * looks the same. The owner then means that session, as long as the tree knows it.
 */
bool tree_owner_is_ttl(const struct tree *tree, session_id_t owner);
enum znode_kind tree_kind_of(const struct tree *tree, const struct znode *znode);
/* The Stat that clients see. */
void tree_stat(const struct tree *tree, const struct znode *znode, struct zk_stat *ret_stat);

size_t tree_znode_count(const struct tree *tree);
size_t tree_ephemeral_count(const struct tree *tree);
/* Return how many ephemerals all sessions have beyond TREE_FEW_EPHEMERALS each. */
enum { TREE_FEW_EPHEMERALS = 1000 };
size_t tree_excess_ephemeral_count(const struct tree *tree);
uint64_t tree_data_size(const struct tree *tree); /* bytes of all paths and data */
/* The sum of znode_memory_size over all znodes. */
size_t tree_memory_size(const struct tree *tree);
/* Return the footprint of all znodes, ACLs and sessions (footprint.h). */
size_t tree_footprint(const struct tree *tree);
size_t tree_acls_footprint(const struct tree *tree);

/*
 * Whether a znode can have that name. This allows more characters than a client may use in a new
 * name, because Apache's servers before 3.5 allowed more.
 */
bool tree_name_is_valid(struct bytes name);
/* Whether the path is absolute, and its last component is such a name. */
bool tree_path_ends_in_name(struct bytes path);

/* NULL if it isn't there. Valid until the next change. */
const struct znode *tree_find(const struct tree *tree, struct bytes path);

/* The znodes below path, itself not counted; O(1). */
size_t tree_descendant_count(const struct tree *tree, const struct znode *znode);

/*
 * All znodes, beginning with the root behind NULL: a parent before its
 * children, those in the order of their creation; NULL at the end.
 */
const struct znode *tree_walk_next(const struct tree *tree, const struct znode *znode);

/*
 * The removables, containers and TTL znodes, one by one in the order in which they came; NULL at
 * the end. The tree may change in between: what has gone is left out, what comes is behind the
 * others. Begin with a rewind.
 */
void tree_rewind_removables(struct tree *tree);
const struct znode *tree_next_removable(struct tree *tree);
/* The same for the TTL znodes alone, with a position of its own. */
void tree_rewind_with_ttl(struct tree *tree);
const struct znode *tree_next_with_ttl(struct tree *tree);

/* How many TTL znodes this tree has gained and lost in its life. */
struct tree_ttl_counts {
	uint64_t added;
	uint64_t removed;
};
struct tree_ttl_counts tree_ttl_counts(const struct tree *tree);

/* The znode after this one in that order among those below top, which is the first. */
const struct znode *tree_next_within(const struct znode *znode, const struct znode *top);

/* ---- changes: the effects of one transaction's parts ---- */

struct tree_create {
	struct bytes path;
	struct bytes data;
	struct zk_acls acls;
	session_id_t ephemeral_owner;
	int32_t parent_cversion; /* -1: the present one plus one */
	zxid_t zxid;
	msec_t time_ms;
};

/*
 * ZK_OK, ZK_NONODE (no parent), ZK_BADARGUMENTS (a name that no znode can have), or
 * ZK_NODEEXISTS, which gives the existing znode the new ACL.
 */
enum zk_code tree_create(struct tree *tree, const struct tree_create *create);

/* ZK_OK, or ZK_NONODE, with the parent's pzxid raised all the same. / and /zookeeper stay. */
enum zk_code tree_delete(struct tree *tree, struct bytes path, zxid_t zxid);

enum zk_code tree_set_data(struct tree *tree, struct bytes path, struct bytes data, int32_t version,
			   zxid_t zxid, msec_t time_ms);
enum zk_code tree_set_acls(struct tree *tree, struct bytes path, const struct zk_acls *acls,
			   int32_t aversion);

/* The znode of a tree_create, tree_set_data or tree_set_acls that has just succeeded. */
const struct znode *tree_last_written(const struct tree *tree);

/* A create found its znode there already: raise the parent's cversion and pzxid if they are lower.
 */
void tree_raise_parent(struct tree *tree, struct bytes path, int32_t cversion, zxid_t zxid);

/* The tree's own list of that content, with a reference that tree_put_acls gives back. */
struct acl_list *tree_get_acls(struct tree *tree, const struct zk_acls *acls);
void tree_put_acls(struct tree *tree, struct acl_list *list);

/* ---- quotas ---- */

/*
 * Every change keeps count of the znodes, and the bytes of their data, in the zookeeper_stats of
 * the nearest quota at or above it, whose Stat stays as it is. No transaction says so: each
 * replica does it.
 */
struct tree_quota {
	struct bytes path; /* whose quota it is */
	const struct znode *limits;
	const struct znode *stats; /* NULL: nobody has made it */
};

/* The one that path is counted in. False: none. */
bool tree_find_quota(struct tree *tree, struct bytes path, struct tree_quota *ret_quota);

/* Return a number that changes with the limits of any quota, or 0 if there is no quota. */
int32_t tree_quota_serial(const struct tree *tree);

/*
 * Count all anew, as Apache's servers do behind the last row of a load: who wrote it may have kept
 * no count, or another. What that changes is a change.
 */
void tree_recount_quotas(struct tree *tree);

/* ---- sessions ---- */

/* As the owner of a znode, 0 and INT64_MIN mean a persistent znode and a container. */
bool tree_session_id_is_valid(session_id_t id);
void tree_open_session(struct tree *tree, session_id_t id, int32_t timeout_ms);
/*
 * The ID has turned out to be a session's, so znodes with that owner are its ephemerals, and have
 * no TTL. A fuzzy snapshot can have them without the session. tree_open_session does this too.
 */
void tree_claim_ephemerals(struct tree *tree, session_id_t id);
/* Ephemerals that the session has left stay. */
void tree_close_session(struct tree *tree, session_id_t id);
const struct tree_session *tree_find_session(const struct tree *tree, session_id_t id);
/* In order of creation; NULL at the end. Sessions that are closed but own ephemerals included. */
const struct tree_session *tree_next_session(const struct tree *tree,
					     const struct tree_session *session);
const struct map *tree_sessions(const struct tree *tree); /* the same, for a map_cursor */
size_t tree_session_count(const struct tree *tree);       /* the open ones */

/* ---- write-out and load ---- */

/* A znode as a row of the store. */
struct tree_row {
	struct bytes path; /* "/" for the root */
	struct bytes data;
	struct zk_acls acls;
	struct znode_stat stat;
};

struct tree_change {
	enum {
		TREE_ZNODE_PUT,       /* new or changed: all of row */
		TREE_ZNODE_DELETED,   /* row.path and row.stat.czxid, which it was stored with */
		TREE_SESSION_PUT,     /* session_id and timeout_ms */
		TREE_SESSION_DELETED, /* session_id only */
	} type;
	bool is_new; /* of a PUT: the store has no row of that path, once it has the changes before
		      */
	struct tree_row row;
	/* row.data's, for the visitor to take a reference if it keeps it; NULL where the data is
	 * null or small enough to copy */
	struct blob *blob;
	session_id_t session_id;
	int32_t timeout_ms;
};

typedef void tree_change_fn(void *data, const struct tree_change *change);

/* How many changes there are to take, and about how many bytes they carry. */
size_t tree_change_count(const struct tree *tree);
uint64_t tree_change_size(const struct tree *tree);

/*
 * Visit what changed since the last call (or the load) in an order in which a
 * later change of a path overrides an earlier one, and forget it. The state
 * that they lead to is exactly the tree's at tree_zxid. Spans are valid during
 * the visit.
 */
void tree_take_changes(struct tree *tree, tree_change_fn *visit, void *data);

/*
 * Put a row of the store into a new tree, parents before children; a row for a
 * system znode replaces it. Nothing of it is a change. 0, or -EBADMSG: a path that is not valid,
 * whose parent isn't there, or that was loaded before; / with a czxid; / or /zookeeper with an
 * owner. tree_load_session: -EBADMSG for an id that was loaded before or that no session can have.
 */
int tree_load_row(struct tree *tree, const struct tree_row *row);
/* Room for about count rows, before the first. */
void tree_begin_load(struct tree *tree, size_t count);
/* tree_load_row for store_load: -ENOENT if the parent isn't there, which asks for the row again. */
int tree_load_next(struct tree *tree, const struct tree_row *row);
int tree_load_session(struct tree *tree, session_id_t id, int32_t timeout_ms);

/* Recompute every invariant; O(everything). */
void tree_check(const struct tree *tree);

#endif
