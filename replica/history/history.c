/* The loop's side of history, the queue, and the thread that writes it. */
#include <errno.h>
#include <inttypes.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "replica/history/history_impl.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/base/thread.h"

enum {
	CHUNK_SIZE = 1 << 20,
	/* A new chunk costs page faults, so a busy server keeps those of a backlog. */
	SPARE_COUNT_MAX = 16,
	/* Old values wait in memory for the disk, but not more of them than history would keep. */
	QUEUE_SIZE_MIN = 64 << 20,
	QUEUE_SIZE_MAX = 1 << 30,
	QUEUE_MEMORY_SHARE = 8,
	REPLAY_PATIENCE_MS = 60000,
	TEND_INTERVAL_MS_MIN = 50,
	TEND_INTERVAL_MS_MAX = 1000,
	TENDS_PER_RETENTION = 16,
	AWAIT_MS = 2000,
	ERASE_STEPS = 16,
	SYNC_COUNT_MAX = 8,
};

struct chunk {
	struct list link;
	struct buf buf;
};

static void lock(struct history *history)
{
	ASSERT(pthread_mutex_lock(&history->lock) == 0);
}

static void unlock(struct history *history)
{
	ASSERT(pthread_mutex_unlock(&history->lock) == 0);
}

/* Returns false when the monotonic clock has reached the deadline. */
static bool wait_until(struct history *history, pthread_cond_t *condition, msec_t deadline_ms)
{
	const struct timespec deadline = {.tv_sec = deadline_ms / 1000,
					  .tv_nsec = deadline_ms % 1000 * 1000000};

	return pthread_cond_timedwait(condition, &history->lock, &deadline) != ETIMEDOUT;
}

static void wake(pthread_cond_t *condition)
{
	ASSERT(pthread_cond_broadcast(condition) == 0);
}

static bool is_recording(const struct history *history, const struct tree *tree)
{
	return history && tree && tree_observer(tree) == &history->recorder.observer;
}

/* ---- the queue ---- */

static void free_chunks(struct list *chunks)
{
	list_for_each_safe (chunks, at) {
		struct chunk *chunk = list_item(at, struct chunk, link);

		buf_release(&chunk->buf);
		free(chunk);
	}
	list_init(chunks);
}

/* With the lock held: the recorder's blocks go to the queue, and it gets an empty buffer. */
static void enqueue(struct history *history)
{
	struct list *spare = list_first(&history->spares);
	struct buf blocks;
	struct chunk *chunk;

	history_recorder_end_block(&history->recorder);
	blocks = history->recorder.chunk;
	if (blocks.size == 0)
		return;
	if (spare) {
		chunk = list_item(spare, struct chunk, link);
		list_remove(spare);
		history->spare_count--;
	} else {
		chunk = mem_alloc(sizeof(*chunk));
		buf_init(&chunk->buf, SIZE_MAX);
	}
	history->recorder.chunk = chunk->buf;
	chunk->buf = blocks;
	list_append(&history->queue, &chunk->link);
	history->queue_size += blocks.size;
}

static void discard_queue(struct history *history)
{
	history_recorder_end_block(&history->recorder);
	buf_reset(&history->recorder.chunk);
	free_chunks(&history->queue);
	history->queue_size = 0;
	history->lineage++;
}

static void on_chunk_full(struct history_recorder *recorder)
{
	struct history *history = list_item(recorder, struct history, recorder);
	bool is_overrun;

	lock(history);
	while (history->queue_size > history->queue_size_max &&
	       wait_until(history, &history->is_done, history->patient_until_ms))
		continue;
	is_overrun = history->queue_size > history->queue_size_max;
	if (is_overrun) {
		discard_queue(history);
		history_recorder_add_beginning(recorder, HISTORY_LOST);
	}
	enqueue(history);
	unlock(history);
	wake(&history->has_work);
	if (is_overrun)
		log_warn("history",
			 "the disk cannot keep up with history, which begins again: more than %zu "
			 "MiB were waiting in memory",
			 history->queue_size_max >> 20);
}

