#include "fs/file/file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "fs/base/reply.h"
#include "fs/core/inval.h"
#include "fs/events/inject.h"
#include "fs/file/closer.h"
#include "fs/file/commit.h"
#include "fs/file/due.h"
#include "fs/file/fence.h"
#include "fs/file/refresh.h"
#include "fs/file/sync.h"
#include "fs/file/temporary.h"
#include "src/base/mem.h"
#include "src/zk/code.h"

/* An operation on a handle that waits for the server. It holds its request and handle. */
struct operation {
	struct request *request;
	struct handle *handle;
	void (*run)(struct operation *operation, int error);
	int (*edit)(const struct operation *operation); /* for edit_now */
	size_t offset;
	size_t size;
	struct admit_edit effect; /* of the edit */
	const void *bytes;        /* WRITE: the caller's, until keep_bytes */
	void *data;               /* owned */
	struct handle *out;       /* copy_file_range; held */
	size_t out_offset;
	uint64_t lock_owner; /* FLUSH */
	bool attr;           /* the answer is the attributes */
	bool synchronous;
	bool commits; /* fsync: its own commit goes through the leader, as a sync would */
};

static struct operation *operation_new(struct request *request, struct handle *handle)
{
	struct operation *operation = mem_zalloc(sizeof(*operation));

	operation->request = request_hold(request);
	operation->handle = handle_hold(handle);
	return operation;
}

static void operation_free(struct operation *operation)
{
	handle_drop(operation->handle);
	request_drop(operation->request);
	free(operation->data);
	free(operation);
}

/* ---- the newest version ---- */

static void on_newest(void *data, int32_t code, int error, struct znode *znode)
{
	struct operation *operation = data;

	operation->run(operation, refresh_take_found(operation->handle, operation->offset, code,
						     error, znode));
}

static void take_newest(struct operation *operation)
{
	const struct file *file = operation->handle->file;
	struct bytes path = bytes_of_text(file->node->path);

	if (operation->handle->lock_count > 0)
		znode_get_live(file->fs, path, ZNODE_STAT | ZNODE_DATA, on_newest, operation);
	else
		znode_get(file->fs, path, ZNODE_STAT | ZNODE_DATA, on_newest, operation);
}

/* Take what the caller itself, or a process that it descends from, has written. */
static bool take_draft(struct handle *handle, const struct viewer *caller, size_t offset)
{
	const struct handle *draft = handle->writable ? NULL : view_draft(handle->file, caller);
	struct value *value;

	if (!draft)
		return false;
	value = view_value(draft);
	content_offer(&handle->content, value, offset);
	value_drop(value);
	return true;
}

static bool take_remains(struct handle *handle, size_t offset)
{
	struct value *remains = handle->file->remains;

	if (remains && remains != handle->content.base)
		content_offer(&handle->content, remains, offset);
	return remains;
}

/* Whether the server has to be asked for the newest version before a read at offset. */
static bool must_ask(struct handle *handle, const struct viewer *caller, size_t offset)
{
	return content_wants_newest(&handle->content, offset) &&
	       !take_draft(handle, caller, offset) && !take_remains(handle, offset) &&
	       refresh_is_possible(handle);
}

/* A stale mount can't tell whether its session has expired, and another has the locks by now. */
static bool may_be_lost(const struct handle *handle)
{
	return handle->lost || handle->discarded ||
	       (handle->lock_count > 0 && handle->file->fs->outage.lacks_quorum);
}

/* ---- READ ---- */

static void answer_read(struct request *request, struct handle *handle, size_t offset, size_t size)
{
	struct buf scratch;
	struct bytes bytes;

	handle->read_ms = loop_now_ms(request->fs->loop);
	buf_init(&scratch, size);
	bytes = content_read(&handle->content, offset, size, &scratch);
	handle->looks_truncated = handle->content.is_outdated && bytes_size(bytes) == 0;
	if (handle->looks_truncated)
		inval_inode(request->fs, handle->file->node->nodeid);
	request_reply_data(request, bytes.data, bytes_size(bytes));
	buf_release(&scratch);
}

static void run_read(struct operation *operation, int error)
{
	if (may_be_lost(operation->handle))
		error = EIO;
	if (error)
		request_reply_error(operation->request, error);
	else
		answer_read(operation->request, operation->handle, operation->offset,
			    operation->size);
	operation_free(operation);
}

bool file_read_takes_newest(const struct fuse_file_info *fi, off_t offset)
{
	struct handle *handle = handle_of(fi);

	return !may_be_lost(handle) && refresh_is_possible(handle) &&
	       content_wants_newest(&handle->content, (size_t)offset);
}

