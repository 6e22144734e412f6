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

void store_add_void(struct store *store, uint32_t generation, uint32_t successor)
{
	struct store_void *added = mem_zalloc(sizeof(*added));

	added->generation = generation;
	added->successor = successor;
	list_append(&store->voids, &added->link);
	store_wake(store, STORE_TREE_WORKER);
}

/* ---- the log worker ---- */

void store_stage_begin(struct store *store, const struct store_job *job)
{
	store_scrub_begin_change(store);
	store_end_segment(store);
	store->staged_state = (struct store_state_row){
		.generation = job->generation,
		.base_zxid = job->zxid,
		.truncate_zxid = STORE_TRUNCATE_NONE,
	};
	store_lock(store);
	ASSERT(store->parked.generation == 0);
	store->parked = (struct store_parked_log){
		.generation = store->generation,
		.next = store->next,
		.segments = store->segments,
		.segment_count = store->segment_count,
		.tree_zxid = store->tree_zxid,
		.durable_zxid = store->durable_zxid,
	};
	store->generation = job->generation;
	store->next = STORE_NEXT_NONE;
	store->segments = NULL;
	store->segment_count = 0;
	store->tree_zxid = job->zxid;
	store->durable_zxid = job->zxid;
	store_unlock(store);
	store_scrub_end_change(store);
}

int store_stage_install(struct store *store, const struct store_job *job, struct error *ret_error)
{
	struct store_state_row row = store->staged_state;
	int error;

	row.myid = store->state_db.row.myid;
	row.accepted_epoch = job->accepted_epoch;
	row.current_epoch = job->current_epoch;
	row.logged_zxid = store->durable_zxid;
	row.standing = job->standing;
	row.marks = job->marks;
	error = store_state_write(&store->state_db, &row, ret_error);
	if (error)
		return error;
	if (job->type == STORE_JOB_INSTALL)
		store_position_end_doubt(&store->position, &store->dir);
	store_lock(store);
	store_add_void(store, store->parked.generation, row.generation);
	store_scrub_note_installed(store);
	free(store->parked.segments);
	store->parked = (struct store_parked_log){0};
	store->next = STORE_NEXT_WANTED;
	store_unlock(store);
	return 0;
}

/*
 * The core takes the base for the zxid of the last snapshot that this server has received. So the
 * old base stays, unless the new log lacks the tree's transaction. That log begins after job->zxid.
 */
int store_stage_renew(struct store *store, struct store_job *job, struct error *ret_error)
{
	const struct store_state_row *row = &store->state_db.row;
	int error;

	store_scrub_note_held(store, STORE_HELD_STATE, NULL);
	error = store_state_replace(&store->state_db, &store->dir, ret_error);
	if (error)
		return error;
	store_scrub_note_held(store, STORE_HELD_STATE, &store->state_db.db);
	if (job->zxid < store->staged_state.base_zxid)
		store->staged_state.base_zxid = number_min(row->base_zxid, job->zxid);
	job->accepted_epoch = row->accepted_epoch;
	job->current_epoch = row->current_epoch;
	job->standing = (enum zab_standing)row->standing;
	job->marks = row->marks;
	return store_stage_install(store, job, ret_error);
}

void store_stage_abort(struct store *store)
{
	store_end_segment(store);
	store_lock(store);
	store_add_void(store, store->generation, 0);
	free(store->segments);
	store->generation = store->parked.generation;
	store->next = store->parked.next;
	store->segments = store->parked.segments;
	store->segment_count = store->parked.segment_count;
	store->tree_zxid = store->parked.tree_zxid;
	store->durable_zxid = store->parked.durable_zxid;
	store->parked = (struct store_parked_log){0};
	store_unlock(store);
}

/* ---- the tree worker: what is void ---- */

static void close_staged_tree(struct store *store)
{
	store_tree_close(&store->staged_tree);
	store->staged_tree_generation = 0;
}

static int replace_tree(struct store *store, uint32_t generation, struct error *ret_error)
{
	int error;

	store_scrub_note_held(store, STORE_HELD_TREE, NULL);
	store_tree_close(&store->tree);
	error = store_tree_open(&store->tree, &store->dir, generation, ret_error);
	if (!error)
		store_scrub_note_held(store, STORE_HELD_TREE, &store->tree.db);
	return error;
}

bool store_stage_work_on_void(struct store *store, int *ret_code, struct error *ret_error)
{
	struct store_void *first = NULL;
	int error = 0;

	store_lock(store);
	if (!list_is_empty(&store->voids))
		first = list_item(list_first(&store->voids), struct store_void, link);
	store_unlock(store);
	if (!first)
		return false;
	if (store->staged_tree_generation == first->generation)
		close_staged_tree(store);
	if (first->successor)
		error = replace_tree(store, first->successor, ret_error);
	if (!error)
		error = store_dir_remove_generation(&store->dir, first->generation, ret_error);
	store_lock(store);
	list_remove(&first->link);
	store_want_lacking(store);
	store_scrub_wake(store);
	store_unlock(store);
	free(first);
	store->events.notify(store->data);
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

static int open_staged_tree(struct store *store, uint32_t generation, struct error *ret_error)
{
	int error;

	if (store->staged_tree_generation == generation)
		return 0;
	/* An aborted generation's tree may still be open. */
	close_staged_tree(store);
	error = store_tree_make(&store->dir, generation, STORE_TREE_NOT_WHOLE, ret_error);
	if (!error)
		error = store_tree_open_to_fill(&store->staged_tree, &store->dir, generation,
						ret_error);
	if (error)
		return error;
	store->staged_tree.db.is_hurried = &store->is_hurried;
	store->staged_tree_generation = generation;
	return 0;
}

/* Only the last batch gives the tree its zxid, and is durable; before, it is refused as not whole.
 */
static int write_batch(struct store *store, const struct store_stage_batch *batch,
		       struct error *ret_error)
{
	struct store_tree_db *tree = &store->staged_tree;
	int error;

	if (batch->is_checkpoint && store->events.before_tree)
		store->events.before_tree(batch->rows->zxid, store->data);
	error = open_staged_tree(store, batch->generation, ret_error);
	if (!error)
		error = store_tree_write(tree, batch->rows, ret_error);
	if (!error && batch->syncs)
		error = store_db_sync_filled(&tree->db, ret_error);
	if (!error && batch->is_last)
		error = store_db_end_filling(&tree->db, ret_error);
	if (!error && batch->is_last)
		close_staged_tree(store);
	return error;
}

/*
 * None while a tree waits to be written, which is that of the valid generation:
 * behind the last batch another may be valid.
 */
static struct store_stage_batch *take_batch(struct store *store)
{
	struct list *first;

	store_lock(store);
	first = list_is_empty(&store->writeouts) ? list_first(&store->stage_batches) : NULL;
	if (first)
		list_remove(first);
	store_unlock(store);
	return first ? list_item(first, struct store_stage_batch, link) : NULL;
}

bool store_stage_work_on_batch(struct store *store, int *ret_code, struct error *ret_error)
{
	struct store_stage_batch *batch = take_batch(store);
	int error;

	if (!batch)
		return false;
	error = write_batch(store, batch, ret_error);
	store_lock(store);
	store->stage_size -= batch->size;
	if (!error && batch->is_last) {
		store->whole_generation = batch->generation;
		store_wake(store, STORE_LOG_WORKER);
	}
	store_unlock(store);
	/* Nobody else has a reference to what is in it. */
	store_stage_batch_free(batch);
	store->events.notify(store->data);
	*ret_code = error;
	return true;
}
