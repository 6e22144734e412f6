#ifndef REPLICA_STORE_STORE_STATE_H
#define REPLICA_STORE_STORE_STATE_H

#include <stdint.h>

#include "replica/sqlite/store_db.h"
#include "replica/store/store_dir.h"
#include "src/zk/zxid.h"

/*
 * state.db: what of the other files is valid, in one row. All of it changes in
 * one commit.
 */
struct store_state_row {
	int64_t myid; /* STORE_MYID_NONE */
	int64_t accepted_epoch;
	int64_t current_epoch;
	uint32_t generation;
	zxid_t base_zxid;
	/* The newest log segment, by its first zxid: its file must be there. 0 for none. */
	zxid_t segment_zxid;
	/* At least so much is logged: written when a segment begins, and at start and close. */
	zxid_t logged_zxid;
	/* The log above it is void, and being removed (store_truncate.c); STORE_TRUNCATE_NONE. */
	zxid_t truncate_zxid;
	/* An enum zab_standing. UNKNOWN: the row was written by a zkfsd that knew of none. */
	int64_t standing;
	/* 1: the log ends at logged_zxid. 0 before anything goes on behind it. */
	int64_t log_ends;
	/* 1: the database has STORE_CLOSED_FORMAT. A commit of the row does not change it. */
	int64_t is_closed;
	struct store_marks marks;
};

enum { STORE_TRUNCATE_NONE = -1, STORE_STANDING_UNKNOWN = -1 };

struct store_state_db {
	struct store_db db;
	sqlite3_stmt *update;
	struct store_state_row
		row; /* as it is on disk, except for a missing log (store_log_place.h) */
};

/* Make the file that makes the rest valid: last of all in a new store. */
int store_state_make(const struct store_dir *dir, const struct store_state_row *row,
		     struct error *ret_error);

/*
 * Open it, as any earlier zkfsd left it: columns that it lacks are added. Those
 * zkfsd can still open it afterwards (store_state.c).
 */
int store_state_open(struct store_state_db *state, const struct store_dir *dir,
		     struct error *ret_error);
/* Replace the open database with a new file that has the same row. The old one is not read. */
int store_state_replace(struct store_state_db *state, const struct store_dir *dir,
			struct error *ret_error);
/* Reads the row, as any zkfsd left it, and changes nothing. A server may be running. */
int store_state_read(const struct store_dir *dir, struct store_state_row *ret_row,
		     struct error *ret_error);
/* The same through an open connection. */
int store_state_read_from(struct store_db *db, struct store_state_row *ret_row,
			  struct error *ret_error);
/* The same for a damaged file (sqlite/store_carve.h). If no row is intact, *row stays. */
int store_state_salvage(const struct store_dir *dir, struct store_state_row *row,
			bool *ret_is_found, struct error *ret_error);
/* Takes one that is all zeros. */
void store_state_close(struct store_state_db *state);

/* The row is durable when this returns. */
int store_state_commit(struct store_state_db *state, const struct store_state_row *row,
		       struct error *ret_error);
/*
 * Copy the row out of the WAL, where damage to the last frames looks like a torn commit, to where
 * its checksum reveals damage. That takes two syncs, and adds one to the next commit.
 */
int store_state_checkpoint(struct store_state_db *state, struct error *ret_error);
/* Do both. */
int store_state_write(struct store_state_db *state, const struct store_state_row *row,
		      struct error *ret_error);

/* Change the format, durably. */
int store_state_set_closed(struct store_state_db *state, bool is_closed, struct error *ret_error);

/* Return the row's standing. For a row that has none, return ZAB_MEMBER if that is what it was. */
int64_t store_state_standing(const struct store_state_row *row);

/* A standalone that joins an ensemble gets its first myid; after that another one is -EINVAL. */
int store_state_check_myid(const struct store_dir *dir, const struct store_state_row *row,
			   int64_t myid, struct error *ret_error);

#endif
