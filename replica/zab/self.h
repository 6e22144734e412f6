#ifndef ZAB_SELF_H
#define ZAB_SELF_H

#include "replica/zab/zab.h"

/* What this server is, and what it may do (quorum/rights.h). */

/* What this server may do, by its durable standing and its conditions. */
struct rights zab_rights(const struct zab *zab);
struct standing_traits zab_traits(const struct zab *zab);
struct identity_holder zab_own_holder(const struct zab *zab);
/* The result is 0 if this server sends no process ID. */
uint64_t zab_own_process(const struct zab *zab);

#endif
