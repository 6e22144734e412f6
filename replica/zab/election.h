#ifndef ZAB_ELECTION_H
#define ZAB_ELECTION_H

#include <stddef.h>
#include <stdint.h>

#include "replica/quorum/claim.h"
#include "replica/quorum/members.h"
#include "replica/quorum/notification.h"
#include "replica/quorum/rights.h"
#include "replica/zab/candidacy.h"
#include "src/base/buf.h"
#include "src/base/msec.h"
#include "src/zk/zxid.h"

/*
 * Apache's FastLeaderElection as a step machine. It lives as long as the process:
 * its round (the logical clock) never goes back. Part of zab (zab.h), which owns it.
 *
 *	election_start(election, vote, now)	-> LOOKING
 *	election_notification / election_tick	-> sends; at the end, decided
 *	election_decided(election, &vote)
 *	election_settle(election, state, vote)	-> answers LOOKING peers from now on
 *
 * What is sent goes out by the send callback, which must not call back. To
 * each sid only the latest counts; what a connection may have lost is sent again when
 * there is a new one (election_set_reachable), and all at growing intervals.
 *
 * Where it differs from Java:
 *  1. A member that cannot win, or that too few can follow, withdraws (candidacy.h).
 *  2. A leader is elected only after its own vote has come. A vote for a server that stays
 *     unheard is given up by a new round.
 *  3. A member follows a server that says that it leads, without hearing the rest of that
 *     quorum, if it has voted for that server in this round or has withdrawn. It also follows a
 *     newly elected leader whose followers are a quorum together with this member.
 *  4. Own and others' votes never go back to an earlier round: Java sets its clock
 *     back when it joins an ensemble of an earlier one. What is answered afterwards
 *     has the ensemble's round either way.
 *  5. A voter counts by the last thing it said: one that was FOLLOWING and is LOOKING,
 *     or that has settled in another round, is in no set any more as what it was.
 *  6. A voter whose first vote of a round changes nothing here is sent the proposal: it
 *     may have been settled still when that went out, and have dropped it.
 *  7. A server that others follow leads only by the vote that it cast in this round, not
 *     by one that it has in common with them from before it was started again.
 *  8. A vote for this server that names more history than it has begins a new round. Java
 *     takes it over, and finds out as the leader that a follower is ahead.
 *  9. A LOOKING voter of the settled round whose vote is the elected one is answered with
 *     that vote, once, and not with the epoch that has begun since: Java takes that for a
 *     better vote, gives up the quorum it has, and waits for its next interval.
 * 10. Who has no vote, an observer or an empty store, asks every two seconds at the
 *     latest, not every minute: an election does not need it, and so does not call it.
 *     election_resend_ms_max makes an exception beside Apache's servers.
 * 11. OBSERVING answers nobody but who has an older configuration, and who is OBSERVING is
 *     not answered: no vote depends on it, and a Java voter would answer the answer, for
 *     ever.
 * 12. The configuration in a notification is adopted by zab, if at all, and the vote
 *     counts even if that can't be read. See newer_version.
 * 13. Java always waits finalizeWait (200 ms) for a better vote. Here the wait ends as soon as all
 *     voters agree, except those that the driver has reported as unreachable
 *     (election_set_reachable).
 * 14. A vote for a server that is no voter is not counted, but its later round is joined. Java
 *     stays in its round (FastLeaderElection.validVoter).
 * 15. If the proposed server stops being a voter, the election returns to its first vote in the
 *     same round, and zab decides whether a new one begins. Java always restarts its election.
 *
 * Invariants (election_check):
 *  1. round grows only
 *  2. while LOOKING, received holds only votes of this round, of voters
 *  3. own zxid -1 (no vote, quorum/rights.h): it proposes nothing and joins only what servers
 *     that are FOLLOWING and LEADING agree on
 */
