/* The loop's side of history, the queue, and the thread that writes it. */
#include <errno.h>
#include <inttypes.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "replica/history/undo_log_impl.h"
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
	/* Packing costs time, so it begins when the credit exceeds this share of the limit. */
	PACKING_SHARE = 16,
	/* If the tree took half of the memory, only this share of the limit adds to the credit. */
	TIGHT_SHARE = 4,
	REPLAY_PATIENCE_MS = 60000,
	TEND_INTERVAL_MS_MIN = 50,
	TEND_INTERVAL_MS_MAX = 1000,
	TENDS_PER_RETENTION = 16,
	AWAIT_MS = 2000,
	LONG_AWAIT_MS = 60000,
	ERASE_STEPS = 16,
	SYNC_COUNT_MAX = 8,
};

struct chunk {
	struct list link;
	struct buf buf; /* A packed chunk uses it only while it is being written. */
	struct undo_log_packed packed;
};

static void lock(struct undo_log *undo_log)
{
	ASSERT(pthread_mutex_lock(&undo_log->lock) == 0);
}

static void unlock(struct undo_log *undo_log)
{
	ASSERT(pthread_mutex_unlock(&undo_log->lock) == 0);
}

/* Returns false when the monotonic clock has reached the deadline. */
static bool wait_until(struct undo_log *undo_log, pthread_cond_t *condition, msec_t deadline_ms)
{
	const struct timespec deadline = {.tv_sec = deadline_ms / 1000,
					  .tv_nsec = deadline_ms % 1000 * 1000000};

	return pthread_cond_timedwait(condition, &undo_log->lock, &deadline) != ETIMEDOUT;
}

static void wake(pthread_cond_t *condition)
{
	ASSERT(pthread_cond_broadcast(condition) == 0);
}

static bool is_recording(const struct undo_log *undo_log, const struct tree *tree)
{
	return undo_log && tree && tree_observer(tree) == &undo_log->recorder.observer;
}

/* ---- the queue ---- */

static size_t size_of(const struct chunk *chunk)
{
	return chunk->packed.pieces ? chunk->packed.memory_size : chunk->buf.size;
}

static struct chunk *new_chunk(void)
{
	struct chunk *chunk = mem_zalloc(sizeof(*chunk));

	buf_init(&chunk->buf, SIZE_MAX);
	return chunk;
}

/* Only the loop may free packed chunks. */
static void free_chunks(struct undo_log *undo_log, struct list *chunks)
{
	list_for_each_safe (chunks, at) {
		struct chunk *chunk = list_item(at, struct chunk, link);

		if (chunk->packed.pieces)
			undo_log->packed_size -= chunk->packed.memory_size;
		undo_log_packed_release(&chunk->packed);
		buf_release(&chunk->buf);
		free(chunk);
	}
	list_init(chunks);
}

static struct chunk *pack_blocks(struct undo_log *undo_log)
{
	const struct undo_log_recorder *recorder = &undo_log->recorder;
	struct chunk *chunk = new_chunk();

	undo_log_packed_init(&chunk->packed, &recorder->chunk, recorder->values,
			     recorder->value_count);
	undo_log->packed_size += chunk->packed.memory_size;
	return chunk;
}

static struct chunk *swap_blocks(struct undo_log *undo_log)
{
	struct list *spare = list_first(&undo_log->spares);
	struct chunk *chunk = spare ? list_item(spare, struct chunk, link) : new_chunk();
	struct buf blocks = undo_log->recorder.chunk;

	if (spare) {
		list_remove(spare);
		undo_log->spare_count--;
	}
	undo_log->recorder.chunk = chunk->buf;
	chunk->buf = blocks;
	return chunk;
}

/* With the lock held: the recorder's blocks go to the queue, and it gets an empty buffer. */
static void enqueue(struct undo_log *undo_log)
{
	struct chunk *chunk;

	undo_log_recorder_end_block(&undo_log->recorder);
	if (undo_log->recorder.chunk.size == 0)
		return;
	chunk = undo_log->recorder.is_packing ? pack_blocks(undo_log) : swap_blocks(undo_log);
	undo_log_recorder_reset_chunk(&undo_log->recorder);
	list_append(&undo_log->queue, &chunk->link);
	undo_log->queue_size += size_of(chunk);
}

