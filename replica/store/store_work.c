#include "replica/store/store_work.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "replica/store/store_truncate.h"
#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/base/msec.h"
#include "src/base/thread.h"

enum {
	/* How far a segment may grow beyond its size while the next one isn't ready. */
	SEGMENT_OVERRUN = 4,
	/* The part of its size at which a segment without a WAL gives way to one that has it. */
	MAKESHIFT_SHARE = 16,
};

bool store_stops_waiting(struct store *store, enum store_worker worker)
{
	bool was_waiting = store->threads[worker].is_waiting;

	store->threads[worker].is_waiting = false;
	return was_waiting;
}

void store_post(struct store *store, enum store_worker worker)
{
	ASSERT(sem_post(&store->threads[worker].wake) == 0);
}

void store_wake(struct store *store, enum store_worker worker)
{
	if (store_stops_waiting(store, worker))
		store_post(store, worker);
}

/* With the mutex held, which is released meanwhile. */
static void wait_for_wake(struct store *store, struct store_thread *thread)
{
	thread->is_waiting = true;
	store_unlock(store);
	while (sem_wait(&thread->wake) != 0)
		ASSERT(errno == EINTR);
	store_lock(store);
}

void store_job_free(struct store_job *job)
{
	if (!job)
		return;
	store_batch_release(&job->batch);
	free(job);
}

void store_fail(struct store *store, const struct error *why)
{
	store_lock(store);
	if (!store->has_failed)
		store->failure = *why;
	store->has_failed = true;
	store_wake(store, STORE_LOG_WORKER);
	store_wake(store, STORE_TREE_WORKER);
	store_unlock(store);
	store->events.notify(store->data);
}

/* ---- the log worker ---- */

/* Whether a segment should begin, if the next is ready. */
static bool wants_segment(const struct store *store)
{
	size_t size = store->segment_size;

	if (!store->segment.db.sqlite || store_segment_is_full(&store->segment, size))
		return true;
	return store->is_makeshift &&
	       store_segment_is_full(&store->segment, size / MAKESHIFT_SHARE);
}

/* Whether one has to begin, ready or not. */
static bool needs_segment(const struct store *store)
{
	return !store->segment.db.sqlite ||
	       store_segment_is_full(&store->segment, store->segment_size * SEGMENT_OVERRUN);
}

/* The file that becomes the next segment: made ahead by the tree worker, or now. NULL: go on. */
static char *take_next(struct store *store)
{
	bool is_ready;

	store_lock(store);
	is_ready = store->next == STORE_NEXT_READY;
	if (is_ready)
		store->next = STORE_NEXT_NONE;
	store_unlock(store);
	if (is_ready)
		return store_dir_new_log(&store->dir, store->generation, "next");
	if (!needs_segment(store))
		return NULL;
	return store_dir_new_log(&store->dir, store->generation, "now");
}

void store_end_segment(struct store *store)
{
	store_scrub_note_held(store, STORE_HELD_SEGMENT, NULL);
	store_segment_close(&store->segment);
	store_position_close(&store->position);
}

/* The segment's name is durable before state.db names it, and state.db before the first row. */
static int begin_segment(struct store *store, const char *made, const struct store_batch *batch,
			 struct error *ret_error)
{
	bool is_staged = store->parked.generation != 0;
	struct store_state_row state = is_staged ? store->staged_state : store->state_db.row;
	char *path = store_dir_log(&store->dir, store->generation, batch->first_zxid);
	int error;

	store_end_segment(store);
	error = store_segment_name(&store->dir, made, path, ret_error);
	if (!error)
		error = store_segment_open(&store->segment, &store->dir, path, &store->is_hurried,
					   ret_error);
	if (!error)
		store_scrub_note_held(store, STORE_HELD_SEGMENT, &store->segment.db);
	state.segment_zxid = batch->first_zxid;
	state.logged_zxid = batch->previous_zxid;
	state.log_ends = 0;
	/* Each process begins its own segment, so this comes before its first commit. */
	if (store->is_standalone)
		state.standing = ZAB_ALONE;
	/* A staged generation's state is written when that generation becomes valid. */
	if (is_staged)
		store->staged_state = state;
	else if (!error)
		error = store_state_write(&store->state_db, &state, ret_error);
	free(path);
	return error;
}