enum {
	ELECTION_FINALIZE_MS = 200,
	ELECTION_RESEND_MS_MIN = 200,
	ELECTION_RESEND_MS_MAX = 60000,
	/* Of an observer, or an empty store: nobody tells it that the others have settled. */
	ELECTION_ASK_MS_MAX = 2000,
};
/* No round of a peer beyond it is believed: it could not be counted on from. */
#define ELECTION_ROUND_MAX ((int64_t)1 << 62)

/* What became of a voter's socket, as the driver last told. */
enum election_reach { ELECTION_UNKNOWN, ELECTION_REACHABLE, ELECTION_UNREACHABLE };

/* What is known of a voter's disk: what it says of it (quorum/claim.h), or what its votes tell. */
struct election_disk {
	bool is_known;
	bool is_claimed; /* it said so itself */
	enum zab_standing standing;
	enum claim_part part;
	int64_t accepted_epoch;
	int64_t current_epoch; /* not claimed: at most this */
	zxid_t logged;
	struct marks marks;
	struct identity identity;
	struct voter_sets voter_sets;
};

struct election_vote {
	bool is_present;
	enum zab_state state;
	struct zab_vote vote;
	int64_t election_epoch;
	int32_t version;
};

/* A voter, and what it said last in this election. */
struct election_peer {
	int64_t sid;
	enum election_reach reach;
	bool is_heard;                        /* since its connection was made or lost last */
	bool is_looking;                      /* by its last message, in any election */
	bool is_looking_fresh;                /* looking is not the first that came on it */
	struct election_vote looking;         /* while it is LOOKING, whether it counts or not */
	struct election_vote received;        /* recvset: of this round */
	struct election_vote out_of_election; /* outofelection: of a settled ensemble */
	bool was_confirmed;                   /* answered last with what was elected */
	struct election_disk disk;
	/* The peer had data without a vote when it last told of its disk, now or before. */
	bool had_data;
	/* Of its last notification: the configuration that it has. */
	zxid_t config_version;
	bool has_same_members;
	/* By a configuration of our version: who votes here alone, or there alone. */
	bool has_odd_voter;
	int64_t odd_voter;
	/* The peer has another history, or is unsupported: neither heard nor voted for. */
	bool is_stranger;
	/*
	 * See quorum/release.h. Such peers could elect this server, and then wait for it in vain.
	 * So one that has spoken on its present connection gets no more votes.
	 */
	bool is_unsupported;
	/* This server has settled, and the peer is LOOKING again, or follows or is another leader.
	 */
	bool has_left;
	bool is_ahead; /* It votes in a round after settled_round. */
};

/* Why a server votes. */
enum election_right {
	ELECTION_NO_VOTE,
	ELECTION_MEMBER,
	ELECTION_BEGINS, /* an empty one that was told to begin an ensemble */
	ELECTION_FORMS,  /* all voters form an ensemble (zab/formation.h) */
};

/* bytes is valid during the call. */
typedef void election_send_fn(void *data, int64_t sid, struct bytes bytes);
/* Whether the voter sid, who says that of its disk, has another history than this server. */
typedef bool election_judge_fn(void *data, int64_t sid, const struct claim *claim);
/* The line is valid during the call. */
typedef void election_trace_fn(void *data, const char *line);

struct election {
	int64_t myid;
	const struct members *committed; /* zab's; must outlive the election, or be set anew */
	const struct members *last_seen; /* NULL, or newer than committed */
	election_send_fn *send;
	election_judge_fn *judge; /* NULL: nobody is a stranger */
	election_trace_fn *trace; /* NULL: no reasons are written (election_trace.h) */
	void *data;
	struct buf message; /* what is being sent */

