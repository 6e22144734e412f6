#ifndef ZAB_ELECTION_TRACE_H
#define ZAB_ELECTION_TRACE_H

#include "replica/zab/election.h"

/*
 * Each decision of an election reports its reason here, with the rule that it follows. A rule is a
 * method of Apache's server, one of the numbered differences from it in election.h, or the header
 * that states it. With tracing on, the log gets a line like this one:
 *
 *	election round 2: a quorum votes for server 3 (FastLeaderElection.lookForLeader)
 */
#define RULE_LOOK          "FastLeaderElection.lookForLeader"
#define RULE_ORDER         "FastLeaderElection.totalOrderPredicate"
#define RULE_FOLLOWING     "FastLeaderElection.receivedFollowingNotification"
#define RULE_DIFFERENCE(n) "zab/election.h, difference " #n
#define RULE_CANDIDACY     "zab/candidacy.h"
#define RULE_FORMATION     "zab/formation.h"
#define RULE_RIGHTS        "quorum/rights.h"

void election_trace(const struct election *election, const char *rule, const char *format, ...)
	__attribute__((format(printf, 3, 4)));

#endif