/* With the archive's lock held. Returns the size of the chunk that it wrote, or 0. */
static size_t write_chunk(struct history *history)
{
	struct chunk *chunk = NULL;
	size_t size;

	lock(history);
	if (!list_is_empty(&history->queue)) {
		chunk = list_item(history->queue.next, struct chunk, link);
		list_remove(&chunk->link);
		history->queue_size -= chunk->buf.size;
	}
	unlock(history);
	if (!chunk)
		return 0;
	wake(&history->is_done);
	size = chunk->buf.size;
	history_archive_append(&history->archive, &chunk->buf);
	buf_reset(&chunk->buf);
	if (chunk->buf.capacity > (size_t)2 * CHUNK_SIZE)
		buf_release(&chunk->buf);
	lock(history);
	if (history->spare_count < SPARE_COUNT_MAX &&
	    history->spare_count * 2 * CHUNK_SIZE < history->queue_size_max / 2) {
		list_prepend(&history->spares, &chunk->link);
		history->spare_count++;
		chunk = NULL;
	}
	unlock(history);
	if (chunk)
		buf_release(&chunk->buf);
	free(chunk);
	return size;
}

/* Writes what is queued now; also waits for a chunk that another thread is writing. */
static void write_queue(struct history *history)
{
	size_t left, written;

	lock(history);
	left = history->queue_size;
	unlock(history);
	do {
		history_lock_archive(history);
		written = left > 0 ? write_chunk(history) : 0;
		history_unlock_archive(history);
		left -= written < left ? written : left;
	} while (written > 0 && left > 0);
}

/* ---- the thread ---- */

/* Readers and writers go on during a sync, which works on a descriptor of its own. */
static void sync_files(struct history *history)
{
	uint32_t numbers[SYNC_COUNT_MAX];
	int fds[SYNC_COUNT_MAX];
	size_t count;

	do {
		history_lock_archive(history);
		for (count = 0; count < sizeof(fds) / sizeof(*fds); count++) {
			fds[count] = history_archive_take_dirty(&history->archive, &numbers[count]);
			if (fds[count] < 0)
				break;
		}
		history_unlock_archive(history);
		for (size_t i = 0; i < count; i++) {
			int error = fdatasync(fds[i]) < 0 && errno != EINVAL ? -errno : 0;

			(void)close(fds[i]); /* The sync has told what there is to tell. */
			if (!error)
				continue;
			history_lock_archive(history);
			history_archive_fail_sync(&history->archive, numbers[i], error);
			history_unlock_archive(history);
		}
	} while (count == sizeof(fds) / sizeof(*fds));
}

/* With the archive's lock held. */
static void publish_span(struct history *history)
{
	lock(history);
	history->has_span = history_archive_span(&history->archive, &history->span);
	unlock(history);
}

/* Returns whether an erase is unfinished. */
static bool work(struct history *history, struct list *erases)
{
	bool is_erasing = true;

	history_lock_archive(history);
	history_archive_tend(&history->archive);
	history_unlock_archive(history);
	write_queue(history);
	history_lock_archive(history);
	history_eraser_add(&history->eraser, erases, &history->archive);
	for (int i = 0; i < ERASE_STEPS && is_erasing; i++)
		is_erasing = history_eraser_step(&history->eraser, &history->archive);
	publish_span(history);
	history_unlock_archive(history);
	if (is_erasing)
		(void)sched_yield(); /* A mutex is not fair, and a reader may be waiting. */
	return is_erasing;
}

static bool has_work(const struct history *history)
{
	return history->wants_sync || history->is_stopping || !list_is_empty(&history->queue) ||
	       !list_is_empty(&history->erases);
}

static void *run(void *data)
{
	struct history *history = data;
	bool is_erasing = false;

	thread_run_in_background();
	lock(history);
	while (!history->is_stopping) {
		msec_t deadline_ms = msec_monotonic() + history->tend_interval_ms;
		struct list erases;
		zxid_t zxid;
		bool syncs;

		while (!is_erasing && !has_work(history) &&
		       wait_until(history, &history->has_work, deadline_ms))
			continue;
		if (!has_work(history)) {
			free_chunks(&history->spares);
			history->spare_count = 0;
		}
		list_init(&erases);
		list_splice(&erases, &history->erases);
		zxid = history->checkpoint_zxid;
		syncs = history->is_syncing = history->wants_sync;
		history->wants_sync = false;
		unlock(history);
		is_erasing = work(history, &erases);
		if (syncs)
			sync_files(history);
		lock(history);
		if (syncs) {
			history->durable_zxid = zxid;
			history->is_syncing = history->is_overdue = false;
			wake(&history->is_done);
		}
	}
	unlock(history);
	return NULL;
}

