#ifndef REPLICA_IO_TAKEOVER_H
#define REPLICA_IO_TAKEOVER_H

#include <stdbool.h>

#include "replica/config/configuration.h"
#include "replica/store/store.h"

/*
 * What a start makes of Apache's data beside our own.
 *
 *	dataDir/version-2		Apache's (apache_data.h), which is never written to
 *	dataDir/zkfs-1			ours (store.h)
 *	dataDir/served-by-zkfs		the mark: zkfsd has served from here, and version-2
 *					ended there then
 *
 * The mark is durable before anything is served, so version-2 is not taken for the present once
 * something newer was answered:
 *
 *	zkfs-1		mark		version-2
 *	no data		none		is taken over, but with the file `initialize`
 *	data		none		is left: so did a zkfsd that knew no takeover
 *	any		as it is, or	is old: without zkfs-1 a member begins empty, without a
 *			files are gone	vote, and a standalone refuses
 *	no data		another end	is taken over: Apache has served since
 *	data		another end	a standalone refuses and asks; a member goes on with the
 *					history that a vote would prefer
 *
 * A standalone refuses data that is damaged. A member takes what precedes the damage, or begins
 * empty where that is nothing, and has no vote until it has the data of the others. Both refuse
 * what can't be read.
 */
struct takeover;

/*
 * Look. Of a takeover that is to come *ret_is_due is true: then the caller makes sure first that no
 * Apache server runs, by taking its port. On failure a negative errno and the sentence; there is
 * nothing to free then.
 */
int takeover_open(const struct config *config, struct takeover **ret_takeover, bool *ret_is_due,
		  struct error *ret_error);

/*
 * What takeover_open and takeover_run would return, without a change to any file. state describes
 * our own data: standing, current_epoch and logged_zxid.
 */
int takeover_check(const struct config *config, const struct store_state *state,
		   struct error *ret_error);

/*
 * By hand, for zkfsd --import: what is in dir/version-2 becomes the data of that configuration,
 * which must have none. What is damaged is its end, with a line in the log.
 */
int takeover_import(const struct config *config, const char *dir, struct error *ret_error);

/* Set the mark: version-2 in dataDir, as it is now, is what our data was when it was exported. */
int takeover_note_export(const struct config *config, struct error *ret_error);

/*
 * Whether version-2 holds what this server had before it served by itself. A member that has lost
 * zkfs-1 since doesn't begin a new ensemble beside that, unless it is told to.
 */
bool takeover_has_old_data(const struct config *config);

/* Do it, if it is due, and set the mark. */
int takeover_run(struct takeover *takeover, struct error *ret_error);
void takeover_free(struct takeover *takeover); /* takes NULL */

#endif
