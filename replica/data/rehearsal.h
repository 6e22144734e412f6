#ifndef REPLICA_DATA_REHEARSAL_H
#define REPLICA_DATA_REHEARSAL_H

#include "replica/config/configuration.h"
#include "src/base/buf.h"
#include "src/base/error.h"

/*
 * Whether a start would accept the data of this configuration: our own, and Apache's beside it.
 * It reads as much as a start does, applies the start's rules, and changes nothing. The data of a
 * running server is not loaded. Remarks go to notes, as comment lines. 0 or a negative errno.
 */
int rehearsal_run(const struct config *config, struct buf *notes, struct error *ret_error);

#endif
