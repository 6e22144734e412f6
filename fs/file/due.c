#include "fs/file/due.h"

#include <stdlib.h>

#include "fs/core/inval.h"
#include "fs/file/handle.h"
#include "fs/modes/attr_store.h"
#include "src/base/mem.h"

struct storing {
	struct handle *handle;
	struct attr_change change;
	file_then_fn then;
	void *data;
};

bool due_restricts(const struct fs *fs, const struct node *node, const struct attrs *change)
{
	struct attrs now = attrs_shown(&node->attrs, ATTRS_FILE, fs->options);

	if ((change->has & ATTRS_MODE) && (now.mode & ~change->mode & 077))
		return true;
	return (change->has & ATTRS_GID) && change->gid != now.gid && (now.mode & 070);
}

static bool can_wait_for(const struct handle *handle, const struct viewer *caller,
			 const struct attrs *change)
{
	const struct node *node = handle->file->node;

	if (handle->file->node->open.is_unborn)
		return handle->origin == HANDLE_CREATES;
	if (handle->origin == HANDLE_CREATED && !handle->released &&
	    !due_restricts(handle->file->fs, node, change) &&
	    (handle->viewer.thread == caller->thread ||
	     opener_is_process_of(handle->opener, caller->thread)))
		return true;
	return change->has == ATTRS_MTIME &&
	       (!content_is_clean(&handle->content) || handle->content.committing);
}

void due_add(struct node *node, const struct attrs *change)
{
	due_cancel(node, change->has);
	attrs_merge(&node->open.due, change);
}

bool due_defer(struct node *node, const struct viewer *caller, const struct author *author,
	       const struct attrs *change)
{
	struct file *file = node->file;

	if (!file || file->gone)
		return false;
	if (file->unlinked) {
		due_add(node, change);
		return true;
	}
	list_for_each_item (&file->handles, struct handle, handle) {
		if (handle->lost || !can_wait_for(handle, caller, change))
			continue;
		due_add(node, change);
		handle->duty.author = *author;
		handle->duty.has_due = true;
		return true;
	}
	return false;
}

static bool has_setuid(const struct attrs *attrs)
{
	return attrs->mode != attrs_without_setuid(attrs->mode);
}

static void lose_setuid(struct handle *handle)
{
	handle->file->node->open.loses_setuid = true;
	if (!handle->duty.has_due)
		handle->duty.author = handle->author;
	handle->duty.has_due = true;
	inval_inode(handle->file->fs, handle->file->node->nodeid);
}

void due_clear_setuid(struct handle *handle, const struct viewer *caller)
{
	const struct node *node = handle->file->node;
	struct attrs attrs = node->attrs;

	if (caller->user == 0 || node->kind != NODE_FILE)
		return;
	handle->duty.clears_setuid = true;
	attrs_merge(&attrs, &node->open.due);
	if (has_setuid(&attrs))
		lose_setuid(handle);
}

void due_check_setuid(struct handle *handle)
{
	const struct znode *znode = handle->file->node->znode;

	if (handle->duty.clears_setuid && znode && !handle->lost && !handle->file->gone &&
	    (!znode->acl.is_known || has_setuid(&znode->attrs)))
		lose_setuid(handle);
	if (content_is_clean(&handle->content))
		handle->duty.clears_setuid = false;
}

void due_cancel(struct node *node, unsigned fields)
{
	node->open.due.has &= ~fields;
	if (!(fields & ATTRS_MODE))
		return;
	node->open.loses_setuid = false;
	if (node->file)
		list_for_each (&node->file->handles, at)
			list_item(at, struct handle, link)->duty.clears_setuid = false;
}

void due_drop(struct handle *handle)
{
	struct file *file = handle->file;

	if (handle->duty.has_due && !file->unlinked) {
		due_cancel(file->node, ~0u);
		inval_inode(file->fs, file->node->nodeid);
	}
	handle->duty.has_due = false;
}

static void on_stored(void *data, int error)
{
	struct storing storing = *(struct storing *)data;
	struct handle *handle = storing.handle;
	struct node *node = handle->file->node;

	free(data);
	/* Attributes that were set again during the request still have to be stored. */
	if (!error)
		node->open.due.has &= attrs_differences(&node->open.due, &storing.change.attrs);
	if (!error && node->open.due.has && content_is_clean(&handle->content)) {
		due_store(handle, storing.change.mzxid, storing.then, storing.data);
		return;
	}
	if (error || !node->open.due.has)
		due_drop(handle);
	storing.then(storing.data, error);
}

/* due_store tries again after a failure, and reports it. */
static void on_stored_ahead(void *data, int error)
{
	struct handle *handle = data;
	struct storing *waiting = handle->duty.after_ahead;

	handle->duty.stores_ahead = false;
	handle->duty.after_ahead = NULL;
	if (waiting)
		due_store(handle, waiting->change.mzxid, waiting->then, waiting->data);
	free(waiting);
	handle_drop(handle);
}

void due_store_ahead(struct handle *handle, size_t size, int32_t version)
{
	struct node *node = handle->file->node;
	struct attr_change change = {.attrs = node->open.due,
				     .clears_setuid = node->open.loses_setuid,
				     .author = handle->duty.author,
				     .precedes_write = true};

	if (!handle->duty.has_due || handle->duty.stores_ahead ||
	    !draft_is_empty(&handle->content.draft))
		return;
	attrs_stamp_new(&change.attrs, bytes_of_text(node->path), size, version);
	handle->duty.stores_ahead = true;
	handle_hold(handle);
	attr_store(handle->file->fs, node, &change, on_stored_ahead, handle);
}

void due_store(struct handle *handle, zxid_t mzxid, file_then_fn then, void *data)
{
	struct file *file = handle->file;
	struct storing storing = {
		handle, {.attrs = file->node->open.due, .mzxid = mzxid}, then, data};

	storing.change.author = handle->duty.author;
	storing.change.clears_setuid = file->node->open.loses_setuid;
	/* An mtime that was set after a later write belongs to the commit of that write. */
	if (!content_is_clean(&handle->content))
		storing.change.attrs.has &= ~(unsigned)ATTRS_MTIME;
	if (handle->duty.stores_ahead)
		handle->duty.after_ahead = mem_dup(&storing, sizeof(storing));
	else if (storing.change.attrs.has || storing.change.clears_setuid)
		attr_store(file->fs, file->node, &storing.change, on_stored,
			   mem_dup(&storing, sizeof(storing)));
	else
		on_stored(mem_dup(&storing, sizeof(storing)), 0);
}
