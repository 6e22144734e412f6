#ifndef ZAB_CANDIDACY_H
#define ZAB_CANDIDACY_H

#include <stdint.h>

#include "replica/quorum/notification.h"
#include "src/base/msec.h"

/*
 * Whether a member offers to lead. Part of the election (election.h), which owns it.
 *
 * Voters pass on the best vote that they hear, so the server with the best vote wins even if most
 * of them cannot reach it. In FastLeaderElection it then wins every further round. Here it
 * withdraws, and the next best server gets its turn:
 *
 *	            no quorum voted for it in time, or
 *	            no quorum followed it in time
 *	STANDING  ------------------------------------->  WITHDRAWN
 *	          <-------------------------------------
 *	            it hears a quorum that could elect it,
 *	            and its pause is over
 *
 * A server that has withdrawn votes for any other whose history is at least as new as its own.
 * While it knows of none, it votes with zxid -1, which every version of ZooKeeper ignores. The
 * messages therefore stay Apache's, and Apache's servers elect another leader, too.
 *
 * A server that failed although it heard a quorum pauses until the others have had time to try. A
 * server that heard too few has no pause: it stands again as soon as it hears enough.
 *
 * Safety does not depend on any of this, nor on any clock:
 *  1. No server votes for an older history than its own. The quorum that elects a leader includes
 *     a server with each committed transaction, so the leader has them all.
 *  2. The leader checks that again with the quorum that accepts its epoch (leader_handshake.c).
 *
 * Liveness: among voters that are a quorum and all reach each other, the one with the best vote
 * can lead. Each server with a better vote either leads too, or withdraws after one attempt.
 * Apache's servers never withdraw, so one of them that has the best vote can still block an
 * election.
 */

/*
 * Patience is how long a new leader waits for its followers. A candidate waits two thirds of that
 * for votes. It begins between these limits, longer with longer ticks, and doubles with each
 * failure.
 */
enum { CANDIDACY_PATIENCE_MS_MIN = 750, CANDIDACY_FIRST_PATIENCE_MS_MAX = 1500 };

enum { CANDIDACY_ABSTAIN_MS = 5000 };

struct election;
struct election_peer;

struct candidacy {
	bool is_withdrawn;
	bool has_audience;      /* the voters that could elect this server are a quorum */
	bool is_still_followed; /* withdrawn, and a voter has not noticed yet */
	uint32_t failures;      /* since this server last served */
	int64_t last_leader;    /* It led then. -1: none, or this server has tried it again. */
	msec_t patience_ms_max; /* by the configuration */
	/* INT64_MAX while the timer does not run: */
	msec_t give_up_at_ms;    /* this server proposes itself */
	msec_t orphaned_at_ms;   /* it proposes a server whose own vote has not come */
	msec_t join_at_ms;       /* it has put off following a leader with an older history: */
	int64_t put_off_round;   /* the round that elected that leader */
	msec_t pause_until_ms;   /* 0: there is no pause */
	msec_t abstain_until_ms; /* 0: this server does not abstain */
	bool awaits_all;         /* This is the first period of the abstention. */
};

enum candidacy_step {
	CANDIDACY_STAY,
	CANDIDACY_WITHDRAW,  /* is_withdrawn was set: the vote for this server must go */
	CANDIDACY_STAND,     /* is_withdrawn was cleared */
	CANDIDACY_NEW_ROUND, /* the proposed server cannot be heard */
};

void candidacy_init(struct candidacy *candidacy);
/* An election begins. */
void candidacy_begin(struct election *election);
/* This server serves, as leader or learner: its failures are forgotten. */
void candidacy_succeed(struct candidacy *candidacy, int64_t leader);
/* This server led, and too few voters reached it. It begins the next election withdrawn. */
void candidacy_fail(struct election *election, msec_t now_ms);
/* This server begins the next election withdrawn, for so many pauses. */
void candidacy_defer(struct election *election, msec_t now_ms, int turns);
/*
 * A torn commit was usually never acknowledged, but damage looks the same. So for
 * CANDIDACY_ABSTAIN_MS, this server votes only if all voters take part, and only for the newest
 * history. For as long again, it votes for nobody who is older than a voter that it hears.
 * It always follows a leader that the others elect.
 */
void candidacy_abstain(struct election *election, msec_t now_ms);

/* Call after every event while the election is searching. */
enum candidacy_step candidacy_review(struct election *election);
msec_t candidacy_next_tick_ms(const struct election *election); /* INT64_MAX: never */
/* Call for each notification of a voter, in any state. */
void candidacy_note(struct election *election, struct election_peer *peer,
		    const struct notification *notification);
/* Call for each learner that this server has synchronized. */
void candidacy_note_follower(struct election *election, int64_t sid);

msec_t candidacy_patience_ms(const struct candidacy *candidacy);
/* Whether this server may cast that vote, provided that it is the best one. */
bool candidacy_accepts(const struct election *election, const struct zab_vote *vote);
/* Whether this server should wait a little before it follows the leader of that vote. */
bool candidacy_puts_off(struct election *election, const struct zab_vote *vote, int64_t round);

#endif
