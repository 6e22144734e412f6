#ifndef ZAB_LEADER_FEED_H
#define ZAB_LEADER_FEED_H

#include "replica/zab/lead.h"

/*
 * How a leader sends a learner the committed transactions that it lacks, however many there are.
 *
 * A learner that lacks more than one batch is behind: the broadcast skips it, and it gets the
 * next batch whenever its link has drained. The batches come from three sources:
 *
 *	its backlog	what the history held when it fell behind; the log may not have all of that
 *	the log		what came later and has left the history; the driver keeps it on disk
 *	the history	the rest
 *
 * The handshake goes on between the batches, in the order that costs each kind of learner bounded
 * memory:
 *
 *  - A learner holds everything before NEWLEADER in memory. So NEWLEADER comes as soon as it has
 *    the history as it was when it asked, like a learner that synchronized then and is slow since.
 *    Only Apache's servers apply what follows a SNAP at once, and get NEWLEADER last.
 *  - A learner with extensions applies commits between NEWLEADER and UPTODATE, and gets UPTODATE
 *    with the last batch. Others get it when they have acknowledged NEWLEADER, and serve while
 *    they catch up. Answers to their requests then wait for their place among the commits.
 */

/* Take the learner out of the broadcast, and keep what follows learner->informed. */
void leader_fall_behind(struct zab *zab, struct learner *learner);
/* Send the packet alone. leader_feed does that when it is due. */
void leader_send_newleader(struct zab *zab, struct learner *learner);
/* Send the next batch after learner->informed, and NEWLEADER or UPTODATE if one is due. */
void leader_feed(struct zab *zab, struct learner *learner);
void leader_link_drained(struct zab *zab, struct learner *learner, struct history *txns);
void leader_feed_tick(struct zab *zab, struct learner *learner);
/* The learner's sync has moved on, so the time limits begin again. */
void leader_note_progress(struct zab *zab, struct learner *learner);

#endif
