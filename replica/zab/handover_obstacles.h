#ifndef ZAB_HANDOVER_OBSTACLES_H
#define ZAB_HANDOVER_OBSTACLES_H

#include "replica/zab/zab.h"

/* Which members can take the leadership over (zab/handover.h), and why the others cannot. */

/* Return whether a handover or a reconfiguration is in progress. */
bool handover_is_changing(const struct zab *zab);
/* Return whether a quorum can take part without the server absent, which may be ZAB_NOBODY. */
bool handover_has_quorum(const struct zab *zab, const struct ensemble_view *view, int64_t absent);
/* Of a leader: sets the obstacle of each member, whose state is known. */
void handover_find_obstacles(const struct zab *zab, struct ensemble_view *view);

#endif
