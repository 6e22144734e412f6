#ifndef ZAB_LARGE_TXN_H
#define ZAB_LARGE_TXN_H

#include "replica/zab/zab.h"

/*
 * A transaction is large if it exceeds common_txn_size_max. Apache's server leaves a leader that
 * sends one. A member that is down is judged by its last known version. It may come back as
 * Apache's, and then gets a snapshot instead of a large transaction.
 */
struct learner;

/* Return whether all members, and all other servers that follow this leader, accept them. */
bool large_txn_is_accepted(const struct zab *zab);
/* Return whether the learner lacks a large transaction that it would not accept. */
bool large_txn_prevents_diff(const struct zab *zab, const struct learner *learner);

#endif