/* With the mutex held: whether the segment behind the oldest begins at or below the tree. */
static bool has_passed_segment(const struct store *store)
{
	return store->is_tree_durable && store->chores_to_run == 0 && store->segment_count >= 2 &&
	       store->segments[1].previous_zxid <= store->tree_zxid &&
	       !(store->keeps_log && store->segments[1].previous_zxid > store->kept_zxid);
}

/* A segment is listed, so that its predecessor may go, once it has a row. */
static void list_segment(struct store *store, const struct store_batch *batch)
{
	store_lock(store);
	store->segments =
		mem_realloc(store->segments, (store->segment_count + 1) * sizeof(*store->segments));
	store->segments[store->segment_count++] = (struct store_segment_mark){
		.first_zxid = batch->first_zxid,
		.previous_zxid = batch->previous_zxid,
	};
	if (has_passed_segment(store))
		store_wake(store, STORE_TREE_WORKER);
	store_unlock(store);
}

/*
 * Half a segment ahead: by then the tree has mostly passed the segment before,
 * whose WAL can be used again. A staged log, which is short, begins its segments
 * when they are needed.
 */
static void ask_for_next(struct store *store)
{
	if (store->parked.generation != 0 || store->has_asked ||
	    !(store->is_makeshift ||
	      store_segment_is_full(&store->segment, store->segment_size / 2)))
		return;
	store->has_asked = true;
	store_lock(store);
	if (store->next == STORE_NEXT_NONE) {
		store->next = STORE_NEXT_WANTED;
		store_wake(store, STORE_TREE_WORKER);
	}
	store_unlock(store);
}

/* A staged log does not count yet. */
static void record_position(struct store *store, zxid_t logged_zxid)
{
	if (store->parked.generation == 0)
		store_position_write(&store->position, &store->dir, &store->state_db.row,
				     logged_zxid);
}

static int write_batch(struct store *store, const struct store_batch *batch,
		       struct error *ret_error)
{
	char *made = wants_segment(store) ? take_next(store) : NULL;
	bool is_makeshift = made && strstr(made, ".now.db");
	int error = 0;

	if (is_makeshift)
		error = store_segment_make(&store->dir, made, ret_error);
	if (made) {
		store->is_makeshift = is_makeshift;
		store->has_asked = false;
	}
	if (made && !error)
		error = begin_segment(store, made, batch, ret_error);
	if (!error)
		error = store_segment_write(&store->segment, batch, ret_error);
	if (!error)
		record_position(store, batch->last_zxid);
	if (made && !error)
		list_segment(store, batch);
	if (!error)
		ask_for_next(store);
	free(made);
	return error;
}

static int write_epochs(struct store *store, const struct store_job *job, struct error *ret_error)
{
	struct store_state_row state = store->state_db.row;
	int error;

	state.accepted_epoch = job->accepted_epoch;
	state.current_epoch = job->current_epoch;
	state.standing = job->standing;
	state.marks = job->marks;
	error = store_state_commit(&store->state_db, &state, ret_error);
	if (!error)
		record_position(store, store->durable_zxid);
	if (!error && state.current_epoch == state.accepted_epoch)
		store_position_end_doubt(&store->position, &store->dir);
	return error;
}

/* With the mutex held: more transactions are expected, and nothing stands behind these. */
static bool waits_for_company(const struct store *store, const struct store_job *job)
{
	return job == store_open_job(store) && job->batch.count < store->wanted &&
	       !store->is_stopping;
}

/* With the mutex held: the first job; NULL also while it waits for company, or the staged tree. */
static struct store_job *first_job(const struct store *store)
{
	struct list *first = list_first(&store->jobs);
	struct store_job *job = first ? list_item(first, struct store_job, link) : NULL;

	if (job && (job->type == STORE_JOB_INSTALL || job->type == STORE_JOB_RENEW) &&
	    store->whole_generation < job->generation)
		return NULL;
	if (job && waits_for_company(store, job))
		return NULL;
	return job;
}