void file_read(struct request *request, struct fuse_file_info *fi, size_t size, off_t offset)
{
	struct handle *handle = handle_of(fi);
	struct operation *operation;

	if (may_be_lost(handle)) {
		request_reply_error(request, EIO);
		return;
	}
	if (!fi->lock_owner && file_read_pages(request, handle, size, (size_t)offset))
		return;
	if (!must_ask(handle, &request->caller, (size_t)offset)) {
		answer_read(request, handle, (size_t)offset, size);
		return;
	}
	operation = operation_new(request, handle);
	operation->run = run_read;
	operation->offset = (size_t)offset;
	operation->size = size;
	take_newest(operation);
}

/* ---- committing, and answering then ---- */

static void answer_committed(struct operation *operation, int error)
{
	struct request *request = operation->request;

	if (error)
		request_reply_error(request, error);
	else if (operation->attr)
		request_reply_attr(request, operation->handle->file->node);
	else if (operation->size > 0)
		request_reply_write(request, operation->size);
	else
		request_reply_error(request, 0);
	operation_free(operation);
}

static void on_committed(void *data, int error)
{
	struct operation *operation = data;

	request_awaits_change(operation->request, NULL);
	/* The caller is told of the error; the file keeps it for fsync. */
	if (error)
		operation->handle->error = 0;
	operation->run(operation, error);
}

static void commit_then(struct operation *operation, enum policy_event event,
			void (*run)(struct operation *operation, int error))
{
	operation->run = run;
	request_awaits_change(operation->request, operation->handle->file->node->path);
	handle_react(operation->handle, event, 0, on_committed, operation);
}

/* ---- editing ---- */

/* The operation is about to wait. */
static void keep_bytes(struct operation *operation)
{
	if (operation->bytes && !operation->data)
		operation->bytes = operation->data = mem_dup(operation->bytes, operation->size);
}

/* A refused edit changes no attribute, but it may have discarded the draft. */
static void note_edit(struct handle *handle, struct request *request, int error)
{
	const struct viewer *caller = &request->caller;

	if (!error) {
		if (!caller->thread || caller->thread != handle->author_thread ||
		    caller->user != handle->author.user)
			handle->author = *request_author(request);
		handle->author_thread = caller->thread;
		list_remove(&handle->link);
		list_prepend(&handle->file->handles, &handle->link);
		handle->written_ms = msec_wall();
		handle->was_edited = true;
		if (handle->opener != 0 && !handle->content.append)
			writer_note(&handle->writer, handle->opener, caller->thread);
		handle_react(handle, ON_WRITE, 0, NULL, NULL);
		due_cancel(handle->file->node, ATTRS_MTIME);
		due_clear_setuid(handle, caller);
	} else {
		handle_note_failed_edit(handle, error);
	}
	handle_changed(handle);
}

/* The errors that don't depend on the data. */
static int check_writable(struct handle *handle, size_t size)
{
	const struct file *file = handle->file;
	int error;

	if (file->fs->ending.closing) {
		/* Its close must not commit a value that lacks this write. */
		handle_discard_unfinished(handle);
		return EIO;
	}
	handle_bar(handle);
	if (may_be_lost(handle))
		return EIO;
	if (file->gone)
		return ESTALE;
	error = budget_admit_write(&file->fs->budget, handle->accounted, size);
	if (error)
		content_refuse(&handle->content, error);
	return error;
}

/* Edit, commit if the handle is synchronous, answer, and free the operation. */
static void edit_now(struct operation *operation, int error)
{
	struct handle *handle = operation->handle;
	bool is_refused = error;

	if (!error)
		error = check_writable(handle, operation->size);
	if (!error)
		error = -operation->edit(operation);
	if (error == EAGAIN && !is_refused) {
		keep_bytes(operation);
		commit_then(operation, ON_SETTLE, edit_now); /* commit the appended bytes */
		return;
	}
	note_edit(handle, operation->request, error);
	if (!error && (handle->content.synchronous || operation->synchronous)) {
		commit_then(operation, ON_SYNC, answer_committed);
	} else {
		answer_committed(operation, error);
	}
}

static void on_admitted(void *data, int error)
{
	struct operation *operation = data;

	if (error && !operation->request->answered)
		content_refuse(&operation->handle->content, error);
	edit_now(operation, error);
}

/* A synchronous edit gets the server's own answer. */
static void begin_edit(struct operation *operation)
{
	struct handle *handle = operation->handle;
	int error = 0;

	if (!handle->content.synchronous && !operation->synchronous)
		error = admit_edit(operation->request, handle, operation->effect, on_admitted,
				   operation);
	if (error == EINPROGRESS)
		keep_bytes(operation);
	else
		on_admitted(operation, error);
}

