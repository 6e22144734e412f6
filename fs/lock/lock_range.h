#ifndef FS_LOCK_RANGE_H
#define FS_LOCK_RANGE_H

#include <sys/types.h>

/*
 * The ranges of a file that can be locked: the whole, and the three by which SQLite locks a
 * database. Those lie at 1 GiB, far behind any value.
 *
 * ZooKeeper's recipe knows no ranges, so an owner has the whole file, by the strongest type that
 * it has of any range. That is right for SQLite, whose ranges all stand for the whole database.
 * Programs that lock records count on holding different ones at once, and are refused.
 */
enum lock_type { LOCK_TYPE_NONE, LOCK_TYPE_SHARED, LOCK_TYPE_EXCLUSIVE };

enum {
	LOCK_RANGE_PENDING = 1 << 0,
	LOCK_RANGE_RESERVED = 1 << 1,
	LOCK_RANGE_READERS = 1 << 2,
	LOCK_RANGE_REST = 1 << 3,
	LOCK_RANGE_WHOLE = (1 << 4) - 1,
};

/* What one owner has, as sets of LOCK_RANGE_*. */
struct lock_ranges {
	unsigned locked;
	unsigned exclusive; /* a part of locked */
};

/* The set that fcntl(2) means by start and length; 0 if it can't be locked. */
unsigned lock_range_of(off_t start, off_t length);

/* What an owner has after it has set that range to that type. */
struct lock_ranges lock_ranges_set(struct lock_ranges ranges, unsigned range, enum lock_type type);

/* The lock of the whole file that stands for them. */
enum lock_type lock_ranges_type(struct lock_ranges ranges);

#endif
