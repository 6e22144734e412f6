#include "fs/handle/view.h"

#include "fs/handle/state.h"

struct handle *view_draft(const struct file *file, const struct viewer *viewer)
{
	/* The one that was written to last comes first. */
	list_for_each_item (&file->handles, struct handle, handle) {
		if (handle_has_draft(handle) && handle->viewer.user == viewer->user &&
		    opener_is_ancestor(handle->opener, viewer->thread))
			return handle;
	}
	return NULL;
}

struct value *view_value(const struct handle *draft)
{
	struct zk_stat stat = {.czxid = draft->file->node->czxid, .mtime = draft->written_ms};
	struct buf bytes;
	struct value *value;

	buf_init(&bytes, SIZE_MAX);
	content_copy(&draft->content, &bytes);
	value = value_new(bytes.size ? buf_bytes(&bytes) : bytes_of("", 0), &stat);
	buf_release(&bytes);
	return value;
}

/*
 * Whether it reads a version that isn't the newest. Who follows a file, as tail -f
 * does, may do so by fstat alone: so the last open or read has to be recent.
 */
static bool reads_old_version(const struct handle *handle, const struct zk_stat *newest)
{
	const struct content *content = &handle->content;

	return !handle->writable && content->base && !content->end_reported && !content->doubted &&
	       content->base->mzxid != newest->mzxid &&
	       loop_now_ms(handle->file->fs->loop) - handle->read_ms < READING_MS;
}

static void show_value(const struct value *value, struct zk_stat *stat)
{
	stat->mtime = value->mtime;
	stat->version = value->version;
	stat->aversion = value->aversion;
	stat->data_length = (int32_t)value->size;
}

void view_stat(const struct node *node, const struct viewer *viewer, struct zk_stat *stat)
{
	const struct file *file = node->file;
	const struct handle *draft = view_draft(file, viewer);

	if (draft) {
		stat->mtime = draft->written_ms;
		stat->data_length = (int32_t)content_size(&draft->content);
		return;
	}
	if (file->remains) {
		show_value(file->remains, stat);
		return;
	}
	if (file->node->open.is_unborn) {
		*stat = (struct zk_stat){.mtime = file->made_ms};
		return;
	}
	/* The kernel has one size for the pages of all handles. */
	if (file->paged || !view_differs(node, stat))
		return;
	/* The handle that the process has opened last decides. */
	list_for_each_item (&file->handles, struct handle, handle) {
		if (handle->writable || !viewer_is_same_process(&handle->viewer, viewer))
			continue;
		if (reads_old_version(handle, stat))
			show_value(handle->content.base, stat);
		else if (handle->looks_truncated)
			stat->data_length = 0;
		handle->looks_truncated = false;
		return;
	}
}

bool view_differs(const struct node *node, const struct zk_stat *stat)
{
	if (node->open.is_unborn)
		return true;
	list_for_each_item (&node->file->handles, const struct handle, handle) {
		/* fsync can't wait for the reveal, which raises no event for a cached name. */
		if (handle->is_tethered && handle->name == HANDLE_HIDDEN)
			return true;
		if (handle_has_draft(handle) || reads_old_version(handle, stat) ||
		    handle->content.is_outdated)
			return true;
	}
	return false;
}
