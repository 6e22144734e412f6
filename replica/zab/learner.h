#ifndef ZAB_LEARNER_H
#define ZAB_LEARNER_H

#include "replica/zab/zab.h"

/*
 * A learner until UPTODATE (Apache's Learner.registerWithLeader and syncWithLeader):
 *
 *	CONNECTING  -> FOLLOWERINFO or OBSERVERINFO
 *	INFO        LEADERINFO: its epoch becomes our acceptedEpoch
 *	ACCEPTING   that is durable -> ACKEPOCH
 *	PROMISED    DIFF, TRUNC, or SNAP and
 *	SNAPSHOT    its stream
 *	HISTORY     transactions are appended as they come; NEWLEADER
 *	STORING     all of them, then currentEpoch, are durable -> ACK
 *	ACKED       UPTODATE: all of this is committed, and delivered
 *	BROADCAST   learner_broadcast.h
 *
 * Nothing of a sync is delivered before UPTODATE, as a leader that never comes to
 * that has committed nothing. The exception is a commit of the new epoch after
 * NEWLEADER: a learner that is far behind gets many, and can't hold them all.
 */

void learner_begin(struct zab *zab, int64_t leader);
/* Free zab->follow, if there is one, without any action. */
void learner_free(struct zab *zab);
void learner_end(struct zab *zab);
/* Whether the driver can reach sid's election port. */
void learner_set_reachable(struct zab *zab, int64_t sid, bool is_reachable);
/* A vote of sid has come. */
void learner_heard(struct zab *zab, int64_t sid);
void learner_connected(struct zab *zab, zab_link_t link);
void learner_snapshot_received(struct zab *zab, bool is_good);
/* acceptedEpoch, or the history and currentEpoch, are durable. */
void learner_epochs_durable(struct zab *zab);
void learner_packet(struct zab *zab, const struct zab_packet *packet);
msec_t learner_next_tick_ms(const struct zab *zab);
void learner_tick(struct zab *zab);

#endif
