#include "replica/store/store_work.h"

#include "src/base/msec.h"

/* This file decides when the log worker begins a commit. It runs on the loop thread. */

void store_wake_to_commit(struct store *store)
{
	store->shared.wanted_count = 0;
	store->gather_due_us = INT64_MAX;
	store_wake(&store->shared, STORE_LOG_WORKER);
}

void store_cork(struct store *store)
{
	ASSERT(!store->is_corked);
	store->is_corked = true;
}

/*
 * With the mutex held: say how many the next commit should have. It has to begin
 * by itself if they don't come; as long as a commit is under way, its end comes first.
 */
static void set_wanted(struct store *store)
{
	const struct store_job *open = store_open_job(&store->shared);
	size_t waiting = open ? open->batch.count : 0;
	int64_t now_us = usec_monotonic();

	if (store->gather_due_us <= now_us && waiting < store->shared.wanted_count)
		gather_missed(&store->gather);
	store->shared.wanted_count = gather_wanted(&store->gather, waiting, now_us);
	store->gather_due_us = INT64_MAX;
	if (0 < waiting && waiting < store->shared.wanted_count &&
	    waiting == store->gather.in_flight)
		store->gather_due_us = store->gather.until_us;
}

void store_uncork(struct store *store)
{
	bool stops_waiting;

	ASSERT(store->is_corked);
	store->is_corked = false;
	store_lock(&store->shared);
	if (store->fixed.gathers)
		set_wanted(store);
	stops_waiting = store_has_job(&store->shared) &&
			store_stops_waiting(&store->shared, STORE_LOG_WORKER);
	store_unlock(&store->shared);
	if (stops_waiting)
		store_post(&store->shared, STORE_LOG_WORKER);
}

int64_t store_take_slowest_us(struct store *store)
{
	int64_t slowest_us = store->slowest_us;

	store->slowest_us = 0;
	return slowest_us;
}

int64_t store_gather_due_us(const struct store *store)
{
	return store->gather_due_us;
}
