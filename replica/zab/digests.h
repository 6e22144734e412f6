#ifndef ZAB_DIGESTS_H
#define ZAB_DIGESTS_H

#include "replica/quorum/members.h"
#include "replica/quorum/packet.h"
#include "src/base/msec.h"

/*
 * The members compare their trees. The digest in a transaction shows only that a learner and its
 * leader differ, not which of them is wrong. So the leader begins a round with each ping:
 *
 *	leader                                  learner
 *	DIGEST_QUERY: the last zxid     -->     measures its tree at that zxid
 *	                                <--     DIGESTS: its own (voters only)
 *	DIGESTS: all that have arrived  -->
 *
 *	DIGESTS: (long sid | long digest | long base | long disputed since | long opponent)...
 *
 * An observer master passes both packets on. Apache's servers get neither. Each member judges
 * itself, and the leader is no exception:
 *
 *  - A quorum has its digest: its tree is confirmed.
 *  - A quorum has one other digest: it becomes a suspect (zab/suspect.h), and replaces its tree.
 *  - Otherwise, if any digest differs from its own, its tree is disputed. It keeps serving, but it
 *    is not in sync, lets others lead if they can, and withholds its snapshot.
 *
 * A contradicted transaction causes a dispute too, until a later one or a quorum agrees.
 *
 * Two rules protect a tree from a wrong verdict:
 *  1. A voter whose snapshot (base) is not older than the dispute may be a copy of either party.
 *     It is no witness, and it inherits the dispute of the party whose digest it has.
 *  2. A replacement is not replaced again before a quorum has confirmed it once.
 */
struct zab;
struct learner;

struct digest_report {
	int64_t sid;
	uint64_t digest;
	zxid_t base;
	zxid_t disputed_since;
	int64_t opponent;
};

struct digests {
	/* The current round. */
	zxid_t zxid;
	msec_t began_ms;
	bool is_due;  /* a leader begins the next round as soon as it can */
	bool is_open; /* this server has yet to judge itself */
	bool awaits_zxid;
	bool has_own;
	uint64_t own;
	struct digest_report reports[MEMBERS_MAX];
	size_t report_count;
};

void digests_note_ping(struct zab *zab);
void digests_note_role(struct zab *zab);
/* Call this whenever zab->delivered has advanced while awaits_zxid is set. */
void digests_note_delivery(struct zab *zab);
void digests_take_from_leader(struct zab *zab, const struct zab_packet *packet);
void digests_take_from_learner(struct zab *zab, struct learner *learner,
			       const struct zab_packet *packet);
/* An established leader ends or begins a round. False: there is nothing to do. */
bool digests_advance(struct zab *zab);
/* The application has answered ZAB_MEASURE_TREE. */
void digests_take_own(struct zab *zab, zxid_t zxid, uint64_t digest);

#endif
