#ifndef ZAB_PATIENCE_H
#define ZAB_PATIENCE_H

#include "replica/zab/lead.h"

/* How long this server waits for others, and whether a leader has waited in vain. */

msec_t zab_init_limit_ms(const struct zab *zab);
msec_t zab_sync_limit_ms(const struct zab *zab);
/* How long a member may be silent, or behind, and still be in sync. */
msec_t view_patience_ms(const struct zab *zab);
/* How long a leader waits for enough followers: at most, and when it has just been elected. */
msec_t leader_lonely_limit_ms(const struct zab *zab);
msec_t leader_first_lonely_limit_ms(const struct zab *zab);
/* Whether the leadership that ends now ends because too few voters could reach this server. */
bool leader_was_cut_off(const struct zab *zab);
/* Call for each learner that is dropped. */
void leader_note_silence(struct zab *zab, const struct learner *learner);

#endif
