#ifndef T_SIM_CHECK_CHECK_H
#define T_SIM_CHECK_CHECK_H

#include <stddef.h>
#include <stdint.h>

#include "replica/quorum/members.h"
#include "replica/quorum/notification.h"
#include "replica/quorum/packet.h"
#include "src/base/bytes.h"
#include "src/zk/zxid.h"
#include "t/sim/world/disk.h"
#include "t/sim/world/net.h"

/*
 * What ZAB promises, checked at everything that a server does, whatever runs there. It sees all
 * servers and all disks at once, which no server can; the first breach ends the run (sim_fail).
 *
 *  1. One leader an epoch: who sent NEWLEADER, and who established it.
 *  2. One history. The first delivery of a transaction anywhere appends to it, and every server
 *     delivers a prefix of it, without a gap, with the same bytes. Nothing that was delivered is
 *     ever lost so.
 *  3. Primary order: a history's counters are contiguous in an epoch, and epochs only grow.
 *  4. Durability: when it is delivered for the first time it is durable at a quorum of
 *     voters; where a reconfig is delivered, it is durable there.
 *  5. A new leader has the whole history of the epochs before its own before it serves.
 *  6. No promise before its durable write: ACKEPOCH, NEWLEADER, ACKs of NEWLEADER and of
 *     proposals, votes.
 *  7. currentEpoch says that the log begins as its leader's did.
 *  8. What is elected, or serves, has a quorum behind it.
 *  9. No later epoch had begun at the time of a lease, and moves_since is true.
 * 10. A member never truncates a committed transaction of an earlier epoch.
 *
 * What the transactions do is for others to check: check/history.h, check/tree.h.
 *
 * All functions take NULL for the checker: a scenario with puppets judges for itself.
 */
struct sim_check;

struct sim_check *sim_check_new(struct sim_world *world, const struct members *members);
void sim_check_free(struct sim_check *check);
/*
 * Only what a client could see in the end is checked from here on: 1, 2, 3 and 5, and no
 * promise. It tells whether the world breaks enough for a broken promise to cost something.
 */
void sim_check_only_consequences(struct sim_check *check);
/* The configuration has changed while all servers were down. */
void sim_check_set_members(struct sim_check *check, const struct members *members);
/* A stranger has another history: its promises are as good as any, and it holds nothing. */
void sim_check_add_disk(struct sim_check *check, int64_t sid, const struct sim_disk *disk,
			bool is_stranger);

/* ---- the history ---- */

/* The server has what was at zxid, by a tree that was read, or a snapshot: so many transactions. */
size_t sim_check_restored(struct sim_check *check, int64_t sid, zxid_t zxid);
/* A server delivers a transaction. Returns its place in the history: the last, if it is new. */
size_t sim_check_delivered(struct sim_check *check, int64_t sid, zxid_t zxid, struct bytes txn);
void sim_check_proposed(struct sim_check *check, int64_t sid, zxid_t zxid);
void sim_check_truncation(struct sim_check *check, int64_t sid, zxid_t zxid);
/* The place of a zxid in the history; the history's length, if it is not there. */
size_t sim_check_place(const struct sim_check *check, zxid_t zxid);

size_t sim_check_count(const struct sim_check *check);
/* Everything delivered there? */
bool sim_check_is_current(const struct sim_check *check, int64_t sid);

/* ---- roles ---- */

void sim_check_elected(struct sim_check *check, int64_t sid, int64_t leader);
/* A handover lets sid take leader for elected without votes, once. */
void sim_check_appointed(struct sim_check *check, int64_t sid, int64_t leader);
void sim_check_serving(struct sim_check *check, int64_t sid, enum zab_state state, uint32_t epoch);
/* The server begins to serve with that ZAB_ROLE. */
void sim_check_moves(struct sim_check *check, int64_t sid, uint32_t epoch, uint32_t moves_since);
/* The server serves with a lease, whose backed_ms is that time of the world. */
void sim_check_backed(struct sim_check *check, int64_t sid, uint32_t epoch, int64_t backed_us);
/* Epochs became durable, or are found so at a start. may_lead: they can be those of its own
 * leading. */
void sim_check_epochs(struct sim_check *check, int64_t sid, bool may_lead);

/* The highest epoch that was established; 0: none yet. */
uint32_t sim_check_epoch(const struct sim_check *check);
int64_t sim_check_leader(const struct sim_check *check, uint32_t epoch); /* 0: none */

/* ---- what is said ---- */

/* One end of a link, as far as it is needed here. */
struct sim_talk {
	uint32_t epoch;          /* of LEADERINFO, sent or received */
	bool is_streaming;       /* between SNAP and the end of its stream */
	zxid_t history;          /* received: the last of the history before NEWLEADER */
	bool newleader;          /* sent or received */
	bool is_newleader_acked; /* by this end */
	bool is_uptodate;        /* sent or received */
	zxid_t acked;            /* the last ACK sent */
	zxid_t proposed;         /* the last PROPOSAL sent */
	zxid_t committed;        /* the last COMMIT or INFORM, sent or received */
};
/* What is received is no fault of who receives it: this only keeps the talk. */
void sim_check_received(struct sim_talk *talk, const struct zab_packet *packet);
void sim_check_sent(struct sim_check *check, int64_t sid, struct sim_talk *talk,
		    const struct zab_packet *packet);

void sim_check_heard(struct sim_check *check, int64_t sid, int64_t from,
		     const struct notification *notification);
void sim_check_notified(struct sim_check *check, int64_t sid, int64_t to,
			const struct notification *notification, bool is_serving, bool was_wiped);
/* A server looks again: whom it follows will be told anew. */
void sim_check_looking(struct sim_check *check, int64_t sid);
/* A server's process is gone, with all that it has heard. */
void sim_check_down(struct sim_check *check, int64_t sid);

#endif