static void discard_queue(struct undo_log *undo_log)
{
	undo_log_recorder_end_block(&undo_log->recorder);
	undo_log_recorder_reset_chunk(&undo_log->recorder);
	free_chunks(undo_log, &undo_log->queue);
	undo_log->queue_size = 0;
	undo_log->lineage++;
}

static void update_credit(struct undo_log *undo_log, size_t tree_size, size_t credit_size_max)
{
	size_t total_size = undo_log->tree_size + undo_log->credit_size;
	size_t size = total_size > tree_size ? total_size - tree_size : 0;

	undo_log->tree_size = tree_size;
	undo_log->credit_size = size < credit_size_max ? size : credit_size_max;
	undo_log->recorder.is_packing =
		undo_log->credit_size > undo_log->queue_size_max / PACKING_SHARE;
}

static bool is_overfull(const struct undo_log *undo_log)
{
	bool is_tight = undo_log->tree_size + undo_log->credit_size > undo_log->old.memory_size / 2;
	size_t extra_size = undo_log->queue_size_ceiling / (is_tight ? TIGHT_SHARE : 1);

	return undo_log->queue_size > undo_log->queue_size_max &&
	       undo_log->queue_size > undo_log->credit_size + extra_size;
}

/* The recorder's blocks go to the queue. History begins again if the queue is overfull. */
static void enqueue_or_discard(struct undo_log *undo_log)
{
	size_t lost_size;

	lock(undo_log);
	while (is_overfull(undo_log) &&
	       wait_until(undo_log, &undo_log->is_done, undo_log->patient_until_ms))
		continue;
	free_chunks(undo_log, &undo_log->written);
	lost_size = is_overfull(undo_log) ? undo_log->queue_size : 0;
	if (lost_size > 0) {
		discard_queue(undo_log);
		undo_log_recorder_add_beginning(&undo_log->recorder, UNDO_LOG_LOST);
	}
	enqueue(undo_log);
	unlock(undo_log);
	wake(&undo_log->has_work);
	if (lost_size > 0)
		log_warn("history",
			 "the disk cannot keep up with history, which begins again: more than %zu "
			 "MiB were waiting in memory",
			 lost_size >> 20);
}

static void on_chunk_full(struct undo_log_recorder *recorder)
{
	struct undo_log *undo_log = list_item(recorder, struct undo_log, recorder);

	update_credit(undo_log, tree_memory_size(undo_log->tree), SIZE_MAX);
	enqueue_or_discard(undo_log);
}

/* The queue returns the memory and the credit that it no longer needs. */
static void tend_queue(struct undo_log *undo_log, const struct tree *tree)
{
	size_t old_size = undo_log->old.kept ? tree_memory_size(undo_log->old.kept) : 0;
	size_t needed_size;

	lock(undo_log);
	free_chunks(undo_log, &undo_log->written);
	needed_size = undo_log->queue_size + undo_log->recorder.chunk.size;
	unlock(undo_log);
	if (tree)
		update_credit(undo_log, old_size + tree_memory_size(tree), needed_size);
	else /* The server is loading a tree of unknown size. */
		update_credit(undo_log, old_size, 0);
	/* The recorder does not see such a tree grow. */
	if (undo_log->packed_size > 0 && !is_recording(undo_log, tree))
		enqueue_or_discard(undo_log);
}

