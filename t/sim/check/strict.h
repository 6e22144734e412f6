#ifndef T_SIM_CHECK_STRICT_H
#define T_SIM_CHECK_STRICT_H

#include <stdint.h>

#include "replica/quorum/packet.h"
#include "t/sim/world/world.h"

/*
 * A learner as strict about order as Apache's (CommitProcessor, FollowerZooKeeperServer,
 * ObserverMaster). It reads along on a server's link to its leader or master, and fails the run
 * where Apache's server would exit or hang:
 *
 *  1. Requests are answered in the order in which they were sent, all sessions together: a sync by
 *     SYNC, any other by the commit of a transaction with its session and cxid.
 *  2. Each request is answered.
 *  3. Each proposal has a commit of its own, in order. None comes between NEWLEADER and UPTODATE.
 *     A learner that has told its version is a zkfsd: it takes early commits, and one for several.
 *  4. REVALIDATE is answered in order.
 *
 * A commit that matches a request other than the oldest may be that of an earlier attempt through
 * another server. It is a breach only if that request then blocks the answer to a later one.
 */
struct sim_strict_queue {
	struct sim_strict_entry *entries; /* the oldest first */
	size_t count;
	size_t capacity;
};

struct sim_strict {
	struct sim_world *world;
	int64_t sid;
	uint64_t link;        /* 0: none */
	bool has_extensions;  /* it has told its version */
	bool awaits_uptodate; /* NEWLEADER has come */
	struct sim_strict_queue requests;
	struct sim_strict_queue proposals;
	struct sim_strict_queue revalidations;
};

void sim_strict_init(struct sim_strict *strict, struct sim_world *world, int64_t sid);
void sim_strict_release(struct sim_strict *strict);

/* Whole packets of any link of the server, each once. */
void sim_strict_sent(struct sim_strict *strict, uint64_t link, struct bytes packet);
void sim_strict_received(struct sim_strict *strict, uint64_t link, struct bytes packets);
/* The ensemble is healthy and at rest, and the link is open: no request has waited for long. */
void sim_strict_check_answered(const struct sim_strict *strict);

#endif
