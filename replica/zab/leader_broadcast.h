#ifndef ZAB_LEADER_BROADCAST_H
#define ZAB_LEADER_BROADCAST_H

#include "replica/zab/lead.h"

/*
 * A leader whose epoch is established: proposals go out, acks come in, what a quorum has is
 * committed, and who stays silent is dropped. Without a quorum, or a log that takes what is
 * proposed, the leader steps down.
 *
 * A learner between NEWLEADER and UPTODATE gets proposals, but the commits of
 * that while only behind UPTODATE: servers before 3.8.7 drop the connection on an
 * earlier one (ZOOKEEPER-4394), and under load would never be done. A learner that is behind
 * has no part in the broadcast (leader_feed.h).
 */

/* Go, if another one leads by the new configuration, and who followed has gone. False: not yet. */
bool leader_retire(struct zab *zab);
/* An ack has come, the own one included: commit what a quorum has. */
void leader_commit(struct zab *zab);
void leader_established(struct zab *zab);
/* See zab_propose. */
void leader_propose(struct zab *zab, zxid_t zxid, struct blob *txn);
/* Take a PING or a HEARTBEAT. */
void leader_take_report(struct zab *zab, struct learner *learner, const struct zab_packet *packet);
void leader_broadcast_packet(struct zab *zab, struct learner *learner,
			     const struct zab_packet *packet);
void leader_tick(struct zab *zab);
msec_t leader_next_tick_ms(const struct zab *zab);

#endif