/* With the archive's lock held. Returns the size of the chunk that it wrote, or 0. */
static size_t write_chunk(struct undo_log *undo_log)
{
	struct chunk *chunk = NULL;
	size_t size;

	lock(undo_log);
	if (!list_is_empty(&undo_log->queue)) {
		chunk = list_item(undo_log->queue.next, struct chunk, link);
		list_remove(&chunk->link);
		undo_log->queue_size -= size_of(chunk);
	}
	unlock(undo_log);
	if (!chunk)
		return 0;
	wake(&undo_log->is_done);
	size = size_of(chunk);
	if (chunk->packed.pieces)
		undo_log_packed_unpack(&chunk->packed, &chunk->buf);
	undo_log_archive_append(&undo_log->archive, &chunk->buf);
	buf_reset(&chunk->buf);
	if (chunk->packed.pieces || chunk->buf.capacity > (size_t)2 * CHUNK_SIZE)
		buf_release(&chunk->buf);
	lock(undo_log);
	if (chunk->packed.pieces) {
		list_append(&undo_log->written, &chunk->link);
		chunk = NULL;
	} else if (undo_log->spare_count < SPARE_COUNT_MAX &&
		   undo_log->spare_count * 2 * CHUNK_SIZE < undo_log->queue_size_max / 2) {
		list_prepend(&undo_log->spares, &chunk->link);
		undo_log->spare_count++;
		chunk = NULL;
	}
	unlock(undo_log);
	if (chunk)
		buf_release(&chunk->buf);
	free(chunk);
	return size;
}

/* Writes what is queued now; also waits for a chunk that another thread is writing. */
static void write_queue(struct undo_log *undo_log)
{
	size_t left, written;

	lock(undo_log);
	left = undo_log->queue_size;
	unlock(undo_log);
	do {
		undo_log_lock_archive(undo_log);
		written = left > 0 ? write_chunk(undo_log) : 0;
		undo_log_unlock_archive(undo_log);
		left -= written < left ? written : left;
	} while (written > 0 && left > 0);
}

/* ---- the thread ---- */

/* Readers and writers go on during a sync, which works on a descriptor of its own. */
static void sync_files(struct undo_log *undo_log)
{
	uint32_t numbers[SYNC_COUNT_MAX];
	int fds[SYNC_COUNT_MAX];
	size_t count;

	do {
		undo_log_lock_archive(undo_log);
		for (count = 0; count < sizeof(fds) / sizeof(*fds); count++) {
			fds[count] =
				undo_log_archive_take_dirty(&undo_log->archive, &numbers[count]);
			if (fds[count] < 0)
				break;
		}
		undo_log_unlock_archive(undo_log);
		for (size_t i = 0; i < count; i++) {
			int error = fdatasync(fds[i]) < 0 && errno != EINVAL ? -errno : 0;

			(void)close(fds[i]); /* The sync has told what there is to tell. */
			if (!error)
				continue;
			undo_log_lock_archive(undo_log);
			undo_log_archive_fail_sync(&undo_log->archive, numbers[i], error);
			undo_log_unlock_archive(undo_log);
		}
	} while (count == sizeof(fds) / sizeof(*fds));
}

/* With the archive's lock held. */
static void publish_span(struct undo_log *undo_log)
{
	lock(undo_log);
	undo_log->has_span = undo_log_archive_span(&undo_log->archive, &undo_log->span);
	unlock(undo_log);
}

/* Returns whether an erase is unfinished. */
static bool work(struct undo_log *undo_log, struct list *erases)
{
	bool is_erasing = true;

	undo_log_lock_archive(undo_log);
	undo_log_archive_tend(&undo_log->archive);
	undo_log_unlock_archive(undo_log);
	write_queue(undo_log);
	undo_log_lock_archive(undo_log);
	undo_log_eraser_add(&undo_log->eraser, erases, &undo_log->archive);
	for (int i = 0; i < ERASE_STEPS && is_erasing; i++)
		is_erasing = undo_log_eraser_step(&undo_log->eraser, &undo_log->archive);
	publish_span(undo_log);
	undo_log_unlock_archive(undo_log);
	if (is_erasing)
		(void)sched_yield(); /* A mutex is not fair, and a reader may be waiting. */
	return is_erasing;
}

