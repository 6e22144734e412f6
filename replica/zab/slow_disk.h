#ifndef ZAB_SLOW_DISK_H
#define ZAB_SLOW_DISK_H

#include "src/base/msec.h"

/*
 * This module decides when a leader hands over because of its disk (handover.h). The limit below is
 * zab_config.slow_disk_ms.
 *
 * A slow tree's database stops the writes of all members. The leader hands over when one checkpoint
 * has held them back for twice the limit. A follower declines if its own has done so for the limit.
 *
 * A slow log is no reason. The followers commit without it, and delivery runs ahead (delivery.h).
 *
 * After such a handover, a server makes no other for 120 times the limit. So the leadership comes
 * to rest even if it is the leader's role that makes a disk slow.
 */
struct zab;

struct slow_disk {
	msec_t rests_until_ms;
	bool is_tree_behind;
	msec_t tree_since_ms;
};

/* Return whether an established leader should hand over now. If so, the time starts again. */
bool slow_disk_is_due(struct zab *zab);
/* The leader has handed over for that reason. */
void slow_disk_rest(struct zab *zab);
bool slow_disk_declines(const struct zab *zab);

#endif
