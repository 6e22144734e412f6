#ifndef METRICS_SUMMARY_H
#define METRICS_SUMMARY_H

#include <stddef.h>
#include <stdint.h>

/*
 * What is known of many measured numbers without keeping them: how many, their sum, smallest and
 * largest since the last reset, and quantiles of the last 10 to 15 minutes.
 *
 * Numbers are counted in buckets: each up to 15 has one of its own, larger ones share one with
 * those that are at most an eighth larger. So a quantile is exact for small numbers, and at
 * most 12.5% too low for the others. A number below 0 counts as 0.
 */
enum {
	SUMMARY_BUCKET_COUNT = 16 + 8 * 32, /* up to 2^36 */
	SUMMARY_WINDOW_COUNT = 3,
};

struct summary {
	uint64_t count;
	uint64_t sum;
	int64_t min;
	int64_t max;
	/* The present window is at 0, the one before behind it. */
	uint32_t windows[SUMMARY_WINDOW_COUNT][SUMMARY_BUCKET_COUNT];
};

void summary_observe(struct summary *summary, int64_t value);

/* The oldest window is forgotten, and a new one begins. */
void summary_turn(struct summary *summary);

/* Return how many values in these windows are known to be at least value_min. */
uint64_t summary_count_recent(const struct summary *summary, int64_t value_min);

/*
 * The value that a share of all is not above, in thousandths: 500 for the median. -1 if nothing was
 * observed in these windows.
 */
int64_t summary_quantile(const struct summary *summary, unsigned thousandths);

#endif
