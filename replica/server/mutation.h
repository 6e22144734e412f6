#ifndef SERVER_MUTATION_H
#define SERVER_MUTATION_H

#include "src/base/mutation.h"

/* The deliberate faults of what serves clients (src/base/mutation.h). */
#ifdef WITH_MUTATIONS
struct replica;
struct server;

enum server_mutation {
	SERVER_MUTATION_NONE,
	SERVER_MUTATION_READ_OVERTAKES,     /* a read does not wait for the writes before it */
	SERVER_MUTATION_ANSWER_EARLY,       /* a learner answers a delete before it is applied */
	SERVER_MUTATION_SYNC_AT_ONCE,       /* a learner answers sync by itself */
	SERVER_MUTATION_REVALIDATE_ALWAYS,  /* a learner welcomes every session that comes back */
	SERVER_MUTATION_ACCEPT_AHEAD,       /* a client that has seen more is not sent away */
	SERVER_MUTATION_FORWARD_REORDERS,   /* a leader takes a learner's setData behind its next */
	SERVER_MUTATION_NO_TOUCH,           /* a learner does not say whose clients are alive */
	SERVER_MUTATION_EXPIRE_EARLY,       /* sessions expire after half their timeout */
	SERVER_MUTATION_CLOSE_UNAPPLIED,    /* a learner keeps what is closed and not connected */
	SERVER_MUTATION_NO_MISSED_EVENTS,   /* setWatches tells nothing that was missed */
	SERVER_MUTATION_FORGET_SET_WATCHES, /* setWatches registers nothing */
	SERVER_MUTATION_STAGE_NO_SESSIONS,  /* a snapshot's sessions do not reach the store */
	SERVER_MUTATION_OLD_OWNER_WRITES, /* a session that has moved may write from where it was */
	SERVER_MUTATION_SYNC_UNCONFIRMED, /* an idle leader answers sync without its quorum */
	SERVER_MUTATION_SYNC_OVERTAKES,   /* SYNC is sent before the commits of earlier requests */
	SERVER_MUTATION_MOVE_UNLOGGED,    /* only the leader's memory has the move of a session */
	SERVER_MUTATION_NO_BARRIER,       /* held writes are sent again at once */
	SERVER_MUTATION_RENEW_UNCONFIRMED, /* a client's contact alone renews its lease */
	SERVER_MUTATION_DEPOSED_RENEWS,    /* a lease needs no quorum */
	SERVER_MUTATION_REPORT_ONCE,       /* a lost report is not repeated before UPTODATE */
	SERVER_MUTATION_NO_CONFIRMATION,   /* a writer does not wait for a holder's confirmation */
	SERVER_MUTATION_NO_ORPHANS,        /* a read lease ends with its connection */
	SERVER_MUTATION_HOLD_IGNORED,      /* the leader does not note a learner's read leases */
	SERVER_MUTATION_NO_INHERITANCE,    /* a new leader forgets who had read leases */
	SERVER_MUTATION_NEVER_BLIND,       /* it waits neither for witnesses nor after a restart */
	SERVER_MUTATION_COUNT,
};

void server_set_mutation(struct server *server, enum server_mutation mutation);
/* Of all servers that the replica will have; before it starts. */
void replica_set_mutation(struct replica *replica, enum server_mutation mutation);
#endif

#endif
