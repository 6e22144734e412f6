#ifndef ZAB_ELECTION_VOTES_H
#define ZAB_ELECTION_VOTES_H

#include <stdint.h>

#include "replica/zab/election.h"

/*
 * What votes say: who may cast them, which is better, which agree, and whether
 * that is a quorum. The part of election.c that changes nothing.
 */

/* In either configuration. */
bool election_is_voter(const struct election *election, int64_t sid);
bool election_is_member(const struct election *election, int64_t sid);
struct election_peer *election_find_peer(const struct election *election, int64_t sid);

/* The rights of this server or of another one, and those of a peer by what it has said. */
struct rights election_rights_of(const struct election *election, enum zab_standing standing,
				 unsigned conditions);
struct rights election_peer_rights(const struct election *election,
				   const struct election_peer *peer);

struct identity_holder election_holder_of(const struct election_disk *disk);
/*
 * Find a voter that belongs to another ensemble than peer, although this server accepts both. That
 * happens to a server without an ID. The result is NULL if there is none.
 */
const struct election_peer *election_find_rival(const struct election *election,
						const struct election_peer *peer);
/* Whether this server has no leader, and sid may belong to another ensemble. */
bool election_doubts(const struct election *election, int64_t sid);

/* Whether this server has no vote (quorum/rights.h), or not yet. */
bool election_is_voteless(const struct election *election);
/* Whether this server looks for a leader, and has not decided yet. */
bool election_is_searching(const struct election *election);

bool election_is_same_vote(const struct zab_vote *a, const struct zab_vote *b);
/* Of a server that has nothing. */
bool election_is_empty_vote(const struct zab_vote *vote);
/* FastLeaderElection.totalOrderPredicate */
bool election_is_better(const struct election *election, const struct zab_vote *vote,
			const struct zab_vote *than);

/* Which of a peer's votes are counted. The own one is in the first, by Java's loop-back. */
enum election_set { ELECTION_RECEIVED, ELECTION_OUT_OF_ELECTION };

bool election_votes_match(enum election_set set, const struct election_vote *a,
			  const struct election_vote *b);
/* The proposal as a vote; not present while it may not vote. */
struct election_vote election_own_ballot(const struct election *election);
/* Whether the server that is proposed has cast that vote itself, in this round. */
bool election_has_leader_voted(const struct election *election);
/* Whether a voter that took part in the election that this server settled by has left since. */
bool election_has_lost_elector(const struct election *election);
/* Whether the voters for which is_in holds could elect a leader. */
bool election_are_quorum(const struct election *election,
			 bool (*is_in)(const void *data, int64_t sid), const void *data);
/* Have enough voted like vote, in the committed configuration, or in both? */
bool election_is_committed_quorum(const struct election *election, enum election_set set,
				  const struct election_vote *vote);
bool election_is_quorum(const struct election *election, enum election_set set,
			const struct election_vote *vote);
/* May the leader of a settled vote be followed, or be this server? */
bool election_is_leader_confirmed(const struct election *election, enum election_set set,
				  const struct election_vote *vote);
/* Whether a settled vote is that of a leader that may be followed without hearing its quorum. */
bool election_takes_leaders_word(const struct election *election, const struct election_peer *peer,
				 const struct election_vote *vote);
/* Whether the leader of a settled vote is newly elected, and has a quorum if this member follows.
 */
bool election_completes_quorum(const struct election *election, const struct election_vote *vote);

/* Return the limit for the growing interval at which this server repeats its vote. */
msec_t election_resend_ms_max(const struct election *election);

#endif
