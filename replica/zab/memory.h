#ifndef ZAB_MEMORY_H
#define ZAB_MEMORY_H

#include "src/base/msec.h"
#include "src/zk/ensemble.h"

/*
 * This module is the core's part in the memory budget (server/budget.h).
 *
 * A leader refuses growth at its own limit, even if the others have more memory. So it hands over
 * (handover.h) when the tree takes seven eighths of that limit, and the target and a quorum can
 * hold a quarter more than that limit, and a little more than the tree.
 *
 * A limit can depend on the role, because a leader needs more memory for its queues. To keep the
 * leadership from going back and forth, a member that was short of memory when it handed over is
 * not chosen for its memory during the next hour, unless it restarts. Any other member that has
 * handed over rests for ten seconds, so that another one is preferred.
 */
struct zab;
struct learner;

/*
 * Return the capacity that a leader has in common with a quorum of the voters that follow it now.
 * A voter that reports none has no limit. Any other server gets its own capacity back.
 */
struct ensemble_capacity zab_shared_capacity(const struct zab *zab, struct ensemble_capacity own);

/* tree_size is the footprint of this server's tree. */
void zab_set_tree_size(struct zab *zab, int64_t tree_size);

/* Return whether this leader is short of memory, and a quorum is not. */
bool memory_needs_relief(const struct zab *zab);
/* Return whether this learner has enough memory to relieve the leader. */
bool memory_can_relieve(const struct zab *zab, const struct learner *learner);
/* That member cannot relieve a leader for so long, or until it restarts. */
void memory_skip(struct zab *zab, int64_t sid, msec_t duration_ms);
/* A learner calls this when its leader hands over. */
void memory_note_handover(struct zab *zab, int64_t leader);

/* Keep at most so many bytes of applied transactions, if zab_config allows more. */
void zab_limit_history(struct zab *zab, size_t size_max);

#endif