/* ---- WRITE ---- */

static void note_owner(struct handle *handle, const struct fuse_file_info *fi)
{
	if (!handle->first_owner)
		handle->first_owner = fi->lock_owner;
}

static int write_bytes(struct handle *handle, struct bytes bytes, size_t offset)
{
	if (handle->content.append)
		return content_append(&handle->content, bytes);
	handle->writer.position = (off_t)(offset + bytes_size(bytes));
	return content_write(&handle->content, offset, bytes);
}

static int edit_write(const struct operation *operation)
{
	return write_bytes(operation->handle, bytes_of(operation->bytes, operation->size),
			   operation->offset);
}

static void on_live(void *data, int32_t code, int error, struct znode *znode)
{
	struct operation *operation = data;

	(void)znode; /* the server has answered: that is enough */
	if (code == ZK_OK || code == ZK_NONODE || code == ZK_NOAUTH)
		error = 0;
	if (operation->request->fs->outage.lacks_quorum)
		error = EROFS;
	if (error)
		edit_now(operation, error);
	else
		begin_edit(operation);
}

/* Without a session, the first write has to fail: errors of later ones are often ignored. */
static bool must_wait_for_session(struct handle *handle)
{
	if (handle->file->fs->session.is_live)
		return false;
	return !handle->content.written && !may_be_lost(handle);
}

static void begin_write(struct operation *operation)
{
	struct handle *handle = operation->handle;

	operation->edit = edit_write;
	operation->effect =
		handle->content.append
			? (struct admit_edit){ADMIT_APPEND, operation->size}
			: (struct admit_edit){ADMIT_EXTEND, operation->offset + operation->size};
	if (!must_wait_for_session(handle)) {
		begin_edit(operation);
		return;
	}
	keep_bytes(operation);
	znode_get_live(handle->file->fs, bytes_of_text(handle->file->node->path), ZNODE_STAT,
		       on_live, operation);
}

void file_write(struct request *request, struct fuse_file_info *fi, const void *data, size_t size,
		off_t offset)
{
	struct handle *handle = handle_of(fi);
	struct operation *operation = operation_new(request, handle);

	note_owner(handle, fi);
	/* fcntl(F_SETFL) may have changed it. */
	handle->content.append = fi->flags & O_APPEND;
	operation->offset = (size_t)offset;
	operation->size = size;
	operation->bytes = data;
	/* The kernel adds these for a single write, too (RWF_SYNC, RWF_DSYNC). */
	operation->synchronous = fi->flags & (O_SYNC | O_DSYNC);
	begin_write(operation);
}

/* ---- FLUSH, FSYNC, RELEASE ---- */

static void run_flush(struct operation *operation, int error)
{
	struct handle *handle = operation->handle;
	struct request *request = operation->request;

	if (error && handle_is_retrying(handle) && !request->answered &&
	    closer_must_wait(request->caller.thread)) {
		request_awaits_change(request, handle->file->node->path);
		handle_await_retry(handle, on_committed, operation);
		return;
	}
	if (!error)
		error = handle->error;
	if (handle->discarded)
		error = closer_discard_error(handle, request->caller.thread);
	handle->error = 0;
	answer_committed(operation, error);
}

static void flush(struct operation *operation);

/* The file is revealed. It may have been written to meanwhile. */
static void on_revealed(void *data)
{
	struct operation *operation = data;

	operation->handle->name = HANDLE_NAMED;
	flush(operation);
}

/* A sequential file has its name once it is made. */
static void run_named(struct operation *operation, int error)
{
	if (error)
		run_flush(operation, error);
	else
		inject_when_done(operation->request->fs, operation->handle->file->node, on_revealed,
				 operation);
}

static void flush(struct operation *operation)
{
	struct handle *handle = operation->handle;
	const struct request *request = operation->request;

	if (handle->discarded || request->answered ||
	    !closer_commits(handle, request->caller.thread, operation->lock_owner))
		run_flush(operation, 0);
	else
		commit_then(operation, ON_FINISH,
			    handle->name == HANDLE_HIDDEN ? run_named : run_flush);
}

void file_flush(struct request *request, struct fuse_file_info *fi)
{
	struct handle *handle = handle_of(fi);
	struct operation *operation = operation_new(request, handle);

	note_owner(handle, fi);
	operation->lock_owner = fi->lock_owner;
	/* A timer may just have committed its bytes. */
	request->awaits_readers |= handle->was_edited;
	if (handle->name == HANDLE_HIDDEN && handle->origin != HANDLE_CREATES && !handle->discarded)
		run_named(operation, 0);
	else
		flush(operation);
}

