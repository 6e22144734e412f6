#include "replica/admin/trend.h"

static struct trend_sums sum_up(const struct metrics *metrics)
{
	const struct summary *reads = &metrics->summaries[METRIC_READ_LATENCY];
	const struct summary *updates = &metrics->summaries[METRIC_UPDATE_LATENCY];
	const struct summary *syncs = &metrics->summaries[METRIC_FSYNC_TIME];

	return (struct trend_sums){
		.writes = metrics->summaries[METRIC_PROPAGATION_LATENCY].count,
		.reads = reads->count,
		.latency_count = reads->count + updates->count,
		.latency_ms = reads->sum + updates->sum,
		.sync_count = syncs->count,
		.sync_us = metrics->sync_us,
	};
}

/* srst lets them begin anew. */
static uint64_t since(uint64_t now, uint64_t before)
{
	return now >= before ? now - before : now;
}

/* Rounded up, so that zero means that nothing happened. */
static uint32_t rate(uint64_t count, msec_t took_ms)
{
	return (uint32_t)((count * 1000 + (uint64_t)took_ms - 1) / (uint64_t)took_ms);
}

static uint32_t average_us(uint64_t sum_us, uint64_t count)
{
	return count ? (uint32_t)(sum_us / count) : TREND_NONE;
}

void trend_take(struct trend *trend, const struct metrics *metrics, msec_t now_ms)
{
	struct trend_sums now = sum_up(metrics), last = trend->last;
	msec_t took_ms = now_ms - trend->taken_ms;
	uint32_t *values = trend->values[trend->count % TREND_COUNT_MAX];

	trend->last = now;
	if (trend->taken_ms > 0 && took_ms > 0) {
		values[TREND_WRITES] = rate(since(now.writes, last.writes), took_ms);
		values[TREND_READS] = rate(since(now.reads, last.reads), took_ms);
		values[TREND_LATENCY] = average_us(since(now.latency_ms, last.latency_ms) * 1000,
						   since(now.latency_count, last.latency_count));
		values[TREND_SYNC] = average_us(since(now.sync_us, last.sync_us),
						since(now.sync_count, last.sync_count));
		trend->count++;
	}
	trend->taken_ms = now_ms;
}

size_t trend_count(const struct trend *trend)
{
	return trend->count < TREND_COUNT_MAX ? trend->count : TREND_COUNT_MAX;
}

uint32_t trend_at(const struct trend *trend, enum trend_line line, size_t at)
{
	size_t first = trend->count - trend_count(trend);

	return trend->values[(first + at) % TREND_COUNT_MAX][line];
}
