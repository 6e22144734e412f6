#include "fs/file/temporary.h"

#include <errno.h>
#include <string.h>

#include "fs/base/join.h"
#include "fs/core/inval.h"
#include "fs/file/due.h"
#include "fs/file/handle.h"
#include "fs/modes/attr_store.h"
#include "fs/request/timer.h"
#include "src/base/log.h"
#include "src/base/mem.h"

struct temporary {
	struct list link; /* in files->temporaries */
	struct fs *fs;
	struct node *node; /* held */
	uv_timer_t timer;
	struct author author; /* of the first change; all are by the creator */
	bool is_paused;
	struct attrs storing;         /* the attributes in flight */
	struct list waiters;          /* they wait for that */
	const struct join *last_join; /* the newest of them, or NULL */
};

static void store(struct temporary *temporary);

static struct temporary *find(const struct fs *fs, const struct node *node)
{
	list_for_each_item (&fs->files->temporaries, struct temporary, temporary) {
		if (temporary->node == node)
			return temporary;
	}
	return NULL;
}

static void close_timer(struct temporary *temporary)
{
	list_remove(&temporary->link);
	uv_close((uv_handle_t *)&temporary->timer, loop_free_data);
}

static void end(struct temporary *temporary)
{
	close_timer(temporary);
	node_drop(temporary->fs->nodes, temporary->node);
	waiters_wake(&temporary->waiters, 0);
}

void temporary_free_all(struct fs *fs)
{
	list_for_each_safe (&fs->files->temporaries, at)
		close_timer(list_item(at, struct temporary, link));
}

/* ---- storing ---- */

/* The caller has its answer, so only the next fsync can report this. */
static void keep_error(const struct temporary *temporary, int error)
{
	struct file *file = file_of(temporary->fs, temporary->node);

	log_warn("file", "%s: its mode, owner or time %s not stored: %s", file->node->path,
		 error == EIO ? "perhaps was" : "was", strerror(error));
	file_hold(file);
	file->error = error;
	file_drop(file);
}

static void on_stored(void *data, int error)
{
	struct temporary *temporary = data;
	struct node *node = temporary->node;

	node->open.due.has &= error ? 0 : attrs_differences(&node->open.due, &temporary->storing);
	temporary->storing.has = 0;
	inval_inode(temporary->fs, node->nodeid);
	if (error && node->attached && error != ESTALE)
		keep_error(temporary, error);
	store(temporary);
}

/* An mtime belongs to the commit of an earlier write, which then stores all that is due. */
static bool is_left_to_commit(const struct temporary *temporary)
{
	struct node *node = temporary->node;
	const struct attrs time = {.has = ATTRS_MTIME, .mtime = node->open.due.mtime};

	return (node->open.due.has & ATTRS_MTIME) &&
	       due_defer(node, &node->creator.caller, &temporary->author, &time);
}

static void store(struct temporary *temporary)
{
	struct node *node = temporary->node;

	if (temporary->storing.has)
		return;
	if (!node->open.due.has || !node->attached || is_left_to_commit(temporary)) {
		end(temporary);
		return;
	}
	temporary->storing = node->open.due;
	attr_store(temporary->fs, node,
		   &(struct attr_change){.attrs = node->open.due, .author = temporary->author},
		   on_stored, temporary);
}

/* The rename can't come before the commit has ended. */
static void on_timer(uv_timer_t *timer)
{
	struct temporary *temporary = timer->data;
	const struct file *file = temporary->node->file;

	if (!temporary->is_paused && !(file && file->committing))
		store(temporary);
}

/* ---- waiting ---- */

bool temporary_may_defer(const struct fs *fs, const struct node *node, const struct viewer *caller,
			 const struct attrs *change)
{
	return node->creator.is_mkstemp && node->attached && !fs->ending.closing &&
	       node_is_created_by(node, caller) && !due_restricts(fs, node, change);
}

void temporary_defer(struct fs *fs, struct node *node, const struct author *author,
		     const struct attrs *change)
{
	struct temporary *temporary = find(fs, node);

	due_add(node, change);
	if (temporary)
		return;
	temporary = mem_alloc(sizeof(*temporary));
	*temporary = (struct temporary){.fs = fs, .node = node_hold(node), .author = *author};
	list_init(&temporary->waiters);
	list_append(&fs->files->temporaries, &temporary->link);
	timer_init(&temporary->timer, fs, temporary);
	/* It fails only without a callback. */
	(void)uv_timer_start(&temporary->timer, on_timer, TEMPORARY_WAIT_MS, TEMPORARY_WAIT_MS);
}

void temporary_pause(struct fs *fs, const struct node *node)
{
	struct temporary *temporary = find(fs, node);

	if (temporary)
		temporary->is_paused = true;
}

void temporary_renamed(struct fs *fs, struct node *node)
{
	if (find(fs, node))
		node->open.due.has = 0;
}

void temporary_resume(struct fs *fs, const struct node *node)
{
	struct temporary *temporary = find(fs, node);

	if (!temporary)
		return;
	temporary->is_paused = false;
	store(temporary);
}

static bool is_awaited(const struct temporary *temporary, const struct viewer *caller,
		       const struct node *node)
{
	if (temporary->is_paused && !temporary->storing.has)
		return false;
	return !caller || temporary->node == node ||
	       viewer_is_same_process(&temporary->node->creator.caller, caller);
}

/* A store can end at once, and its waiters can change the list. So each search begins again. */
static struct temporary *next_awaited(const struct fs *fs, const struct viewer *caller,
				      const struct node *node, const struct join *join)
{
	list_for_each_item (&fs->files->temporaries, struct temporary, temporary) {
		if (temporary->last_join != join && is_awaited(temporary, caller, node))
			return temporary;
	}
	return NULL;
}

void file_before_change(struct fs *fs, const struct viewer *caller, const struct node *node,
			file_then_fn then, void *data)
{
	struct join *join = join_begin(then, data);

	for (struct temporary *temporary; (temporary = next_awaited(fs, caller, node, join));) {
		temporary->last_join = join;
		waiters_add(&temporary->waiters, join_done, join_wait(join));
		store(temporary);
	}
	file_after_released(fs, join_done, join_wait(join));
	join_end(join);
}

void file_before_sync(struct fs *fs, file_then_fn then, void *data)
{
	file_before_change(fs, NULL, NULL, then, data);
}
