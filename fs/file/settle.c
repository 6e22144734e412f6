#include "fs/file/settle.h"

#include <stdlib.h>

#include "fs/file/commit.h"
#include "fs/file/tether.h"
#include "src/base/assert.h"
#include "src/base/mem.h"

/* ---- waiting for several things ---- */

struct join {
	unsigned pending;
	int error;
	file_then_fn then;
	void *data;
};

struct join *join_begin(file_then_fn then, void *data)
{
	struct join *join = mem_alloc(sizeof(*join));

	*join = (struct join){.pending = 1, .then = then, .data = data};
	return join;
}

void join_wait(struct join *join)
{
	join->pending++;
}

/* If GCC inlines this, it ignores the count and warns of a use after free. */
__attribute__((noinline)) void join_done(void *data, int error)
{
	struct join *join = data;
	struct join done;

	ASSERT(join->pending > 0);
	if (!join->error)
		join->error = error;
	if (--join->pending > 0)
		return;
	done = *join;
	free(join);
	if (done.then)
		done.then(done.data, done.error);
}

void join_end(struct join *join)
{
	join_done(join, 0);
}

/* ---- settling ---- */

/* The handles with a draft, held; NULL and 0 if there is none. */
static struct handle **collect(struct file *file, size_t *ret_count)
{
	struct handle **handles = NULL;
	size_t count = 0;

	list_for_each (&file->handles, at) {
		struct handle *handle = list_item(at, struct handle, link);

		if (!handle_is_uncommitted(handle) && !handle_is_committing(handle))
			continue;
		handles = mem_realloc(handles, (count + 1) * sizeof(*handles));
		handles[count++] = handle;
		handle_hold(handle);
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
	struct join *join;

	if (count == 0) {
		if (then)
			then(data, 0);
		return;
	}
	join = join_begin(then, data);
	for (size_t i = 0; i < count; i++) {
		join_wait(join);
		handle_react(handles[i], event, facts_of_caller(handles[i], thread), join_done,
			     join);
	}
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

	if (node->file && node->file->committing) {
		join_wait(join);
		handle_await(node->file->committing, join_anyway, join);
	}
	join_end(join);
}

void file_after_released(struct fs *fs, file_then_fn then, void *data)
{
	struct join *join = join_begin(then, data);

	list_for_each (&fs->files->released, at) {
		struct handle *handle = list_item(at, struct handle, released_link);

		if (!handle_is_committing(handle))
			continue;
		join_wait(join);
		handle_commit(handle, join_anyway, join);
	}
	tether_await_all(fs, join);
	join_end(join);
}

void file_settle_dir(struct node *dir, file_then_fn then, void *data)
{
	struct join *join = join_begin(then, data);

	list_for_each_safe (&dir->unborn, at) {
		join_wait(join);
		file_settle(list_item(at, struct file, unborn_link)->node, join_done, join);
	}
	join_end(join);
}

bool file_settle_touched(struct node *node, const struct viewer *caller, file_then_fn then,
			 void *data)
{
	struct handle *draft = node->file ? view_draft(node->file, caller) : NULL;

	if (!draft && !node_is_unborn(node))
		return false;
	if (draft)
		handle_react(draft, ON_TOUCH, facts_of_caller(draft, caller->thread), then, data);
	else
		then(data, 0);
	return true;
}

/* Hold all files: an error that is kept may push another file out of the list. */
static struct file **collect_files(struct files *files, size_t *ret_count)
{
	struct file **all = NULL;
	size_t count = 0;

	list_for_each (&files->all, at) {
		all = mem_realloc(all, (count + 1) * sizeof(struct file *));
		all[count++] = list_item(at, struct file, link);
	}
	for (size_t i = 0; i < count; i++)
		file_hold(all[i]);
	*ret_count = count;
	return all;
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
	size_t count;
	struct file **all = collect_files(fs->files, &count);

	for (size_t i = 0; i < count; i++)
		commit_finished(all[i], is_unmounted, join);
	for (size_t i = 0; i < count; i++)
		file_drop(all[i]);
	free(all);
	join_end(join);
}

void file_discard_unfinished(struct fs *fs)
{
	list_for_each (&fs->files->all, at) {
		list_for_each (&list_item(at, struct file, link)->handles, link)
			handle_discard_unfinished(list_item(link, struct handle, link));
	}
}

void file_require_fsync(struct fs *fs, pid_t ancestor)
{
	list_for_each (&fs->files->all, at) {
		list_for_each (&list_item(at, struct file, link)->handles, link) {
			struct handle *handle = list_item(link, struct handle, link);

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
	if (file->unborn && !file->committing)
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
	list_for_each (&node->file->handles, at) {
		struct handle *handle = list_item(at, struct handle, link);
		const struct value *base = handle->content.base;

		if (base && (base->mzxid == copied->mzxid || handle->moved_mzxid == copied->mzxid))
			handle->moved_mzxid = zxid;
	}
}
