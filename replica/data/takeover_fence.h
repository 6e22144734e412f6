#ifndef REPLICA_DATA_TAKEOVER_FENCE_H
#define REPLICA_DATA_TAKEOVER_FENCE_H

#include "replica/config/configuration.h"
#include "src/base/error.h"

/*
 * The fence keeps Apache's server from starting on outdated files. It is a text file in the
 * version-2 folders of dataDir and dataLogDir.
 *
 * To Apache's server, its name is that of the last transaction log. The server reads that log at
 * each start, finds no valid header, and exits. No release of zkfsd takes the file for a log,
 * because the digits are upper case. Nothing is renamed, so version-2 may be a link or a mount
 * point, and there is no moment at which Apache's server would find no data and start empty.
 *
 * A folder needs no fence if it is missing, or read-only for all: Apache's server refuses that.
 */
#define TAKEOVER_FENCE_NAME "log.7FFFFFFFFFFFFFFF"

/* Whether each folder that needs a fence has it. */
bool takeover_fence_is_set(const struct config *config);

/* Return the error that takeover_fence_set would get for lack of permission. */
int takeover_fence_check(const struct config *config, struct error *ret_error);

/* Both are durable, and can be repeated. No server of Apache may be running on these folders. */
int takeover_fence_set(const struct config *config, struct error *ret_error);
int takeover_fence_remove(const struct config *config, struct error *ret_error);

#endif
