#include "replica/metrics/summary.h"

#include <string.h>

enum { EXACT_COUNT = 16, PARTS_BITS = 3, EXACT_BITS = 4 };

static size_t bucket_of(uint64_t value)
{
	unsigned bits;
	size_t bucket;

	if (value < EXACT_COUNT)
		return (size_t)value;
	/* The value is 1xxx... with that many bits behind the first one; xxx is its part. */
	bits = 63 - (unsigned)__builtin_clzll(value);
	bucket = EXACT_COUNT + ((bits - EXACT_BITS) << PARTS_BITS) +
		 (value >> (bits - PARTS_BITS) & ((1U << PARTS_BITS) - 1));
	return bucket < SUMMARY_BUCKET_COUNT ? bucket : SUMMARY_BUCKET_COUNT - 1;
}

/* The smallest value of a bucket. */
static int64_t value_of(size_t bucket)
{
	size_t at = bucket - EXACT_COUNT;

	if (bucket < EXACT_COUNT)
		return (int64_t)bucket;
	return (INT64_C(1) << PARTS_BITS | (int64_t)(at & ((1U << PARTS_BITS) - 1)))
	       << ((at >> PARTS_BITS) + EXACT_BITS - PARTS_BITS);
}

void summary_observe(struct summary *summary, int64_t value)
{
	if (value < 0)
		value = 0;
	if (summary->count == 0 || value < summary->min)
		summary->min = value;
	if (summary->count == 0 || value > summary->max)
		summary->max = value;
	summary->count++;
	summary->sum += (uint64_t)value;
	summary->windows[0][bucket_of((uint64_t)value)]++;
}

void summary_turn(struct summary *summary)
{
	memmove(summary->windows[1], summary->windows[0],
		sizeof(summary->windows) - sizeof(summary->windows[0]));
	memset(summary->windows[0], 0, sizeof(summary->windows[0]));
}

static uint64_t count_in(const struct summary *summary, size_t bucket)
{
	uint64_t count = 0;

	for (size_t i = 0; i < SUMMARY_WINDOW_COUNT; i++)
		count += summary->windows[i][bucket];
	return count;
}

uint64_t summary_count_recent(const struct summary *summary, int64_t value_min)
{
	uint64_t count = 0;

	for (size_t i = 0; i < SUMMARY_BUCKET_COUNT; i++)
		if (value_of(i) >= value_min)
			count += count_in(summary, i);
	return count;
}

int64_t summary_quantile(const struct summary *summary, unsigned thousandths)
{
	uint64_t total = summary_count_recent(summary, 0), passed = 0, wanted;

	if (total == 0)
		return -1;
	wanted = (total * thousandths + 999) / 1000;
	for (size_t i = 0; i < SUMMARY_BUCKET_COUNT; i++) {
		passed += count_in(summary, i);
		if (passed >= wanted && passed > 0)
			return value_of(i);
	}
	return value_of(SUMMARY_BUCKET_COUNT - 1);
}
