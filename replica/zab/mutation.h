#ifndef ZAB_MUTATION_H
#define ZAB_MUTATION_H

#include "src/base/mutation.h"

/* The deliberate faults of the consensus core (src/base/mutation.h). */
#ifdef WITH_MUTATIONS
struct zab;

enum zab_mutation {
	ZAB_MUTATION_NONE,
	ZAB_MUTATION_SKIP_ACCEPTED_EPOCH,    /* ACKEPOCH without waiting for acceptedEpoch */
	ZAB_MUTATION_EPOCH_BEFORE_HISTORY,   /* currentEpoch set durable before the history is */
	ZAB_MUTATION_ACK_NEWLEADER_EARLY,    /* before history and epoch are durable */
	ZAB_MUTATION_ACK_EARLY,              /* ACK of a proposal before it is logged */
	ZAB_MUTATION_LEADER_COUNTS_UNLOGGED, /* the leader's own ack before its own sync */
	ZAB_MUTATION_MINORITY,               /* a majority less one commits */
	ZAB_MUTATION_MINORITY_ELECTION,      /* ... elects */
	ZAB_MUTATION_KEEP_AT_TRUNC,          /* TRUNC leaves the log as it is */
	ZAB_MUTATION_DIFF_WITH_HOLE,         /* one transaction is left out of a DIFF */
	ZAB_MUTATION_APPLY_TAIL_AT_RESTART,  /* the uncommitted tail counts as committed */
	ZAB_MUTATION_APPLY_BEFORE_UPTODATE,  /* commits of a sync are delivered as they come */
	ZAB_MUTATION_RECONFIG_BEFORE_LOGGED, /* delivery runs ahead past a reconfig */
	ZAB_MUTATION_KEEP_LOG_AT_SNAP,       /* a SNAP leaves the old log valid */
	ZAB_MUTATION_VOTE_DELIVERED,         /* votes with the delivered zxid, not the logged one */
	ZAB_MUTATION_REUSE_EPOCH,            /* the new epoch is max(acceptedEpoch), not plus one */
	ZAB_MUTATION_EMPTY_VOTES,            /* an empty store votes */
	ZAB_MUTATION_STALE_VOTE,             /* the vote's peerEpoch is not updated at UPTODATE */
	ZAB_MUTATION_ACK_OVERTAKES,          /* a proposal's ACK goes out before NEWLEADER's */
	ZAB_MUTATION_NO_DRAIN,               /* LOOKING does not wait for the own log */
	ZAB_MUTATION_NEWLEADER_BEFORE_SNAP,  /* NEWLEADER before the stream is sent */
	ZAB_MUTATION_OBSERVER_COUNTS,        /* observers count in quorums */
	ZAB_MUTATION_YIELD_TO_OLD_DISK,      /* a leader steps down for any higher acceptedEpoch */
	ZAB_MUTATION_IGNORE_MARKS,           /* histories are never told apart */
	ZAB_MUTATION_LAGGING_LEADS, /* all voters are there: so all vote, whatever disks were lost
				     */
	ZAB_MUTATION_FORMING_ENDS_EARLY, /* a standalone's history is a member's before a quorum has
					    it */
	ZAB_MUTATION_REPLACE_ALONE,      /* ... and is replaced by a SNAP or TRUNC */
	ZAB_MUTATION_WAIT_FOR_GONE,      /* a new leader waits initLimit for learners that left */
	ZAB_MUTATION_STALLED_LEADS,      /* a leader whose own log is stuck stays */
	ZAB_MUTATION_OLD_QUORUM_SUFFICES,      /* a proposed configuration has no say */
	ZAB_MUTATION_ACTIVATE_EARLY,           /* who comes takes it for the committed one */
	ZAB_MUTATION_NEVER_WITHDRAW,           /* a server that cannot lead goes on standing */
	ZAB_MUTATION_NEW_LINES_SUFFICE,        /* the former static server lines have no say */
	ZAB_MUTATION_NEWLEADER_BEFORE_HISTORY, /* NEWLEADER after the first batch */
	ZAB_MUTATION_IGNORE_ELECTION,      /* a follower always waits syncLimit for its leader */
	ZAB_MUTATION_LEASE_WITHOUT_QUORUM, /* a deposed leader renews its learners' leases */
	ZAB_MUTATION_ALL_LOG_MOVES,        /* a leader vouches for all earlier epochs */
	ZAB_MUTATION_FOLLOW_ANY_LEADER,    /* a learner does not check whom it has reached */
	ZAB_MUTATION_ADMIT_ANY_LEARNER,    /* a leader does not check whom a learner wants */
	ZAB_MUTATION_TRUNC_TO_APPLIED,     /* a TRUNC goes below the last common transaction */
	ZAB_MUTATION_KEEP_OLD_TAIL,        /* a deposed leader keeps its uncommitted proposals */
	ZAB_MUTATION_SKIP_OWN_PROMISE,     /* NEWLEADER before the leader's acceptedEpoch */
	ZAB_MUTATION_DAMAGED_FORM,         /* damaged members form an ensemble, as copies do */
	ZAB_MUTATION_DAMAGED_IS_MEMBER,    /* a damaged member votes with what it has left */
	ZAB_MUTATION_TORN_VOTES_AT_ONCE,   /* a member that has dropped a commit does not wait */
	ZAB_MUTATION_OLD_COPY_VOTES,       /* a copied directory counts as a member's */
	ZAB_MUTATION_LOGLESS_FORM,         /* members without their logs form an ensemble */
	ZAB_MUTATION_COUNT,
};

void zab_set_mutation(struct zab *zab, enum zab_mutation mutation);
#endif

#endif
