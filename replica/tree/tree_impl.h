#ifndef TREE_TREE_IMPL_H
#define TREE_TREE_IMPL_H

#include "replica/tree/changes.h"
#include "replica/tree/tree.h"
#include "replica/tree/tree_observer.h"
#include "replica/tree/znode_index.h"
#include "src/base/buf.h"

/* What the files of the tree share (tree.c, tree_*.c), and nobody else includes. */
enum tree_charset { TREE_UTF8, TREE_ASCII, TREE_LATIN1, TREE_CHARSET_COUNT };

struct tree {
	struct znode_index index;
	struct acl_cache acls;
	struct map sessions;              /* struct tree_session */
	struct map removables;            /* struct removable by znode */
	struct map_entry *next_removable; /* NULL: the end */
	struct list with_ttl;             /* those of them that have a TTL */
	struct list *next_with_ttl;       /* with_ttl itself: the end */
	struct tree_ttl_counts ttl_counts;
	struct map quotas; /* by the path that each is for */
	uint32_t quota_change_count;
	struct list walks; /* struct subtree_walk */
	struct changes changes;
	struct tree_observer *observer;
	struct znode *root;
	const struct znode *written; /* See tree_last_written. */
	struct znode *freeing;       /* tree_free_some goes on there; NULL: it was not called */
	/* The znode of the last tree_load_row, or NULL; and its stored path. */
	struct znode *loaded;
	struct buf loaded_path;
	struct buf path; /* for znode_path, for a moment */
	/* Of the quota that is looked at, for a moment. */
	struct buf quota_path;
	struct buf quota_text;
	zxid_t zxid;
	uint64_t digest;
	uint64_t data_size;
	size_t memory_size;
	size_t extra_size; /* It is the sum of footprint_extra. */
	size_t ephemeral_count;
	size_t excess_ephemeral_count;
	size_t open_session_count;
	bool extended_types;
	struct tree_mark marks[TREE_MARK_COUNT_MAX]; /* a ring */
	size_t mark_count;                           /* that ever were */
	size_t znode_size_bound;

	/* These belong to tree_digest.c. */
	bool sums_charsets;
	uint64_t charset_offsets[TREE_CHARSET_COUNT]; /* from digest */
	uint64_t container_excess;
	zxid_t contradicted_zxid;
};

/* While sums_charsets is set: the znode enters the sums (sign 1), or leaves them (-1). */
void tree_sum_charsets(struct tree *tree, const struct znode *znode, int sign);

/* What a new tree has. */
enum { TREE_SYSTEM_ZNODES = 4 };

/* "/" is stored as "". */
struct bytes tree_stored_path(struct bytes path);
struct znode_key tree_key(const struct tree *tree, struct bytes path);
struct znode *tree_find_mutable(const struct tree *tree, struct bytes path);

/* The znode above path, whether or not path is there; NULL for none. */
struct znode *tree_find_parent(const struct tree *tree, struct bytes path);

/*
 * Put a new znode below parent (NULL for the root) into index, list, sums and session. key is that
 * of the row's path.
 */
struct znode *tree_link(struct tree *tree, struct znode *parent, const struct znode_key *key,
			const struct tree_row *row);

/* The root and /zookeeper count in the digest and are in every new tree: they can't be deleted. */
bool tree_is_permanent(const struct tree *tree, const struct znode *znode);

/* Give a znode that is linked already everything that row says. */
void tree_replace(struct tree *tree, struct znode *znode, const struct tree_row *row);

/* The session's ephemerals: a session that isn't open comes to exist for them, and goes with the
 * last. */
void tree_session_add_ephemeral(struct tree *tree, struct znode *znode);
void tree_session_remove_ephemeral(struct tree *tree, struct znode *znode);
/* What is known of the session is what the store has. */
void tree_set_session_stored(struct tree *tree, session_id_t id);
void tree_release_sessions(struct tree *tree);

/* A container or TTL znode comes, or goes. */
void tree_add_removable(struct tree *tree, struct znode *znode);
void tree_drop_removable(struct tree *tree, struct znode *znode);

/* New data, and the Stat as it was. */
void tree_rewrite(struct tree *tree, struct znode *znode, struct bytes path, struct bytes data);

/* The znode after this one and its subtree, within top's subtree; NULL at the end. */
const struct znode *tree_next_beside(const struct znode *znode, const struct znode *top);

/* ---- subtree_walk.c ---- */

/* The leaf is about to be deleted, or the tree to be freed. */
void tree_walks_avoid(struct tree *tree, const struct znode *leaf);
void tree_walks_cut(struct tree *tree);

/* Describe the znode as a TREE_ZNODE_PUT, whose path is built in that buffer. */
void tree_show_znode(const struct znode *znode, struct buf *path, struct tree_change *change);

/* ---- tree_observer.c ---- */

/* Show the observer, if there is one, what is about to change. A null path is looked up. */
void tree_observe(struct tree *tree, enum tree_edit_kind kind, struct bytes path,
		  const struct znode *znode);
void tree_observe_set_data(struct tree *tree, enum tree_edit_kind kind, struct bytes path,
			   const struct znode *znode, struct bytes data, int32_t version);
void tree_observe_create(struct tree *tree, const struct tree_create *create,
			 const struct znode *parent);
void tree_observe_delete(struct tree *tree, struct bytes path, const struct znode *top,
			 const struct znode *parent);

/* ---- tree_quota.c ---- */

/* A znode below /zookeeper/ came into the tree, or is about to go: it may make a quota. */
void tree_quota_linked(struct tree *tree, struct bytes path);
void tree_quota_unlinked(struct tree *tree, struct bytes path);
/* The znode was created now: it may be the statistics of a quota, which begin with what is there.
 */
void tree_quota_created(struct tree *tree, struct bytes path);
/* At path there are so many znodes and bytes of data more than before, or fewer. */
void tree_quota_count(struct tree *tree, struct bytes path, int64_t count, int64_t bytes);
void tree_quota_check(const struct tree *tree, struct bytes path, size_t *count);

#endif
