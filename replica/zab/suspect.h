#ifndef ZAB_SUSPECT_H
#define ZAB_SUSPECT_H

#include "src/zk/zxid.h"

/*
 * A suspect is a member whose tree is known to be wrong: a quorum has outvoted it (zab/digests.h),
 * it contradicted Apache's digest at the takeover, or the operator has said so.
 *
 *	NONE --> DRAINING --> SAVING ------------> WAITING ------------> NONE
 *	                      ZAB_SAVE_TREE        asks for a SNAP       it is installed
 *
 * A suspect serves no client, sends no snapshot and acknowledges no proposal. But unlike a copy
 * (quorum/rights.h), it has the end of its log and has kept its promises. So it may help to elect
 * a member whose log is as long as its own, and two suspects of three do not end the ensemble.
 *
 * It withdraws in each election (zab/candidacy.h), and is elected only if nobody else is. Even
 * then it establishes no epoch:
 *
 *  - A zkfsd lacks only the last transactions of the suspect's last epoch. The suspect sends them
 *    and resigns. Only that voter has stored the new epoch, so its vote is the better one now.
 *    If all voters are there, no better log exists, so the transactions may span epochs.
 *  - All voters are there, and each is a suspect, a copy or empty. No better tree exists, so the
 *    leader stops being a suspect.
 *  - Otherwise it waits for more voters, or for the operator. So it does beside a damaged voter,
 *    whose files may hold a better tree.
 */
struct zab;
struct learner;

enum suspect_phase { SUSPECT_NONE, SUSPECT_DRAINING, SUSPECT_SAVING, SUSPECT_WAITING };

#define ZAB_WRONG_TREE_ADVICE "Read \"Damaged data\" in zkfsd-operations(7)"

/* The log says why, and "at" zxid. */
void suspect_begin(struct zab *zab, const char *why, zxid_t zxid);
/* Call this at NEWLEADER. False: the staged data is too old, and this server leaves. */
bool suspect_may_install(struct zab *zab);
/* Call this with a drained log. False: the election must wait until the tree is saved. */
bool suspect_may_elect(struct zab *zab);

/* Whether this leader's log is fit to synchronize the learner. */
bool suspect_may_send_log(const struct zab *zab, const struct learner *learner);
/* The application has answered ZAB_SAVE_TREE. */
void suspect_note_saved(struct zab *zab);

#endif
