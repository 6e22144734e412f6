#ifndef REPLICA_DATA_DATA_SUMMARY_H
#define REPLICA_DATA_DATA_SUMMARY_H

#include "replica/store/store_reader.h"
#include "replica/tree/tree.h"

/* What the commands print about a tree, with the whole log applied. */
struct data_summary {
	zxid_t zxid;
	size_t znode_count;
	size_t session_count;
	msec_t newest_ms; /* when the newest znode was written; 0 if none was */
};

struct data_summary data_summary_of_tree(const struct tree *tree);

struct data_summary_options {
	bool extended_types;
	size_t pass_size_min; /* For tests: a pass may load this many znodes. 0 is the default. */
};

/*
 * Check a store and summarize it without loading its tree. The result and the errors are those of
 * recovery_read_whole. The memory does not depend on values or ACLs: it is about 11 bytes for each
 * znode, and a few times that for each path that the log changes.
 */
int data_summary_of_reader(struct store_reader *reader, const struct data_summary_options *options,
			   struct data_summary *ret_summary, struct error *ret_error);

/* The same for an open store with these files, on which it calls store_load. */
int data_summary_of_store(struct store *store, const struct store_files *files,
			  const struct data_summary_options *options,
			  struct data_summary *ret_summary, struct error *ret_error);

#endif
