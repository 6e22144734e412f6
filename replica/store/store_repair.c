/* The workers' side of a repair is that of any new generation (store_stage.c). */
#include "replica/store/store_repair.h"

#include <errno.h>
#include <string.h>

#include "replica/store/store_work.h"

/* The new tree is synced in such steps, because commits of the log wait behind each sync. */
enum { SYNC_SIZE = 16 << 20 };
/* The transactions that are written again must leave space for appends in the queue. */
enum { TAIL_SIZE_MAX = STORE_QUEUE_SIZE_MAX / 4 };
enum { DAY_MS = 24 * 3600 * 1000 };

enum store_repair_phase store_repair_phase(const struct store *store)
{
	return store->repair.phase;
}

int store_repair_begin(struct store *store, struct error *ret_error)
{
	bool is_changing;
	int error;

	ASSERT(store->is_loaded && store->repair.phase == STORE_REPAIR_NONE);
	store_lock(&store->shared);
	is_changing = store->staged_generation != 0 || store_is_changing_generation(&store->shared);
	store_unlock(&store->shared);
	if (is_changing)
		return -EAGAIN;
	error = store_dir_check_place(&store->fixed.dir, ret_error);
	if (error)
		return error;
	if (store_scrub_finds_other_store(store))
		return error_set(
			ret_error, -EEXIST,
			"%s now has other databases; move them away to keep the server's data",
			store->fixed.dir.data);
	store_lock(&store->shared);
	store->shared.scrub.is_repairing = true;
	/* The spare segment may be among the missing files. */
	if (store->shared.scrub.report.lacks_files && store->shared.next == STORE_NEXT_READY)
		store->shared.next = STORE_NEXT_WANTED;
	store_wake(&store->shared, STORE_TREE_WORKER);
	store_unlock(&store->shared);
	store->repair = (struct store_repair){
		.phase = STORE_REPAIR_COPYING,
		.generation = ++store->last_generation,
	};
	return 0;
}

/* ---- the tree ---- */

static void sync_rows(struct store *store)
{
	store_open_batch(store, store->repair.generation)->syncs = true;
	store_hand_over_batch(store);
	store->repair.unsynced_size = 0;
}

void store_repair_add(void *data, const struct tree_change *change)
{
	struct store *store = data;

	ASSERT(store->repair.phase == STORE_REPAIR_COPYING);
	store->repair.unsynced_size += store_stage_change(store, store->repair.generation, change);
	if (store->repair.unsynced_size >= SYNC_SIZE)
		sync_rows(store);
}

bool store_repair_is_ready(struct store *store)
{
	bool is_written;

	if (store->repair.unsynced_size > 0)
		sync_rows(store);
	store_lock(&store->shared);
	is_written = store->shared.stage_size == 0;
	store_unlock(&store->shared);
	return is_written && store->writeout_count == 0 && !store_has_chores(store);
}

/* ---- the end ---- */

bool store_repair_can_finish(const struct store *store, zxid_t zxid, const struct history *log)
{
	return history_has(log, zxid) && history_last(log) == store->appended_zxid &&
	       history_size_after(log, zxid) <= TAIL_SIZE_MAX;
}

/*
 * The log worker takes these jobs in order, so later appends follow them in the new log. That log
 * begins with the tree's own transaction if possible: see store_stage_renew.
 */
static void queue_switch(struct store *store, zxid_t zxid, const struct history *log)
{
	size_t first = history_after(log, zxid) - (zxid > log->base);
	zxid_t previous_zxid = first > 0 ? history_at(log, first - 1)->zxid : log->base;
	struct store_job *job;

	store_lock(&store->shared);
	job = store_new_job(store, STORE_JOB_BEGIN);
	job->generation = store->repair.generation;
	job->zxid = zxid;
	store->appended_zxid = previous_zxid;
	for (size_t i = first; i < log->count; i++)
		store_queue_txn(store, history_at(log, i)->zxid,
				blob_bytes(history_at(log, i)->txn), zxid);
	job = store_new_job(store, STORE_JOB_RENEW);
	job->generation = store->repair.generation;
	job->zxid = previous_zxid;
	store_wake(&store->shared, STORE_LOG_WORKER);
	store_unlock(&store->shared);
}

void store_repair_finish(struct store *store, zxid_t zxid, uint64_t digest,
			 const struct history *log)
{
	struct store_repair *repair = &store->repair;
	struct store_stage_batch *last = store_open_batch(store, repair->generation);

	ASSERT(repair->phase == STORE_REPAIR_COPYING && store->writeout_count == 0);
	ASSERT(store_repair_can_finish(store, zxid, log));
	last->is_last = last->is_checkpoint = true;
	last->rows->zxid = zxid;
	last->rows->digest = digest;
	store_hand_over_batch(store);
	queue_switch(store, zxid, log);
	repair->phase = STORE_REPAIR_SWITCHING;
	repair->zxid = store->handed_zxid = zxid;
	repair->digest = digest;
	store->writeout_count++;
}

void store_tell_repaired(struct store *store)
{
	struct store_repair *repair = &store->repair;

	ASSERT(repair->phase == STORE_REPAIR_SWITCHING);
	repair->phase = STORE_REPAIR_NONE;
	store->state.generation = repair->generation;
	store->state.tree_zxid = repair->zxid;
	store->state.tree_digest = repair->digest;
	store->writeout_count--;
	store_lag_pass(&store->lag, repair->zxid);
	store->fixed.events.tree_durable(repair->zxid, store->fixed.data);
}

void store_repair_abort(struct store *store)
{
	if (store->repair.phase != STORE_REPAIR_COPYING)
		return;
	store->repair.phase = STORE_REPAIR_NONE;
	store_drop_batches(store, store->repair.generation);
	store_lock(&store->shared);
	store_add_void(&store->shared, store->repair.generation, 0);
	store->shared.scrub.is_repairing = false;
	store_unlock(&store->shared);
}

/* ---- the limit ---- */

void store_repair_times_add(struct store_repair_times *times, msec_t now_ms)
{
	memmove(times->last_ms + 1, times->last_ms, sizeof(times->last_ms) - sizeof(msec_t));
	times->last_ms[0] = now_ms;
	times->count++;
}

size_t store_repair_times_count_recent(const struct store_repair_times *times, msec_t now_ms)
{
	size_t count = 0;

	while (count < STORE_REPAIRS_MAX && count < times->count &&
	       times->last_ms[count] > now_ms - DAY_MS && times->last_ms[count] < now_ms + DAY_MS)
		count++;
	return count;
}
