#ifndef REPLICA_STORE_STORE_READER_H
#define REPLICA_STORE_STORE_READER_H

#include <stddef.h>

#include "replica/store/store.h"
#include "replica/store/store_segment.h"
#include "replica/store/store_state.h"
#include "replica/store/store_tree.h"

/*
 * A consistent view of a store's databases that changes none of them. A server may be writing
 * them meanwhile, and they may be on a read-only file system.
 *
 * The view is the tree at one zxid, and every transaction that was logged after it when the
 * reader was opened, whether it is known to be committed or not.
 */
struct store_files {
	const char *data;     /* the zkfs-1 folder with state.db and the tree */
	const char *log;      /* the zkfs-1 folder with the log; it may be the same */
	bool is_locked;       /* the caller holds the lock, so no server is writing */
	bool skips_log;       /* the operator has given the log up: the view is the tree alone */
	bool may_be_given_up; /* the empty store of a ZAB_DAMAGED member is no error */
	bool accepts_copy;    /* the log of a copy may end early (store_position.h) */
};

struct store_reader {
	struct store_dir dir; /* not locked: only its names are used */
	bool is_locked;
	bool skips_log;
	bool may_be_given_up;
	struct store_state_row state;
	zxid_t logged_zxid; /* The log must reach at least this far. */
	struct store_tree_db tree;
	bool has_bad_log;      /* an error was the log's; the tree could be opened */
	struct store_db *logs; /* oldest first */
	size_t log_count;
};

/* Errors are those of store_open, and -ENOENT if there is no store. Close it after an error too. */
int store_reader_open(struct store_reader *reader, const struct store_files *files,
		      struct error *ret_error);
void store_reader_close(struct store_reader *reader);

/*
 * Visits the rows that end after the tree's zxid, and their transactions. The first row may begin
 * with transactions that the tree already has. A gap, or a log that ends too early, is -EBADMSG.
 */
int store_reader_read_log(struct store_reader *reader, store_row_fn *on_row, store_txn_fn *on_txn,
			  void *data, struct error *ret_error);

/* Reads everything as store_load does, without history. Every transaction counts as committed. */
int store_reader_load(struct store_reader *reader, const struct store_loader *loader, void *data,
		      struct error *ret_error);

/*
 * A start checks more than a reader needs. Apply those checks to state.db and to the log of a
 * stopped server. history_size_max is that of the start's store_loader.
 */
int store_reader_check_like_start(struct store_reader *reader, size_t history_size_max,
				  struct error *ret_error);

/* Whether it is the store of an ensemble member that has not received any data yet. */
bool store_reader_is_empty_member(const struct store_reader *reader);

#endif
