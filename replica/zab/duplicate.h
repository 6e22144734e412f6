#ifndef ZAB_DUPLICATE_H
#define ZAB_DUPLICATE_H

#include "replica/zab/zab.h"

/*
 * A new link can have the ID of a learner that is still connected. Either that member has restarted
 * and its old link is dead, or two machines have one ID. Two machines must not take turns: each
 * would lack writes that the other has acknowledged.
 *
 * So the newcomer waits while the leader or observer master sends a PING on the old link. Every
 * learner, Apache's too, copies the zxid field into its answer, which proves the answer fresh.
 *
 *	the member answers                  the newcomer is refused
 *	the old link ends, or stays silent  the newcomer takes the member's place
 *
 * The wait is short, because it delays a member whose machine has vanished. After a refusal it is
 * syncLimit, so that a duplicate that keeps trying does not win by a short pause of the member.
 * A learner answers no PING before UPTODATE, so until then a newer link replaces it at once.
 *
 * replica/peers/peers_probe.c applies the same rule to election connections, but prefers the server
 * at the configured address. The place follows the vote: a process loses its link when another one
 * votes with its ID, and gets none until it votes again. A leader whose quorum needed a clone
 * therefore stops, unless the original follows it. The original then receives the writes that only
 * the clone has acknowledged. Those writes can be lost if the leader fails before that.
 */
struct learner;

enum {
	DUPLICATE_PROBE_MS = 200,
	/* This server may have been stalled itself, so it then reads its sockets for this long. */
	DUPLICATE_LAST_LOOK_MS = 50,
	/* A refusal expires after this time. Apache's server may try only once a minute. */
	DUPLICATE_MEMORY_MS = 65000,
};

struct duplicate_probe {
	/* A newcomer uses these fields. */
	zab_link_t member; /* This link is being probed; or ZAB_LINK_NONE. */
	msec_t due_ms;
	bool is_last_look;

	/* A member uses these. */
	bool has_duplicate;
	msec_t refused_ms;
};

/* True: another process has taken over the learner's vote, and the learner was dropped. */
bool duplicate_drop_if_replaced(struct zab *zab, struct learner *learner);
/* Call this when the election has judged a vote of sid. */
void duplicate_note_vote(struct zab *zab, int64_t sid);
/* True: another learner has the newcomer's ID, and the newcomer must wait for its answer. */
bool duplicate_begin_probe(struct zab *zab, struct learner *newcomer);
bool duplicate_is_waiting(const struct zab *zab, const struct learner *newcomer);
/* The member has answered a PING that carried zxid. */
void duplicate_take_ping(struct zab *zab, struct learner *member, zxid_t zxid);
/* Drop the member for which the newcomer waits, if its time is over. */
void duplicate_tick(struct zab *zab, struct learner *newcomer);

#endif
