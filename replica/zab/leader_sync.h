#ifndef ZAB_LEADER_SYNC_H
#define ZAB_LEADER_SYNC_H

#include "replica/zab/lead.h"

/*
 * A leader's answers to syncs: when they may leave, and where they stand among the commits.
 *
 * A leader that has been replaced may not know it yet, and lacks what its successor has committed.
 * So it answers a sync only after a quorum has shown, later than the sync arrived, that it still
 * follows. No successor can have been established before that, since its quorum has a server in
 * common with this one. There are two proofs, and neither needs a clock:
 *
 *  - A quorum has acknowledged a transaction that was proposed after the sync.
 *  - A quorum has answered a PING that was sent after the sync. Every follower copies the zxid
 *    field of a PING into its answer and makes no other use of it (Learner.ping), so these PINGs
 *    carry the number of their round there, negated. Syncs have one round in flight at a time, and
 *    those that arrive meanwhile share the next. Each heartbeat begins a round too (heartbeat.h).
 *
 * Apache's learners keep all requests that they have forwarded in one queue, and hang unless the
 * answers come in that order (CommitProcessor.run). So a SYNC leaves after the commit of everything
 * that was proposed before the sync, and before the commit of anything later. Such a later commit
 * is the first of the two proofs, so no commit ever waits for a round.
 */

/* Send the learner the PING of the last round, if that is in flight and the learner can vote. */
void leader_sync_ask(struct zab *zab, const struct learner *learner);
/* Answer the syncs that wait for nothing any more, and begin a round for those that need one. */
void leader_sync_advance(struct zab *zab);
/* Begin a round to renew the lease. */
void leader_sync_renew(struct zab *zab);
/* A quorum has acknowledged zxid, and its commit is sent next: answer all syncs before it. */
void leader_sync_before_commit(struct zab *zab, zxid_t zxid);
bool leader_sync_is_waiting(const struct zab *zab);
/* The learner has answered a PING that carried zxid. */
void leader_sync_take_ping(struct zab *zab, struct learner *learner, zxid_t zxid);

#endif
