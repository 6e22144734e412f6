#ifndef REPLICA_SERVER_LAST_LISTING_H
#define REPLICA_SERVER_LAST_LISTING_H

#include "replica/tree/znode.h"
#include "src/base/buf.h"
#include "src/base/msec.h"

/*
 * A copy of the last large list of children that was encoded. When a queue changes, all its
 * watchers list it again, and one walk of 200,000 children holds the loop for 10 ms.
 */
struct last_listing {
	const struct znode *znode; /* It is only compared, as the znode may be gone. */
	zxid_t czxid;
	zxid_t pzxid;
	int32_t cversion;
	uint32_t child_count;
	msec_t used_ms;
	struct buf encoded;
};

enum { LAST_LISTING_COUNT_MIN = 1000, LAST_LISTING_KEPT_MS = 1000 };

void last_listing_init(struct last_listing *last);
void last_listing_release(struct last_listing *last);

/* Appends the names of the znode's children as a vector. All znodes must be of one tree. */
void last_listing_write(struct last_listing *last, const struct znode *znode, msec_t now_ms,
			struct buf *out);
/* Returns the size of that vector if the copy is current, and otherwise 0. */
size_t last_listing_size(const struct last_listing *last, const struct znode *znode);
/* Frees a copy that has not been used for LAST_LISTING_KEPT_MS. */
void last_listing_tick(struct last_listing *last, msec_t now_ms);

#endif
