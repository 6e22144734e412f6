#ifndef REPLICA_DATA_VERIFY_H
#define REPLICA_DATA_VERIFY_H

#include <stdbool.h>

#include "src/base/error.h"

/*
 * Check what loading a store does not read: the structure of its databases, and the history.
 * path is a data directory, a backup, or the zkfs-1 folder of either. Anything else passes. The
 * history of a running server is skipped, and so is the log unless has_log is set.
 * The call changes nothing.
 */
int verify_rest_of_store(const char *path, bool has_log, struct error *ret_error);

#endif