	enum zab_state state;
	int64_t round; /* logicalclock; 0: never started */
	struct zab_vote own;
	enum election_right right;
	struct election_disk disk;   /* of this server, while it has no vote */
	struct zab_vote floor;       /* what a new round begins with: own, or the best of a
					formation */
	struct zab_vote proposal;    /* while LOOKING; afterwards the current vote */
	struct zab_vote elected;     /* the current vote as it was decided, with that peer_epoch */
	int64_t settled_round;       /* the electionEpoch of the current vote */
	struct election_peer *peers; /* voters of both configurations, by sid, without myid */
	size_t peer_count;
	msec_t now_ms;
	msec_t resend_at_ms;
	msec_t resend_ms;
	msec_t resend_min_ms; /* ELECTION_RESEND_MS_MIN and _MAX, unless others are set */
	msec_t resend_max_ms;
	bool is_finalizing; /* a quorum agrees, until finalize_at_ms */
	msec_t finalize_at_ms;
	bool is_decided;
	struct candidacy candidacy;
	bool may_bootstrap;  /* see election_set_bootstrap */
	bool waits_for_data; /* an empty store, unless it may bootstrap */
	/* What peers have shown since the start, for formation_is_over. */
	bool has_seen_transactions;
	int64_t seen_epoch;
#ifdef WITH_MUTATIONS
	int mutation; /* enum zab_mutation */
#endif

	/* For the operator; zab watches them. */
	uint64_t ignored;            /* messages that were malformed or of strangers */
	uint64_t unreadable_configs; /* in messages that were not ignored for it */
	zxid_t heard_version;        /* of the configuration in the last notification */
	zxid_t newer_version;        /* the highest that a member has beyond ours; 0: none has */
	int64_t newer_version_sid;   /* who has it */
};

void election_init(struct election *election, int64_t myid, const struct members *committed,
		   election_send_fn *send, void *data);
void election_release(struct election *election);

/*
 * When the configurations have changed. Forgets who left, and while LOOKING proposes itself where
 * the proposal was one of them. zab starts a new election where the change calls for one.
 */
void election_set_members(struct election *election, const struct members *committed,
			  const struct members *last_seen);

/*
 * A server without a vote (own zxid -1) gets one when all voters are there and form an
 * ensemble (zab/formation.h); an empty one at once, if the operator said that this is a new
 * ensemble, and as long as no voter was heard that has data without a vote. What comes first on a
 * connection is not believed for that: it may be the last that was sent on the one before, by a
 * server that has settled since, and is sent again. Takes effect at once.
 */
void election_set_bootstrap(struct election *election, bool is_allowed);
/* What a server without a vote holds, for the elections to come; nothing, unless that is said. */
void election_set_disk(struct election *election, const struct election_disk *disk);
/*
 * Whether this server's promise counts for the leader that was elected: it is a member, or had a
 * vote and has elected nobody whose history is older than the best that it knew.
 */
bool election_counts(const struct election *election);

/* LOOKING: a new round. own.leader is myid, or INT64_MIN with zxid and epoch INT64_MIN for an
 * observer. */
void election_start(struct election *election, struct zab_vote own, msec_t now_ms);

/* Instead of an election: that vote is decided, by a new configuration or a handover. */
void election_appoint(struct election *election, struct zab_vote vote, msec_t now_ms);

/* A frame of sid's election connection, whatever the state. Malformed ones are counted and dropped.
 */
void election_notification(struct election *election, int64_t sid, struct bytes bytes,
			   msec_t now_ms);
/* REACHABLE for every new connection, even if it was so before: the current proposal goes out. */
void election_set_reachable(struct election *election, int64_t sid, enum election_reach reach,
			    msec_t now_ms);
/* Sends sid the current vote, which it may have already. */
void election_repeat(struct election *election, int64_t sid);
void election_tick(struct election *election, msec_t now_ms);
msec_t election_next_tick_ms(const struct election *election); /* INT64_MAX: never */

/* LOOKING, and a leader is found: *ret_vote.leader. It stays so until settled or started again;
 * meanwhile messages are dropped. */
bool election_decided(const struct election *election, struct zab_vote *ret_vote);

/*
 * The role was taken: what LOOKING peers are answered with. Again when the epoch is
 * established, with its number as peer_epoch: else servers that start again may never agree with
 * those that did not. state is not LOOKING, and the
 * leader is that of the decision.
 */
void election_settle(struct election *election, enum zab_state state, struct zab_vote vote);

void election_check(const struct election *election);

#endif
