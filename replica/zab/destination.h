#ifndef ZAB_DESTINATION_H
#define ZAB_DESTINATION_H

#include <stdint.h>

#include "replica/quorum/packet.h"
#include "replica/zab/zab.h"
#include "src/base/msec.h"

/*
 * Both ends of a quorum link check that it leads to the server that the learner meant to reach.
 *
 * The election compares histories (claims.h), but on other connections. A wrong port or a stale
 * name can then take the learner to another ensemble. So the learner names its destination in
 * FOLLOWERINFO or OBSERVERINFO, and the leader or observer master names itself in LEADERINFO. Each
 * side compares the two before it stores or counts anything. A name has two parts:
 *
 *  - The ensemble ID (quorum/identity.h).
 *  - The process ID, a random number that a server draws at its start and sends with each vote.
 *    It also separates ensembles that have no ID, that are being founded, or that were cloned.
 *
 * An observer dials the same observerMasterPort on every host. If voters share a host, it may reach
 * another follower than it chose. So any server of the same ensemble will do as an observer master.
 *
 * A leader refuses with a LEADERINFO of epoch 0, so that the learner can report the cause. The
 * learner then starts an election. That also corrects a process ID that a restart has outdated.
 *
 * Apache's servers have no process ID, and check nothing. A leader refuses such a learner if the
 * member with that number had a process ID in its last vote, or is a voter that it has never heard.
 * The vote may still be on its way, so that link first waits for a tick.
 * A reconfiguration makes voters without an exchange of votes. After one, the leader admits
 * unheard voters until its next election.
 */
struct learner;

/* This stands for the process ID of a server that has sent none. */
#define DESTINATION_APACHE_PROCESS UINT64_MAX

/* This state outlasts the links. */
struct misdirection {
	bool is_reconfigured; /* The members have changed since the last election began. */

	uint32_t miss_count; /* So many links in a row have led to a wrong server. */
	int64_t missed_sid;
	msec_t missed_ms;
	msec_t warn_at_ms; /* The next warning is not logged before this time. */
};

/* Call this when the learner has chosen its leader or observer master. */
void destination_choose(struct zab *zab);
/* False: the LEADERINFO comes from a wrong server, and this learner leaves. */
bool destination_is_reached(struct zab *zab, const struct zab_leader_info *info);
/* True: a recent link has led to a wrong server, and the address may be the cause. */
bool destination_is_in_doubt(const struct zab *zab);
/* After a miss, write which address the operator must check. The caller puts "the" before it. */
void destination_explain(const struct zab *zab, char text[ZAB_REASON_SIZE_MAX]);

/* True: this Apache learner cannot be admitted before a vote with its number has arrived. */
bool destination_lacks_vote(const struct zab *zab, const struct zab_learner_info *info);
/* False: the learner meant to reach another server, and this one has dropped it. */
bool destination_admits(struct zab *zab, struct learner *learner,
			const struct zab_learner_info *info);

#endif
