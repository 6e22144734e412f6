#ifndef REPLICA_IO_RECOVERY_H
#define REPLICA_IO_RECOVERY_H

#include "replica/config/configuration.h"
#include "replica/history/undo_log_life.h"
#include "replica/server/replica.h"
#include "replica/store/store.h"
#include "replica/store/store_reader.h"
#include "replica/tree/tree.h"
#include "src/base/blob.h"

/*
 * From what the store has on disk to a replica that holds the same: the tree is
 * loaded and its digest compared, then it gets the transactions of the log, of
 * which it applies those that are known to be committed. A standalone takes
 * its whole log as committed: nobody else could know better.
 *
 * history, which may be NULL, is loaded with the tree and records the replay.
 *
 * 0 with a replica that was not started yet, or a negative errno with the
 * sentence in ret_error.
 */
int recovery_run(struct store *store, const struct config *config, struct metrics *metrics,
		 struct undo_log *undo_log, struct replica **ret_replica, struct error *ret_error);

/* Return -EBADMSG if the epochs, zxids and standing of a loaded store contradict each other. */
int recovery_check_state(const struct store_state *state, const struct config *config,
			 struct error *ret_error);

/* Return -EBADMSG if the digest of row_count znodes is not the stored one. */
int recovery_check_digest(zxid_t zxid, uint64_t row_count, uint64_t computed, uint64_t stored,
			  struct error *ret_error);
/* Return -EBADMSG for a transaction that can't be replayed. */
int recovery_refuse_txn(zxid_t zxid, struct error *why);

/*
 * For commands that don't serve: the tree with all that is known to be committed, which for a
 * standalone is the whole log, and the transactions behind it. The store must not be loaded yet.
 */
struct recovery_txn {
	zxid_t zxid;
	struct blob *txn;
};
struct recovery_data {
	struct tree *tree;
	struct recovery_txn *tail;
	size_t tail_count;
};
int recovery_read(struct store *store, const struct config *config, struct recovery_data *ret_data,
		  struct error *ret_error);
/* The tree with the whole log applied, committed or not. The caller frees it. */
int recovery_read_whole(struct store_reader *reader, bool extended_types, struct tree **ret_tree,
			struct error *ret_error);
/* Apply the tail to the tree, once. */
int recovery_apply_tail(struct recovery_data *data, struct error *ret_error);
void recovery_data_release(struct recovery_data *data); /* takes a zeroed one */

#endif
