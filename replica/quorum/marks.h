#ifndef ZAB_MARKS_H
#define ZAB_MARKS_H

#include <stddef.h>
#include <stdint.h>

#include "replica/quorum/history.h"
#include "src/base/buf.h"
#include "src/zk/jute.h"

/*
 * Telling histories apart. Within an ensemble a zxid belongs to one transaction,
 * committed or not, as an epoch has one leader. So two servers that have different
 * transactions at one zxid are of two ensembles.
 *
 * A mark is a zxid with a hash of what the transaction there begins with: session,
 * cxid, zxid, time and type, 32 bytes. What follows them is encoded again by some of
 * Apache's servers.
 *
 * What can be compared long after the log is gone are the first transactions of the
 * epochs: each history that has the epoch has one with counter 1. Their marks are kept
 * with the epochs, of the newest epochs and of the oldest.
 *
 * Marks matter where a server does not know its ensemble's ID (quorum/identity.h).
 */
enum { MARKS_MAX = 24, MARKS_SIZE_MAX = 4 + MARKS_MAX * 16 };

struct mark {
	zxid_t zxid;
	uint64_t hash;
};

/* Zxids descend. */
struct marks {
	size_t count;
	struct mark marks[MARKS_MAX];
};

struct mark mark_of(zxid_t zxid, const struct blob *txn);

/* Takes its place by its zxid, if there is none of that zxid. */
void marks_add(struct marks *marks, const struct mark *mark);
/* Drop the second oldest mark, as marks_add does in a full list. There must be two. */
void marks_evict(struct marks *marks);
/* Drop those above zxid. */
void marks_truncate(struct marks *marks, zxid_t zxid);
const struct mark *marks_find(const struct marks *marks, zxid_t zxid);

/* int count, count * (long zxid, long hash). What can't be read is the reader's error. */
void marks_write(struct buf *buf, const struct marks *marks);
void marks_read(struct jute_reader *reader, struct marks *ret_marks);

#endif
