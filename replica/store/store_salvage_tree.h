#ifndef REPLICA_STORE_STORE_SALVAGE_TREE_H
#define REPLICA_STORE_STORE_SALVAGE_TREE_H

#include "replica/sqlite/store_carve.h"
#include "replica/store/store_tree.h"

/* These are the rows of a damaged tree of format 2 or 3. Their spans belong to the carving. */
struct store_salvaged_tree {
	struct store_salvaged_znode {
		struct tree_row row; /* If it is not intact, even its path may be wrong. */
		bool is_intact;
		/* These are private. */
		bool has_prefix;
		int64_t id;
		int64_t checksum;
		struct store_carved_value acl;
	} * znodes; /* They are sorted by path, and each path occurs once. */
	size_t znode_count;
	struct store_salvaged_session {
		session_id_t id;
		int32_t timeout_ms;
	} * sessions;
	size_t session_count;

	bool has_head; /* Otherwise, head.zxid is the highest zxid in a row. */
	struct store_tree_head head;
	size_t intact_count; /* This counts znodes and sessions. */
	bool is_accounted;   /* The intact and the damaged rows together are those of the head. */
};

/* Find the rows that the tree has after the first frame_count frames of its WAL. */
void store_salvage_tree(struct store_salvaged_tree *tree, struct store_carving *carving,
			size_t frame_count);
void store_salvaged_tree_release(struct store_salvaged_tree *tree);

#endif
