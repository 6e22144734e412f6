#ifndef ZAB_LEADER_ANSWERS_H
#define ZAB_LEADER_ANSWERS_H

#include "replica/zab/lead.h"

/* Answers to a learner's requests. While it is behind, they wait for the commits before them. */

/* Send a packet of the application's, in its place among the commits, if the link is in sync. */
void leader_answer(struct zab *zab, zab_link_t link, const struct zab_packet *packet);
/* Send the answers that wait for no commit after learner->informed. */
void leader_send_answers(struct zab *zab, struct learner *learner);
void leader_forget_answers(struct feed *feed);

#endif
