/* Settling: committing all that is uncommitted of some files, before something else is done. */
#include <stdlib.h>

#include "fs/file/commit.h"
#include "fs/file/tether.h"
#include "src/base/mem.h"

/* The handles with a draft, held; NULL and 0 if there is none. */
static struct handle **collect(struct file *file, size_t *ret_count)
{
	struct handle **handles = NULL;
	size_t count = 0;

	list_for_each_item (&file->handles, struct handle, handle) {
		if (!handle_has_draft(handle))
			continue;
		handles = mem_realloc(handles, (count + 1) * sizeof(*handles));
		handles[count++] = handle_hold(handle);
	}
	*ret_count = count;
	return handles;
}

/* A commit can fail at once and free its handle, so all are held until all have begun. */
void file_react(struct file *file, enum policy_event event, pid_t thread, file_then_fn then,
		void *data)
{
	size_t count;
	struct handle **handles = collect(file, &count);
	struct join *join = join_begin(then, data);

	for (size_t i = 0; i < count; i++)
		handle_react(handles[i], event, facts_of_caller(handles[i], thread), join_done,
			     join_wait(join));
	for (size_t i = 0; i < count; i++)
		handle_drop(handles[i]);
	free(handles);
	join_end(join);
}

void file_settle(struct node *node, file_then_fn then, void *data)
{
	if (node->file)
		file_react(node->file, ON_SETTLE, 0, then, data);
	else
		then(data, 0);
}

static void join_anyway(void *join, int error)
{
	join_done(join, 0); /* the file keeps the error for fsync */
}

void file_after_commit(struct node *node, file_then_fn then, void *data)
{
	struct join *join = join_begin(then, data);

	if (node->file && node->file->committing)
		handle_await(node->file->committing, join_anyway, join_wait(join));
	join_end(join);
}

void file_after_released(struct fs *fs, file_then_fn then, void *data)
{
	struct join *join = join_begin(then, data);

	list_for_each (&fs->files->released, at) {
		struct handle *handle = list_item(at, struct handle, released_link);

		if (handle_is_committing(handle))
			handle_commit(handle, join_anyway, join_wait(join));
	}
	tether_await_all(fs, join);
	join_end(join);
}

void file_settle_dir(struct node *dir, file_then_fn then, void *data)
{
	struct join *join = join_begin(then, data);

	list_for_each_safe (&dir->open.unborn, at)
		file_settle(list_item(at, struct file, unborn_link)->node, join_done,
			    join_wait(join));
	join_end(join);
}

bool file_settle_touched(struct node *node, const struct viewer *caller, file_then_fn then,
			 void *data)
{
	struct handle *draft = node->file ? view_draft(node->file, caller) : NULL;

	if (!draft && !node->open.is_unborn)
		return false;
	if (draft)
		handle_react(draft, ON_TOUCH, facts_of_caller(draft, caller->thread), then, data);
	else
		then(data, 0);
	return true;
}

static void commit_finished(struct file *file, bool is_unmounted, struct join *join)
{
	size_t count;
	struct handle **handles = collect(file, &count);

	for (size_t i = 0; i < count; i++) {
		struct handle *handle = handles[i];

		join_wait(join);
		if (handle_verdict(handle, is_unmounted ? ON_UNMOUNT : ON_END, 0) == VERDICT_COMMIT)
			handle_commit(handle, join_done, join);
		else
			handle_await(handle, join_done, join);
		handle_drop(handle);
	}
	free(handles);
}

void file_commit_finished(struct fs *fs, bool is_unmounted, file_then_fn then, void *data)
{
	struct join *join = join_begin(then, data);
	struct file **all = NULL;
	size_t count = 0;

	/* Hold all files: an error that is kept may push another file out of the list. */
	list_for_each_item (&fs->files->all, struct file, file) {
		all = mem_realloc(all, (count + 1) * sizeof(struct file *));
		all[count++] = file;
		file_hold(file);
	}
	for (size_t i = 0; i < count; i++)
		commit_finished(all[i], is_unmounted, join);
	for (size_t i = 0; i < count; i++)
		file_drop(all[i]);
	free(all);
	join_end(join);
}

void file_discard_unfinished(struct fs *fs)
{
	list_for_each_item (&fs->files->all, struct file, file) {
		list_for_each (&file->handles, link)
			handle_discard_unfinished(list_item(link, struct handle, link));
	}
}

void file_require_fsync(struct fs *fs, pid_t ancestor)
{
	list_for_each_item (&fs->files->all, struct file, file) {
		list_for_each_item (&file->handles, struct handle, handle) {
			if (handle_is_unfinished(handle) &&
			    (ancestor == 0 ||
			     opener_is_ancestor(ancestor,
						process_of_thread(handle->opener).parent)))
				handle->remembered |= NEEDS_FSYNC;
		}
	}
}

/* ---- the end of a name ---- */

void file_unlinked(struct node *node)
{
	struct file *file = node->file;

	if (!file)
		return;
	file_hold(file);
	file->unlinked = true;
	file->error = 0;
	/* If its create is under way, that decides (commit_send.c). */
	if (file->node->open.is_unborn && !file->committing)
		file_leave_dir(file);
	file_leave(file, file_newest_value(file));
	/* The file is unlinked, so this sends nothing. */
	file_react(file, ON_SETTLE, 0, NULL, NULL);
	file_drop(file);
}

void file_renamed(struct node *node, const struct value *copied, zxid_t zxid)
{
	if (!node || !node->file)
		return;
	list_for_each_item (&node->file->handles, struct handle, handle) {
		const struct value *base = handle->content.base;

		if (base && (base->mzxid == copied->mzxid || handle->moved_mzxid == copied->mzxid))
			handle->moved_mzxid = zxid;
	}
}