static bool has_work(const struct undo_log *undo_log)
{
	return undo_log->wants_sync || undo_log->is_stopping || !list_is_empty(&undo_log->queue) ||
	       !list_is_empty(&undo_log->erases);
}

static void *run(void *data)
{
	struct undo_log *undo_log = data;
	bool is_erasing = false;

	thread_run_in_background();
	lock(undo_log);
	while (!undo_log->is_stopping) {
		msec_t deadline_ms = msec_monotonic() + undo_log->tend_interval_ms;
		struct list erases;
		zxid_t zxid;
		bool syncs;

		while (!is_erasing && !has_work(undo_log) &&
		       wait_until(undo_log, &undo_log->has_work, deadline_ms))
			continue;
		if (!has_work(undo_log)) {
			free_chunks(undo_log, &undo_log->spares);
			undo_log->spare_count = 0;
		}
		list_init(&erases);
		list_splice(&erases, &undo_log->erases);
		zxid = undo_log->checkpoint_zxid;
		syncs = undo_log->is_syncing = undo_log->wants_sync;
		undo_log->wants_sync = false;
		unlock(undo_log);
		is_erasing = work(undo_log, &erases);
		if (syncs)
			sync_files(undo_log);
		lock(undo_log);
		if (syncs) {
			undo_log->durable_zxid = zxid;
			undo_log->is_syncing = undo_log->is_overdue = false;
			wake(&undo_log->is_done);
		}
	}
	unlock(undo_log);
	return NULL;
}

/* ---- checkpoints ---- */

static void request_sync(struct undo_log *undo_log)
{
	lock(undo_log);
	enqueue(undo_log);
	undo_log->checkpoint_zxid = undo_log->recorder.zxid;
	undo_log->wants_sync = true;
	unlock(undo_log);
	wake(&undo_log->has_work);
}

void undo_log_checkpoint(struct undo_log *undo_log, const struct tree *tree)
{
	if (!is_recording(undo_log, tree))
		return;
	undo_log_recorder_add_checkpoint(&undo_log->recorder);
	request_sync(undo_log);
}

void undo_log_allow_long_wait(struct undo_log *undo_log, bool is_allowed)
{
	if (undo_log)
		undo_log->waits_long = is_allowed && undo_log->packed_size > 0;
}

/* A stalled history delays one checkpoint, and no other until it has caught up. */
void undo_log_await_checkpoint(struct undo_log *undo_log, zxid_t zxid)
{
	msec_t deadline_ms = msec_monotonic() + AWAIT_MS;
	msec_t last_deadline_ms = msec_monotonic() + LONG_AWAIT_MS;

	if (!undo_log)
		return;
	lock(undo_log);
	while ((undo_log->wants_sync || undo_log->is_syncing) && undo_log->durable_zxid < zxid &&
	       !undo_log->is_overdue) {
		if (wait_until(undo_log, &undo_log->is_done, deadline_ms))
			continue;
		deadline_ms += AWAIT_MS;
		undo_log->is_overdue = !undo_log->waits_long || deadline_ms > last_deadline_ms;
	}
	unlock(undo_log);
}

/* ---- the present, for readers ---- */

