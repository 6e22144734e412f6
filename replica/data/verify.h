#ifndef REPLICA_DATA_VERIFY_H
#define REPLICA_DATA_VERIFY_H

#include "src/base/error.h"

/*
 * Check what loading a store does not read: the structure of its databases, and the history.
 * path is a data directory, a backup, or the zkfs-1 folder of either. Anything else passes. The
 * history of a running server is skipped. log is the zkfs-1 folder of the log, or NULL for the
 * same folder. The call changes nothing.
 */
int verify_rest_of_store(const char *path, const char *log, struct error *ret_error);

#endif