static void on_server_synced(struct request *request, const struct zk_reply *reply, void *data)
{
	struct operation *operation = data;

	/* sync(1) opens for reading. A writer's fsync must not make its next write dearer. */
	if (!operation->handle->writable)
		sync_forget_acls(request->fs);
	answer_committed(operation, reply_errno(reply));
}

static void run_fsync(void *data, int error)
{
	struct operation *operation = data;
	struct file *file = operation->handle->file;
	/* The next holder of a lock would take its predecessor's failure for its own. */
	bool is_successor = file->error_is_of_lost && operation->handle->lock_count > 0;
	int sticky = is_successor ? 0 : file_take_error(file);
	struct zk_request request;

	operation->handle->error = 0;
	if (error && file->committing && commit_is_late(&file->committing->commit))
		file->committing->commit.is_reported = true;
	if (!error)
		error = sticky;
	if (error || file->unlinked || operation->commits) {
		answer_committed(operation, error);
		return;
	}
	/* After ZooKeeper's sync, reads are as new as the leader was. */
	zk_request_sync(&request, bytes_of_text(file->node->path));
	request_submit(operation->request, &request, on_server_synced, operation);
}

/*
 * For a writer, commit its own bytes and wait for commits of others that are
 * under way; committing what others have half written would show it. A reader
 * (sync(1) is one) has all writes of the file committed.
 */
static void wait_for_file(struct operation *operation)
{
	struct handle *handle = operation->handle;
	struct file *file = handle->file;
	struct join *join = join_begin(run_fsync, operation);

	file_before_sync(file->fs, join_done, join_wait(join));
	if (!handle->writable) {
		file_react(file, ON_SYNC, 0, join_done, join_wait(join));
		join_end(join);
		return;
	}
	if (file->committing && file->committing != handle)
		handle_await(file->committing, join_done, join_wait(join));
	/* A commit that began before this call is no barrier for it. */
	operation->commits = !draft_is_empty(&handle->content.draft);
	handle_react(handle, ON_SYNC, 0, join_done, join_wait(join));
	join_end(join);
}

void file_fsync(struct request *request, struct fuse_file_info *fi)
{
	struct handle *handle = handle_of(fi);

	handle_bar(handle);
	/* Its lost writes are reported now, and not again by the next fsync. */
	if (handle->lost && handle->error == handle->file->error)
		handle->file->error = 0;
	if (handle->lost || handle->discarded)
		request_reply_error(request, EIO);
	else
		wait_for_file(operation_new(request, handle));
}

void file_release(struct request *request, struct fuse_file_info *fi)
{
	const struct handle *handle = handle_of(fi);
	const struct file *file = handle->file;

	/*
	 * What sendfile(2) has sent stays in the socket as these very pages. If they were still in
	 * the cache, a shorter version would make the kernel zero their ends.
	 */
	if (file->paged && handle_is_alone(handle))
		inval_pages(request->fs, file->node->nodeid);
	/* Nobody waits for the answer to a RELEASE. */
	request_reply_error(request, 0);
	handle_release(handle_of(fi));
}

/* ---- sizes and ranges ---- */

static void run_lseek(struct operation *operation, int error)
{
	off_t size = (off_t)content_size(&operation->handle->content);
	off_t offset = (off_t)operation->offset;

	/* A value has no holes but the one behind its end. */
	if (!error && offset >= size)
		error = ENXIO;
	if (error)
		request_reply_error(operation->request, error);
	else
		request_reply_offset(operation->request, operation->attr ? size : offset);
	operation_free(operation);
}

void file_lseek(struct request *request, struct fuse_file_info *fi, off_t offset, int whence)
{
	struct operation *operation;

	if (whence != SEEK_DATA && whence != SEEK_HOLE) {
		request_reply_error(request, EINVAL);
		return;
	}
	if (offset < 0) {
		request_reply_error(request, ENXIO);
		return;
	}
	operation = operation_new(request, handle_of(fi));
	operation->run = run_lseek;
	operation->offset = (size_t)offset;
	operation->attr = whence == SEEK_HOLE;
	if (!operation->handle->content.base && must_ask(operation->handle, &request->caller, 0))
		take_newest(operation);
	else
		run_lseek(operation, 0);
}

/* For the next two, offset is the new size. */
static int edit_truncate(const struct operation *operation)
{
	struct handle *handle = operation->handle;
	int error = content_truncate(&handle->content, operation->offset);

	if (!error && (operation->synchronous || handle->content.synchronous))
		handle_see(handle, NULL); /* no value is later than a call that has not returned */
	else if (!error && operation->offset == 0)
		refresh_see_truncated(handle);
	return error;
}