static void copy_znode(struct undo_log_present *present, const struct znode *znode)
{
	struct undo_log_record *copy = &present->znode;
	struct bytes data = present->wants_data ? znode_data(znode) : BYTES_NULL;

	*copy = (struct undo_log_record){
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

static void answer(struct undo_log *undo_log, struct undo_log_present *present,
		   const struct tree *tree)
{
	const struct znode *znode;

	present->is_recorded = is_recording(undo_log, tree);
	present->lineage = undo_log->lineage;
	if (!present->is_recorded)
		return;
	present->zxid = tree_zxid(tree);
	present->extended_types = tree_extended_types(tree);
	znode = tree_find(tree, present->path);
	present->exists = znode;
	if (znode)
		copy_znode(present, znode);
}

void undo_log_serve(struct undo_log *undo_log, const struct tree *tree)
{
	bool has_erases;

	if (!undo_log)
		return;
	undo_log->patient_until_ms = 0;
	/* An erase in a gap applies to the old tree too, so it waits until that is recorded. */
	has_erases = !list_is_empty(&undo_log->turn_erases) && !undo_log->old.kept;
	if (!undo_log->has_questions && !has_erases)
		return;
	lock(undo_log);
	enqueue(undo_log);
	if (has_erases)
		list_splice(&undo_log->erases, &undo_log->turn_erases);
	undo_log->has_questions = false;
	list_for_each_safe (&undo_log->questions, at) {
		struct undo_log_present *present = list_item(at, struct undo_log_present, link);

		list_remove(at);
		answer(undo_log, present, tree);
		present->is_answered = true;
	}
	unlock(undo_log);
	wake(&undo_log->is_done);
	if (has_erases)
		wake(&undo_log->has_work);
}

int undo_log_ask(struct undo_log *undo_log, struct undo_log_present *present)
{
	buf_reset(&present->bytes);
	buf_reset(&present->names);
	present->is_answered = false;
	lock(undo_log);
	list_append(&undo_log->questions, &present->link);
	undo_log->has_questions = true;
	if (!undo_log->is_cancelled) {
		unlock(undo_log);
		undo_log->notify(undo_log->data);
		lock(undo_log);
	}
	while (!present->is_answered && !undo_log->is_cancelled)
		ASSERT(pthread_cond_wait(&undo_log->is_done, &undo_log->lock) == 0);
	list_remove(&present->link);
	unlock(undo_log);
	if (!present->is_answered)
		return -ECANCELED;
	write_queue(undo_log);
	return 0;
}

void undo_log_cancel(struct undo_log *undo_log)
{
	if (!undo_log)
		return;
	lock(undo_log);
	undo_log->is_cancelled = true;
	unlock(undo_log);
	wake(&undo_log->is_done);
}

void undo_log_erase(struct undo_log *undo_log, struct bytes path, zxid_t zxid)
{
	if (undo_log && bytes_size(path) > 0)
		list_append(&undo_log->turn_erases, &undo_log_erase_new(path, zxid)->link);
}

bool undo_log_get_span(struct undo_log *undo_log, const struct tree *tree,
		       struct undo_log_span *ret_span)
{
	bool has_span;

	if (!is_recording(undo_log, tree))
		return false;
	lock(undo_log);
	has_span = undo_log->has_span;
	*ret_span = undo_log->span;
	unlock(undo_log);
	ret_span->last_zxid = undo_log->recorder.zxid;
	return has_span;
}

/* ---- trees ---- */

static void add_author(const struct undo_log_author *author, void *data)
{
	undo_log_recorder_add_author(data, author);
}

int undo_log_load(struct undo_log *undo_log, struct tree *tree, struct error *ret_error)
{
	struct undo_log_target target = {
		.zxid = tree_zxid(tree),
		.digest = tree_digest(tree),
		.is_writable = true,
		.on_author = add_author,
	};
	int result;

	if (!undo_log)
		return 0;
	undo_log->patient_until_ms = msec_monotonic() + REPLAY_PATIENCE_MS;
	undo_log->tree = tree;
	target.data = &undo_log->recorder;
	undo_log_lock_archive(undo_log);
	result = undo_log_archive_load(&undo_log->archive, &target);
	undo_log->has_recorded = result > 0;
	if (undo_log->has_recorded)
		undo_log_recorder_observe(&undo_log->recorder, tree, undo_log->archive.end.last_ms);
	publish_span(undo_log);
	undo_log_unlock_archive(undo_log);
	if (result < 0)
		return error_set(ret_error, result, "cannot open the history in %s: %s",
				 undo_log->archive.dir, strerror(-result));
	return 0;
}

void undo_log_unload(struct undo_log *undo_log)
{
	if (!undo_log)
		return;
	lock(undo_log);
	enqueue(undo_log);
	unlock(undo_log);
	write_queue(undo_log);
	undo_log_lock_archive(undo_log);
	lock(undo_log);
	free_chunks(undo_log, &undo_log->written);
	unlock(undo_log);
	undo_log_archive_unload(&undo_log->archive);
	undo_log_eraser_release(&undo_log->eraser);
	undo_log_eraser_init(&undo_log->eraser);
	undo_log->has_recorded = false;
	undo_log_old_tree_release(&undo_log->old);
	undo_log->lineage++;
	undo_log_unlock_archive(undo_log);
}

static bool adopt_tree(struct tree_observer *observer, struct tree *tree)
{
	struct undo_log *undo_log = list_item(observer, struct undo_log, recorder.observer);

	return undo_log->has_recorded && !undo_log->is_tree_wrong &&
	       undo_log_old_tree_keep(&undo_log->old, tree);
}

void undo_log_distrust_tree(struct undo_log *undo_log)
{
	if (undo_log)
		undo_log->is_tree_wrong = true;
}

void undo_log_make_way(struct undo_log *undo_log, const struct tree *tree)
{
	if (!undo_log)
		return;
	if (undo_log_old_tree_tend(&undo_log->old, tree))
		undo_log->notify(undo_log->data);
	tend_queue(undo_log, tree);
}

void undo_log_limit_memory(struct undo_log *undo_log, uint64_t memory_size, size_t queue_size_max)
{
	size_t ceiling;

	if (!undo_log)
		return;
	ceiling = undo_log->wanted_queue_size;
	if (ceiling > memory_size / QUEUE_MEMORY_SHARE)
		ceiling = (size_t)(memory_size / QUEUE_MEMORY_SHARE);
	undo_log->old.memory_size = memory_size;
	lock(undo_log);
	undo_log->queue_size_ceiling = ceiling;
	undo_log->queue_size_max = queue_size_max < ceiling ? queue_size_max : ceiling;
	unlock(undo_log);
}

size_t undo_log_held_size(const struct undo_log *undo_log)
{
	if (!undo_log)
		return 0;
	return undo_log->packed_size +
	       (undo_log->old.kept || undo_log->old.dropped ? undo_log->old.size : 0);
}

void undo_log_resume(struct undo_log *undo_log, struct tree *tree)
{
	if (!undo_log || !tree)
		return;
	if (undo_log->has_recorded && tree_zxid(tree) == undo_log->recorder.zxid &&
	    tree_digest(tree) == undo_log->recorder.digest) {
		undo_log->tree = tree;
		tree_set_observer(tree, &undo_log->recorder.observer);
		undo_log_old_tree_drop(&undo_log->old);
	}
	undo_log->next_origin = UNDO_LOG_SNAPSHOT;
}

static bool bridge_gap(struct undo_log *undo_log, struct tree *tree)
{
	zxid_t from_zxid = undo_log->recorder.zxid;
	msec_t began_ms = msec_monotonic();
	bool is_bridged;

	if (!undo_log->old.kept || tree_zxid(tree) <= from_zxid)
		return false;
	undo_log->patient_until_ms = began_ms + AWAIT_MS;
	is_bridged = undo_log_recorder_add_gap(&undo_log->recorder, undo_log->old.kept, tree,
					       msec_wall());
	undo_log->patient_until_ms = 0;
	if (is_bridged)
		log_info("history",
			 "the snapshot leaves a gap from zxid 0x%" PRIx64 " to 0x%" PRIx64
			 "; comparing the trees took %" PRId64 " ms",
			 (uint64_t)from_zxid, (uint64_t)tree_zxid(tree),
			 msec_monotonic() - began_ms);
	return is_bridged;
}

static void start_over(struct undo_log *undo_log, struct tree *tree)
{
	if (undo_log->old.kept)
		log_warn("history", "the history is discarded, because the leader's tree does not "
				    "continue this server's");
	lock(undo_log);
	discard_queue(undo_log);
	undo_log->durable_zxid = -1;
	undo_log->has_span = false;
	unlock(undo_log);
	undo_log->has_recorded = true;
	undo_log_recorder_observe(&undo_log->recorder, tree, msec_wall());
	undo_log_recorder_add_beginning(&undo_log->recorder, undo_log->next_origin);
}

bool undo_log_begin(struct undo_log *undo_log, struct tree *tree)
{
	if (!undo_log || !tree)
		return false;
	undo_log->is_tree_wrong = false;
	if (is_recording(undo_log, tree))
		return false;
	undo_log->tree = tree;
	if (!bridge_gap(undo_log, tree))
		start_over(undo_log, tree);
	undo_log_old_tree_drop(&undo_log->old);
	request_sync(undo_log);
	return true;
}

/* ---- life ---- */

static int64_t clamp(int64_t number, int64_t low, int64_t high)
{
	return number < low ? low : number > high ? high : number;
}

static void init_locks(struct undo_log *undo_log)
{
	pthread_condattr_t monotonic;

	ASSERT(pthread_mutex_init(&undo_log->archive_lock, NULL) == 0);
	ASSERT(pthread_mutex_init(&undo_log->lock, NULL) == 0);
	ASSERT(pthread_condattr_init(&monotonic) == 0);
	ASSERT(pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC) == 0);
	ASSERT(pthread_cond_init(&undo_log->has_work, &monotonic) == 0);
	ASSERT(pthread_cond_init(&undo_log->is_done, &monotonic) == 0);
	ASSERT(pthread_condattr_destroy(&monotonic) == 0);
}

struct undo_log *undo_log_new(const struct undo_log_options *options)
{
	struct undo_log *undo_log = mem_zalloc(sizeof(*undo_log));
	int64_t size_max =
		options->size_max ? (int64_t)options->size_max : UNDO_LOG_DEFAULT_SIZE_MAX;

	undo_log->notify = options->notify;
	undo_log->data = options->data;
	undo_log->wanted_queue_size = (size_t)clamp(size_max, QUEUE_SIZE_MIN, QUEUE_SIZE_MAX);
	undo_log->tend_interval_ms = clamp(options->retain_ms / TENDS_PER_RETENTION,
					   TEND_INTERVAL_MS_MIN, TEND_INTERVAL_MS_MAX);
	undo_log_recorder_init(&undo_log->recorder, CHUNK_SIZE, on_chunk_full);
	undo_log->recorder.observer.adopt = adopt_tree;
	undo_log_archive_init(&undo_log->archive, options);
	undo_log_eraser_init(&undo_log->eraser);
	list_init(&undo_log->turn_erases);
	list_init(&undo_log->queue);
	list_init(&undo_log->written);
	list_init(&undo_log->spares);
	list_init(&undo_log->erases);
	list_init(&undo_log->questions);
	init_locks(undo_log);
	undo_log_limit_memory(undo_log, options->memory_size, SIZE_MAX);
	ASSERT(thread_start(&undo_log->thread, run, undo_log) == 0);
	return undo_log;
}

void undo_log_free(struct undo_log *undo_log)
{
	if (!undo_log)
		return;
	lock(undo_log);
	ASSERT(list_is_empty(&undo_log->questions));
	undo_log->is_stopping = true;
	unlock(undo_log);
	wake(&undo_log->has_work);
	ASSERT(pthread_join(undo_log->thread, NULL) == 0);
	undo_log_unload(undo_log);
	undo_log_erases_free(&undo_log->turn_erases);
	undo_log_erases_free(&undo_log->erases);
	free_chunks(undo_log, &undo_log->spares);
	undo_log_eraser_release(&undo_log->eraser);
	undo_log_archive_release(&undo_log->archive);
	undo_log_recorder_release(&undo_log->recorder);
	ASSERT(pthread_cond_destroy(&undo_log->has_work) == 0);
	ASSERT(pthread_cond_destroy(&undo_log->is_done) == 0);
	ASSERT(pthread_mutex_destroy(&undo_log->lock) == 0);
	ASSERT(pthread_mutex_destroy(&undo_log->archive_lock) == 0);
	free(undo_log);
}
