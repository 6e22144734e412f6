/* When a commit begins, and who waits for its end. */
#include "fs/file/commit_impl.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "fs/file/due.h"
#include "src/base/assert.h"
#include "src/base/log.h"
#include "src/base/mem.h"

struct waiter {
	struct list link;
	file_then_fn then;
	void *data;
};

static void time_out_queue(struct file *file);

/* ---- idle handles ---- */

/* Commit the handles that have been idle long enough, and retry what found no space. */
static void on_idle(uv_timer_t *timer)
{
	struct files *files = timer->data;
	msec_t now_ms = loop_now_ms(files->fs->loop);
	struct heap_entry *first;

	while ((first = heap_first(&files->idle)) && first->key <= now_ms) {
		struct handle *handle = list_item(first, struct handle, idle);

		heap_remove(&files->idle, first);
		if (handle->commit.state == COMMIT_PAUSED) {
			commit_enter(&handle->commit, COMMIT_DECIDING);
			commit_proceed(handle);
		} else {
			handle->needs_fsync = false; /* a timed commit may always be partial */
			handle_commit(handle, NULL, NULL);
		}
	}
	if (first)
		/* Fails for a closing timer alone. */
		(void)uv_timer_start(timer, on_idle, (uint64_t)(first->key - now_ms), 0);
}

static void idle_at(struct handle *handle, msec_t when_ms)
{
	struct files *files = handle->file->fs->files;
	msec_t now_ms = loop_now_ms(files->fs->loop);

	heap_update(&files->idle, &handle->idle, when_ms);
	if (heap_first(&files->idle) == &handle->idle)
		(void)uv_timer_start(&files->timer, on_idle, (uint64_t)(when_ms - now_ms), 0);
}

static void update_idle(struct handle *handle)
{
	struct fs *fs = handle->file->fs;
	msec_t now_ms = loop_now_ms(fs->loop);
	msec_t commit_ms = INT64_MAX;

	if (!handle->content.written)
		handle->dirty_ms = 0;
	else if (handle->dirty_ms == 0)
		handle->dirty_ms = now_ms;
	if (handle->commit.state == COMMIT_PAUSED)
		return;
	if (handle->dirty_ms && fs->options->commit_ms > 0)
		commit_ms = now_ms + fs->options->commit_ms;
	/* A busy log never pauses. */
	if (handle->dirty_ms && handle->content.append &&
	    commit_ms > handle->dirty_ms + FILE_APPEND_AGE_MS)
		commit_ms = handle->dirty_ms + FILE_APPEND_AGE_MS;
	if (commit_ms < INT64_MAX)
		idle_at(handle, commit_ms > now_ms ? commit_ms : now_ms);
	else
		heap_remove(&fs->files->idle, &handle->idle);
}

void handle_changed(struct handle *handle)
{
	struct file *file = handle->file;
	size_t memory = content_memory(&handle->content);

	file->fs->budget.dirty_size += memory - handle->accounted;
	handle->accounted = memory;
	update_idle(handle);
}

/* ---- waiting ---- */

static void add_waiter(struct list *list, file_then_fn then, void *data)
{
	struct waiter *waiter = mem_alloc(sizeof(*waiter));

	*waiter = (struct waiter){.then = then, .data = data};
	list_append(list, &waiter->link);
}

static void wake(struct list *list, int error)
{
	for (struct list *at; (at = list_first(list));) {
		struct waiter waiter = *list_item(at, struct waiter, link);

		list_remove(at);
		free(list_item(at, struct waiter, link));
		if (waiter.then)
			waiter.then(waiter.data, error);
	}
}

static void take_turn(struct handle *handle)
{
	commit_enter(&handle->commit, COMMIT_QUEUED);
	handle->commit.turn = ++handle->file->fs->files->queued_count;
	list_append(&handle->file->queue, &handle->commit.queued);
}

/* Only an earlier turn is waited for, so no two commits wait for each other. */
static bool follows_released(const struct handle *handle)
{
	list_for_each (&handle->file->fs->files->released, at) {
		const struct handle *other = list_item(at, struct handle, released_link);

		if (other->file != handle->file && other->commit.turn < handle->commit.turn &&
		    !commit_is_late(&other->commit) && handle_is_committing(other))
			return true;
	}
	return false;
}

