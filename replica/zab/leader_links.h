#ifndef ZAB_LEADER_LINKS_H
#define ZAB_LEADER_LINKS_H

#include "replica/zab/lead.h"

/* The links of a leader or an observer master begin and end. */

void leader_accept(struct zab *zab, zab_link_t link);
void leader_send_info(struct zab *zab, const struct learner *learner, uint32_t epoch);
void leader_drop(struct zab *zab, struct learner *learner, enum log_level level, const char *format,
		 ...) __attribute__((format(printf, 4, 5)));
/* Free the learners that were dropped. */
void leader_sweep(struct zab *zab);
/* Free zab->lead, if there is one, without any action. */
void leader_free(struct zab *zab);
/* Close all links, and free zab->lead. */
void leader_end(struct zab *zab);

#endif
