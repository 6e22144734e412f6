#ifndef ZAB_MASTER_H
#define ZAB_MASTER_H

#include "replica/zab/zab.h"

/*
 * Observer masters (Apache's ObserverMaster): followers that observers follow, so that these are no
 * load for the leader. To its observers a follower is what an established leader is: it brings each
 * to its state, and informs them of what is committed. It proposes nothing, and waits for no acks.
 */

/* leader_end ends this role too. */
void master_begin(struct zab *zab);
void master_inform(struct zab *zab, zxid_t known_before);
/* Whom an observer connects to. */
int64_t master_choose(const struct zab *zab);

#endif
