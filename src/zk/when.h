#ifndef ZK_WHEN_H
#define ZK_WHEN_H

#include <stdint.h>

#include "src/base/buf.h"
#include "src/base/bytes.h"
#include "src/base/msec.h"

/*
 * WHEN: a moment of the past, as users write it.
 *
 *	zxid    0x100000042
 *	age     90s  10m  2h  1d  1w  500ms  1h30m
 *	time    2026-12-24T18:00:00Z  2026-12-24T19:00+01:00  20261224T180000.250Z  2026-12-24
 *
 * A time is an ISO 8601 calendar date, in the basic or the extended format. A space may replace
 * the T, and the fields after the date may be left out from the right. A time without a zone is
 * local time.
 */

/* The values are sent to servers. */
enum zk_when_kind {
	ZK_WHEN_ZXID,
	ZK_WHEN_AGE,        /* milliseconds before the server's present */
	ZK_WHEN_TIME,       /* milliseconds since 1970 */
	ZK_WHEN_LOCAL_TIME, /* the same as if the zone were UTC: see src/base/local_time.h */
};

struct zk_when {
	enum zk_when_kind kind;
	int64_t value; /* not negative */
};

/* For messages about a text that is no WHEN. */
#define ZK_WHEN_FORMS "a zxid (0x1a), a time (2026-12-24T18:00:00Z) or an age (90s, 10m, 2h, 1d)"

/* 0 or -EINVAL. */
int zk_when_parse(struct bytes text, struct zk_when *ret_when);

/* Append "2026-12-24T18:00:00.250Z". A time outside the years 1970 to 9999 is clamped. */
void zk_when_format_time(struct buf *buf, msec_t time_ms);
/* Append the time without clamping it, so that the text may be no WHEN. */
void zk_when_format_any_time(struct buf *buf, msec_t time_ms);

#endif
