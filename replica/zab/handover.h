#ifndef ZAB_HANDOVER_H
#define ZAB_HANDOVER_H

#include <stdint.h>

#include "replica/quorum/packet.h"
#include "src/zk/ensemble.h"

/*
 * The leadership moves to a chosen follower, the target, without an election.
 *
 *	any learner          leader                            target
 *	HANDOVER_REQUEST --> OFFERING   HANDOVER_OFFER    -->  writes to its disk
 *	                                                  <--  HANDOVER_READY
 *	                     LINGERING  proposes no more; see zab_awaits_apache
 *	                     DRAINING   waits until all is committed
 *	                                and the target has logged it
 *	                     PASSING    HANDOVER          -->  closes its link, and leads
 *	HANDOVER         <-- follows the target
 *
 * The zxid field of each packet is the target's sid. Writes go on while the offer is open, so a
 * frozen target, or one with a frozen disk, costs nothing. A phase that takes too long ends the
 * handover, and the leader goes on leading.
 *
 * A handover only replaces the election. The target establishes a new epoch with a quorum as any
 * leader does, and gives up if a follower has a newer history. So a lost or late packet can cause
 * an election, but cannot lose a transaction.
 *
 * Learners that do not know these packets lose their link, look for a leader, and find the target.
 * The others must therefore be a quorum by themselves.
 *
 * A leader with a stalled tree hands over by itself (slow_disk.h), and does not wait for its
 * own log. It follows the target only when that log has drained, so it is no part of that quorum.
 * A leader also hands over if damage keeps it from synchronizing a learner, or if it is short of
 * memory (memory.h). In all these cases, it chooses no follower that has reported damage.
 */
struct zab;
struct learner;

enum handover_phase {
	HANDOVER_NONE,
	HANDOVER_OFFERING,
	HANDOVER_LINGERING,
	HANDOVER_DRAINING,
	HANDOVER_PASSING,
};

struct handover {
	enum handover_phase phase;
	int64_t target;
	uint64_t link; /* the target's zab_link_t */
	msec_t deadline_ms;
	bool is_for_disk;
	bool is_unreadable;        /* zab_note_unreadable was called. */
	msec_t unreadable_rest_ms; /* Before this time, further calls are ignored. */
	msec_t memory_rest_ms;     /* Before this time, a lack of memory causes no handover. */
	msec_t memory_pause_ms;    /* between such attempts; it doubles with each one */
	bool has_logged_no_relief;
};

void handover_take_from_learner(struct zab *zab, const struct learner *learner,
				const struct zab_packet *packet);
void handover_take_from_leader(struct zab *zab, const struct zab_packet *packet);
/* Of a leader: takes the next step that is possible; false if there is none. */
bool handover_advance(struct zab *zab);
/* Of the target, at the end of every event. */
void handover_answer_offer(struct zab *zab);
/* See zab_hand_over. */
void handover_request(struct zab *zab, int64_t target);

#endif
