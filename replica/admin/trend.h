#ifndef ADMIN_TREND_H
#define ADMIN_TREND_H

#include <stddef.h>
#include <stdint.h>

#include "replica/metrics/metrics.h"
#include "src/base/msec.h"

/* The last minutes of what the page draws, taken from the metrics every TREND_INTERVAL_MS. */
enum { TREND_INTERVAL_MS = 2000, TREND_COUNT_MAX = 150 };

enum trend_line {
	TREND_WRITES,  /* transactions applied here a second, whoever asked for them */
	TREND_READS,   /* answered here a second */
	TREND_LATENCY, /* of requests answered here, in microseconds, or TREND_NONE */
	TREND_SYNC,    /* of the log's disk, likewise */
	TREND_LINE_COUNT
};

/* The value of an interval in which nothing was measured. */
#define TREND_NONE UINT32_MAX

struct trend {
	uint32_t values[TREND_COUNT_MAX][TREND_LINE_COUNT];
	size_t count; /* that were ever taken; the last is at (count - 1) % TREND_COUNT_MAX */
	msec_t taken_ms;
	/* The metrics at that time. */
	struct trend_sums {
		uint64_t writes;
		uint64_t reads;
		uint64_t latency_count;
		uint64_t latency_ms;
		uint64_t sync_count;
		uint64_t sync_us;
	} last;
};

void trend_take(struct trend *trend, const struct metrics *metrics, msec_t now_ms);

size_t trend_count(const struct trend *trend);
/* The oldest is at 0. */
uint32_t trend_at(const struct trend *trend, enum trend_line line, size_t at);

#endif
