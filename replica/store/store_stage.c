/*
 * A generation on its way, as the workers see it.
 *
 *	log worker	... batch | BEGIN | batch batch | INSTALL or ABORT | batch ...
 *			log of g  |       | log of s	|		   | log of s, or of g
 *
 *	tree worker		  rows of s, rows, the last: durable
 *
 * The log worker parks the valid log and goes on in the staged one, as if it
 * were the only one, but state.db hears nothing of it. INSTALL waits until the
 * tree worker has made the staged tree durable; its commit in state.db is the
 * moment at which s is valid and g void. What is void the tree worker removes
 * then, and in the case of INSTALL opens the tree of s before.
 */
#include <stdlib.h>

#include "replica/store/store_tree.h"
#include "replica/store/store_work.h"
#include "src/base/mem.h"
#include "src/base/number.h"

void store_add_void(struct store_shared *shared, uint32_t generation, uint32_t successor)
{
	struct store_void *added = mem_zalloc(sizeof(*added));

	added->generation = generation;
	added->successor = successor;
	list_append(&shared->voids, &added->link);
	store_wake(shared, STORE_TREE_WORKER);
}

/* ---- the log worker ---- */

void store_stage_begin(struct store_log_worker *worker, const struct store_job *job)
{
	struct store_shared *shared = worker->shared;

	store_scrub_begin_change(shared);
	store_end_segment(worker);
	worker->staged_state = (struct store_state_row){
		.generation = job->generation,
		.base_zxid = job->zxid,
		.truncate_zxid = STORE_TRUNCATE_NONE,
	};
	store_lock(shared);
	ASSERT(shared->parked.generation == 0);
	shared->parked = (struct store_parked_log){
		.generation = shared->generation,
		.next = shared->next,
		.segments = shared->segments,
		.segment_count = shared->segment_count,
		.tree_zxid = shared->tree_zxid,
		.durable_zxid = shared->durable_zxid,
	};
	shared->generation = job->generation;
	shared->next = STORE_NEXT_NONE;
	shared->segments = NULL;
	shared->segment_count = 0;
	shared->tree_zxid = job->zxid;
	shared->durable_zxid = job->zxid;
	store_unlock(shared);
	store_scrub_end_change(shared);
}

int store_stage_install(struct store_log_worker *worker, const struct store_job *job,
			struct error *ret_error)
{
	struct store_shared *shared = worker->shared;
	struct store_state_row row = worker->staged_state;
	int error;

	row.myid = worker->state_db.row.myid;
	row.accepted_epoch = job->accepted_epoch;
	row.current_epoch = job->current_epoch;
	row.logged_zxid = shared->durable_zxid;
	row.standing = job->standing;
	row.marks = job->marks;
	error = store_state_write(&worker->state_db, &row, ret_error);
	if (error)
		return error;
	if (job->type == STORE_JOB_INSTALL)
		store_position_end_doubt(&worker->position, &worker->fixed->dir);
	store_lock(shared);
	store_add_void(shared, shared->parked.generation, row.generation);
	store_scrub_note_installed(shared);
	free(shared->parked.segments);
	shared->parked = (struct store_parked_log){0};
	shared->next = STORE_NEXT_WANTED;
	store_unlock(shared);
	return 0;
}

/*
 * The core takes the base for the zxid of the last snapshot that this server has received. So the
 * old base stays, unless the new log lacks the tree's transaction. That log begins after job->zxid.
 */
int store_stage_renew(struct store_log_worker *worker, struct store_job *job,
		      struct error *ret_error)
{
	const struct store_state_row *row = &worker->state_db.row;
	int error;

	store_scrub_note_held(worker->shared, STORE_HELD_STATE, NULL);
	error = store_state_replace(&worker->state_db, &worker->fixed->dir, ret_error);
	if (error)
		return error;
	store_scrub_note_held(worker->shared, STORE_HELD_STATE, &worker->state_db.db);
	if (job->zxid < worker->staged_state.base_zxid)
		worker->staged_state.base_zxid = number_min(row->base_zxid, job->zxid);
	job->accepted_epoch = row->accepted_epoch;
	job->current_epoch = row->current_epoch;
	job->standing = (enum zab_standing)row->standing;
	job->marks = row->marks;
	return store_stage_install(worker, job, ret_error);
}

void store_stage_abort(struct store_log_worker *worker)
{
	struct store_shared *shared = worker->shared;

	store_end_segment(worker);
	store_lock(shared);
	store_add_void(shared, shared->generation, 0);
	free(shared->segments);
	shared->generation = shared->parked.generation;
	shared->next = shared->parked.next;
	shared->segments = shared->parked.segments;
	shared->segment_count = shared->parked.segment_count;
	shared->tree_zxid = shared->parked.tree_zxid;
	shared->durable_zxid = shared->parked.durable_zxid;
	shared->parked = (struct store_parked_log){0};
	store_unlock(shared);
}

