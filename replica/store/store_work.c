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

bool store_stops_waiting(struct store_shared *shared, enum store_worker worker)
{
	bool was_waiting = shared->threads[worker].is_waiting;

	shared->threads[worker].is_waiting = false;
	return was_waiting;
}

void store_post(struct store_shared *shared, enum store_worker worker)
{
	ASSERT(sem_post(&shared->threads[worker].wake) == 0);
}

void store_wake(struct store_shared *shared, enum store_worker worker)
{
	if (store_stops_waiting(shared, worker))
		store_post(shared, worker);
}

/* With the mutex held, which is released meanwhile. */
static void wait_for_wake(struct store_shared *shared, struct store_thread *thread)
{
	thread->is_waiting = true;
	store_unlock(shared);
	while (sem_wait(&thread->wake) != 0)
		ASSERT(errno == EINTR);
	store_lock(shared);
}

void store_job_free(struct store_job *job)
{
	if (!job)
		return;
	store_batch_release(&job->batch);
	free(job);
}

void store_fail(struct store_shared *shared, const struct error *why)
{
	store_lock(shared);
	if (!shared->has_failed)
		shared->failure = *why;
	shared->has_failed = true;
	store_wake(shared, STORE_LOG_WORKER);
	store_wake(shared, STORE_TREE_WORKER);
	store_unlock(shared);
	shared->fixed->events.notify(shared->fixed->data);
}

/* ---- the log worker ---- */

/* Whether a segment should begin, if the next is ready. */
static bool wants_segment(const struct store_log_worker *worker)
{
	size_t size = worker->fixed->segment_size;

	if (!worker->segment.db.sqlite || store_segment_is_full(&worker->segment, size))
		return true;
	return worker->is_makeshift &&
	       store_segment_is_full(&worker->segment, size / MAKESHIFT_SHARE);
}

/* Whether one has to begin, ready or not. */
static bool needs_segment(const struct store_log_worker *worker)
{
	return !worker->segment.db.sqlite ||
	       store_segment_is_full(&worker->segment,
				     worker->fixed->segment_size * SEGMENT_OVERRUN);
}

/* The file that becomes the next segment: made ahead by the tree worker, or now. NULL: go on. */
static char *take_next(struct store_log_worker *worker)
{
	bool is_ready;

	store_lock(worker->shared);
	is_ready = worker->shared->next == STORE_NEXT_READY;
	if (is_ready)
		worker->shared->next = STORE_NEXT_NONE;
	store_unlock(worker->shared);
	if (is_ready)
		return store_dir_new_log(&worker->fixed->dir, worker->shared->generation, "next");
	if (!needs_segment(worker))
		return NULL;
	return store_dir_new_log(&worker->fixed->dir, worker->shared->generation, "now");
}

void store_end_segment(struct store_log_worker *worker)
{
	store_scrub_note_held(worker->shared, STORE_HELD_SEGMENT, NULL);
	store_segment_close(&worker->segment);
	store_position_close(&worker->position);
}

/* The segment's name is durable before state.db names it, and state.db before the first row. */
static int begin_segment(struct store_log_worker *worker, const char *made,
			 const struct store_batch *batch, struct error *ret_error)
{
	bool is_staged = worker->shared->parked.generation != 0;
	struct store_state_row state = is_staged ? worker->staged_state : worker->state_db.row;
	char *path =
		store_dir_log(&worker->fixed->dir, worker->shared->generation, batch->first_zxid);
	int error;

	store_end_segment(worker);
	error = store_segment_name(&worker->fixed->dir, made, path, ret_error);
	if (!error)
		error = store_segment_open(&worker->segment, &worker->fixed->dir, path,
					   &worker->shared->is_hurried, ret_error);
	if (!error)
		store_scrub_note_held(worker->shared, STORE_HELD_SEGMENT, &worker->segment.db);
	state.segment_zxid = batch->first_zxid;
	state.logged_zxid = batch->previous_zxid;
	state.log_ends = 0;
	/* Each process begins its own segment, so this comes before its first commit. */
	if (worker->fixed->is_standalone)
		state.standing = ZAB_ALONE;
	/* A staged generation's state is written when that generation becomes valid. */
	if (is_staged)
		worker->staged_state = state;
	else if (!error)
		error = store_state_write(&worker->state_db, &state, ret_error);
	free(path);
	return error;
}

