#include "fs/handle/state.h"

#include <string.h>

void file_leave(struct file *file, struct value *remains)
{
	value_keep_open(&file->remains, remains, &file->fs->budget.open_size);
}

struct value *file_newest_value(const struct file *file)
{
	struct value *newest = file->paged;

	list_for_each (&file->handles, at) {
		struct value *base = list_item(at, struct handle, link)->content.base;

		if (base && (!newest || base->mzxid > newest->mzxid))
			newest = base;
	}
	return newest;
}

void file_gone(struct node *node)
{
	struct file *file = node->file;

	if (!file || node->open.is_unborn)
		return;
	file->gone = true;
	if (!file->remains)
		file_leave(file, file_newest_value(file));
}

bool file_replaced(struct node *node, zxid_t zxid)
{
	struct file *file = node->file;
	const struct value *newest = file ? file_newest_value(file) : NULL;

	if (!file || node->open.is_unborn || list_is_empty(&file->handles))
		return false;
	if (zxid && newest && newest->mzxid >= zxid)
		return false; /* the new file is open already */
	file_gone(node);
	return true;
}

bool handle_is_uncommitted(const struct handle *handle)
{
	/* The handle that creates a file may be read-only: open(2) allows that. */
	return handle->origin == HANDLE_CREATES || handle->duty.has_due ||
	       !content_is_clean(&handle->content);
}

bool handle_is_committing(const struct handle *handle)
{
	return handle->commit.state != COMMIT_IDLE;
}

bool handle_is_fenced(const struct handle *handle)
{
	for (size_t i = 0; i < handle->grants.count; i++) {
		if (handle->grants.items[i]->state != GRANT_RELEASED)
			return true;
	}
	return handle->fence != NULL;
}

/* ---- the last writer ---- */

static void trace_line(struct writer *writer, pid_t opener, pid_t thread)
{
	memset(writer->line, 0, sizeof(writer->line));
	for (int i = 0; i < WRITER_LINE_MAX && thread != opener; i++) {
		struct process process = process_of_thread(thread);

		if (process.group == 0 || process.group == opener)
			break;
		writer->line[i] = process.group;
		thread = process.parent;
	}
}

void writer_note(struct writer *writer, pid_t opener, pid_t thread)
{
	pid_t process = writer->line[0] ? writer->line[0] : opener;
	pid_t before = writer->thread;

	writer->has_closed = false;
	writer->thread = thread;
	if (thread != before && thread != process && !process_has_thread(process, thread))
		trace_line(writer, opener, thread);
	writer->was_opener |= writer->line[0] == 0;
}

bool writer_has_in_line(const struct writer *writer, pid_t process)
{
	for (int i = 0; i < WRITER_LINE_MAX && writer->line[i]; i++) {
		if (writer->line[i] == process)
			return true;
	}
	return false;
}
