#include "fs/request/request.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "fs/core/inval.h"
#include "fs/host/signals.h"
#include "fs/inode/node.h"
#include "fs/request/shown.h"
#include "fs/request/timer.h"
#include "fs/request/trace.h"
#include "src/base/assert.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/zk/client_outcome.h"
#include "src/zk/code.h"
#include "src/zk/opcode.h"

static void free_if_done(struct request *request)
{
	if (!request->answered || request->in_flight > 0)
		return;
	grants_release(&request->grants);
	free(request->changing);
	free(request);
}

/* The caller has its answer, and so frees its locks. */
static void unlock(struct request *request)
{
	struct fs *fs = request->fs;

	for (int i = 0; i < 2; i++) {
		if (!request->dirs[i])
			continue;
		ASSERT(request->dirs[i]->locked.dir > 0);
		request->dirs[i]->locked.dir--;
		node_drop(fs->nodes, request->dirs[i]);
	}
	if (request->inode) {
		ASSERT(request->inode->locked.inode > 0);
		request->inode->locked.inode--;
		node_drop(fs->nodes, request->inode);
	}
	if (request->dirs[0] || request->inode)
		fs->handoff.may_inject = true;
}

/* Begin an answer: give it to the result, then call end_answer. NULL: there was one before. */
static fuse_req_t begin_answer(struct request *request)
{
	fuse_req_t fuse = request->fuse;

	if (request->answered)
		return NULL;
	request->answered = true;
	request->fuse = NULL;
	list_remove(&request->link);
	timer_free(request->deadline);
	predecessors_note_wait(&request->fs->names.predecessors, &request->caller,
			       request->begun_ms, loop_now_ms(request->fs->loop));
	return fuse;
}

static void end_answer(struct request *request)
{
	trace_end(&request->trace, 0);
	unlock(request);
	free_if_done(request);
}

/* end_answer after a reply function of libfuse. Returns whether the kernel has taken that. */
static bool end_sent_answer(struct request *request, int result)
{
	end_answer(request);
	return result == 0;
}

static void withdraw(struct request *request, int error)
{
	if (request->answered)
		return;
	request->withdrawn = true;
	if (request->changing) {
		log_error("fs", "%s: outcome unknown: the wait for the reply has ended (%s)",
			  request->changing, strerror(error));
		error = EIO;
	}
	request_hold(request);
	if (request->on_withdraw)
		request->on_withdraw(request, error);
	request_reply_error(request, error);
	request_drop(request);
}

static uint64_t time_left_ms(const struct request *request)
{
	uint64_t max_ms = request->fs->kernel.wait_max_ms;
	uint64_t waited_ms = (uint64_t)(loop_now_ms(request->fs->loop) - request->begun_ms);

	if (max_ms == 0)
		return UINT64_MAX;
	return max_ms > waited_ms ? max_ms - waited_ms : 0;
}

bool request_is_overdue(const struct request *request)
{
	return time_left_ms(request) == 0;
}

/*
 * A caller that survives its signal is to learn what became of its change, as on a local disk. So
 * it waits on, but no longer than for a server.
 */
static bool outlasts_signal(const struct request *request)
{
	const struct fs *fs = request->fs;

	return request->changing && request->interrupted && !request_is_overdue(request) &&
	       loop_now_ms(fs->loop) - request->interrupted_ms < fs->options->timeout_ms &&
	       !signals_are_fatal(request->caller.thread);
}

static void on_deadline(uv_timer_t *timer)
{
	struct request *request = timer->data;

	/* The kernel tells of the first signal only, so a fatal one is looked for again. */
	if (outlasts_signal(request))
		timer_start(timer, on_deadline, INTERRUPT_GRACE_MS);
	else
		withdraw(request, request->interrupted ? EINTR : ETIMEDOUT);
}

/* Set the end of the wait, or change it, but not beyond the kernel's limit. */
static void set_deadline(struct request *request, uint64_t ms)
{
	uint64_t left_ms = time_left_ms(request);

	if (!request->deadline)
		request->deadline = timer_new(request->fs, request);
	timer_start(request->deadline, on_deadline, ms < left_ms ? ms : left_ms);
}

static msec_t grace_ms(const struct request *request)
{
	if (!request->fs->session.is_live)
		return 0;
	if (request->patient_until_ms == 0)
		return INTERRUPT_GRACE_MS;
	if (signals_are_fatal(request->caller.thread))
		return 0;
	return msec_max(0, request->patient_until_ms - request->interrupted_ms);
}

static void on_interrupt(fuse_req_t fuse, void *data)
{
	struct request *request = data;

	if (request->answered || request->interrupted)
		return;
	request->interrupted = true;
	request->interrupted_ms = loop_now_ms(request->fs->loop);
	set_deadline(request, (uint64_t)grace_ms(request));
}