/* With the mutex held: whether the segment behind the oldest begins at or below the tree. */
static bool has_passed_segment(const struct store_shared *shared)
{
	return shared->is_tree_durable && shared->chores_to_run == 0 &&
	       shared->segment_count >= 2 &&
	       shared->segments[1].previous_zxid <= shared->tree_zxid &&
	       !(shared->keeps_log && shared->segments[1].previous_zxid > shared->kept_zxid);
}

/* A segment is listed, so that its predecessor may go, once it has a row. */
static void list_segment(struct store_shared *shared, const struct store_batch *batch)
{
	store_lock(shared);
	shared->segments = mem_realloc(shared->segments,
				       (shared->segment_count + 1) * sizeof(*shared->segments));
	shared->segments[shared->segment_count++] = (struct store_segment_mark){
		.first_zxid = batch->first_zxid,
		.previous_zxid = batch->previous_zxid,
	};
	if (has_passed_segment(shared))
		store_wake(shared, STORE_TREE_WORKER);
	store_unlock(shared);
}

/*
 * Half a segment ahead: by then the tree has mostly passed the segment before,
 * whose WAL can be used again. A staged log, which is short, begins its segments
 * when they are needed.
 */
static void ask_for_next(struct store_log_worker *worker)
{
	if (worker->shared->parked.generation != 0 || worker->has_asked_for_next ||
	    !(worker->is_makeshift ||
	      store_segment_is_full(&worker->segment, worker->fixed->segment_size / 2)))
		return;
	worker->has_asked_for_next = true;
	store_lock(worker->shared);
	if (worker->shared->next == STORE_NEXT_NONE) {
		worker->shared->next = STORE_NEXT_WANTED;
		store_wake(worker->shared, STORE_TREE_WORKER);
	}
	store_unlock(worker->shared);
}

/* A staged log does not count yet. */
static void record_position(struct store_log_worker *worker, zxid_t logged_zxid)
{
	if (worker->shared->parked.generation == 0)
		store_position_write(&worker->position, &worker->fixed->dir, &worker->state_db.row,
				     logged_zxid);
}

static int write_batch(struct store_log_worker *worker, const struct store_batch *batch,
		       struct error *ret_error)
{
	char *made = wants_segment(worker) ? take_next(worker) : NULL;
	bool is_makeshift = made && strstr(made, ".now.db");
	int error = 0;

	if (is_makeshift)
		error = store_segment_make(&worker->fixed->dir, made, ret_error);
	if (made) {
		worker->is_makeshift = is_makeshift;
		worker->has_asked_for_next = false;
	}
	if (made && !error)
		error = begin_segment(worker, made, batch, ret_error);
	if (!error)
		error = store_segment_write(&worker->segment, batch, ret_error);
	if (!error)
		record_position(worker, batch->last_zxid);
	if (made && !error)
		list_segment(worker->shared, batch);
	if (!error)
		ask_for_next(worker);
	free(made);
	return error;
}

static int write_epochs(struct store_log_worker *worker, const struct store_job *job,
			struct error *ret_error)
{
	struct store_state_row state = worker->state_db.row;
	int error;

	state.accepted_epoch = job->accepted_epoch;
	state.current_epoch = job->current_epoch;
	state.standing = job->standing;
	state.marks = job->marks;
	error = store_state_commit(&worker->state_db, &state, ret_error);
	if (!error)
		record_position(worker, worker->shared->durable_zxid);
	if (!error && state.current_epoch == state.accepted_epoch)
		store_position_end_doubt(&worker->position, &worker->fixed->dir);
	return error;
}

/* With the mutex held: more transactions are expected, and nothing stands behind these. */
static bool waits_for_company(const struct store_shared *shared, const struct store_job *job)
{
	return job == store_open_job(shared) && job->batch.count < shared->wanted_count &&
	       !shared->is_stopping;
}

/* With the mutex held: the first job; NULL also while it waits for company, or the staged tree. */
static struct store_job *first_job(const struct store_shared *shared)
{
	struct list *first = list_first(&shared->jobs);
	struct store_job *job = first ? list_item(first, struct store_job, link) : NULL;

	if (job && (job->type == STORE_JOB_INSTALL || job->type == STORE_JOB_RENEW) &&
	    shared->whole_generation < job->generation)
		return NULL;
	if (job && waits_for_company(shared, job))
		return NULL;
	return job;
}

bool store_has_job(const struct store_shared *shared)
{
	return first_job(shared) != NULL;
}

static struct store_job *take_job(struct store_shared *shared)
{
	struct store_job *job;

	store_lock(shared);
	job = shared->has_failed ? NULL : first_job(shared);
	if (job)
		list_remove(&job->link);
	store_unlock(shared);
	return job;
}

