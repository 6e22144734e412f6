/* When a commit begins, and who waits for its end. */
#include "fs/file/commit_impl.h"

#include <errno.h>
#include <string.h>

#include "fs/base/join.h"
#include "fs/file/due.h"
#include "fs/request/timer.h"
#include "src/base/assert.h"
#include "src/base/log.h"
#include "src/zk/opcode.h"

static void on_result(struct handle *handle, const struct commit_result *result);
static void commit_succeed(struct handle *handle, zxid_t mzxid);
static void time_out_queue(struct file *file);
static void give_up(struct handle *handle, enum policy_verdict verdict);
static void ask_for_commit(struct handle *handle, bool wants_patience, file_then_fn then,
			   void *data);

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
		} else if (handle_verdict(handle, ON_SYNC, 0) == VERDICT_COMMIT) {
			ask_for_commit(handle, true, NULL, NULL);
		}
	}
	if (first)
		timer_start(timer, on_idle, (uint64_t)(first->key - now_ms));
}

static void idle_at(struct handle *handle, msec_t when_ms)
{
	struct files *files = handle->file->fs->files;
	msec_t now_ms = loop_now_ms(files->fs->loop);

	heap_update(&files->idle, &handle->idle, when_ms);
	if (heap_first(&files->idle) == &handle->idle)
		timer_start(&files->timer, on_idle, (uint64_t)(when_ms - now_ms));
}

static void update_idle(struct handle *handle)
{
	struct fs *fs = handle->file->fs;
	msec_t now_ms = loop_now_ms(fs->loop);
	msec_t age_ms = handle->content.append ? FILE_APPEND_AGE_MS : FILE_NUMBER_AGE_MS;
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
	if (handle->dirty_ms && handle_verdict(handle, ON_CHANGE, 0) == VERDICT_COMMIT_SOON)
		commit_ms = msec_min(commit_ms, handle->dirty_ms + age_ms);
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
	handle_rescue_refused(handle);
	update_idle(handle);
}

/* ---- waiting ---- */

bool commit_may_be_patient(const struct handle *handle)
{
	const struct file *file = handle->file;
	bool is_empty = (facts_of_handle(handle) & (EMPTY | EDITED)) == EMPTY;

	/* A command that has written nothing in an outage has probably failed because of that. */
	if (file->fs->ending.closing || (is_empty && !file->fs->session.is_live))
		return false;
	/* An ephemeral znode belongs to its session. */
	return file->node->open.is_unborn ? !zk_create_is_ephemeral(file->create_flags)
					  : file->node->stat.ephemeral_owner == 0;
}

void commit_note_contact(struct handle *handle)
{
	zxid_t zxid = zk_client_last_zxid(client_session(handle->file->fs->client));

	if (handle->seen.mzxid != SEEN_UNKNOWN && handle->seen.mzxid > zxid)
		zxid = handle->seen.mzxid;
	handle->commit.contact_zxid = zxid;
	handle->commit.is_guarded = false;
}

