#include "fs/file/outage.h"

#include <stdlib.h>

#include "fs/file/commit_impl.h"
#include "src/base/mem.h"

enum { PATIENCE_STEP_MS = 500 };

/* A step can end the commits of other handles, and free them. */
static void for_each_handle(struct files *files, bool (*selects)(const struct handle *handle),
			    void (*step)(struct handle *handle))
{
	struct handle **handles = NULL;
	size_t count = 0;

	list_for_each (&files->all, at) {
		list_for_each_item (&list_item(at, struct file, link)->handles, struct handle,
				    handle) {
			if (!selects(handle))
				continue;
			handles = mem_realloc(handles, (count + 1) * sizeof(struct handle *));
			handles[count++] = handle_hold(handle);
		}
	}
	for (size_t i = 0; i < count; i++) {
		if (selects(handles[i]))
			step(handles[i]);
		handle_drop(handles[i]);
	}
	free(handles);
}

static bool is_late(const struct handle *handle)
{
	return commit_is_late(&handle->commit);
}

static bool is_overdue(const struct handle *handle)
{
	return handle_is_retrying(handle) && !handle_has_patience(handle);
}

static bool is_locked(const struct handle *handle)
{
	return handle->lock_count > 0 || handle_is_fenced(handle);
}

static void on_step(uv_timer_t *timer)
{
	for_each_handle(timer->data, is_overdue, commit_give_up);
}

void outage_begin(struct fs *fs)
{
	list_for_each (&fs->files->all, at)
		list_item(at, struct file, link)->unverified = true;
	/* Fails for a closing timer alone. */
	(void)uv_timer_start(fs->files->outage_timer, on_step, PATIENCE_STEP_MS, PATIENCE_STEP_MS);
}

void outage_end(struct fs *fs)
{
	(void)uv_timer_stop(fs->files->outage_timer); /* always 0 */
	for_each_handle(fs->files, handle_is_retrying, commit_resume);
}

void outage_give_up(struct fs *fs)
{
	for_each_handle(fs->files, handle_is_retrying, commit_give_up);
}

static void note_unlock(struct handle *handle)
{
	if (handle->commit.is_patient && !is_locked(handle))
		return;
	handle->commit.delay = COMMIT_LATE_UNLOCKED;
	if (handle->commit.is_patient)
		commit_give_up(handle);
}

void outage_note_unlock(struct fs *fs)
{
	for_each_handle(fs->files, is_late, note_unlock);
}

/* A program whose read has failed may leave its draft incomplete. */
static bool can_survive(const struct handle *handle)
{
	if (handle->file->fs->options->fails_on_expire)
		return false;
	if (handle_is_barred(handle) || is_locked(handle) || !commit_may_be_patient(handle))
		return false;
	if (handle_is_unfinished(handle) && handle->content.readable)
		return false;
	return handle_is_committing(handle) ? handle->commit.is_patient
					    : handle_is_uncommitted(handle);
}

static bool retries_in_vain(const struct handle *handle)
{
	return handle_is_retrying(handle) && !handle->survives;
}

void outage_expire(struct fs *fs)
{
	list_for_each_item (&fs->files->all, struct file, file) {
		list_for_each_item (&file->handles, struct handle, handle) {
			if (!handle->lost && !handle_is_committing(handle))
				commit_note_contact(handle);
			handle->survives = can_survive(handle);
			handle->commit.is_guarded |= handle->survives;
			handle->lost = true;
		}
	}
	/* The drafts of all other handles fail now, and the files keep the error. */
	for_each_handle(fs->files, retries_in_vain, commit_give_up);
	file_commit_finished(fs, false, NULL, NULL);
}