/* With the mutex held. What one commit after the other made durable is told at once. */
static void add_news(struct store_log_worker *worker, const struct store_job *job, int64_t took_us)
{
	struct store_shared *shared = worker->shared;
	size_t count = job->type == STORE_JOB_BATCH ? job->batch.count : 0;
	struct store_news *last =
		shared->news_count > 0 ? &shared->news[shared->news_count - 1] : NULL;
	bool is_more = last && job->type == STORE_JOB_BATCH && last->type == STORE_JOB_BATCH &&
		       last->generation == shared->generation;

	if (is_more) {
		count += last->count;
	} else {
		shared->news = mem_grow(shared->news, shared->news_count, &shared->news_capacity,
					sizeof(*last));
		last = &shared->news[shared->news_count++];
	}
	*last = (struct store_news){
		.type = job->type,
		.generation = shared->generation,
		.zxid = shared->durable_zxid,
		.base_zxid = worker->state_db.row.base_zxid,
		.count = count,
		.took_us = took_us,
	};
}

static void finish_job(struct store_log_worker *worker, struct store_job *job, int64_t took_us)
{
	struct store_shared *shared = worker->shared;
	struct store_job *surplus;

	store_lock(shared);
	if (job->type == STORE_JOB_BATCH) {
		shared->durable_zxid = job->batch.last_zxid;
		shared->queue_size -= job->batch.txns.size;
	} else if (job->type == STORE_JOB_CHORE) {
		shared->chores_to_run--;
		store_wake(shared, STORE_TREE_WORKER);
	}
	if (job->type != STORE_JOB_BEGIN && job->type != STORE_JOB_ABORT &&
	    job->type != STORE_JOB_CHECKPOINT && job->type != STORE_JOB_FORMAT)
		add_news(worker, job, took_us);
	shared->jobs_in_hand--;
	surplus = shared->free_jobs[1];
	shared->free_jobs[1] = shared->free_jobs[0];
	shared->free_jobs[0] = job;
	store_unlock(shared);
	store_job_free(surplus);
}

static int do_job(struct store_log_worker *worker, struct store_job *job, struct error *ret_error)
{
	switch (job->type) {
	case STORE_JOB_BATCH:
		return write_batch(worker, &job->batch, ret_error);
	case STORE_JOB_EPOCHS:
		return write_epochs(worker, job, ret_error);
	case STORE_JOB_CHECKPOINT:
		return store_state_checkpoint(&worker->state_db, ret_error);
	case STORE_JOB_FORMAT:
		return store_state_set_closed(&worker->state_db, job->is_closed, ret_error);
	case STORE_JOB_TRUNCATE:
		return store_truncate_log(worker, job->zxid, ret_error);
	case STORE_JOB_INSTALL:
		return store_stage_install(worker, job, ret_error);
	case STORE_JOB_RENEW:
		return store_stage_renew(worker, job, ret_error);
	case STORE_JOB_CHORE:
		return job->chore->run(job->chore, ret_error);
	case STORE_JOB_BEGIN:
		store_stage_begin(worker, job);
		return 0;
	default:
		ASSERT(job->type == STORE_JOB_ABORT);
		store_stage_abort(worker);
		return 0;
	}
}

/* False if there was none. */
static bool work_on_log(struct store_log_worker *worker)
{
	struct store_job *job = take_job(worker->shared);
	struct error why;
	int64_t begun_us;
	int error = 0;

	if (!job)
		return false;
	if (!store_scrub_guard(worker->shared, worker->directories)) {
		store_job_free(job);
		return false;
	}
	begun_us = usec_monotonic();
	error = do_job(worker, job, &why);
	if (error) {
		store_fail(worker->shared, &why);
		store_job_free(job);
	} else {
		finish_job(worker, job, usec_monotonic() - begun_us);
	}
	worker->fixed->events.notify(worker->fixed->data);
	return true;
}

/* ---- the tree worker ---- */

/* A full disk or a removed directory does no harm yet: the log goes on in the segment it has. */
static int make_next(struct store_tree_worker *worker, uint32_t generation, struct error *ret_error)
{
	struct store_shared *shared = worker->shared;
	int error = store_spare_make(&worker->spare, &worker->fixed->dir, generation,
				     worker->fixed->segment_size, ret_error);
	enum store_next next = error ? STORE_NEXT_LACKING : STORE_NEXT_READY;

	if (error && error != -ENOSPC && !store_scrub_lacks_files(shared))
		return error;
	store_lock(shared);
	if (generation == shared->generation)
		shared->next = next;
	else if (generation == shared->parked.generation)
		shared->parked.next = next;
	store_unlock(shared);
	return 0;
}

