#ifndef REPLICA_IO_TAKEOVER_H
#define REPLICA_IO_TAKEOVER_H

#include "replica/config/configuration.h"
#include "replica/store/store.h"

/*
 * What a start makes of Apache's data beside our own.
 *
 *	dataDir/version-2		Apache's (apache_data.h), and the fence (takeover_fence.h)
 *	dataDir/zkfs-1			ours (store.h)
 *	dataDir/served-by-zkfs		the mark: zkfsd has served from here, and version-2
 *					ended there then
 *
 * The mark and the fence are durable before anything is served, so neither server takes version-2
 * for the present once something newer was answered:
 *
 *	zkfs-1		mark		version-2
 *	no data		none		is taken over, but with the file `initialize`
 *	data		none		is left: so did a zkfsd that knew no takeover
 *	any		as it is, or	is old: without zkfs-1 a member begins empty, without a
 *			files are gone	vote, and a standalone refuses
 *	no data		another end	is taken over: Apache has served since
 *	data		another end	a standalone refuses and asks; a member goes on with the
 *					history that a vote would prefer, unless they have
 *					forked (takeover_fork.h). A store that is replaced is
 *					kept (store_replace.h)
 *
 * A standalone refuses data that is damaged. A member takes what precedes the damage, or begins
 * empty where that is nothing, and has no vote until it has the data of the others. Both refuse
 * what can't be read.
 */
struct takeover;

/*
 * Look. *ret_is_due is true if a takeover or a fence is to come: then the caller makes sure first
 * that no Apache server runs, by taking its port. On failure a negative errno and the sentence;
 * there is nothing to free then.
 */
int takeover_open(const struct config *config, struct takeover **ret_takeover, bool *ret_is_due,
		  struct error *ret_error);

/*
 * What takeover_open and takeover_run would return, without a change to any file. state describes
 * our own data: standing, current_epoch, logged_zxid and marks.
 */
int takeover_check(const struct config *config, const struct store_state *state,
		   struct error *ret_error);

/*
 * By hand, for zkfsd --import: what is in dir/version-2 becomes the data of that configuration,
 * which must have none. What is damaged is its end, with a line in the log. A missing log is
 * refused.
 */
int takeover_import(const struct config *config, const char *dir, struct error *ret_error);

/* Set the mark and the fence: version-2, as it is now, is older than our data. */
int takeover_note_restore(const struct config *config, struct error *ret_error);

/*
 * Between these calls, the caller replaces the files in the configuration's own version-2 folders.
 * They exist and are fenced meanwhile, so after a crash neither server uses a partial export. The
 * beginning fails with -EEXIST if Apache's server has written there since zkfsd last served.
 */
int takeover_begin_export(const struct config *config, struct error *ret_error);
int takeover_end_export(const struct config *config, struct error *ret_error);

/*
 * Whether version-2 holds what this server had before it served by itself. A member that has lost
 * zkfs-1 since doesn't begin a new ensemble beside that, unless it is told to.
 */
bool takeover_has_old_data(const struct config *config);

/* Do it, if it is due, and set the fence and the mark. */
int takeover_run(struct takeover *takeover, struct error *ret_error);
void takeover_free(struct takeover *takeover); /* takes NULL */

#endif
