#ifndef REPLICA_HISTORY_RECORDER_H
#define REPLICA_HISTORY_RECORDER_H

#include "replica/history/block.h"
#include "replica/history/packed.h"
#include "src/base/map.h"

/*
 * The recorder observes a tree and encodes its changes as blocks in memory. It is the only part of
 * history that runs for each write on the loop's thread, and it does no I/O.
 */
struct undo_log_recorder {
	struct tree_observer observer;
	/* Whole blocks, and the one being written. The owner takes the blocks by swapping it. */
	struct buf chunk;
	/* Called when the chunk has reached chunk_size, and holds whole blocks only. */
	void (*full)(struct undo_log_recorder *recorder);
	size_t chunk_size;

	/*
	 * While the owner packs chunks, the recorder keeps references to the long values in the
	 * chunk. It also calls full after chunk_size bytes of new values, so that the owner
	 * notices a growing tree.
	 */
	bool is_packing;
	struct undo_log_value *values;
	size_t value_count;
	size_t value_capacity;
	size_t added_size;

	/* The tree after its last transaction. */
	zxid_t zxid;
	uint64_t digest;
	msec_t time_ms;

	struct undo_log_block_writer writer; /* Its buf is NULL between two blocks. */
	uint64_t block_count;
	struct buf delta;      /* of the record that is being written */
	const struct txn *txn; /* being applied */
	uint32_t index;        /* of its next change */
	struct map authors;    /* by session, the least recently named first */
	struct known_author *recent;
	struct known_author *unknown;
};

void undo_log_recorder_init(struct undo_log_recorder *recorder, size_t chunk_size,
			    void (*full)(struct undo_log_recorder *recorder));
void undo_log_recorder_release(struct undo_log_recorder *recorder);

/* Observe a tree whose last change was at last_ms. The chunk must be empty. */
void undo_log_recorder_observe(struct undo_log_recorder *recorder, struct tree *tree,
			       msec_t last_ms);
/* An earlier process recorded this author. */
void undo_log_recorder_add_author(struct undo_log_recorder *recorder,
				  const struct undo_log_author *author);

/* The owner calls this when it has taken or dropped the blocks. */
void undo_log_recorder_reset_chunk(struct undo_log_recorder *recorder);

/* Each of these leaves the chunk with whole blocks only. */
void undo_log_recorder_end_block(struct undo_log_recorder *recorder);
void undo_log_recorder_add_checkpoint(struct undo_log_recorder *recorder);
/* Add a block that voids all earlier ones. Between two transactions it is a checkpoint too. */
void undo_log_recorder_add_beginning(struct undo_log_recorder *recorder,
				     enum undo_log_origin origin);

/*
 * Go on from the observed tree to a later one, which a snapshot has brought at now_ms. Their
 * difference is recorded as a bridge: one transaction with the first zxid of the gap, so that every
 * erase in the gap applies to it. After false, history must begin again.
 */
bool undo_log_recorder_add_gap(struct undo_log_recorder *recorder, struct tree *old,
			       struct tree *tree, msec_t now_ms);

#endif
