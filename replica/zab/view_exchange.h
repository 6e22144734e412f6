#ifndef ZAB_VIEW_EXCHANGE_H
#define ZAB_VIEW_EXCHANGE_H

#include "replica/zab/lead.h"

/* The events that change the view, and the VIEW packets that share it. */

void view_note_role(struct zab *zab);
/* This server has sent its pings, or has received one. */
void view_note_ping(struct zab *zab);
void view_note_info(struct zab *zab, struct learner *learner, struct bytes version);
void view_gain_learner(struct zab *zab, struct learner *learner);
void view_lose_learner(struct zab *zab, const struct learner *learner);
void view_lose_leader(struct zab *zab);
/* This server has diverged, or agrees again. */
void view_note_own_state(struct zab *zab);
void view_take_from_leader(struct zab *zab, struct bytes data);
void view_take_from_learner(struct zab *zab, const struct learner *learner, struct bytes data);
/* Every event ends with this: it notes a new grade, and a leader sends its view, if that is due. */
void view_publish(struct zab *zab);

#endif