struct request *request_begin(struct fs *fs, fuse_req_t fuse)
{
	struct request *request = mem_zalloc(sizeof(*request));
	const struct fuse_ctx *context = fuse_req_ctx(fuse);

	request->fs = fs;
	request->fuse = fuse;
	request->trace = fs->handoff.trace;
	fs->handoff.trace = NULL;
	request->caller = (struct viewer){.thread = context->pid,
					  .user = context->uid,
					  .group = context->gid,
					  .umask = context->umask & 0777};
	request->precedes_root = !fs->requests.knows_root;
	request->begun_ms = loop_now_ms(fs->loop);
	list_append(&fs->requests.all, &request->link);
	if (fs->kernel.wait_max_ms)
		set_deadline(request, fs->kernel.wait_max_ms);
	/* on_interrupt may come from within. */
	fuse_req_interrupt_func(fuse, on_interrupt, request);
	return request;
}

void request_locks_dir(struct request *request, struct node *dir)
{
	struct node **free_slot = request->dirs[0] ? &request->dirs[1] : &request->dirs[0];

	ASSERT(!request->answered && !*free_slot);
	*free_slot = node_hold(dir);
	dir->locked.dir++;
}

struct node *request_follow(struct request *request, struct node *node)
{
	struct node *successor =
		node->open.successor ? node_find(request->fs->nodes, node->open.successor) : NULL;

	if (!successor || !successor->file)
		return node;
	request->moved_ino = node->ino;
	return successor;
}

void request_locks_inode(struct request *request, struct node *node)
{
	ASSERT(!request->answered && !request->inode);
	request->inode = node_hold(node);
	node->locked.inode++;
}

void request_wait_at_most(struct request *request, uint64_t ms)
{
	if (!request->answered && !request->interrupted)
		set_deadline(request, ms);
}

void request_awaits_change(struct request *request, const char *path)
{
	free(request->changing);
	request->changing = path ? mem_strdup(path) : NULL;
	request->awaits_readers |= path != NULL;
}

const struct author *request_author(struct request *request)
{
	if (!request->author.is_known && !request->answered)
		request->author = author_find(&request->fs->authors, &request->caller);
	return &request->author;
}

struct request *request_hold(struct request *request)
{
	request->in_flight++;
	return request;
}

void request_drop(struct request *request)
{
	ASSERT(request->in_flight > 0);
	request->in_flight--;
	free_if_done(request);
}

/* ---- the server ---- */

struct submission {
	struct request *request;
	request_then_fn then;
	void *data;
	char *path; /* of the znode that it changes; NULL for a read */
	struct checks checks;
};

static void end_submission(struct submission *submission, const struct zk_reply *reply)
{
	struct request *request = submission->request;

	if (submission->path)
		request_awaits_change(request, NULL);
	submission->then(request, reply, submission->data);
	free(submission->path);
	free(submission);
	request_drop(request);
}

static void on_reply(const struct zk_reply *reply, void *data)
{
	struct submission *submission = data;
	struct request *request = submission->request;
	struct fs *fs = request->fs;
	struct checked_reply checked;

	if (reply->outcome == ZK_OUTCOME_LATE) {
		withdraw(request, ETIMEDOUT);
		return;
	}
	if (submission->path && !request->withdrawn)
		reply_log_unknown(reply, submission->path);
	checked_reply_init(&checked, &submission->checks, reply);
	end_submission(submission, &checked.plain);
	checked_reply_release(&checked, fs);
}

/* Return 0, or a negative errno after releasing zk_request. */
static int prepare_change(struct submission *submission, struct zk_request *zk_request)
{
	const struct request *request = submission->request;

	/* The caller has been told that nothing was done. */
	if (request->withdrawn) {
		zk_request_release(zk_request);
		return -EINTR;
	}
	return checks_add(request->fs, &request->grants, NULL, zk_request, &submission->checks);
}

bool request_submit(struct request *request, struct zk_request *zk_request, request_then_fn then,
		    void *data)
{
	const struct zk_reply refused = {.outcome = ZK_OUTCOME_TIMED_OUT,
					 .code = ZK_CONNECTIONLOSS};
	struct submission *submission = mem_alloc(sizeof(*submission));
	struct zk_change change;
	int error;

	*submission = (struct submission){.request = request, .then = then, .data = data};
	if (zk_change_read(zk_request->opcode, zk_request_body(zk_request), &change))
		submission->path = bytes_dup(change.path);
	if (zk_opcode_is_write(zk_request->opcode))
		author_sign(&request->fs->authors, request_author(request), zk_request);
	request_hold(request);
	error = submission->path ? prepare_change(submission, zk_request) : 0;
	if (!error)
		error = fetch_submit(request->fs, zk_request, on_reply, submission, NULL);
	if (error) {
		request_reply_error(request, -error);
		end_submission(submission, &refused);
	} else if (submission->path) {
		request_awaits_change(request, submission->path);
	}
	return !error;
}