static void start_next(struct file *file)
{
	struct list *first = list_first(&file->queue);
	struct handle *handle;

	if (file->committing || !first)
		return;
	handle = list_item(first, struct handle, commit.queued);
	list_remove(&file->blocked_link);
	if (follows_released(handle)) {
		list_append(&file->fs->files->blocked, &file->blocked_link);
		return;
	}
	commit_enter(&handle->commit, COMMIT_DECIDING);
	file->committing = handle;
	/* Another commit has made the file meanwhile, or only attributes are due. */
	if (handle->origin != HANDLE_CREATES && content_is_clean(&handle->content)) {
		commit_succeed(handle, 0);
		return;
	}
	file->node->lacks_writes = false;
	content_commit_begin(&handle->content);
	handle_changed(handle);
	commit_proceed(handle);
}

static void start_blocked(struct files *files)
{
	struct list blocked;

	list_init(&blocked);
	list_splice(&blocked, &files->blocked);
	for (struct list *at; (at = list_first(&blocked));) {
		list_remove(at);
		start_next(list_item(at, struct file, blocked_link));
	}
}

static void enqueue(struct handle *handle)
{
	struct file *file = handle->file;

	take_turn(handle);
	if (file->committing && commit_is_late(&file->committing->commit))
		time_out_queue(file);
	else
		start_next(file);
}

void handle_commit(struct handle *handle, file_then_fn then, void *data)
{
	bool frozen = commit_is_under_way(&handle->commit);

	if (handle->needs_fsync)
		handle_discard_unfinished(handle);
	if (commit_is_late(&handle->commit)) {
		if (then)
			then(data, EIO);
		return;
	}
	if (!handle_is_uncommitted(handle) && !handle_is_committing(handle)) {
		if (then)
			then(data, handle->is_discarded ? EIO : 0);
		return;
	}
	if (frozen && !draft_is_empty(&handle->content.draft)) {
		add_waiter(&handle->commit.waiting_next, then, data);
		return;
	}
	add_waiter(&handle->commit.waiting, then, data);
	if (!handle_is_committing(handle))
		enqueue(handle);
}

void handle_await(struct handle *handle, file_then_fn then, void *data)
{
	if (!commit_is_under_way(&handle->commit))
		then(data, 0);
	else if (commit_is_late(&handle->commit))
		then(data, EIO);
	else
		add_waiter(&handle->commit.waiting, then, data);
}

/* ---- the end of a commit ---- */

void commit_finish(struct handle *handle, int error)
{
	struct file *file = handle->file;
	struct list done;

	ASSERT(file->committing == handle);
	list_init(&done);
	list_splice(&done, &handle->commit.waiting);
	if (error)
		list_splice(&done, &handle->commit.waiting_next);
	commit_enter(&handle->commit, COMMIT_IDLE);
	file->committing = NULL;
	file_hold(file);
	handle_hold(handle);
	handle_changed(handle);
	/* A handle that was released while its commit was late still has a draft. */
	if (!list_is_empty(&handle->commit.waiting_next) ||
	    (handle->released && handle_is_uncommitted(handle))) {
		list_splice(&handle->commit.waiting, &handle->commit.waiting_next);
		take_turn(handle);
	}
	start_next(file);
	start_blocked(file->fs->files);
	wake(&done, error);
	handle_drop(handle);
	file_drop(file);
}

/* What is written to an unlinked file goes to no server; all its handles go on with it. */
static void keep_unlinked(struct handle *handle)
{
	struct content *content = &handle->content;
	struct file *file = handle->file;
	struct zk_stat stat = {.czxid = file->node->czxid, .mtime = handle->written_ms};
	struct value *value;

	if (!content->committing)
		content_commit_begin(content);
	if (content_commit_value(content, file->remains, &handle->commit.value) != 0) {
		content_discard(content); /* two have appended too much */
		return;
	}
	value = value_new(buf_bytes(&handle->commit.value), &stat);
	content_commit_done(content, value);
	file_leave(file, value);
	value_drop(value);
}

static void keep_error(struct handle *handle, int error)
{
	struct file *file = handle->file;

	file->error_is_of_lost = handle->lost && (!file->error || file->error_is_of_lost);
	file->error = error;
	handle->error = error;
}

/* Drop all that is uncommitted. Returns the error to tell: none for an unlinked file. */
static int lose(struct handle *handle, int error)
{
	struct file *file = handle->file;

	due_drop(handle);
	if (file->unborn)
		file_stillborn(file);
	if (file->unlinked) {
		keep_unlinked(handle);
		return 0;
	}
	log_warn("file", "%s: what was written to it %s lost: %s", file->node->path,
		 error == EIO ? "may be" : "is", strerror(error));
	content_commit_failed(&handle->content, error);
	handle->is_discarded |= file->fs->closing;
	if (!handle->commit.is_reported)
		keep_error(handle, error);
	return error;
}