bool store_has_job(const struct store *store)
{
	return first_job(store) != NULL;
}

static struct store_job *take_job(struct store *store)
{
	struct store_job *job;

	store_lock(store);
	job = store->has_failed ? NULL : first_job(store);
	if (job)
		list_remove(&job->link);
	store_unlock(store);
	return job;
}

/* With the mutex held. What one commit after the other made durable is told at once. */
static void add_news(struct store *store, const struct store_job *job, int64_t took_us)
{
	size_t count = job->type == STORE_JOB_BATCH ? job->batch.count : 0;
	struct store_news *last =
		store->news_count > 0 ? &store->news[store->news_count - 1] : NULL;
	bool is_more = last && job->type == STORE_JOB_BATCH && last->type == STORE_JOB_BATCH &&
		       last->generation == store->generation;

	if (is_more) {
		count += last->count;
	} else {
		store->news = mem_grow(store->news, store->news_count, &store->news_capacity,
				       sizeof(*last));
		last = &store->news[store->news_count++];
	}
	*last = (struct store_news){
		.type = job->type,
		.generation = store->generation,
		.zxid = store->durable_zxid,
		.base_zxid = store->state_db.row.base_zxid,
		.count = count,
		.took_us = took_us,
	};
}

static void finish_job(struct store *store, struct store_job *job, int64_t took_us)
{
	struct store_job *surplus;

	store_lock(store);
	if (job->type == STORE_JOB_BATCH) {
		store->durable_zxid = job->batch.last_zxid;
		store->queue_size -= job->batch.txns.size;
	} else if (job->type == STORE_JOB_CHORE) {
		store->chores_to_run--;
		store_wake(store, STORE_TREE_WORKER);
	}
	if (job->type != STORE_JOB_BEGIN && job->type != STORE_JOB_ABORT &&
	    job->type != STORE_JOB_CHECKPOINT)
		add_news(store, job, took_us);
	store->jobs_in_hand--;
	surplus = store->free_jobs[1];
	store->free_jobs[1] = store->free_jobs[0];
	store->free_jobs[0] = job;
	store_unlock(store);
	store_job_free(surplus);
}

static int do_job(struct store *store, struct store_job *job, struct error *ret_error)
{
	switch (job->type) {
	case STORE_JOB_BATCH:
		return write_batch(store, &job->batch, ret_error);
	case STORE_JOB_EPOCHS:
		return write_epochs(store, job, ret_error);
	case STORE_JOB_CHECKPOINT:
		return store_state_checkpoint(&store->state_db, ret_error);
	case STORE_JOB_TRUNCATE:
		return store_truncate_log(store, job->zxid, ret_error);
	case STORE_JOB_INSTALL:
		return store_stage_install(store, job, ret_error);
	case STORE_JOB_RENEW:
		return store_stage_renew(store, job, ret_error);
	case STORE_JOB_CHORE:
		return job->chore->run(job->chore, ret_error);
	case STORE_JOB_BEGIN:
		store_stage_begin(store, job);
		return 0;
	default:
		ASSERT(job->type == STORE_JOB_ABORT);
		store_stage_abort(store);
		return 0;
	}
}

/* False if there was none. */
static bool work_on_log(struct store *store)
{
	struct store_job *job = take_job(store);
	struct error why;
	int64_t begun_us;
	int error = 0;

	if (!job)
		return false;
	if (!store_scrub_guard(store, STORE_LOG_WORKER)) {
		store_job_free(job);
		return false;
	}
	begun_us = usec_monotonic();
	error = do_job(store, job, &why);
	if (error) {
		store_fail(store, &why);
		store_job_free(job);
	} else {
		finish_job(store, job, usec_monotonic() - begun_us);
	}
	store->events.notify(store->data);
	return true;
}

/* ---- the tree worker ---- */