static int edit_extend(const struct operation *operation)
{
	return content_extend(&operation->handle->content, operation->offset);
}

void file_fallocate(struct request *request, struct fuse_file_info *fi, int mode, off_t offset,
		    off_t size)
{
	struct operation *operation;

	if (mode != 0) {
		request_reply_error(request, EOPNOTSUPP);
		return;
	}
	operation = operation_new(request, handle_of(fi));
	operation->edit = edit_extend;
	operation->offset = (size_t)offset + (size_t)size;
	operation->effect = (struct admit_edit){ADMIT_EXTEND, operation->offset};
	begin_edit(operation);
}

/* ---- truncate by path: a handle of its own, committed at once ---- */

static void on_truncated(struct operation *operation, int error)
{
	handle_release(operation->handle);
	answer_committed(operation, error);
}

struct truncation {
	struct request *request; /* held */
	struct node *node;       /* held */
	size_t size;
};

static void on_settled(void *data, int error)
{
	struct truncation truncation = *(struct truncation *)data;
	struct request *request = truncation.request;
	struct node *node = truncation.node;
	struct fs *fs = request->fs;
	struct operation *operation;
	struct handle *handle;

	free(data);
	if (!error && !node->attached)
		error = ESTALE;
	if (error) {
		request_reply_error(request, error);
	} else {
		handle = handle_new(file_of(fs, node), O_WRONLY, 0);
		handle->author = *request_author(request);
		operation = operation_new(request, handle);
		operation->attr = true;
		error = fence_edit(handle, request);
		if (!error)
			error = -content_truncate(&handle->content, truncation.size);
		if (!error)
			due_clear_setuid(handle, &request->caller);
		handle_changed(handle);
		if (error)
			on_truncated(operation, error);
		else
			commit_then(operation, ON_SETTLE, on_truncated);
	}
	node_drop(fs->nodes, node);
	request_drop(request);
}

void file_truncate(struct request *request, struct node *node, struct fuse_file_info *fi,
		   off_t size)
{
	struct operation *operation;
	struct truncation *truncation;

	if (fi) {
		operation = operation_new(request, handle_of(fi));
		operation->attr = true;
		operation->edit = edit_truncate;
		/* truncate(1) must empty a log however busy that is. */
		operation->synchronous = file_flags_touch(operation->handle->held.flags);
		operation->offset = (size_t)size;
		operation->effect = (struct admit_edit){ADMIT_TRUNCATE, operation->offset};
		begin_edit(operation);
		return;
	}
	truncation = mem_alloc(sizeof(*truncation));
	*truncation = (struct truncation){
		.request = request_hold(request), .node = node_hold(node), .size = (size_t)size};
	file_settle(node, on_settled, truncation);
}

/* ---- copy_file_range ---- */

static void run_copy(struct operation *operation, int error)
{
	struct handle *out = operation->out;
	struct buf scratch;
	struct bytes bytes;
	struct operation *writing;

	if (error) {
		request_reply_error(operation->request, error);
	} else {
		buf_init(&scratch, operation->size);
		bytes = content_read(&operation->handle->content, operation->offset,
				     operation->size, &scratch);
		writing = operation_new(operation->request, out);
		writing->offset = operation->out_offset;
		writing->size = bytes_size(bytes);
		writing->bytes = writing->data = mem_dup(bytes.data, bytes_size(bytes));
		buf_release(&scratch);
		if (writing->size > 0) {
			begin_write(writing);
		} else {
			request_reply_write(writing->request, 0);
			operation_free(writing);
		}
	}
	operation_free(operation);
	handle_drop(out);
}

void file_copy_range(struct request *request, struct fuse_file_info *in, off_t in_offset,
		     struct fuse_file_info *out, off_t out_offset, size_t size)
{
	struct handle *handle = handle_of(in);
	struct operation *operation;
	size_t available;

	if (may_be_lost(handle)) {
		request_reply_error(request, EIO);
		return;
	}
	operation = operation_new(request, handle);
	operation->out = handle_hold(handle_of(out));
	operation->out_offset = (size_t)out_offset;
	operation->run = run_copy;
	operation->offset = (size_t)in_offset;
	/* cp asks for far more than a value can have. */
	available = fs_request_size_max(request->fs);
	operation->size = size < available ? size : available;
	if (must_ask(handle, &request->caller, (size_t)in_offset))
		take_newest(operation);
	else
		run_copy(operation, 0);
}
