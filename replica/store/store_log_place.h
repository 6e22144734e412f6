#ifndef REPLICA_STORE_STORE_LOG_PLACE_H
#define REPLICA_STORE_STORE_LOG_PLACE_H

#include "replica/store/store_dir.h"
#include "replica/store/store_state.h"

/*
 * The log's directory is set by the configuration, so it can be another than the
 * last time, or gone while the data's is there: dataLogDir was added, or was no
 * volume of the container. What state.db says of the log decides, before it is
 * read:
 *
 *	its segments are with the data		the log is moved to its directory
 *	it ended at the tree's zxid		nothing is lost: it begins anew there
 *	it went on, a member's			the store opens as ZAB_LOGLESS, with its tree alone
 *	it went on, and no ensemble has it	refused
 *	it went on, and log-is-lost exists	it begins again, and the data is a ZAB_COPY
 *
 * ZAB_LOGLESS leaves state.db as it is, so a restart with the log has everything. The member first
 * writes to its store for a leader that the others have elected, and then needs that log no longer.
 *
 * A directory that is there and lacks a part of the log is left to the recovery,
 * which refuses it.
 */

/*
 * tree_zxid is that of the tree on disk. dir gets the log's directory if it lacks
 * it. A crash at any place is made good by the next call.
 */
int store_log_place_find(struct store_dir *dir, struct store_state_db *state, zxid_t tree_zxid,
			 bool is_standalone, enum store_log_place *ret_place,
			 struct error *ret_error);

/*
 * Find the log as a start would, but change no file. dir->log becomes the directory that has it.
 * ret_is_needed is false if there is no log to read, and nothing is lost.
 */
int store_log_place_look(struct store_dir *dir, const struct store_state_row *row, zxid_t tree_zxid,
			 bool *ret_is_needed, struct error *ret_error);

/* Return whether the log's own directory is missing, or a shared one has no segment. */
bool store_log_place_is_gone(const struct store_dir *dir, uint32_t generation);
/*
 * Return whether a log that fails to load is probably intact in another place: dataLogDir is wrong,
 * or a volume is missing. row is as state.db has it, without store_position_apply.
 */
bool store_log_place_is_elsewhere(const struct store_dir *dir, const struct store_state_row *row,
				  zxid_t tree_zxid);

/* Return whether a start moves files from the data to a separate log directory. */
bool store_log_place_must_move(const struct store_dir *dir, const struct store_state_row *row);
/* Return -EBUSY if that move has begun, because each directory may have a part of the log. */
int store_log_place_check_move(const struct store_dir *dir, const struct store_state_row *row,
			       struct error *ret_error);

/* Return whether this is a member that needs its log, and has no segment of it. */
bool store_log_place_is_missing(const struct store_dir *dir, const struct store_state_row *row,
				zxid_t tree_zxid, bool is_standalone);
/* Return 0 if any other server may start without its lost log, and otherwise -EBADMSG. */
int store_log_place_check_loss(const struct store_dir *dir, const struct store_state_row *row,
			       zxid_t tree_zxid, bool is_standalone, struct error *ret_error);

#endif
