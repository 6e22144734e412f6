#ifndef REPLICA_DATA_MEMBERSHIP_H
#define REPLICA_DATA_MEMBERSHIP_H

#include "replica/config/configuration.h"

/* What a member's data says about its ensemble, against what the operator says. */

/*
 * Refuse a standalone server on the data of a member, whose ensemble may be serving too. The only
 * voter of an ensemble is exempt. This changes nothing, and a server may be running. Data that
 * can't be read passes, because opening it fails with a better message.
 */
int membership_check(const struct config *config, struct error *ret_error);

/* Log that the member's directory is a copy, and what follows from that. */
void membership_warn_of_move(const struct config *config);

/*
 * For zkfsd --mark-current: give a stopped member its vote back after its directory was copied
 * (ZAB_MOVED). *ret_was_moved is false if it has never lost that vote.
 */
int membership_mark_current(const struct config *config, bool *ret_was_moved,
			    struct error *ret_error);

#endif
