#ifndef REPLICA_STORE_STORE_POSITION_H
#define REPLICA_STORE_STORE_POSITION_H

#include "replica/store/store_state.h"

/*
 * The file last-logged, beside the log, records the last durable zxid and the epochs. SQLite takes
 * a missing or shortened WAL for a complete one, and this record reveals the loss.
 *
 * The record is written after each commit's sync, and is never synced itself. So it is exact after
 * a process has crashed, and as old as the kernel's last writeback after a power failure. A missing
 * or invalid record says nothing. A clean stop removes it, because state.db then knows the same.
 *
 *	long myid | generation | segment_zxid | logged_zxid | acceptedEpoch | currentEpoch | CRC-32
 *	long birth time of this file in nanoseconds, or 0 | CRC-32 of all the longs
 *
 * A program that copies a running server may read this file later than the log, which then looks
 * shortened. The birth time tells such a copy from the original (store_birth.h).
 * A file that 1.2.0 has stored has only the first line.
 */
#define STORE_POSITION_FILE "last-logged"

struct store_position {
	bool is_open;
	int fd;
	int64_t birth_ns;
	bool has_doubt;
};

/* All that the record says must be durable. A failure leaves the previous record, or none. */
void store_position_write(struct store_position *position, const struct store_dir *dir,
			  const struct store_state_row *row, zxid_t logged_zxid);
void store_position_close(struct store_position *position);
/* The caller syncs the directory before it makes the log shorter. */
int store_position_remove(const struct store_dir *dir, struct error *ret_error);

/*
 * Raise logged_zxid and the epochs of the row to the record's. -EBADMSG: it had lost epochs.
 * With dir->accepts_copy, a copied record raises nothing, unless the newest WAL is missing.
 */
int store_position_apply(const struct store_dir *dir, struct store_state_row *row,
			 struct error *ret_error);
/* Return that logged_zxid alone. A server may be running. */
zxid_t store_position_find(const struct store_dir *dir, const struct store_state_row *row);
/* Return whether there is a record that is not older than the row. */
bool store_position_is_current(const struct store_dir *dir, const struct store_state_row *row);
/* Return the recorded zxid if the record is known to be a copy, and otherwise 0. */
zxid_t store_position_of_copy(const struct store_dir *dir, const struct store_state_row *row);
/* Warn if a copy ends before that zxid. */
void store_position_warn_of_copy(const char *folder, zxid_t end_zxid, zxid_t recorded_zxid);

/*
 * A load removes the traces of a torn commit, so the file torn-commit remembers it until the member
 * has synchronized. Return whether this load or an earlier one has found such a commit.
 */
bool store_position_doubt(struct store_position *position, const struct store_dir *dir,
			  bool is_torn);
bool store_position_has_doubt(const struct store_dir *dir);
void store_position_end_doubt(struct store_position *position, const struct store_dir *dir);

#endif
