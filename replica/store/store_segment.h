#ifndef REPLICA_STORE_STORE_SEGMENT_H
#define REPLICA_STORE_STORE_SEGMENT_H

#include <stddef.h>

#include "replica/sqlite/store_db.h"
#include "replica/store/store_dir.h"
#include "src/base/buf.h"
#include "src/zk/zxid.h"

/*
 * One database of the log. It is written from its beginning, a row a commit,
 * until it is full, and then only read. A process never goes on in a segment
 * that an earlier one began: what a crash left in its WAL stays as it is.
 */

/*
 * A page is a frame of the WAL, which is checksummed and written whole. t/bench/bench-store finds
 * no difference in CPU between 4 and 8 KiB, and the smaller page writes less. Pages of 1 KiB write
 * 40 % less for commits of one setData of 1 KiB, but take more CPU for large ones, a tenth at
 * least.
 */
enum { STORE_SEGMENT_PAGE_SIZE = 4096 };

/* What a transaction takes in a row besides its bytes. */
enum { STORE_TXN_HEADER_SIZE = 12 };

/* Transactions on their way into one row. */
struct store_batch {
	zxid_t first_zxid;
	zxid_t last_zxid;
	zxid_t committed_zxid;
	zxid_t previous_zxid;
	size_t count;
	struct buf txns;
};

/* Room for STORE_BATCH_SIZE_MAX, or one larger transaction. */
void store_batch_init(struct store_batch *batch);
void store_batch_release(struct store_batch *batch);
/* Begin one behind the transaction of previous_zxid. */
void store_batch_reset(struct store_batch *batch, zxid_t previous_zxid);
bool store_batch_has_room(const struct store_batch *batch, struct bytes txn);
/* There must be room. */
void store_batch_add(struct store_batch *batch, zxid_t zxid, struct bytes txn, zxid_t committed);

/* ---- writing ---- */

struct store_segment {
	struct store_db db;
	sqlite3_stmt *insert;
	sqlite3_stmt *reader;   /* at its first row, always */
	size_t size;            /* of the rows written */
	size_t wal_frame_count; /* in its WAL now */
};

/* Make an empty one; it has no name yet. */
int store_segment_make(const struct store_dir *dir, const char *path, struct error *ret_error);

/*
 * Give one that was made its name. The WAL that was made for it (store_spare.h)
 * comes along, unless another program has it open: by the old name, so that its
 * locks are not those of who opens the new one. A checkpoint of its own would cut
 * the WAL in which the log goes on.
 */
int store_segment_name(const struct store_dir *dir, const char *made, const char *path,
		       struct error *ret_error);

/* Open an empty one for writing. is_hurried: struct store_db. */
int store_segment_open(struct store_segment *segment, const struct store_dir *dir, const char *path,
		       const atomic_bool *is_hurried, struct error *ret_error);
/* Takes one that is all zeros. */
void store_segment_close(struct store_segment *segment);

/* Durable when it returns. */
int store_segment_write(struct store_segment *segment, const struct store_batch *batch,
			struct error *ret_error);

/*
 * Whether another should begin; size is what one is meant to hold, in rows or in
 * frames of its WAL, which tiny commits fill sooner.
 */
bool store_segment_is_full(const struct store_segment *segment, size_t size);

/* How long the WAL of a segment of that size gets, but for its last commit. */
size_t store_segment_wal_size(size_t size);

/*
 * Drop everything above zxid, which the segment must hold, from a closed one.
 * Durable when it returns, and not in the WAL any more.
 */
int store_segment_cut(const struct store_dir *dir, const char *path, zxid_t zxid,
		      struct error *ret_error);

/* ---- reading ---- */

/* Return what the column checksum must hold. */
uint32_t store_segment_checksum(const struct store_log_row *row, struct bytes txns);
/* Take the transaction at *at in the column txns, and advance *at. False: there is none. */
bool store_segment_next_txn(struct bytes txns, size_t *at, zxid_t *ret_zxid, struct bytes *ret_txn);

/* First and last of a segment's rows; false if it has none. */
struct store_segment_span {
	zxid_t first_zxid;
	zxid_t last_zxid;
	zxid_t committed_zxid;
	zxid_t previous_zxid; /* of the first row */
};
int store_segment_span(struct store_db *db, bool *ret_has_rows, struct store_segment_span *ret_span,
		       struct error *ret_error);

/* Add the bytes of all rows that begin at or below zxid to *size. */
int store_segment_size_up_to(struct store_db *db, zxid_t zxid, size_t *size,
			     struct error *ret_error);

/*
 * Read the rows in order. Each row is checked by itself: checksum, order of the
 * zxids, and that it begins and ends with the transactions it says.
 */
typedef int store_row_fn(const struct store_log_row *row, void *data, struct error *ret_error);
typedef int store_txn_fn(zxid_t zxid, struct bytes txn, void *data, struct error *ret_error);
int store_segment_read(struct store_db *db, store_row_fn *on_row, store_txn_fn *on_txn, void *data,
		       struct error *ret_error);
/* The same from the row on that has, or would have, zxid. */
int store_segment_read_from(struct store_db *db, zxid_t zxid, store_row_fn *on_row,
			    store_txn_fn *on_txn, void *data, struct error *ret_error);

#endif
