#ifndef ZAB_LEADER_CATCH_UP_H
#define ZAB_LEADER_CATCH_UP_H

#include "replica/zab/lead.h"

/* How a leader brings one learner to its own state: by DIFF, TRUNC or SNAP. */

/* Cancel snapshots if this server's tree has diverged; or send those that were withheld. */
void leader_review_snapshots(struct zab *zab);
/* Begin a DIFF or a TRUNC. False: only a SNAP will do. */
bool leader_sync_by_log(struct zab *zab, struct learner *learner);
void leader_catch_up(struct zab *zab, struct learner *learner);
void leader_snapshot_opened(struct zab *zab, struct learner *learner, zxid_t zxid);
void leader_snapshot_sent(struct zab *zab, struct learner *learner);

#endif