/* A full disk or a removed directory does no harm yet: the log goes on in the segment it has. */
static int make_next(struct store *store, uint32_t generation, struct error *ret_error)
{
	int error = store_spare_make(&store->spare, &store->dir, generation, store->segment_size,
				     ret_error);
	enum store_next next = error ? STORE_NEXT_LACKING : STORE_NEXT_READY;

	if (error && error != -ENOSPC && !store_scrub_lacks_files(store))
		return error;
	store_lock(store);
	if (generation == store->generation)
		store->next = next;
	else if (generation == store->parked.generation)
		store->parked.next = next;
	store_unlock(store);
	return 0;
}

/* Another program may hold the lock at the first write, and for as long as it likes. */
static int write_tree(struct store *store, struct store_writeout *writeout, struct error *ret_error)
{
	int64_t began_us;
	int error;

	if (store->events.before_tree)
		store->events.before_tree(writeout->zxid, store->data);
	began_us = usec_monotonic();
	store->tree.db.is_hurried = &store->is_hurried;
	error = store_tree_write(&store->tree, writeout, ret_error);
	if (error == -EBADMSG)
		store_scrub_leave_finding(store, ret_error);
	if (error == -EAGAIN && atomic_load(&store->is_hurried)) {
		store_lock(store);
		store->leaves_tree = true;
		store_unlock(store);
		return 0;
	}
	if (error)
		return error;
	writeout->took_us = usec_monotonic() - began_us;
	store_lock(store);
	store->is_tree_durable = true;
	/* The valid generation's, which may be parked. */
	if (store->parked.generation)
		store->parked.tree_zxid = writeout->zxid;
	else
		store->tree_zxid = writeout->zxid;
	list_remove(&writeout->link);
	list_append(&store->written, &writeout->link);
	store_unlock(store);
	store->events.notify(store->data);
	return 0;
}

/* The oldest segment, if it can go; else 0. */
static zxid_t take_passed_segment(struct store *store, uint32_t *ret_generation)
{
	zxid_t passed = 0;

	store_lock(store);
	*ret_generation = store->generation;
	if (has_passed_segment(store)) {
		passed = store->segments[0].first_zxid;
		store->segment_count--;
		memmove(store->segments, store->segments + 1,
			store->segment_count * sizeof(*store->segments));
	}
	store_unlock(store);
	return passed;
}

static void want_if_lacking(enum store_next *next)
{
	if (*next == STORE_NEXT_LACKING)
		*next = STORE_NEXT_WANTED;
}

void store_want_lacking(struct store *store)
{
	want_if_lacking(&store->next);
	want_if_lacking(&store->parked.next);
}

static int remove_segment(struct store *store, uint32_t generation, zxid_t first_zxid,
			  struct error *ret_error)
{
	int error;

	store_scrub_await_open(store);
	error = store_spare_recycle(&store->spare, &store->dir, generation, first_zxid, ret_error);
	store_lock(store);
	store_want_lacking(store);
	store_unlock(store);
	return error;
}

/* With the mutex held. A store that is closed has no use for it. */
static bool is_next_wanted(const struct store *store)
{
	return store->next == STORE_NEXT_WANTED && !store->is_stopping;
}

/*
 * False if there was nothing. Void files first, as their tree may have to give
 * way to another; a tree that was handed over before rows are staged comes
 * before those.
 */
static bool do_tree_task(struct store *store, int *ret_code, struct error *ret_error)
{
	struct list *writeout;
	uint32_t generation;
	bool wants_next;
	zxid_t passed;

	store_lock(store);
	generation = store->generation;
	wants_next = is_next_wanted(store);
	writeout = store->leaves_tree ? NULL : list_first(&store->writeouts);
	store_unlock(store);
	if (store_stage_work_on_void(store, ret_code, ret_error))
		return true;
	if (wants_next)
		*ret_code = make_next(store, generation, ret_error);
	else if ((passed = take_passed_segment(store, &generation)) != 0)
		*ret_code = remove_segment(store, generation, passed, ret_error);
	else if (writeout && !store_tree_needs_checkpoint(&store->tree))
		*ret_code = write_tree(store, list_item(writeout, struct store_writeout, link),
				       ret_error);
	else if (store_stage_work_on_batch(store, ret_code, ret_error))
		return true;
	else if (store_tree_wants_checkpoint(&store->tree))
		*ret_code = store_tree_checkpoint(&store->tree, ret_error);
	else
		return false;
	return true;
}