void commit_fail(struct handle *handle, int error)
{
	commit_finish(handle, lose(handle, error));
}

static void on_due_stored(void *data, int error)
{
	struct handle *handle = data;
	struct file *file = handle->file;

	if (error && !file->unlinked) {
		log_warn("file", "%s: its mode, owner or time %s not stored: %s", file->node->path,
			 error == EIO ? "perhaps was" : "was", strerror(error));
		/* The value has been changed, which ETIMEDOUT would deny. */
		keep_error(handle, error == ETIMEDOUT ? EIO : error);
	}
	commit_finish(handle, error && !file->unlinked ? file->error : 0);
}

void commit_succeed(struct handle *handle, zxid_t mzxid)
{
	if (handle->origin == HANDLE_CREATED)
		handle->origin = HANDLE_OPENED;
	if (handle->file->unlinked)
		due_drop(handle);
	if (!handle->duty.has_due) {
		commit_finish(handle, 0);
	} else if (handle->lost || handle->file->gone) {
		commit_fail(handle, handle->lost ? EIO : ESTALE);
	} else {
		commit_enter(&handle->commit, COMMIT_STORING);
		due_store(handle, mzxid, on_due_stored, handle);
	}
}

/*
 * The commit under way is late: no server has been found for the timeout. So the
 * queued ones, which were never sent, fail; the one under way goes on.
 */
static void time_out_queue(struct file *file)
{
	file_hold(file);
	for (struct list *at; file->committing && (at = list_first(&file->queue));) {
		struct handle *handle = list_item(at, struct handle, commit.queued);

		commit_enter(&handle->commit, COMMIT_IDLE);
		handle_hold(handle);
		wake(&handle->commit.waiting, lose(handle, ETIMEDOUT));
		handle_drop(handle);
	}
	file_drop(file);
}

void commit_fail_or_retry(struct handle *handle, int error)
{
	if (error != EAGAIN) {
		commit_fail(handle, error == ESHUTDOWN ? EIO : error);
		return;
	}
	commit_enter(&handle->commit, COMMIT_PAUSED);
	idle_at(handle, loop_now_ms(handle->file->fs->loop) + FILE_RETRY_MS);
}

void commit_take_late(struct handle *handle)
{
	handle_hold(handle);
	if (!commit_is_late(&handle->commit))
		handle->commit.delay = COMMIT_LATE;
	wake(&handle->commit.waiting, EIO);      /* the change may have been made */
	wake(&handle->commit.waiting_next, EIO); /* their bytes follow if it was */
	time_out_queue(handle->file);
	start_blocked(handle->file->fs->files);
	handle_drop(handle);
}

void handle_release(struct handle *handle)
{
	if (handle->needs_fsync)
		handle_discard_unfinished(handle);
	handle->released = true;
	handle_hold(handle);
	/* A write of a new file was refused (EFBIG): there never was a value. */
	if (handle->origin == HANDLE_CREATES && handle->content.broken &&
	    content_is_clean(&handle->content))
		file_stillborn(handle->file);
	handle_commit(handle, NULL, NULL);
	if (handle_is_committing(handle) && !list_is_linked(&handle->released_link))
		list_append(&handle->file->fs->files->released, &handle->released_link);
	handle_drop(handle);
}

/* ---- the end of the mount ---- */

bool handle_is_unfinished(const struct handle *handle)
{
	const struct content *content = &handle->content;

	if (handle->released || handle->file->unlinked)
		return false;
	if (handle->commit.state == COMMIT_QUEUED || !list_is_empty(&handle->commit.waiting_next))
		return false;
	if (content->append && !content->draft.sized)
		return false;
	return !draft_is_empty(&content->draft) ||
	       (handle->origin == HANDLE_CREATES && !handle_is_committing(handle));
}

void handle_discard_unfinished(struct handle *handle)
{
	struct file *file = handle->file;

	if (!handle_is_unfinished(handle))
		return;
	log_warn("file", "%s: unfinished changes are discarded, because the mount is ending",
		 file->node->path);
	handle->is_discarded = true;
	file->node->lacks_writes = true;
	keep_error(handle, EIO);
	content_discard_draft(&handle->content);
	handle_changed(handle);
	if (handle_is_committing(handle))
		return;
	due_drop(handle);
	if (handle->origin == HANDLE_CREATES && !file->committing)
		file_stillborn(file);
}