/* Another program may hold the lock at the first write, and for as long as it likes. */
static int write_tree(struct store_tree_worker *worker, struct store_writeout *writeout,
		      struct error *ret_error)
{
	struct store_shared *shared = worker->shared;
	int64_t began_us;
	int error;

	if (worker->fixed->events.before_tree)
		worker->fixed->events.before_tree(writeout->zxid, worker->fixed->data);
	began_us = usec_monotonic();
	worker->tree.db.is_hurried = &shared->is_hurried;
	error = store_tree_write(&worker->tree, writeout, ret_error);
	if (error == -EBADMSG)
		store_scrub_leave_finding(shared, ret_error);
	if (error == -EAGAIN && atomic_load(&shared->is_hurried)) {
		store_lock(shared);
		shared->leaves_tree = true;
		store_unlock(shared);
		return 0;
	}
	if (error)
		return error;
	writeout->took_us = usec_monotonic() - began_us;
	store_lock(shared);
	shared->is_tree_durable = true;
	/* The valid generation's, which may be parked. */
	if (shared->parked.generation)
		shared->parked.tree_zxid = writeout->zxid;
	else
		shared->tree_zxid = writeout->zxid;
	list_remove(&writeout->link);
	list_append(&shared->written, &writeout->link);
	store_unlock(shared);
	worker->fixed->events.notify(worker->fixed->data);
	return 0;
}

/* The oldest segment, if it can go; else 0. */
static zxid_t take_passed_segment(struct store_shared *shared, uint32_t *ret_generation)
{
	zxid_t passed = 0;

	store_lock(shared);
	*ret_generation = shared->generation;
	if (has_passed_segment(shared)) {
		passed = shared->segments[0].first_zxid;
		shared->segment_count--;
		memmove(shared->segments, shared->segments + 1,
			shared->segment_count * sizeof(*shared->segments));
	}
	store_unlock(shared);
	return passed;
}

static void want_if_lacking(enum store_next *next)
{
	if (*next == STORE_NEXT_LACKING)
		*next = STORE_NEXT_WANTED;
}

void store_want_lacking(struct store_shared *shared)
{
	want_if_lacking(&shared->next);
	want_if_lacking(&shared->parked.next);
}

static int remove_segment(struct store_tree_worker *worker, uint32_t generation, zxid_t first_zxid,
			  struct error *ret_error)
{
	int error;

	store_scrub_await_open(worker->shared);
	error = store_spare_recycle(&worker->spare, &worker->fixed->dir, generation, first_zxid,
				    ret_error);
	store_lock(worker->shared);
	store_want_lacking(worker->shared);
	store_unlock(worker->shared);
	return error;
}

/* With the mutex held. A store that is closed has no use for it. */
static bool is_next_wanted(const struct store_shared *shared)
{
	return shared->next == STORE_NEXT_WANTED && !shared->is_stopping;
}

/*
 * False if there was nothing. Void files first, as their tree may have to give
 * way to another; a tree that was handed over before rows are staged comes
 * before those.
 */
static bool do_tree_task(struct store_tree_worker *worker, int *ret_code, struct error *ret_error)
{
	struct store_shared *shared = worker->shared;
	struct list *writeout;
	uint32_t generation;
	bool wants_next;
	zxid_t passed;

	store_lock(shared);
	generation = shared->generation;
	wants_next = is_next_wanted(shared);
	writeout = shared->leaves_tree ? NULL : list_first(&shared->writeouts);
	store_unlock(shared);
	if (store_stage_work_on_void(worker, ret_code, ret_error))
		return true;
	if (wants_next)
		*ret_code = make_next(worker, generation, ret_error);
	else if ((passed = take_passed_segment(shared, &generation)) != 0)
		*ret_code = remove_segment(worker, generation, passed, ret_error);
	else if (writeout && !store_tree_needs_checkpoint(&worker->tree))
		*ret_code = write_tree(worker, list_item(writeout, struct store_writeout, link),
				       ret_error);
	else if (store_stage_work_on_batch(worker, ret_code, ret_error))
		return true;
	else if (store_tree_wants_checkpoint(&worker->tree))
		*ret_code = store_tree_checkpoint(&worker->tree, ret_error);
	else
		return false;
	return true;
}

