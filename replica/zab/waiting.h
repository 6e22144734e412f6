#ifndef ZAB_WAITING_H
#define ZAB_WAITING_H

#include "replica/zab/zab.h"

/* Explains to the operator why an election does not end, and what ends it. */

/* The last explanation in the log. */
struct waiting {
	char said[ZAB_REASON_SIZE_MAX];
	msec_t said_ms;
};

/* Whether the voters that are not known to look for a leader could have one among them. */
bool zab_may_be_cut_off(const struct zab *zab);
/* Whether nothing suggests newer data than that of the voters that answer and can vote. */
bool zab_can_rank_data(const struct zab *zab);
/* Logs zab_why_no_leader from time to time. */
void zab_explain_waiting(struct zab *zab);

#endif