/*
 * ---- answers ----
 *
 * libfuse's reply functions fail with ENOENT if the caller is gone. That matters
 * only where a reference or a handle would have gone with the answer.
 */

/* The answers with which a change can succeed. */
struct success {
	enum {
		SUCCESS_EMPTY,
		SUCCESS_ENTRY,
		SUCCESS_CREATE,
		SUCCESS_OPEN,
		SUCCESS_ATTR,
		SUCCESS_WRITE
	} kind;
	struct request *request;
	fuse_req_t fuse;
	struct fuse_entry_param entry;
	struct fuse_file_info fi;
	size_t size;
};

/*
 * begin_answer for those. The kernel must not cache the attributes in a late answer, because the
 * invalidations of that time could not reach them.
 */
static fuse_req_t begin_success(struct request *request, struct node *node)
{
	fuse_req_t fuse = begin_answer(request);

	if (!fuse || !request->awaits_readers || !fresh_has_hidden_writes(request->fs))
		return fuse;
	request->is_late = true;
	if (node)
		node_note_being_set(node);
	return fuse;
}

static int send_success(const struct success *success)
{
	switch (success->kind) {
	case SUCCESS_ENTRY:
		return fuse_reply_entry(success->fuse, &success->entry);
	case SUCCESS_CREATE:
		return fuse_reply_create(success->fuse, &success->entry, &success->fi);
	case SUCCESS_OPEN:
		return fuse_reply_open(success->fuse, &success->fi);
	case SUCCESS_ATTR:
		return fuse_reply_attr(success->fuse, &success->entry.attr,
				       success->entry.attr_timeout);
	case SUCCESS_WRITE:
		return fuse_reply_write(success->fuse, success->size);
	default:
		return fuse_reply_err(success->fuse, 0);
	}
}

/* The kernel waits for a request that it has passed on, so only the end of the mount fails this. */
static void send_late(void *data)
{
	struct success *success = data;

	(void)send_success(success);
	success->request->is_late = false;
	list_remove(&success->request->link);
	end_answer(success->request);
	request_drop(success->request);
	free(success);
}

/* Return whether the kernel takes the answer. */
static bool give_success(const struct success *success)
{
	struct request *request = success->request;

	if (!request->is_late)
		return send_success(success) == 0;
	fuse_req_interrupt_func(success->fuse, NULL, NULL);
	list_append(&request->fs->requests.all, &request->link);
	request_hold(request);
	fresh_when_visible(request->fs, send_late, mem_dup(success, sizeof(*success)));
	return true;
}

static void end_success(struct request *request)
{
	if (!request->is_late)
		end_answer(request);
}

/* Return whether the kernel takes the answer. */
static bool reply_plainly(struct success success)
{
	bool taken;

	success.fuse = begin_success(success.request, NULL);
	if (!success.fuse)
		return false;
	taken = give_success(&success);
	end_success(success.request);
	return taken;
}

void request_reply_error(struct request *request, int error)
{
	fuse_req_t fuse;

	if (!error) {
		reply_plainly((struct success){SUCCESS_EMPTY, .request = request});
		return;
	}
	fuse = begin_answer(request);
	if (!fuse)
		return;
	if (error == ESTALE)
		retry_note_refusal(&request->fs->requests.retries, request->caller.thread,
				   RETRY_ANY_NODE, loop_now_ms(request->fs->loop));
	(void)fuse_reply_err(fuse, error);
	trace_end(&request->trace, error);
	end_answer(request);
}

/* The kernel gets a reference. */
static void take(struct fs *fs, struct node *node)
{
	if (node->slot.lookup_count++ == 0)
		znode_held(fs_cache(fs), node->znode);
}

/* The kernel didn't take the reference, if taken is false. */
static void untake(struct fs *fs, struct node *node, bool taken)
{
	node_forget(fs->nodes, node, node_is_root(node) || taken ? 0 : 1);
}

/*
 * The kernel may not cache the entry in three cases. A name in a mode directory is
 * found only by its maker; others create anew, or get EEXIST. And while the
 * notifier has changes of the directory to repeat, it must look up which node it
 * deletes (node_is_behind). A name found after its directory was replaced belongs to the new
 * directory, whose mode may be stricter.
 */
static void fill_entry(struct request *request, struct node *node,
		       struct fuse_entry_param *ret_entry)
{
	const struct node *dir = request->dirs[0];

	node_entry(request->fs, node, &request->caller, ret_entry);
	if (dir && (dir->kind == NODE_MODE || !dir->attached || node_is_behind(request->fs, dir)))
		ret_entry->entry_timeout = 0;
	inval_note_lifetime(node, loop_now_ms(request->fs->loop) +
					  (msec_t)(ret_entry->entry_timeout * 1000));
}

