#ifndef REPLICA_STORE_STORE_QUARANTINE_H
#define REPLICA_STORE_STORE_QUARANTINE_H

#include "replica/store/store_state.h"

/*
 * A member gives up its damaged tree and log, and keeps the files for zkfsd --salvage:
 *
 *	dataDir/zkfs-1/damaged/      the tree, and a state.db that describes it
 *	dataLogDir/zkfs-1/damaged/   the log
 *	dataDir/zkfs-1/repairs       the times at which the member has last done this
 *
 * One commit of state.db decides it. That commit names the next generation, which is empty, and
 * the standing ZAB_DAMAGED. The files are moved afterwards, when the store is opened.
 */
#define STORE_QUARANTINE_FOLDER "damaged"

/* Fail if the member has had to give up its data too often. This changes nothing. */
int store_quarantine_check_limit(const struct store_dir *dir, struct error *ret_error);

/* Make that commit. known is the row of state.db after store_position_apply, with a standing. */
int store_quarantine_begin(const struct store_dir *dir, struct store_state_db *state,
			   const struct store_state_row *known, struct error *ret_error);
/* Move the files that are left. row has the standing ZAB_DAMAGED. */
int store_quarantine_finish(const struct store_dir *dir, const struct store_state_row *row,
			    struct error *ret_error);

/* Explain that the empty store in this folder must not be served or copied. */
int store_quarantine_refuse(const char *folder, struct error *ret_error);

#endif
