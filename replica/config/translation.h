#ifndef REPLICA_CONFIG_TRANSLATION_H
#define REPLICA_CONFIG_TRANSLATION_H

#include "replica/config/configuration.h"
#include "replica/server/replica.h"

/* What a leader can give a learner at once, instead of a snapshot. */
enum { TRANSLATION_HISTORY_SIZE_MAX = 32 << 20 };

/*
 * Translates a checked zoo.cfg into the settings of a replica, including the timing of failover.
 * has_data says that the store is not empty. The result points into config, and the caller releases
 * its zab.members and zab.last_seen. replica/data/recovery.c adds what the process and the machine
 * contribute.
 */
struct replica_config translate_config(const struct config *config, bool has_data);

#endif
