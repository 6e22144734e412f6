#include "replica/data/triage.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "replica/store/data_dir.h"
#include "replica/store/store_triage.h"
#include "src/base/disk.h"
#include "src/base/log.h"

/* Giving up the data costs a snapshot and the history, so a read error gets this time to pass. */
enum { PAUSE_S = 1 };

/* SQLite takes some damage to a header for a write protection. */
static bool may_help(const struct config *config, int error)
{
	char *databases = data_dir_databases(config->data_dir);
	bool has_store = disk_exists_in(databases, "state.db");

	free(databases);
	return has_store && (error == -EBADMSG || error == -EIO || error == -EROFS);
}

static const char *find_obstacle(const struct config *config)
{
	if (!config_is_ensemble(config))
		return "zkfsd --salvage copies what is intact";
	if (config_voter_count(config) < 3 && !config_self(config)->is_observer)
		return "the other voters are no quorum, so they cannot repair it";
	return config->repairs_data ? NULL : "dataCheck.repair is false";
}

static struct store_options options_of(const struct config *config)
{
	return (struct store_options){
		.data_dir = config->data_dir,
		.log_dir = config->data_log_dir,
		.myid = config_is_ensemble(config) ? config->myid : STORE_MYID_NONE,
	};
}

int triage_run(const struct config *config, int error, struct error *why)
{
	const struct store_options options = options_of(config);
	enum store_verdict verdict;

	if (!may_help(config, error))
		return error;
	if (!find_obstacle(config))
		(void)sleep(PAUSE_S); /* A signal only shortens it. */
	error = store_triage(&options, find_obstacle(config), &verdict, why);
	if (!error && verdict == STORE_OBSOLETE)
		log_warn("store",
			 "%s. The tree contains that part of the log, so it was removed and "
			 "nothing is lost; check the health of the disk",
			 why->text);
	if (!error && verdict == STORE_LOST)
		log_error("store",
			  "%s. This server has given up its data, and gets it from a leader that "
			  "the others elect; " STORE_DAMAGE_ADVICE,
			  why->text);
	return error;
}

int triage_check(const struct config *config, int error, struct error *why)
{
	const struct store_options options = options_of(config);
	enum store_verdict verdict;
	int result;

	if (!may_help(config, error))
		return error;
	result = store_triage_check(&options, find_obstacle(config), &verdict, why);
	if (result || verdict == STORE_SOUND)
		return result ? result : error;
	log_warn("store", "%s. A start will %s", why->text,
		 verdict == STORE_LOST ? "give up this data, and wait for that of the other members"
				       : "remove that part of the log, which the tree contains");
	return 0;
}
