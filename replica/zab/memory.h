#ifndef ZAB_MEMORY_H
#define ZAB_MEMORY_H

#include "src/zk/ensemble.h"

/* This module is the core's part in the memory budget (server/budget.h). */
struct zab;

/*
 * Return the capacity that a leader has in common with a quorum of the voters that follow it now.
 * A voter that reports none has no limit. Any other server gets its own capacity back.
 */
struct ensemble_capacity zab_shared_capacity(const struct zab *zab, struct ensemble_capacity own);

/* Keep at most so many bytes of applied transactions, if zab_config allows more. */
void zab_limit_history(struct zab *zab, size_t size_max);

#endif
