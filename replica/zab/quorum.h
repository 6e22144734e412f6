#ifndef ZAB_QUORUM_H
#define ZAB_QUORUM_H

#include "replica/zab/lead.h"

/* Who is a voter, and which sets of voters are a quorum (QuorumVerifier). */

/* A set of voters, each at most once, and whether it is a quorum of what counts now. */
struct zab_voters {
	int64_t sids[MEMBERS_MAX];
	size_t count;
#ifdef WITH_MUTATIONS
	size_t spare; /* how many more count as if they were in it */
#endif
};

void zab_voters_init(const struct zab *zab, struct zab_voters *voters);
void zab_voters_add(struct zab_voters *voters, int64_t sid);
void zab_voters_add_any(struct zab_voters *voters); /* a mutation's: one more than are there */
const struct members *zab_newest_members(const struct zab *zab);
/* Return the value of the line server.SID, for messages. */
const char *zab_line_of(const struct zab *zab, int64_t sid);
bool zab_is_quorum(const struct zab *zab, const struct zab_voters *voters);
bool zab_voters_are_quorum_of(const struct zab_voters *voters, const struct members *members);
/* Whether the voters are a quorum of every configuration that has a say in the next commit. */
bool leader_is_quorum(const struct zab *zab, const struct zab_voters *voters);
/* How many of them may fail, whichever they are, and leave a quorum. -1: they are none now. */
int64_t zab_tolerated_failures(const struct zab *zab, const struct zab_voters *voters);
bool zab_is_voter(const struct zab *zab, int64_t sid);
/* Whether a learner's part in this epoch counts, by what it has said of itself. */
bool zab_counts(const struct zab *zab, const struct learner *learner);
/* FOLLOWING, or of an observer OBSERVING. */
enum zab_state zab_learner_role(const struct zab *zab);
/* They are stored with the next epochs, or by zab_store_marks. */
void zab_set_voter_sets(struct zab *zab, const struct voter_sets *voter_sets);

#endif
