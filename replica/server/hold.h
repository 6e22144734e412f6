#ifndef SERVER_HOLD_H
#define SERVER_HOLD_H

#include "replica/server/server_impl.h"

/*
 * A member that loses its leader holds its connections, so that clients see only a slow reply.
 *
 *	      server_hold              server_rejoin                SYNC
 *	NONE ------------> LEADERLESS --------------> BARRIER_SENT -----> BARRIER_KNOWN
 *	 ^                     | server_rejoin as the leader                   | barrier_zxid
 *	 +---------------------+-----------------------------------------------+ is applied
 *
 * Another server_hold leads from both phases of the barrier back to LEADERLESS.
 *
 * A leaderless server is a learner that sends nothing, even if it was the leader. It answers reads,
 * and queues writes and syncs. It applies the transactions that it has missed as usual, which fires
 * the watches and answers the writes that turn out to be committed.
 *
 * The barrier is a sync. The old link is closed by then, so a write that is unanswered after the
 * barrier will never be committed. The server sends those writes again, in their order. A new
 * leader has its whole history already, and needs no barrier.
 *
 * move.h explains why such a write is still wanted.
 */

/* The leader has answered the barrier. */
void hold_note_barrier(struct server *server);
/* Call it after each transaction. It releases the connections once the barrier is applied. */
void hold_note_applied(struct server *server);

#endif
