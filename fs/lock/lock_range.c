#include "fs/lock/lock_range.h"

enum { PENDING_BYTE = 0x40000000, READERS_SIZE = 510 };

unsigned lock_range_of(off_t start, off_t length)
{
	if (start == 0 && length == 0)
		return LOCK_RANGE_WHOLE;
	if (start == PENDING_BYTE && length == 1)
		return LOCK_RANGE_PENDING;
	if (start == PENDING_BYTE && length == 2)
		return LOCK_RANGE_PENDING | LOCK_RANGE_RESERVED;
	if (start == PENDING_BYTE + 1 && length == 1)
		return LOCK_RANGE_RESERVED;
	if (start == PENDING_BYTE + 2 && length == READERS_SIZE)
		return LOCK_RANGE_READERS;
	return 0;
}

struct lock_ranges lock_ranges_set(struct lock_ranges ranges, unsigned range, enum lock_type type)
{
	ranges.locked &= ~range;
	ranges.exclusive &= ~range;
	if (type != LOCK_TYPE_NONE)
		ranges.locked |= range;
	if (type == LOCK_TYPE_EXCLUSIVE)
		ranges.exclusive |= range;
	return ranges;
}

enum lock_type lock_ranges_type(struct lock_ranges ranges)
{
	if (ranges.exclusive)
		return LOCK_TYPE_EXCLUSIVE;
	return ranges.locked ? LOCK_TYPE_SHARED : LOCK_TYPE_NONE;
}