static void take_turn(struct handle *handle)
{
	handle->commit.begun_ms = loop_now_ms(handle->file->fs->loop);
	handle->commit.is_patient = (handle->commit.wants_patience || handle->survives) &&
				    !handle_is_barred(handle) && commit_may_be_patient(handle);
	if (!handle->survives)
		commit_note_contact(handle);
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
	file->node->open.lacks_writes = false;
	handle->commit.yields = handle_verdict(handle, ON_SEND, 0) == VERDICT_YIELD &&
				handle->seen.mzxid != SEEN_UNKNOWN;
	if (content_size(&handle->content) > 0) {
		handle->owes_value = false;
		handle->remembered &= ~(uint32_t)CUT_SHORT;
	}
	content_commit_begin(&handle->content);
	handle->commit.author = handle->author;
	handle->author_thread = 0;
	handle_changed(handle);
	handle->commit.then = on_result;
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

/* Only a handle that is not released can commit here, so the current one stays in the list. */
static void announce_append(struct file *file)
{
	list_for_each (&file->handles, at)
		handle_react(list_item(at, struct handle, link), ON_APPEND, 0, NULL, NULL);
}

static void ask_for_commit(struct handle *handle, bool wants_patience, file_then_fn then,
			   void *data)
{
	const struct content *content = &handle->content;
	bool frozen;

	if (!handle->released)
		handle->commit.wants_patience = wants_patience;
	if (content->append && content->written && !content->draft.sized)
		announce_append(handle->file);
	frozen = commit_is_under_way(&handle->commit);
	give_up(handle, handle_verdict(handle, ON_COMMIT, 0));
	if (commit_is_late(&handle->commit)) {
		if (then)
			then(data, EIO);
		return;
	}
	if (!handle_has_draft(handle)) {
		if (then)
			then(data, handle->discarded ? EIO : 0);
		return;
	}
	if (frozen && !draft_is_empty(&handle->content.draft)) {
		waiters_add(&handle->commit.waiting_next, then, data);
		return;
	}
	waiters_add(&handle->commit.waiting, then, data);
	if (!handle_is_committing(handle))
		enqueue(handle);
}

void handle_commit(struct handle *handle, file_then_fn then, void *data)
{
	ask_for_commit(handle, false, then, data);
}

void handle_await_retry(struct handle *handle, file_then_fn then, void *data)
{
	waiters_add(&handle->commit.waiting_end, then, data);
}

void handle_await(struct handle *handle, file_then_fn then, void *data)
{
	if (!commit_is_under_way(&handle->commit))
		then(data, 0);
	else if (commit_is_late(&handle->commit))
		then(data, EIO);
	else
		waiters_add(&handle->commit.waiting, then, data);
}

/* ---- the end of a commit ---- */

/* End the commit under way, whose content knows the outcome: begin the next, then wake all. */
static void commit_finish(struct handle *handle, int error)
{
	struct file *file = handle->file;
	bool is_closed = handle->released || !list_is_empty(&handle->commit.waiting_end);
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
	/* A handle that was closed while its commit was late still has a draft. */
	if (!list_is_empty(&handle->commit.waiting_next) ||
	    (is_closed && handle_is_uncommitted(handle))) {
		list_splice(&handle->commit.waiting, &handle->commit.waiting_next);
		list_splice(&handle->commit.waiting, &handle->commit.waiting_end);
		take_turn(handle);
	} else {
		list_splice(&done, &handle->commit.waiting_end);
	}
	start_next(file);
	start_blocked(file->fs->files);
	waiters_wake(&done, error);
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
	bool is_lost = handle->lost || grants_have(&handle->grants, GRANT_LOST);

	file->error_is_of_lost = is_lost && (!file->error || file->error_is_of_lost);
	file->error_is_of_edit = false;
	file->error = error;
	handle->error = error;
}

void handle_note_failed_edit(struct handle *handle, int error)
{
	struct file *file = handle->file;

	handle->remembered |= SUSPECT;
	if (file->error ||
	    !(error == EACCES || error == EDQUOT || error == ENOSPC || error == ESTALE))
		return;
	file->error = error;
	file->error_is_of_edit = true;
	file->error_is_of_lost = false;
}

/* Drop all that is uncommitted. Returns the error to tell: none for an unlinked file. */
static int lose(struct handle *handle, int error)
{
	struct file *file = handle->file;
	bool is_conflict = error == ESTALE && handle->content.committing &&
			   handle->content.rule == COMMIT_COMPARE && !handle->commit.is_guarded;

	handle_rescue(handle, is_conflict ? RESCUE_REFUSED : RESCUE_LOST);
	due_drop(handle);
	if (file->node->open.is_unborn)
		file_stillborn(file);
	if (file->unlinked) {
		keep_unlinked(handle);
		return 0;
	}
	log_warn("file", "%s: what was written to it %s lost: %s", file->node->path,
		 error == EIO ? "may be" : "is", strerror(error));
	content_commit_failed(&handle->content, error);
	if (file->fs->ending.closing)
		handle->discarded = DISCARDED_FOR_END;
	if (!handle->commit.is_reported)
		keep_error(handle, error);
	return error;
}

/* Drop all that is uncommitted, and finish. */
static void commit_fail(struct handle *handle, int error)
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

/* The value of an earlier commit is no later one. An append may have been laid over one. */
static void pass_contact(struct handle *handle, zxid_t mzxid)
{
	if (mzxid == 0 || handle->content.rule == COMMIT_APPEND)
		return;
	handle->commit.contact_zxid = mzxid;
	list_for_each (&handle->file->queue, at)
		list_item(at, struct handle, commit.queued)->commit.contact_zxid = mzxid;
}

/* The server has the value, as the version mzxid (0: not known). The due attributes follow. */
static void commit_succeed(struct handle *handle, zxid_t mzxid)
{
	if (handle->commit.is_guarded && mzxid != 0)
		log_info("file", "%s: what was written to it is stored now",
			 handle->file->node->path);
	pass_contact(handle, mzxid);
	if (handle->file->error_is_of_edit)
		handle->file->error = 0;
	if (handle->origin == HANDLE_CREATED)
		handle->origin = HANDLE_OPENED;
	if (handle->file->unlinked)
		due_drop(handle);
	if (!handle->duty.has_due) {
		commit_finish(handle, 0);
	} else if (handle_is_barred(handle) || handle->file->gone) {
		commit_fail(handle, handle_is_barred(handle) ? EIO : ESTALE);
	} else {
		commit_enter(&handle->commit, COMMIT_STORING);
		due_store(handle, mzxid, on_due_stored, handle);
	}
}

/* ---- without a server ---- */

static void time_out_queued(struct handle *handle)
{
	struct list done;

	list_init(&done);
	list_splice(&done, &handle->commit.waiting);
	list_splice(&done, &handle->commit.waiting_end);
	commit_enter(&handle->commit, COMMIT_IDLE);
	handle_hold(handle);
	waiters_wake(&done, lose(handle, ETIMEDOUT));
	handle_changed(handle);
	handle_drop(handle);
}

static void become_late(struct handle *handle)
{
	struct commit *commit = &handle->commit;

	if (handle->file->fs->ending.closing)
		commit->is_patient = false;
	if (!commit_is_late(commit)) {
		commit->delay = COMMIT_LATE;
		commit->is_guarded = true;
		if (commit->state != COMMIT_SENT)
			log_error("file", "%s: outcome unknown: its commit waits for a server",
				  handle->file->node->path);
	}
	handle_hold(handle);
	waiters_wake(&commit->waiting, EIO); /* the change may have been made, or may still be */
	waiters_wake(&commit->waiting_next, EIO); /* their bytes follow if it was */
	if (!commit->is_patient)
		waiters_wake(&commit->waiting_end, EIO);
	handle_drop(handle);
}

static struct handle *first_queued_on_time(const struct file *file)
{
	list_for_each (&file->queue, at) {
		struct handle *handle = list_item(at, struct handle, commit.queued);

		if (!commit_is_late(&handle->commit))
			return handle;
	}
	return NULL;
}

/* The commit under way is late. So are the queued ones, which fail unless they are patient. */
static void time_out_queue(struct file *file)
{
	file_hold(file);
	for (struct handle *handle; file->committing && (handle = first_queued_on_time(file));) {
		if (handle->commit.is_patient && !file->fs->ending.closing)
			become_late(handle);
		else
			time_out_queued(handle);
	}
	file_drop(file);
}

/* No server has been found for the timeout: the waits end, the commit doesn't. */
static void commit_take_late(struct handle *handle)
{
	handle_hold(handle);
	become_late(handle);
	time_out_queue(handle->file);
	start_blocked(handle->file->fs->files);
	handle_drop(handle);
}

/* EAGAIN means that the client's queue is full. A patient commit also outlasts ETIMEDOUT. */
static void commit_fail_or_retry(struct handle *handle, int error)
{
	struct fs *fs = handle->file->fs;

	if (error == EAGAIN) {
		commit_enter(&handle->commit, COMMIT_PAUSED);
		idle_at(handle, loop_now_ms(fs->loop) + FILE_RETRY_MS);
	} else if (error == ETIMEDOUT && handle->commit.is_patient && !fs->session.is_live &&
		   !fs->ending.closing) {
		commit_enter(&handle->commit, COMMIT_SUSPENDED);
		commit_take_late(handle);
	} else {
		commit_fail(handle, error == ESHUTDOWN || handle->commit.is_in_doubt ? EIO : error);
	}
}

static void on_result(struct handle *handle, const struct commit_result *result)
{
	if (result->stat)
		file_note_version(handle->file, result->stat, handle->commit.turn);
	if (result->kind == RESULT_WRITTEN)
		due_check_setuid(handle);
	if (result->kind == RESULT_FAILED)
		commit_fail(handle, result->error);
	else if (result->kind == RESULT_UNSENT)
		commit_fail_or_retry(handle, result->error);
	else if (result->kind == RESULT_LATE)
		commit_take_late(handle);
	else if (result->kind == RESULT_NOTHING)
		commit_finish(handle, 0);
	else
		commit_succeed(handle, result->mzxid);
}

void commit_resume(struct handle *handle)
{
	handle->commit.delay = COMMIT_ON_TIME;
	if (handle->commit.state != COMMIT_SUSPENDED)
		return;
	commit_enter(&handle->commit, COMMIT_DECIDING);
	commit_proceed(handle);
}

void commit_give_up(struct handle *handle)
{
	struct commit *commit = &handle->commit;

	commit->is_patient = false;
	if (commit->state == COMMIT_QUEUED) {
		time_out_queued(handle);
	} else if (commit->state == COMMIT_SUSPENDED) {
		commit_enter(commit, COMMIT_DECIDING);
		commit_fail_or_retry(handle, ETIMEDOUT);
	} else {
		/* Its request can't be called back, and no server may ever answer it. */
		handle_rescue(handle, RESCUE_LOST);
		commit->is_rescued = true;
		waiters_wake(&commit->waiting_end, EIO);
	}
}

/* ---- the other verdicts ---- */

static void forget_draft(struct handle *handle)
{
	content_discard_draft(&handle->content);
	handle_changed(handle);
	if (handle_is_committing(handle))
		return;
	due_drop(handle);
	handle_give_up_creation(handle);
}

void handle_discard(struct handle *handle)
{
	struct file *file = handle->file;
	bool is_ending = handle->remembered & NEEDS_FSYNC;

	log_warn("file", "%s: unfinished changes are discarded, because %s", file->node->path,
		 is_ending ? "the mount is ending"
			   : "a process that had it open was killed, or could not write");
	handle_rescue(handle, RESCUE_LOST);
	handle->discarded = is_ending ? DISCARDED_FOR_END : DISCARDED_FOR_KILL;
	/* After a kill, the file's next writer must not get the error. */
	if (is_ending) {
		file->node->open.lacks_writes = true;
		keep_error(handle, EIO);
	}
	forget_draft(handle);
}

void handle_discard_unfinished(struct handle *handle)
{
	if (!handle_is_unfinished(handle))
		return;
	handle->remembered |= NEEDS_FSYNC;
	handle_discard(handle);
}

void handle_bar(struct handle *handle)
{
	if (!handle->survives || !handle_is_unfinished(handle))
		return;
	handle->survives = false;
	handle_commit(handle, NULL, NULL); /* it fails */
}

/* Carry out the verdicts that lose a draft. */
static void give_up(struct handle *handle, enum policy_verdict verdict)
{
	if (verdict == VERDICT_DISCARD) {
		handle_discard(handle);
	} else if (verdict == VERDICT_DROP) {
		handle->content.truncating &= !handle->content.append;
		forget_draft(handle);
	}
}

void handle_react(struct handle *handle, enum policy_event event, uint32_t facts, file_then_fn then,
		  void *data)
{
	enum policy_verdict verdict = handle_verdict(handle, event, facts);
	bool reports_error = event & (ON_SYNC | ON_SETTLE | ON_TOUCH | ON_LOCK | ON_UNLOCK);

	if (verdict == VERDICT_COMMIT) {
		ask_for_commit(handle, !reports_error, then, data);
		return;
	}
	give_up(handle, verdict);
	if (then)
		then(data, 0);
}

void file_note_version(struct file *file, const struct zk_stat *stat, uint64_t turn)
{
	list_for_each_item (&file->handles, struct handle, handle) {
		uint64_t own_turn = handle->seen.turn;

		if (handle == file->committing || stat->mzxid <= handle->seen.mzxid)
			continue;
		if (turn > own_turn)
			handle_react(handle, ON_NEWER, 0, NULL, NULL);
		if (turn > own_turn && !content_is_clean(&handle->content))
			continue;
		handle_see(handle, stat);
		handle->seen.turn = own_turn;
	}
}

void handle_release(struct handle *handle)
{
	handle_hold(handle);
	handle_react(handle, ON_RELEASE, 0, NULL, NULL);
	handle->released = true;
	if (handle_is_committing(handle) && !list_is_linked(&handle->released_link))
		list_append(&handle->file->fs->files->released, &handle->released_link);
	handle_drop(handle);
}
