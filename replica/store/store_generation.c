/* Generations as the loop thread sees them: what is staged, installed, aborted. */
#include <stdlib.h>

#include "replica/store/store_work.h"
#include "src/base/mem.h"
#include "src/zk/grants.h"

enum {
	/* Rows that go to the tree worker, and into one commit, together: 1 MiB of a segment. */
	BATCH_SHARE = 64,
	/* What a row takes besides its bytes. */
	ROW_SIZE = sizeof(struct store_change),
};

static bool is_staging(const struct store *store)
{
	return store->staged_generation != 0 && !store->is_installing;
}

void store_begin_generation(struct store *store, zxid_t base_zxid)
{
	struct store_job *job;

	ASSERT(store->is_loaded && store->staged_generation == 0 && base_zxid >= 0);
	store_repair_abort(store);
	store->staged_generation = ++store->last_generation;
	store->staged_base_zxid = base_zxid;
	store->staged_logged_zxid = base_zxid;
	store->valid_appended_zxid = store->appended_zxid;
	store_lock(&store->shared);
	job = store_new_job(store, STORE_JOB_BEGIN);
	job->generation = store->staged_generation;
	job->zxid = base_zxid;
	store_wake(&store->shared, STORE_LOG_WORKER);
	store_unlock(&store->shared);
	store->appended_zxid = base_zxid;
}

/* ---- rows ---- */

struct store_stage_batch *store_open_batch(struct store *store, uint32_t generation)
{
	if (!store->filling) {
		store->filling = mem_zalloc(sizeof(*store->filling));
		store->filling->generation = generation;
		store->filling->size = sizeof(*store->filling);
		store->filling->rows = store_writeout_new(STORE_TREE_NOT_WHOLE, 0);
	}
	return store->filling;
}

void store_hand_over_batch(struct store *store)
{
	struct store_stage_batch *batch = store->filling;

	store->filling = NULL;
	store_lock(&store->shared);
	list_append(&store->shared.stage_batches, &batch->link);
	store->shared.stage_size += batch->size;
	store_wake(&store->shared, STORE_TREE_WORKER);
	store_unlock(&store->shared);
}

size_t store_stage_change(struct store *store, uint32_t generation,
			  const struct tree_change *change)
{
	struct store_stage_batch *batch = store_open_batch(store, generation);
	struct tree_change copied = *change;
	size_t size = ROW_SIZE + bytes_size(change->row.path) + bytes_size(change->row.data) +
		      bytes_size(change->row.acls.encoded);

	copied.blob = NULL; /* The tree worker frees the batch, and must not release a blob. */
	store_writeout_add(batch->rows, &copied);
	batch->size += size;
	if (batch->size >= store->fixed.segment_size / BATCH_SHARE)
		store_hand_over_batch(store);
	return size;
}

static void stage(struct store *store, const struct tree_change *change)
{
	ASSERT(is_staging(store));
	(void)store_stage_change(store, store->staged_generation, change); /* The size is unused. */
}

void store_stage_row(struct store *store, const struct tree_row *row)
{
	struct tree_change change = {.type = TREE_ZNODE_PUT, .is_new = true, .row = *row};

	if (bytes_equal_text(row->path, ZK_GRANTS_PATH) &&
	    !bytes_is_null(zk_grants_find_mark(&row->acls)))
		store_set_closed(store, true);
	stage(store, &change);
}

void store_stage_session(struct store *store, session_id_t id, int32_t timeout_ms)
{
	struct tree_change change = {
		.type = TREE_SESSION_PUT, .session_id = id, .timeout_ms = timeout_ms};

	stage(store, &change);
}

bool store_can_stage(struct store *store)
{
	bool has_room;

	store_lock(&store->shared);
	has_room = store->shared.stage_size < STORE_STAGE_SIZE_MAX;
	store_unlock(&store->shared);
	return has_room;
}

/* ---- the end ---- */

void store_install_generation(struct store *store, uint64_t digest,
			      const struct store_epochs *epochs)
{
	struct store_stage_batch *last = store_open_batch(store, store->staged_generation);
	struct store_job *job;

	ASSERT(is_staging(store));
	last->is_last = true;
	last->rows->zxid = store->staged_base_zxid;
	last->rows->digest = digest;
	store_hand_over_batch(store);
	store->is_installing = true;
	store->staged_digest = digest;
	store_lock(&store->shared);
	job = store_new_epochs_job(store, STORE_JOB_INSTALL, epochs);
	job->generation = store->staged_generation;
	store_wake(&store->shared, STORE_LOG_WORKER);
	store_unlock(&store->shared);
}

/* The tree that was handed over before the generation was begun is told by now. */
void store_tell_installed(struct store *store)
{
	ASSERT(store->is_installing && store->writeout_count == 0);
	store->state.generation = store->staged_generation;
	store->state.base_zxid = store->staged_base_zxid;
	store->state.tree_zxid = store->staged_base_zxid;
	store->state.tree_digest = store->staged_digest;
	store->state.logged_zxid = store->staged_logged_zxid;
	store->handed_zxid = store->staged_base_zxid;
	store_lag_release(&store->lag);
	store->lag = store->staged_lag;
	store->staged_lag = (struct store_lag_meter){0};
	store->staged_generation = 0;
	store->is_installing = false;
}

/* Rows that wait are dropped; one batch may be with the worker, whose file goes later. */
void store_drop_batches(struct store *store, uint32_t generation)
{
	store_stage_batch_free(store->filling);
	store->filling = NULL;
	store_lock(&store->shared);
	list_for_each_safe (&store->shared.stage_batches, at) {
		struct store_stage_batch *batch = list_item(at, struct store_stage_batch, link);

		if (batch->generation < generation)
			continue;
		list_remove(at);
		store->shared.stage_size -= batch->size;
		store_stage_batch_free(batch);
	}
	store_unlock(&store->shared);
}

void store_abort_generation(struct store *store)
{
	ASSERT(is_staging(store));
	store_drop_batches(store, store->staged_generation);
	store_lag_release(&store->staged_lag);
	store->staged_lag = (struct store_lag_meter){0};
	store->staged_generation = 0;
	store->appended_zxid = store->valid_appended_zxid;
	store_lock(&store->shared);
	(void)store_new_job(store, STORE_JOB_ABORT);
	store_wake(&store->shared, STORE_LOG_WORKER);
	store_unlock(&store->shared);
}

void store_release_generations(struct store *store)
{
	store_drop_batches(store, 0);
	store_lag_release(&store->staged_lag);
	store_tree_close(&store->tree_worker.staged_tree);
	free(store->shared.parked.segments);
	list_for_each_safe (&store->shared.voids, at) {
		list_remove(at);
		free(list_item(at, struct store_void, link));
	}
}