static bool work_on_tree(struct store *store)
{
	struct error why;
	bool has_failed, has_worked, tells_idle;
	int error = 0;

	store_lock(store);
	has_failed = store->has_failed;
	store->is_tree_busy = !has_failed;
	store_unlock(store);
	if (has_failed || !store_scrub_guard(store, STORE_TREE_WORKER))
		return false;
	has_worked = do_tree_task(store, &error, &why);
	if (error)
		store_fail(store, &why);
	store_lock(store);
	store->is_tree_busy = false;
	tells_idle = store->is_idle_awaited;
	store->is_idle_awaited = false;
	store_unlock(store);
	if (has_worked || tells_idle)
		store->events.notify(store->data);
	return has_worked;
}

/* With the mutex held. */
static bool has_nothing_to_do(const struct store *store)
{
	return store->jobs_in_hand == 0 && store->news_count == 0 &&
	       list_is_empty(&store->writeouts) && list_is_empty(&store->written) &&
	       list_is_empty(&store->stage_batches) && list_is_empty(&store->voids) &&
	       !has_passed_segment(store);
}

bool store_is_idle(struct store *store)
{
	bool is_idle;

	store_lock(store);
	is_idle = has_nothing_to_do(store) && !store->is_tree_busy;
	/* The worker may be looking for a task, and find none: then it has nothing else to tell. */
	store->is_idle_awaited = store->is_tree_busy;
	store_unlock(store);
	return is_idle && store->staged_generation == 0;
}

bool store_work(struct store *store, enum store_worker worker)
{
	return worker == STORE_LOG_WORKER ? work_on_log(store) : work_on_tree(store);
}

/* What the tree worker has left is its own no more. */
void store_hurry(struct store *store)
{
	struct list *first;

	atomic_store(&store->is_hurried, true);
	store_lock(store);
	while (store->leaves_tree && (first = list_first(&store->writeouts))) {
		list_remove(first);
		store_writeout_free(list_item(first, struct store_writeout, link));
		store->writeout_count--;
	}
	store_unlock(store);
}

/* ---- threads ---- */

/* With the mutex held. What is only done when there is nothing else needs no waking. */
static bool has_work(const struct store *store, enum store_worker worker)
{
	if (store->has_failed)
		return false;
	if (worker == STORE_LOG_WORKER)
		return first_job(store) != NULL;
	return (!list_is_empty(&store->writeouts) && !store->leaves_tree) ||
	       is_next_wanted(store) || !list_is_empty(&store->voids) ||
	       !list_is_empty(&store->stage_batches) || has_passed_segment(store);
}

static void run(struct store *store, enum store_worker worker)
{
	struct store_thread *thread = &store->threads[worker];
	bool is_over = false;

	while (!is_over) {
		if (store_work(store, worker))
			continue;
		store_lock(store);
		while (!has_work(store, worker) && !store->is_stopping && !store->has_failed)
			wait_for_wake(store, thread);
		is_over = !has_work(store, worker);
		store_unlock(store);
	}
}

static void *run_log_worker(void *store)
{
	run(store, STORE_LOG_WORKER);
	return NULL;
}

static void *run_tree_worker(void *store)
{
	run(store, STORE_TREE_WORKER);
	return NULL;
}

/* Signals are the loop thread's. */
void store_start_threads(struct store *store)
{
	void *(*const mains[])(void *) = {run_log_worker, run_tree_worker};

	for (size_t i = 0; i < 2; i++) {
		ASSERT(thread_start(&store->threads[i].thread, mains[i], store) == 0);
		store->threads[i].is_running = true;
	}
}

void store_stop_threads(struct store *store)
{
	atomic_store(&store->is_hurried, true);
	store_lock(store);
	store->is_stopping = true;
	store_wake(store, STORE_LOG_WORKER);
	store_wake(store, STORE_TREE_WORKER);
	store_unlock(store);
	for (size_t i = 0; i < 2; i++) {
		if (store->threads[i].is_running)
			ASSERT(pthread_join(store->threads[i].thread, NULL) == 0);
		store->threads[i].is_running = false;
	}
}