/* ---- checkpoints ---- */

static void request_sync(struct history *history)
{
	lock(history);
	enqueue(history);
	history->checkpoint_zxid = history->recorder.zxid;
	history->wants_sync = true;
	unlock(history);
	wake(&history->has_work);
}

void history_checkpoint(struct history *history, const struct tree *tree)
{
	if (!is_recording(history, tree))
		return;
	history_recorder_add_checkpoint(&history->recorder);
	request_sync(history);
}

/* A stalled history delays one write-out, and no other until it has caught up. */
void history_await_checkpoint(struct history *history, zxid_t zxid)
{
	msec_t deadline_ms = msec_monotonic() + AWAIT_MS;

	if (!history)
		return;
	lock(history);
	while ((history->wants_sync || history->is_syncing) && history->durable_zxid < zxid &&
	       !history->is_overdue)
		history->is_overdue = !wait_until(history, &history->is_done, deadline_ms);
	unlock(history);
}

/* ---- the present, for readers ---- */

static void copy_znode(struct history_present *present, const struct znode *znode)
{
	struct history_record *copy = &present->znode;
	struct bytes data = present->wants_data ? znode_data(znode) : BYTES_NULL;

	*copy = (struct history_record){
		.acls = acl_list_acls(znode->acls),
		.stat = znode_stored_stat(znode),
		.child_count = znode_child_count(znode),
	};
	ASSERT(buf_extend(&present->bytes, 0));
	buf_append(&present->bytes, data.data, bytes_size(data));
	buf_append(&present->bytes, copy->acls.encoded.data, bytes_size(copy->acls.encoded));
	copy->data = bytes_is_null(data) ? data : bytes_of(present->bytes.data, bytes_size(data));
	copy->acls.encoded.data = present->bytes.data + bytes_size(data);
	for (const struct znode *child = NULL; present->wants_children && !present->names.error &&
					       (child = znode_next_child(znode, child));)
		jute_write_ustring(&present->names, znode_name(child));
}

static void answer(struct history *history, struct history_present *present,
		   const struct tree *tree)
{
	const struct znode *znode;

	present->is_recorded = is_recording(history, tree);
	present->lineage = history->lineage;
	if (!present->is_recorded)
		return;
	present->zxid = tree_zxid(tree);
	present->extended_types = tree_extended_types(tree);
	znode = tree_find(tree, present->path);
	present->exists = znode;
	if (znode)
		copy_znode(present, znode);
}

void history_serve(struct history *history, const struct tree *tree)
{
	bool has_erases;

	if (!history)
		return;
	history->patient_until_ms = 0;
	/* An erase in a gap applies to the old tree too, so it waits until that is recorded. */
	has_erases = !list_is_empty(&history->turn_erases) && !history->old.kept;
	if (!history->has_questions && !has_erases)
		return;
	lock(history);
	enqueue(history);
	if (has_erases)
		list_splice(&history->erases, &history->turn_erases);
	history->has_questions = false;
	list_for_each_safe (&history->questions, at) {
		struct history_present *present = list_item(at, struct history_present, link);

		list_remove(at);
		answer(history, present, tree);
		present->is_answered = true;
	}
	unlock(history);
	wake(&history->is_done);
	if (has_erases)
		wake(&history->has_work);
}

int history_ask(struct history *history, struct history_present *present)
{
	buf_reset(&present->bytes);
	buf_reset(&present->names);
	present->is_answered = false;
	lock(history);
	list_append(&history->questions, &present->link);
	history->has_questions = true;
	if (!history->is_cancelled) {
		unlock(history);
		history->notify(history->data);
		lock(history);
	}
	while (!present->is_answered && !history->is_cancelled)
		ASSERT(pthread_cond_wait(&history->is_done, &history->lock) == 0);
	list_remove(&present->link);
	unlock(history);
	if (!present->is_answered)
		return -ECANCELED;
	write_queue(history);
	return 0;
}