/* ---- the tree worker: what is void ---- */

static void close_staged_tree(struct store_tree_worker *worker)
{
	store_tree_close(&worker->staged_tree);
	worker->staged_tree_generation = 0;
}

static int replace_tree(struct store_tree_worker *worker, uint32_t generation,
			struct error *ret_error)
{
	int error;

	store_scrub_note_held(worker->shared, STORE_HELD_TREE, NULL);
	store_tree_close(&worker->tree);
	error = store_tree_open(&worker->tree, &worker->fixed->dir, generation, ret_error);
	if (!error)
		store_scrub_note_held(worker->shared, STORE_HELD_TREE, &worker->tree.db);
	return error;
}

bool store_stage_work_on_void(struct store_tree_worker *worker, int *ret_code,
			      struct error *ret_error)
{
	struct store_shared *shared = worker->shared;
	struct store_void *first = NULL;
	int error = 0;

	store_lock(shared);
	if (!list_is_empty(&shared->voids))
		first = list_item(list_first(&shared->voids), struct store_void, link);
	store_unlock(shared);
	if (!first)
		return false;
	if (worker->staged_tree_generation == first->generation)
		close_staged_tree(worker);
	if (first->successor)
		error = replace_tree(worker, first->successor, ret_error);
	if (!error)
		error = store_dir_remove_generation(&worker->fixed->dir, first->generation,
						    ret_error);
	store_lock(shared);
	list_remove(&first->link);
	store_want_lacking(shared);
	store_scrub_wake(shared);
	store_unlock(shared);
	free(first);
	worker->fixed->events.notify(worker->fixed->data);
	*ret_code = error;
	return true;
}

/* ---- the tree worker: rows ---- */

void store_stage_batch_free(struct store_stage_batch *batch)
{
	if (!batch)
		return;
	store_writeout_free(batch->rows);
	free(batch);
}

static int open_staged_tree(struct store_tree_worker *worker, uint32_t generation,
			    struct error *ret_error)
{
	int error;

	if (worker->staged_tree_generation == generation)
		return 0;
	/* An aborted generation's tree may still be open. */
	close_staged_tree(worker);
	error = store_tree_make(&worker->fixed->dir, generation, STORE_TREE_NOT_WHOLE, ret_error);
	if (!error)
		error = store_tree_open_to_fill(&worker->staged_tree, &worker->fixed->dir,
						generation, ret_error);
	if (error)
		return error;
	worker->staged_tree.db.is_hurried = &worker->shared->is_hurried;
	worker->staged_tree_generation = generation;
	return 0;
}

/* Only the last batch gives the tree its zxid, and is durable; before, it is refused as not whole.
 */
static int write_batch(struct store_tree_worker *worker, const struct store_stage_batch *batch,
		       struct error *ret_error)
{
	struct store_tree_db *tree = &worker->staged_tree;
	int error;

	if (batch->is_checkpoint && worker->fixed->events.before_tree)
		worker->fixed->events.before_tree(batch->rows->zxid, worker->fixed->data);
	error = open_staged_tree(worker, batch->generation, ret_error);
	if (!error)
		error = store_tree_write(tree, batch->rows, ret_error);
	if (!error && batch->syncs)
		error = store_db_sync_filled(&tree->db, ret_error);
	if (!error && batch->is_last)
		error = store_db_end_filling(&tree->db, ret_error);
	if (!error && batch->is_last)
		close_staged_tree(worker);
	return error;
}

/*
 * None while a tree waits to be written, which is that of the valid generation:
 * behind the last batch another may be valid.
 */
static struct store_stage_batch *take_batch(struct store_shared *shared)
{
	struct list *first;

	store_lock(shared);
	first = list_is_empty(&shared->writeouts) ? list_first(&shared->stage_batches) : NULL;
	if (first)
		list_remove(first);
	store_unlock(shared);
	return first ? list_item(first, struct store_stage_batch, link) : NULL;
}

bool store_stage_work_on_batch(struct store_tree_worker *worker, int *ret_code,
			       struct error *ret_error)
{
	struct store_stage_batch *batch = take_batch(worker->shared);
	int error;

	if (!batch)
		return false;
	error = write_batch(worker, batch, ret_error);
	store_lock(worker->shared);
	worker->shared->stage_size -= batch->size;
	if (!error && batch->is_last) {
		worker->shared->whole_generation = batch->generation;
		store_wake(worker->shared, STORE_LOG_WORKER);
	}
	store_unlock(worker->shared);
	/* Nobody else has a reference to what is in it. */
	store_stage_batch_free(batch);
	worker->fixed->events.notify(worker->fixed->data);
	*ret_code = error;
	return true;
}
