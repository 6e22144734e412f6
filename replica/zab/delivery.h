#ifndef ZAB_DELIVERY_H
#define ZAB_DELIVERY_H

#include "src/base/msec.h"

/*
 * This module decides when a committed transaction goes to the application.
 *
 * A server normally waits until its own log has the transaction too. But a quorum has it on disk
 * already, so one slow disk need not hold up any client. When the log has lagged behind the commits
 * for zab_config.log_wait_ms, delivery runs ahead of it until it has caught up. These limits apply:
 *
 *  - Only a server that is up to date runs ahead, so no truncation or snapshot is in progress.
 *  - It runs ahead by at most batch_size bytes. Then its clients write at the pace of its disk.
 *  - It stops before a reconfig, because the stored configuration must not be newer than the log.
 *
 * A crash loses what the log lacks, and the server gets that again from a leader. The driver must
 * therefore store a tree only after the log has its transactions.
 */
struct zab;

struct delivery {
	enum { DELIVERY_IN_STEP, DELIVERY_WAITING, DELIVERY_AHEAD } phase;
	msec_t wait_end_ms;
	msec_t last_ms; /* The last transaction was delivered then. */
};

/* Deliver what may be delivered now. */
void zab_advance(struct zab *zab);
/* Return whether delivery has reached one of those limits. */
bool delivery_is_blocked(const struct zab *zab);
/* Return when zab_advance must be called even if nothing happens, or INT64_MAX. */
msec_t delivery_next_tick_ms(const struct zab *zab);

#endif