void history_cancel(struct history *history)
{
	if (!history)
		return;
	lock(history);
	history->is_cancelled = true;
	unlock(history);
	wake(&history->is_done);
}

void history_erase(struct history *history, struct bytes path, zxid_t zxid)
{
	if (history && bytes_size(path) > 0)
		list_append(&history->turn_erases, &history_erase_new(path, zxid)->link);
}

bool history_get_span(struct history *history, const struct tree *tree,
		      struct history_span *ret_span)
{
	bool has_span;

	if (!is_recording(history, tree))
		return false;
	lock(history);
	has_span = history->has_span;
	*ret_span = history->span;
	unlock(history);
	ret_span->last_zxid = history->recorder.zxid;
	return has_span;
}

/* ---- trees ---- */

static void add_author(const struct history_author *author, void *data)
{
	history_recorder_add_author(data, author);
}

int history_load(struct history *history, struct tree *tree, struct error *ret_error)
{
	struct history_target target = {
		.zxid = tree_zxid(tree),
		.digest = tree_digest(tree),
		.is_writable = true,
		.on_author = add_author,
	};
	int result;

	if (!history)
		return 0;
	history->patient_until_ms = msec_monotonic() + REPLAY_PATIENCE_MS;
	target.data = &history->recorder;
	history_lock_archive(history);
	result = history_archive_load(&history->archive, &target);
	history->has_recorded = result > 0;
	if (history->has_recorded)
		history_recorder_observe(&history->recorder, tree, history->archive.end.last_ms);
	publish_span(history);
	history_unlock_archive(history);
	if (result < 0)
		return error_set(ret_error, result, "cannot open the history in %s: %s",
				 history->archive.dir, strerror(-result));
	return 0;
}

void history_unload(struct history *history)
{
	if (!history)
		return;
	lock(history);
	enqueue(history);
	unlock(history);
	write_queue(history);
	history_lock_archive(history);
	history_archive_unload(&history->archive);
	history_eraser_release(&history->eraser);
	history_eraser_init(&history->eraser);
	history->has_recorded = false;
	history_old_tree_release(&history->old);
	history->lineage++;
	history_unlock_archive(history);
}

static bool adopt_tree(struct tree_observer *observer, struct tree *tree)
{
	struct history *history = list_item(observer, struct history, recorder.observer);

	return history->has_recorded && !history->is_tree_wrong &&
	       history_old_tree_keep(&history->old, tree);
}

void history_distrust_tree(struct history *history)
{
	if (history)
		history->is_tree_wrong = true;
}

void history_make_way(struct history *history, const struct tree *tree)
{
	if (history && history_old_tree_tend(&history->old, tree))
		history->notify(history->data);
}

size_t history_old_tree_size(const struct history *history)
{
	return history && (history->old.kept || history->old.dropped) ? history->old.size : 0;
}

void history_resume(struct history *history, struct tree *tree)
{
	if (!history || !tree)
		return;
	if (history->has_recorded && tree_zxid(tree) == history->recorder.zxid &&
	    tree_digest(tree) == history->recorder.digest) {
		tree_set_observer(tree, &history->recorder.observer);
		history_old_tree_drop(&history->old);
	}
	history->next_origin = HISTORY_SNAPSHOT;
}

static bool bridge_gap(struct history *history, struct tree *tree)
{
	zxid_t from_zxid = history->recorder.zxid;
	msec_t began_ms = msec_monotonic();
	bool is_bridged;

	if (!history->old.kept || tree_zxid(tree) <= from_zxid)
		return false;
	history->patient_until_ms = began_ms + AWAIT_MS;
	is_bridged =
		history_recorder_add_gap(&history->recorder, history->old.kept, tree, msec_wall());
	history->patient_until_ms = 0;
	if (is_bridged)
		log_info("history",
			 "the snapshot leaves a gap from zxid 0x%" PRIx64 " to 0x%" PRIx64
			 "; comparing the trees took %" PRId64 " ms",
			 (uint64_t)from_zxid, (uint64_t)tree_zxid(tree),
			 msec_monotonic() - began_ms);
	return is_bridged;
}

