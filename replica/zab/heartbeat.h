#ifndef ZAB_HEARTBEAT_H
#define ZAB_HEARTBEAT_H

#include "replica/zab/zab.h"

/*
 * Heartbeats pass between a leader and each learner that has asked for them in its FOLLOWERINFO.
 * The first one follows NEWLEADER, and the others come every heartbeat_ms in an established epoch.
 * A learner that still synchronizes answers too, so that a slow disk does not cost its sessions.
 *
 *	leader                                      learner
 *	HEARTBEAT: struct zab_heartbeat      -->
 *	                                     <--    PING: the sessions that it has heard from
 *	                                     <--    HEARTBEAT: its clock, in the zxid field
 *
 * Silence. A learner gives up its leader after silence_ms without a byte, and not after syncLimit,
 * if the followers could replace that leader: all of them get heartbeats, and they are a quorum.
 * The leader itself waits syncLimit for its learners, and a learner that leaves alone comes back.
 *
 * Leases (struct zab_lease). With each heartbeat the leader begins a round of PINGs, which Apache's
 * followers answer too (leader_sync.h). A quorum's answer shows that it had no successor when the
 * round began. It translates that time to each learner's clock, and errs towards the past. An
 * observer master does the same with the lease that it has received.
 *
 * Expiries. Clients whose leases have ended must be able to reconnect, so a leader pauses expiries
 * in two cases, and for one more tick: while no quorum answers it or commits, and while a silent
 * predecessor may still come back. Apache's members would not have replaced that leader yet.
 *
 * Moves. A member may keep a client's connection through an election only if every leader since has
 * logged the moves of sessions (replica/server/move.h). An epoch can pass without a transaction, so
 * the log does not show that. Instead, each server remembers moves_since for its currentEpoch. No
 * epoch is established between a new leader's currentEpoch and its own, so that leader continues
 * from what it remembers, or from the epoch after its currentEpoch.
 */
struct learner;

/* A learner's HEARTBEAT. */
struct heartbeat_report {
	msec_t sent_ms;     /* by the learner's clock */
	msec_t received_ms; /* by this server's clock */
};

/* The state of a leader, or of an observer master, for one learner. */
struct heartbeat_peer {
	bool is_wanted;
	bool is_silent; /* It has not reported recently, or not yet. */
	struct heartbeat_report last;
	struct heartbeat_report pending; /* Its sessions are on the way to the leader. */
	msec_t reported_ms;              /* of the learner's lease */
};

/* ---- a leader or an observer master ---- */

void heartbeat_init_peer(const struct zab *zab, struct learner *learner, bool is_wanted);
/* Return moves_since for the epoch that this server is about to lead. */
uint32_t heartbeat_next_moves_since(const struct zab *zab);
/* Return whether the learner may report its sessions although it is not up to date. */
bool heartbeat_wants_early_report(const struct zab *zab, const struct learner *learner);
void heartbeat_send(struct zab *zab, struct learner *learner);
/* Send the heartbeats of all learners, and set the time of the next ones. */
void heartbeat_send_all(struct zab *zab);
void heartbeat_take_from_learner(struct zab *zab, struct learner *learner, msec_t sent_ms);

/* ---- a learner ---- */

void heartbeat_take_from_leader(struct zab *zab, struct bytes data);
/* The leader is not silent. */
void heartbeat_note_heard(struct zab *zab);
/* Call it when follow->silent_at_ms has come. */
void heartbeat_check_silence(struct zab *zab);

/* ---- both ---- */

/* Return whether the server's current role has heartbeats, and therefore a lease. */
bool heartbeat_is_active(const struct zab *zab);
/* Return whether the leader is known to understand the writes of src/zk/keeper.h. */
bool heartbeat_has_keeper_writes(const struct zab *zab);

#endif
