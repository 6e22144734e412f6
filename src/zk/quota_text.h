#ifndef ZK_QUOTA_TEXT_H
#define ZK_QUOTA_TEXT_H

#include <stdint.h>

#include "src/base/buf.h"
#include "src/base/bytes.h"

/*
 * What the znodes of quotas say.
 *
 *	/zookeeper/quota/app/zookeeper_limits	count=5,bytes=100=;byteHardLimit=-1;countHardLimit=9
 *	/zookeeper/quota/app/zookeeper_stats	count=3,bytes=42
 *
 * The first is the operator's, the second the server's. Both are pairs of a name
 * and a number, between commas or semicolons; the "=" behind the bytes is for readers of 3.4
 * (StatsTrack).
 */
struct quota {
	int64_t count; /* znodes; each is -1 where it is not named */
	int64_t bytes; /* of their data */
	int64_t count_hard;
	int64_t bytes_hard;
};

/* The text without its surrounding white space, which Apache's servers can't parse. */
struct bytes quota_trim(struct bytes text);

/* Trims the text. False: Apache's server can't read it, either (but for non-ASCII digits). */
bool quota_read(struct bytes text, struct quota *ret_quota);

/* Append a text that says just this. */
void quota_write(struct buf *text, int64_t count, int64_t bytes);

/* Append a whole text for an operator's limits. */
void quota_write_limits(struct buf *text, const struct quota *limits);

/*
 * Append what text says, with so much more of znodes and bytes; what else it names stays. False,
 * and nothing appended, where it can't be read. It does not trim, because all releases must apply
 * a transaction alike.
 */
bool quota_add(struct bytes text, int64_t count, int64_t bytes, struct buf *ret_text);

#endif