static bool work_on_tree(struct store_tree_worker *worker)
{
	struct store_shared *shared = worker->shared;
	struct error why;
	bool has_failed, has_worked, tells_idle;
	int error = 0;

	store_lock(shared);
	has_failed = shared->has_failed;
	shared->is_tree_busy = !has_failed;
	store_unlock(shared);
	if (has_failed || !store_scrub_guard(shared, worker->directories))
		return false;
	has_worked = do_tree_task(worker, &error, &why);
	if (error)
		store_fail(shared, &why);
	store_lock(shared);
	shared->is_tree_busy = false;
	tells_idle = shared->is_idle_awaited;
	shared->is_idle_awaited = false;
	store_unlock(shared);
	if (has_worked || tells_idle)
		worker->fixed->events.notify(worker->fixed->data);
	return has_worked;
}

/* With the mutex held. */
static bool has_nothing_to_do(const struct store *store)
{
	return store->shared.jobs_in_hand == 0 && store->shared.news_count == 0 &&
	       list_is_empty(&store->shared.writeouts) && list_is_empty(&store->shared.written) &&
	       list_is_empty(&store->shared.stage_batches) && list_is_empty(&store->shared.voids) &&
	       !has_passed_segment(&store->shared);
}

bool store_is_idle(struct store *store)
{
	bool is_idle;

	store_lock(&store->shared);
	is_idle = has_nothing_to_do(store) && !store->shared.is_tree_busy;
	/* The worker may be looking for a task, and find none: then it has nothing else to tell. */
	store->shared.is_idle_awaited = store->shared.is_tree_busy;
	store_unlock(&store->shared);
	return is_idle && store->staged_generation == 0;
}

bool store_work(struct store *store, enum store_worker worker)
{
	return worker == STORE_LOG_WORKER ? work_on_log(&store->log_worker)
					  : work_on_tree(&store->tree_worker);
}

/* What the tree worker has left is its own no more. */
void store_hurry(struct store *store)
{
	struct list *first;

	atomic_store(&store->shared.is_hurried, true);
	store_lock(&store->shared);
	while (store->shared.leaves_tree && (first = list_first(&store->shared.writeouts))) {
		list_remove(first);
		store_writeout_free(list_item(first, struct store_writeout, link));
		store->writeout_count--;
	}
	store_unlock(&store->shared);
}

/* ---- threads ---- */

/* With the mutex held. What is only done when there is nothing else needs no waking. */
static bool has_work(const struct store_shared *shared, enum store_worker worker)
{
	if (shared->has_failed)
		return false;
	if (worker == STORE_LOG_WORKER)
		return first_job(shared) != NULL;
	return (!list_is_empty(&shared->writeouts) && !shared->leaves_tree) ||
	       is_next_wanted(shared) || !list_is_empty(&shared->voids) ||
	       !list_is_empty(&shared->stage_batches) || has_passed_segment(shared);
}

/* Return false if the worker is to end. */
static bool await_work(struct store_shared *shared, enum store_worker worker)
{
	bool has_some;

	store_lock(shared);
	while (!has_work(shared, worker) && !shared->is_stopping && !shared->has_failed)
		wait_for_wake(shared, &shared->threads[worker]);
	has_some = has_work(shared, worker);
	store_unlock(shared);
	return has_some;
}

static void *run_log_worker(void *data)
{
	struct store_log_worker *worker = data;

	while (work_on_log(worker) || await_work(worker->shared, STORE_LOG_WORKER))
		continue;
	return NULL;
}

static void *run_tree_worker(void *data)
{
	struct store_tree_worker *worker = data;

	while (work_on_tree(worker) || await_work(worker->shared, STORE_TREE_WORKER))
		continue;
	return NULL;
}

/* Signals are the loop thread's. */
void store_start_threads(struct store *store)
{
	ASSERT(thread_start(&store->threads[0], run_log_worker, &store->log_worker) == 0);
	ASSERT(thread_start(&store->threads[1], run_tree_worker, &store->tree_worker) == 0);
	store->has_threads = true;
}

void store_stop_threads(struct store *store)
{
	atomic_store(&store->shared.is_hurried, true);
	store_lock(&store->shared);
	store->shared.is_stopping = true;
	store_wake(&store->shared, STORE_LOG_WORKER);
	store_wake(&store->shared, STORE_TREE_WORKER);
	store_unlock(&store->shared);
	for (size_t i = 0; i < 2; i++)
		ASSERT(pthread_join(store->threads[i], NULL) == 0);
	store->has_threads = false;
}
