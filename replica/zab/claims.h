#ifndef ZAB_CLAIMS_H
#define ZAB_CLAIMS_H

#include "replica/zab/zab.h"

/*
 * The claims that travel with votes (quorum/claim.h): what this server says of its disk, and what
 * it concludes from a peer's claim. The election calls both functions, with the core as data.
 */

/* election_send_fn: send the notification with this server's claim. */
void claims_notify(void *data, int64_t sid, struct bytes bytes);
/* election_judge_fn: says so, once, where it has another history. */
bool claims_judge(void *data, int64_t sid, const struct claim *claim);

#endif
