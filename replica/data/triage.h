#ifndef REPLICA_DATA_TRIAGE_H
#define REPLICA_DATA_TRIAGE_H

#include "replica/config/configuration.h"

/*
 * A start has failed with this error and sentence. Apply store/store_triage.h as the configuration
 * allows, and log the result. Return 0 if the start should be tried again.
 *
 * A damaged member gives up its data, unless there are fewer than three voters, the data has never
 * been in the ensemble, myid or state.db is unreadable, or a file claims a newer format.
 *
 * A single server recovers a proven live copy (live_copy.h) that lacks only the end of its log.
 * Any other refusal of damaged data names the command that keeps what is intact.
 */
int triage_run(const struct config *config, int error, struct error *why);

/* Return 0 if a start would overcome the error. This changes nothing. */
int triage_check(const struct config *config, int error, struct error *why);

#endif
