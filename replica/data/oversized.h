#ifndef REPLICA_DATA_OVERSIZED_H
#define REPLICA_DATA_OVERSIZED_H

#include "replica/config/configuration.h"
#include "replica/tree/tree.h"

/* Logs one warning if the tree has values above jute.maxbuffer, and names the largest. */
void oversized_warn(const struct tree *tree, const struct config *config);

#endif