static void start_over(struct history *history, struct tree *tree)
{
	if (history->old.kept)
		log_warn("history", "the history is discarded, because the leader's tree does not "
				    "continue this server's");
	lock(history);
	discard_queue(history);
	history->durable_zxid = -1;
	history->has_span = false;
	unlock(history);
	history->has_recorded = true;
	history_recorder_observe(&history->recorder, tree, msec_wall());
	history_recorder_add_beginning(&history->recorder, history->next_origin);
}

bool history_begin(struct history *history, struct tree *tree)
{
	if (!history || !tree)
		return false;
	history->is_tree_wrong = false;
	if (is_recording(history, tree))
		return false;
	if (!bridge_gap(history, tree))
		start_over(history, tree);
	history_old_tree_drop(&history->old);
	request_sync(history);
	return true;
}

/* ---- life ---- */

static int64_t clamp(int64_t number, int64_t low, int64_t high)
{
	return number < low ? low : number > high ? high : number;
}

static void init_locks(struct history *history)
{
	pthread_condattr_t monotonic;

	ASSERT(pthread_mutex_init(&history->archive_lock, NULL) == 0);
	ASSERT(pthread_mutex_init(&history->lock, NULL) == 0);
	ASSERT(pthread_condattr_init(&monotonic) == 0);
	ASSERT(pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC) == 0);
	ASSERT(pthread_cond_init(&history->has_work, &monotonic) == 0);
	ASSERT(pthread_cond_init(&history->is_done, &monotonic) == 0);
	ASSERT(pthread_condattr_destroy(&monotonic) == 0);
}

struct history *history_new(const struct history_options *options)
{
	struct history *history = mem_zalloc(sizeof(*history));
	int64_t size_max =
		options->size_max ? (int64_t)options->size_max : HISTORY_DEFAULT_SIZE_MAX;

	history->notify = options->notify;
	history->data = options->data;
	history->queue_size_max = (size_t)clamp(size_max, QUEUE_SIZE_MIN, QUEUE_SIZE_MAX);
	if (history->queue_size_max > options->memory_size / QUEUE_MEMORY_SHARE)
		history->queue_size_max = options->memory_size / QUEUE_MEMORY_SHARE;
	history->old.memory_size = options->memory_size;
	history->tend_interval_ms = clamp(options->retain_ms / TENDS_PER_RETENTION,
					  TEND_INTERVAL_MS_MIN, TEND_INTERVAL_MS_MAX);
	history_recorder_init(&history->recorder, CHUNK_SIZE, on_chunk_full);
	history->recorder.observer.adopt = adopt_tree;
	history_archive_init(&history->archive, options);
	history_eraser_init(&history->eraser);
	list_init(&history->turn_erases);
	list_init(&history->queue);
	list_init(&history->spares);
	list_init(&history->erases);
	list_init(&history->questions);
	init_locks(history);
	ASSERT(thread_start(&history->thread, run, history) == 0);
	return history;
}

void history_free(struct history *history)
{
	if (!history)
		return;
	lock(history);
	ASSERT(list_is_empty(&history->questions));
	history->is_stopping = true;
	unlock(history);
	wake(&history->has_work);
	ASSERT(pthread_join(history->thread, NULL) == 0);
	history_unload(history);
	history_erases_free(&history->turn_erases);
	history_erases_free(&history->erases);
	free_chunks(&history->spares);
	history_eraser_release(&history->eraser);
	history_archive_release(&history->archive);
	history_recorder_release(&history->recorder);
	ASSERT(pthread_cond_destroy(&history->has_work) == 0);
	ASSERT(pthread_cond_destroy(&history->is_done) == 0);
	ASSERT(pthread_mutex_destroy(&history->lock) == 0);
	ASSERT(pthread_mutex_destroy(&history->archive_lock) == 0);
	free(history);
}