static bool reply_with_entry(struct success *success, struct node *node)
{
	struct request *request = success->request;
	struct fs *fs = request->fs;
	bool taken;

	success->fuse = begin_success(request, node);
	if (!success->fuse) {
		node_forget(fs->nodes, node, 0);
		return false;
	}
	fill_entry(request, node, &success->entry);
	take(fs, node);
	taken = give_success(success);
	untake(fs, node, taken);
	end_success(request);
	return taken;
}

void request_reply_entry(struct request *request, struct node *node)
{
	if (!node_is_dir(node))
		retry_note_entry(&request->fs->requests.retries, request->caller.thread,
				 node->nodeid);
	(void)reply_with_entry(&(struct success){SUCCESS_ENTRY, .request = request}, node);
}

void request_take_entry(struct request *request, struct node *node,
			struct fuse_entry_param *ret_entry)
{
	fill_entry(request, node, ret_entry);
	take(request->fs, node);
}

void request_reply_entries(struct request *request, struct bytes data, struct node *const *nodes,
			   size_t count)
{
	fuse_req_t fuse = begin_answer(request);
	bool taken = fuse && fuse_reply_buf(fuse, data.data, bytes_size(data)) == 0;

	for (size_t i = 0; i < count; i++)
		untake(request->fs, nodes[i], taken);
	if (fuse)
		end_answer(request);
}

bool request_reply_create(struct request *request, struct node *node, struct fuse_file_info *fi)
{
	return reply_with_entry(&(struct success){SUCCESS_CREATE, .request = request, .fi = *fi},
				node);
}

bool request_reply_open(struct request *request, struct fuse_file_info *fi)
{
	return reply_plainly((struct success){SUCCESS_OPEN, .request = request, .fi = *fi});
}

void request_reply_attr(struct request *request, struct node *node)
{
	struct success success = {SUCCESS_ATTR, request, .fuse = begin_success(request, node)};
	struct stat *stat = &success.entry.attr;

	if (!success.fuse)
		return;
	if (!node_is_dir(node))
		retry_note_attr(&request->fs->requests.retries, request->caller.thread);
	node_stat(request->fs, node, &request->caller, stat);
	if (request->moved_ino)
		stat->st_ino = request->moved_ino; /* uncached: changes invalidate another inode */
	else
		success.entry.attr_timeout = node_note_shown(request->fs, node, stat);
	(void)give_success(&success);
	end_success(request);
}

bool request_reply_own_entry(struct request *request, const struct fuse_entry_param *entry)
{
	fuse_req_t fuse = begin_answer(request);

	return fuse && end_sent_answer(request, fuse_reply_entry(fuse, entry));
}

void request_reply_own_attr(struct request *request, const struct stat *stat, double timeout)
{
	fuse_req_t fuse = begin_answer(request);

	if (fuse)
		end_sent_answer(request, fuse_reply_attr(fuse, stat, timeout));
}

void request_reply_write(struct request *request, size_t size)
{
	reply_plainly((struct success){SUCCESS_WRITE, .request = request, .size = size});
}

void request_reply_data(struct request *request, const void *data, size_t size)
{
	fuse_req_t fuse = begin_answer(request);

	if (fuse)
		end_sent_answer(request, fuse_reply_buf(fuse, data, size));
}

void request_reply_xattr(struct request *request, size_t size, struct bytes value)
{
	fuse_req_t fuse;

	if (size > 0 && size < bytes_size(value))
		request_reply_error(request, ERANGE);
	else if (size > 0)
		request_reply_data(request, value.data, bytes_size(value));
	else if ((fuse = begin_answer(request)))
		end_sent_answer(request, fuse_reply_xattr(fuse, bytes_size(value)));
}

void request_reply_statfs(struct request *request, const struct statvfs *statfs)
{
	fuse_req_t fuse = begin_answer(request);

	if (fuse)
		end_sent_answer(request, fuse_reply_statfs(fuse, statfs));
}

void request_reply_offset(struct request *request, off_t offset)
{
	fuse_req_t fuse = begin_answer(request);

	if (fuse)
		end_sent_answer(request, fuse_reply_lseek(fuse, offset));
}

void request_reply_lock(struct request *request, const struct flock *lock)
{
	fuse_req_t fuse = begin_answer(request);

	if (fuse)
		end_sent_answer(request, fuse_reply_lock(fuse, lock));
}

void request_reply_ioctl(struct request *request, const void *output, size_t size)
{
	fuse_req_t fuse = begin_answer(request);

	if (fuse)
		end_sent_answer(request, fuse_reply_ioctl(fuse, 0, output, size));
}

void request_fail_all(struct fs *fs, int error)
{
	for (struct list *at; (at = list_first(&fs->requests.all));)
		withdraw(list_item(at, struct request, link), error);
}
